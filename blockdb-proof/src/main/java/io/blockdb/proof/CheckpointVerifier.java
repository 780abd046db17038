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
 * Checks that a checkpoint is signed by at least a threshold number of trusted signers, each of which has one or more
 * verifier keys (LEDGER.md, section Ledger tree and checkpoint). The threshold is one of one for a single server, and a
 * majority for a cluster.
 *
 * <p>A key list may retire some of the keys (LEDGER.md, section Key list). A retired key counts only in the verifier
 * that {@link #forThePast} returns, because results about the current state need current keys.
 *
 * <p>Threading: thread-safe.
 */
public final class CheckpointVerifier {
    private static final int CACHE_SIZE_MAX = 256;
    private static final int LOCKS = 16;

    private final Origin origin;
    private final List<Signer> signers;
    private final int threshold;
    private final Map<VerifierKey, KeyEnd> ends;

    /**
     * Decides whether to accept checkpoints that need a retired key to reach the threshold. Null if only current keys
     * count.
     */
    private final @Nullable RetiredKeyPolicy policy;

    /**
     * A cache from recently checked checkpoints to the keys that validly signed them, cleared when full. Many proofs
     * share a checkpoint, and signature verification dominates their cost.
     */
    private final Map<Checkpoint, List<VerifierKey>> signingKeysCache;

    /**
     * Striped locks, so that threads which receive the same checkpoint concurrently verify its signatures only once.
     */
    private final List<Object> locks;

    /**
     * The end of a retired key's validity according to a key list, given as the size and root of a ledger tree. The key
     * counts only for checkpoints whose tree is a prefix of that tree.
     *
     * @param size the number of blocks for which the key is valid
     * @param root the Merkle root of those blocks
     * @param stolen whether the key is compromised, so that it counts only with a consistency proof that leads to this
     *     root
     */
    public record KeyEnd(long size, Hash root, boolean stolen) {
        /**
         * Checks that a checkpoint's tree is a prefix of the tree at which the retired key's validity ends.
         *
         * @throws ProofException if the consistency proof does not show that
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

    /** Decides whether to accept a checkpoint that reaches the threshold only with the signature of a retired key. */
    public interface RetiredKeyPolicy {
        /**
         * Returns whether a consistency proof shows that the checkpoint's tree is a prefix of the larger tree at which
         * a retired key's validity ends.
         *
         * @return false if no proof is available
         * @throws ProofException if the available proof is invalid
         */
        boolean leadsTo(Checkpoint checkpoint, KeyEnd end) throws ProofException;

        /**
         * Handles a checkpoint for which a retired key's signature can be neither confirmed nor refuted. The checkpoint
         * is accepted if this method returns normally. The default implementation rejects it.
         *
         * @param reason a human-readable description of what is missing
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

    /**
     * Creates a verifier with retired keys.
     *
     * @param ends where each retired key's validity ends; may also contain keys of other ledgers
     */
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
        this.signingKeysCache = new ConcurrentHashMap<>();
        this.locks = Stream.generate(Object::new).limit(LOCKS).toList();
    }

    private CheckpointVerifier(
            CheckpointVerifier base, int threshold, Map<VerifierKey, KeyEnd> ends, @Nullable RetiredKeyPolicy policy) {
        this.origin = base.origin;
        this.signers = base.signers;
        this.threshold = threshold;
        this.ends = ends;
        this.policy = policy;
        this.signingKeysCache = base.signingKeysCache;
        this.locks = base.locks;
    }

    /**
     * Returns a verifier for evidence about the past, in which a retired key counts for checkpoints up to its
     * {@link KeyEnd}.
     */
    public CheckpointVerifier forThePast(RetiredKeyPolicy policy) {
        return new CheckpointVerifier(this, threshold, ends, policy);
    }

    /**
     * Returns a verifier in which retired keys count like current ones. Use it only for a checkpoint that you also
     * prove to be a prefix of a verified checkpoint.
     */
    public CheckpointVerifier withoutEnds() {
        return new CheckpointVerifier(this, threshold, Map.of(), null);
    }

    /**
     * Returns a verifier with a threshold of one, for a note that a single member signs, such as the seal of an
     * evidence file.
     *
     * @hidden
     */
    @Internal
    public CheckpointVerifier ofAnySigner() {
        return new CheckpointVerifier(this, 1, ends, policy);
    }

    /**
     * Returns the distinct trees at which the validity of this ledger's retired keys ends, smallest first. The list is
     * empty without a key list.
     */
    public List<KeyEnd> ends() {
        return endsOf(keys()).toList();
    }

    /** Returns the keys of all signers, including retired keys. */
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

    /** Returns the name and id of the ledger to which the keys belong. */
    public Origin origin() {
        return origin;
    }

    /**
     * Checks that at least the threshold number of signers have signed the checkpoint, and that no signature of a
     * trusted key is invalid.
     *
     * @throws ProofException if the checkpoint is not valid
     */
    public void verify(Checkpoint checkpoint) throws ProofException {
        List<VerifierKey> signed = signed(checkpoint);
        if (count(signed, key -> !ends.containsKey(key)) >= threshold) {
            return;
        }
        RetiredKeyPolicy past = policy;
        List<VerifierKey> unexpired = unexpiredKeys(signed, checkpoint);
        if (past == null || count(unexpired, key -> true) < threshold) {
            throw belowThreshold(checkpoint, signed);
        }
        // One consistency proof suffices, because the key list's smallest tree is a prefix of its larger ones.
        KeyEnd end = endsOf(unexpired).findFirst().orElseThrow();
        String retired = "retired key " + ids(unexpired.stream().filter(ends::containsKey));
        if (end.size() == checkpoint.treeSize()) {
            end.verify(checkpoint, new ConsistencyProof(end.size(), end.size(), List.of()));
        } else if (!past.leadsTo(checkpoint, end)) {
            String missing = " has signed it, and there is no consistency proof from its " + checkpoint.treeSize()
                    + " blocks to the " + end.size() + " of the key list";
            if (count(unexpired, key -> !isStolen(key)) < threshold) {
                throw new ProofException(
                        ProofException.Step.CHECKPOINT,
                        "stolen key " + ids(unexpired.stream().filter(this::isStolen)) + missing);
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
     * Returns the tree to which a consistency proof must lead before a checkpoint signed by retired keys can be
     * accepted. This is the smallest {@link KeyEnd} of those keys that covers the checkpoint. Returns null if none
     * covers it, in which case no proof can help.
     *
     * @throws ProofException if a signature is invalid, or the checkpoint belongs to another ledger
     */
    public @Nullable KeyEnd endFor(Checkpoint checkpoint) throws ProofException {
        return endsOf(unexpiredKeys(signed(checkpoint), checkpoint)).findFirst().orElse(null);
    }

    /** Returns the keys that are current, or whose validity covers all blocks of the checkpoint. */
    private List<VerifierKey> unexpiredKeys(List<VerifierKey> keys, Checkpoint checkpoint) {
        return keys.stream().filter(key -> !endsBefore(key, checkpoint)).toList();
    }

    private boolean endsBefore(VerifierKey key, Checkpoint checkpoint) {
        KeyEnd end = ends.get(key);
        return end != null && end.size() < checkpoint.treeSize();
    }

    private boolean isStolen(VerifierKey key) {
        KeyEnd end = ends.get(key);
        return end != null && end.stolen();
    }

    /**
     * Counts the signers that own a key that is in {@code keys} and passes the filter. A signer with several such keys
     * counts once.
     */
    private int count(List<VerifierKey> keys, Predicate<VerifierKey> filter) {
        int count = 0;
        for (Signer signer : signers) {
            count += signer.keys().stream().anyMatch(key -> keys.contains(key) && filter.test(key)) ? 1 : 0;
        }
        return count;
    }

    private static String ids(Stream<VerifierKey> keys) {
        return keys.map(VerifierKey::keyId).collect(Collectors.joining(", "));
    }

    /**
     * Builds the exception for a checkpoint with too few valid signatures. Its message explains which signatures do not
     * count, and why.
     */
    private ProofException belowThreshold(Checkpoint checkpoint, List<VerifierKey> signed) {
        int count = count(signed, key -> policy == null ? !ends.containsKey(key) : !endsBefore(key, checkpoint));
        StringBuilder reason =
                new StringBuilder(count + " of the given signers have signed it, " + threshold + " are needed");
        for (VerifierKey key : signed) {
            KeyEnd end = ends.get(key);
            if (end != null && (policy == null || endsBefore(key, checkpoint))) {
                reason.append(". Key " + key.keyId() + (end.stolen() ? " is stolen" : " is retired"))
                        .append(
                                endsBefore(key, checkpoint)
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
     * Returns the keys that signed a checkpoint which {@link #verify} has accepted. Retired keys whose validity ends
     * before the checkpoint's last block are omitted.
     *
     * @throws IllegalArgumentException if the checkpoint is not valid
     * @hidden
     */
    @Internal
    public List<VerifierKey> signersOf(Checkpoint verified) {
        try {
            List<VerifierKey> signed = signed(verified);
            if (count(signed, key -> true) < threshold) {
                throw belowThreshold(verified, signed);
            }
            return unexpiredKeys(signed, verified);
        } catch (ProofException e) {
            throw new IllegalArgumentException(e.getMessage(), e);
        }
    }

    /**
     * Counts the signers that have signed a checkpoint, regardless of the threshold. A retired key counts if its
     * validity covers all blocks of the checkpoint.
     *
     * @throws ProofException if a signature is invalid, or the checkpoint belongs to another ledger
     */
    public int countSigners(Checkpoint checkpoint) throws ProofException {
        return count(signed(checkpoint), key -> !endsBefore(key, checkpoint));
    }

    /**
     * Counts the signers of a checkpoint like {@link #countSigners}, but ignores compromised keys. Use it for a
     * statement that rests on the signatures alone, such as an entry count.
     *
     * @hidden
     */
    @Internal
    public int countSignersWithoutStolenKeys(Checkpoint checkpoint) throws ProofException {
        return count(signed(checkpoint), key -> !endsBefore(key, checkpoint) && !isStolen(key));
    }

    /**
     * Returns where the key list ends a key's validity, or null if the key is current.
     *
     * @hidden
     */
    @Internal
    public @Nullable KeyEnd endOf(VerifierKey key) {
        return ends.get(key);
    }

    private List<VerifierKey> signed(Checkpoint checkpoint) throws ProofException {
        List<VerifierKey> keys = signingKeysCache.get(checkpoint);
        if (keys != null) {
            return keys;
        }
        synchronized (locks.get(Math.floorMod(checkpoint.hashCode(), locks.size()))) {
            keys = signingKeysCache.get(checkpoint);
            if (keys == null) {
                keys = checkSignatures(checkpoint);
                if (signingKeysCache.size() >= CACHE_SIZE_MAX) {
                    signingKeysCache.clear();
                }
                signingKeysCache.put(checkpoint, keys);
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
     * Returns the keys that provably signed two conflicting histories (equivocation). That requires two checkpoints
     * with the same size and different roots, each with a valid signature of the key. The threshold is irrelevant, and
     * so is any other invalid signature on either checkpoint (LEDGER.md, section Receipt).
     *
     * @return the keys that signed both histories; empty if there are none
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
