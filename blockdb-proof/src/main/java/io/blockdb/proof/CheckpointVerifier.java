package io.blockdb.proof;

import io.blockdb.base.Internal;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.stream.Stream;

/**
 * Checks the signatures of checkpoints against a set of trusted signers, each with one or more verifier keys, and a
 * threshold: how many of them must have signed (LEDGER.md, section Ledger tree and checkpoint). For a single server
 * that is one of one, for a cluster a majority.
 *
 * <p>Threading: any thread.
 */
public final class CheckpointVerifier {
    private static final int VALID_MAX = 256;
    private static final int LOCKS = 16;

    private final Origin origin;
    private final List<Signer> signers;
    private final int threshold;

    /** The last valid notes, with their signers. Many proofs share a note, and a signature costs more than the rest. */
    private final Map<Checkpoint, List<VerifierKey>> valid = new ConcurrentHashMap<>();

    /** Threads that get the same note at once wait for one check. */
    private final List<Object> locks = Stream.generate(Object::new).limit(LOCKS).toList();

    /**
     * Creates a verifier for a set of signers.
     *
     * @param threshold how many distinct signers must have signed, 1 to the number of signers
     * @throws IllegalArgumentException if the threshold is out of range, a signer has no key, the keys belong to
     *     different ledgers, or two have the same key_id
     */
    public CheckpointVerifier(List<Signer> signers, int threshold) {
        if (threshold < 1 || threshold > signers.size()) {
            throw new IllegalArgumentException(
                    "threshold " + threshold + " is not 1 to the number of signers, " + signers.size());
        }
        Set<String> keyIds = new HashSet<>();
        Set<Origin> origins = new HashSet<>();
        for (Signer signer : signers) {
            if (signer.keys().isEmpty()) {
                throw new IllegalArgumentException("a signer has no verifier key");
            }
            for (VerifierKey key : signer.keys()) {
                origins.add(key.origin());
                if (!keyIds.add(key.keyId())) {
                    throw new IllegalArgumentException("two verifier keys have the key_id " + key.keyId());
                }
            }
        }
        if (origins.size() != 1) {
            throw new IllegalArgumentException("the verifier keys belong to different ledgers: " + origins);
        }
        this.origin = origins.iterator().next();
        this.signers = List.copyOf(signers);
        this.threshold = threshold;
    }

    /** The ledger to which the keys belong. */
    public Origin origin() {
        return origin;
    }

    /**
     * Checks that enough signers have signed, and that no signature of a known key is invalid.
     *
     * @throws ProofException if the checkpoint is not valid
     */
    public void verify(Checkpoint checkpoint) throws ProofException {
        List<VerifierKey> unused = signed(checkpoint);
    }

    /**
     * The keys that have signed a checkpoint which {@link #verify} has accepted.
     *
     * @throws IllegalArgumentException if it is not valid
     * @hidden
     */
    @Internal
    public List<VerifierKey> signersOf(Checkpoint verified) {
        try {
            return signed(verified);
        } catch (ProofException e) {
            throw new IllegalArgumentException(e.getMessage(), e);
        }
    }

    private List<VerifierKey> signed(Checkpoint checkpoint) throws ProofException {
        List<VerifierKey> keys = valid.get(checkpoint);
        if (keys != null) {
            return keys;
        }
        synchronized (locks.get(Math.floorMod(checkpoint.hashCode(), locks.size()))) {
            keys = valid.get(checkpoint);
            if (keys == null) {
                keys = checkSignatures(checkpoint);
                if (valid.size() >= VALID_MAX) {
                    valid.clear();
                }
                valid.put(checkpoint, keys);
            }
            return keys;
        }
    }

    private List<VerifierKey> checkSignatures(Checkpoint checkpoint) throws ProofException {
        if (!checkpoint.origin().equals(origin)) {
            throw new ProofException(
                    ProofException.Step.CHECKPOINT,
                    "it belongs to ledger '" + checkpoint.origin() + "', the verifier keys to '" + origin + "'");
        }
        int signed = 0;
        List<VerifierKey> keys = new ArrayList<>();
        for (Signer signer : signers) {
            int before = keys.size();
            for (VerifierKey key : signer.keys()) {
                if (checkpoint.isSignedBy(key)) {
                    keys.add(key);
                }
            }
            signed += keys.size() > before ? 1 : 0;
        }
        if (signed < threshold) {
            throw new ProofException(
                    ProofException.Step.CHECKPOINT,
                    signed + " of the given signers have signed it, " + threshold + " are needed");
        }
        return List.copyOf(keys);
    }

    /**
     * Finds keys that signed two histories. Two notes prove that if they have the same size and different roots, and
     * each has a valid signature of the key. The threshold does not matter, and neither does another signature that
     * makes a note invalid (LEDGER.md, section Receipt).
     *
     * @return the convicted keys; empty if there are none
     */
    public List<VerifierKey> convicted(Checkpoint one, Checkpoint other) {
        if (!one.origin().equals(origin)
                || !other.origin().equals(origin)
                || one.treeSize() != other.treeSize()
                || one.root().equals(other.root())) {
            return List.of();
        }
        return signers.stream()
                .flatMap(signer -> signer.keys().stream())
                .filter(key -> one.hasSignatureOf(key) && other.hasSignatureOf(key))
                .toList();
    }
}
