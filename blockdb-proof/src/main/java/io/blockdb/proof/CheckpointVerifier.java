package io.blockdb.proof;

import io.blockdb.base.Hash;
import io.blockdb.base.Internal;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.Predicate;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * Checks the signatures of checkpoints against a set of trusted signers, each with one or more verifier keys, and a
 * threshold: how many of them must have signed (LEDGER.md, section Ledger tree and checkpoint). For a single server
 * that is one of one, for a cluster a majority.
 *
 * <p>A key list may have ended some of the keys (LEDGER.md, section Key list). Such a key counts only in the verifier
 * that {@link #forThePast} returns, because answers about the present need current keys.
 *
 * <p>Threading: any thread.
 */
public final class CheckpointVerifier {
    private static final int VALID_MAX = 256;
    private static final int LOCKS = 16;

    private final Origin origin;
    private final List<Signer> signers;
    private final int threshold;
    private final Map<VerifierKey, KeyEnd> ends;

    /** Null if only current keys count. */
    private final @Nullable RetiredKeyPolicy policy;

    /** The last notes, with the keys that have signed them. Many proofs share a note, and a signature costs most. */
    private final Map<Checkpoint, List<VerifierKey>> valid;

    /** Threads that get the same note at once wait for one check. */
    private final List<Object> locks;

    /**
     * Where a key list ends a key. The key counts only for the blocks of this tree.
     *
     * @param size the number of blocks
     * @param root the root of the ledger tree with these blocks
     * @param stolen whether the key counts only with a proof that leads to this root
     */
    public record KeyEnd(long size, Hash root, boolean stolen) {
        /**
         * Checks that the tree of a checkpoint is the beginning of this one.
         *
         * @throws ProofException if the proof does not show that
         */
        public void verify(Checkpoint checkpoint, ConsistencyProof proof) throws ProofException {
            if (proof.oldSize() != checkpoint.treeSize()
                    || proof.newSize() != size
                    || !proof.proves(checkpoint.root(), root)) {
                throw new ProofException(
                        ProofException.Step.CHECKPOINT,
                        "a retired key has signed it, and it does not lead to the root that the key list has for "
                                + size + " blocks. It belongs to another history, or the proof is wrong");
            }
        }
    }

    /** Decides about a checkpoint that reaches the threshold only with a retired key. */
    public interface RetiredKeyPolicy {
        /**
         * Whether the tree of the checkpoint is proved to be the beginning of a larger one, which ends a key.
         *
         * @return false if there is no proof
         * @throws ProofException if it is disproved
         */
        boolean leadsTo(Checkpoint checkpoint, KeyEnd end) throws ProofException;

        /**
         * Takes a checkpoint that is neither proved nor disproved. It passes if this returns; by default it fails.
         *
         * @param reason what is missing, for people
         */
        default void unproved(Checkpoint checkpoint, String reason) throws ProofException {
            throw new ProofException(ProofException.Step.CHECKPOINT, reason);
        }
    }

    /**
     * Creates a verifier for a set of signers.
     *
     * @param threshold how many distinct signers must have signed, 1 to the number of signers
     * @throws IllegalArgumentException if the threshold is out of range, a signer has no key, the keys belong to
     *     different ledgers, or two have the same key_id
     */
    public CheckpointVerifier(List<Signer> signers, int threshold) {
        this(signers, threshold, Map.of());
    }

    /** @param ends may also have keys of other ledgers */
    CheckpointVerifier(List<Signer> signers, int threshold, Map<VerifierKey, KeyEnd> ends) {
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
        this.ends = ends;
        this.policy = null;
        this.valid = new ConcurrentHashMap<>();
        this.locks = Stream.generate(Object::new).limit(LOCKS).toList();
    }

    private CheckpointVerifier(
            CheckpointVerifier base, int threshold, Map<VerifierKey, KeyEnd> ends, @Nullable RetiredKeyPolicy policy) {
        this.origin = base.origin;
        this.signers = base.signers;
        this.threshold = threshold;
        this.ends = ends;
        this.policy = policy;
        this.valid = base.valid;
        this.locks = base.locks;
    }

    /** The same verifier for evidence about the past, where a retired key counts up to its end. */
    public CheckpointVerifier forThePast(RetiredKeyPolicy policy) {
        return new CheckpointVerifier(this, threshold, ends, policy);
    }

    /**
     * The same verifier, but every key counts. It is for a checkpoint that the caller proves to be the beginning of a
     * verified one.
     */
    public CheckpointVerifier withoutEnds() {
        return new CheckpointVerifier(this, threshold, Map.of(), null);
    }

    /**
     * The same verifier for a note that one member signs alone.
     *
     * @hidden
     */
    @Internal
    public CheckpointVerifier ofAnySigner() {
        return new CheckpointVerifier(this, 1, ends, policy);
    }

    /** The ends of the retired keys, the smallest first. Without a key list there are none. */
    public List<KeyEnd> ends() {
        return endsOf(keys()).toList();
    }

    /** The keys of all signers, also the retired ones. */
    public List<VerifierKey> keys() {
        return signers.stream().flatMap(signer -> signer.keys().stream()).toList();
    }

    private Stream<KeyEnd> endsOf(List<VerifierKey> keys) {
        return keys.stream()
                .map(ends::get)
                .filter(Objects::nonNull)
                .distinct()
                .sorted(Comparator.comparingLong(KeyEnd::size));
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
        List<VerifierKey> signed = signed(checkpoint);
        if (count(signed, key -> !ends.containsKey(key)) >= threshold) {
            return;
        }
        RetiredKeyPolicy past = policy;
        List<VerifierKey> inTime = inTime(signed, checkpoint);
        if (past == null || count(inTime, key -> true) < threshold) {
            throw tooFew(checkpoint, signed);
        }
        // One proof is enough. The smallest tree of the list is the beginning of the others.
        KeyEnd end = endsOf(inTime).findFirst().orElseThrow();
        String retired = "retired key " + ids(inTime.stream().filter(ends::containsKey));
        if (end.size() == checkpoint.treeSize()) {
            end.verify(checkpoint, new ConsistencyProof(end.size(), end.size(), List.of()));
        } else if (!past.leadsTo(checkpoint, end)) {
            String missing = " has signed it, and there is no consistency proof from its " + checkpoint.treeSize()
                    + " blocks to the " + end.size() + " of the key list";
            if (count(inTime, key -> !isStolen(key)) < threshold) {
                throw new ProofException(
                        ProofException.Step.CHECKPOINT,
                        "stolen key " + ids(inTime.stream().filter(this::isStolen)) + missing);
            }
            past.unproved(checkpoint, retired + missing);
            return;
        }
        if (checkpoint.hasExtensionLines()) {
            past.unproved(
                    checkpoint, retired + " has signed a seal or a confirmation, and no proof can vouch for those");
        }
    }

    /**
     * The tree to which a consistency proof must lead from a checkpoint that retired keys have signed; null if there is
     * none, so that no proof can help.
     *
     * @throws ProofException if a signature is invalid, or the checkpoint is of another ledger
     */
    public @Nullable KeyEnd endFor(Checkpoint checkpoint) throws ProofException {
        return endsOf(inTime(signed(checkpoint), checkpoint)).findFirst().orElse(null);
    }

    /** Leaves out the keys that have ended before the checkpoint's last block. */
    private List<VerifierKey> inTime(List<VerifierKey> keys, Checkpoint checkpoint) {
        return keys.stream().filter(key -> !isTooLate(key, checkpoint)).toList();
    }

    private boolean isTooLate(VerifierKey key, Checkpoint checkpoint) {
        KeyEnd end = ends.get(key);
        return end != null && end.size() < checkpoint.treeSize();
    }

    private boolean isStolen(VerifierKey key) {
        KeyEnd end = ends.get(key);
        return end != null && end.stolen();
    }

    /** The number of signers that have one of these keys. A signer with two of them counts once. */
    private int count(List<VerifierKey> keys, Predicate<VerifierKey> counts) {
        int count = 0;
        for (Signer signer : signers) {
            count += signer.keys().stream().anyMatch(key -> keys.contains(key) && counts.test(key)) ? 1 : 0;
        }
        return count;
    }

    private static String ids(Stream<VerifierKey> keys) {
        return keys.map(VerifierKey::keyId).collect(Collectors.joining(", "));
    }

    /** Says which signatures do not count, and why. */
    private ProofException tooFew(Checkpoint checkpoint, List<VerifierKey> signed) {
        int count = count(signed, key -> policy == null ? !ends.containsKey(key) : !isTooLate(key, checkpoint));
        StringBuilder reason =
                new StringBuilder(count + " of the given signers have signed it, " + threshold + " are needed");
        for (VerifierKey key : signed) {
            KeyEnd end = ends.get(key);
            if (end != null && (policy == null || isTooLate(key, checkpoint))) {
                reason.append(". Key " + key.keyId() + (end.stolen() ? " is stolen" : " is retired"))
                        .append(
                                isTooLate(key, checkpoint)
                                        ? ": it counts up to " + end.size() + " blocks, and has signed "
                                                + checkpoint.treeSize()
                                        : ", and this answer needs a current key");
            }
        }
        List<String> known = keys().stream().map(VerifierKey::keyId).toList();
        List<String> others = checkpoint.signedNote().signatures().stream()
                .filter(line -> line.name().equals(origin.toString()) && !known.contains(line.keyId()))
                .map(SignedNote.Line::keyId)
                .distinct()
                .toList();
        if (!others.isEmpty()) {
            reason.append(". Signed by another key, " + String.join(", ", others))
                    .append(". That is a rotation or a forgery: ask the owner");
        }
        return new ProofException(ProofException.Step.CHECKPOINT, reason.toString());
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
            List<VerifierKey> signed = signed(verified);
            if (count(signed, key -> true) < threshold) {
                throw tooFew(verified, signed);
            }
            return inTime(signed, verified);
        } catch (ProofException e) {
            throw new IllegalArgumentException(e.getMessage(), e);
        }
    }

    /**
     * How many signers have signed a checkpoint, whatever the threshold is. A retired key counts up to its end.
     *
     * @throws ProofException if a signature is invalid, or the checkpoint is of another ledger
     */
    public int countSigners(Checkpoint checkpoint) throws ProofException {
        return count(signed(checkpoint), key -> !isTooLate(key, checkpoint));
    }

    /**
     * As {@link #countSigners}, for a statement that only the signatures vouch for.
     *
     * @hidden
     */
    @Internal
    public int countSignersWithoutStolenKeys(Checkpoint checkpoint) throws ProofException {
        return count(signed(checkpoint), key -> !isTooLate(key, checkpoint) && !isStolen(key));
    }

    /**
     * Where the key list ends a key; null if the key is current.
     *
     * @hidden
     */
    @Internal
    public @Nullable KeyEnd endOf(VerifierKey key) {
        return ends.get(key);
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
        List<VerifierKey> keys = new ArrayList<>();
        for (VerifierKey key : keys()) {
            if (checkpoint.isSignedBy(key)) {
                keys.add(key);
            }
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
        return keys().stream()
                .filter(key -> one.hasSignatureOf(key) && other.hasSignatureOf(key))
                .toList();
    }
}
