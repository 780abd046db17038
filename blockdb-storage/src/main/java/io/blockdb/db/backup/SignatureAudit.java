package io.blockdb.db.backup;

import io.blockdb.base.Hash;
import io.blockdb.proof.Checkpoint;
import io.blockdb.proof.CheckpointVerifier;
import io.blockdb.proof.CheckpointVerifier.KeyEnd;
import io.blockdb.proof.CheckpointVerifier.RetiredKeyPolicy;
import io.blockdb.proof.MerkleTree;
import io.blockdb.proof.ProofException;
import io.blockdb.proof.VerifierKey;
import java.util.HashMap;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;

/**
 * Verifies the checkpoints of one backed-up ledger against trusted keys. A retired key is valid only for the history
 * that leads to its <i>end</i>: the tree size and root that the key list records for it. As the blocks stream past,
 * this class records the Merkle root at each such size, so the ledger itself takes the place of a consistency proof. It
 * also records the block that added each key.
 *
 * <p>Not thread-safe.
 */
public final class SignatureAudit {
    /**
     * The policy for a checkpoint that is already known to be consistent with the {@link KeyEnd} of each retired key
     * that signed it. The policy also accepts a checkpoint's unproved extension lines, because a restore relies on none
     * of them.
     */
    private static final RetiredKeyPolicy ASSUME_CONSISTENT = new RetiredKeyPolicy() {
        @Override
        public boolean leadsTo(Checkpoint checkpoint, KeyEnd end) {
            return true;
        }

        @Override
        public void unproved(Checkpoint checkpoint, String reason) {}
    };

    private final Set<Long> endSizes;
    private final Map<Long, Hash> roots = new HashMap<>();
    private final Map<VerifierKey, Long> addedAt = new LinkedHashMap<>();

    /**
     * The checkpoints that {@link #verify} has accepted. A second pass inherits these checkpoints, but not the recorded
     * roots, because that pass may read different blocks.
     */
    private final Set<Checkpoint> acceptedCheckpoints;

    /**
     * Creates an audit for a first pass.
     *
     * @param trusted the trusted verifiers, which may include those of other ledgers
     */
    public SignatureAudit(List<CheckpointVerifier> trusted) {
        this(trusted, new HashSet<>());
    }

    /**
     * Creates an audit that shares its results with another pass.
     *
     * @param acceptedCheckpoints the checkpoints accepted by an earlier pass over the same backup, which may have read
     *     further
     */
    SignatureAudit(List<CheckpointVerifier> trusted, Set<Checkpoint> acceptedCheckpoints) {
        this.endSizes = trusted.stream()
                .flatMap(verifier -> verifier.ends().stream())
                .map(KeyEnd::size)
                .collect(Collectors.toSet());
        this.acceptedCheckpoints = acceptedCheckpoints;
    }

    /** Records that the block at {@code height} has an entry for this key in {@code _keys}. */
    void named(VerifierKey key, long height) {
        addedAt.putIfAbsent(key, height);
    }

    /**
     * Records the Merkle root if the validity of a retired key ends at the tree's current size. Call this method after
     * each block.
     */
    void grown(MerkleTree tree) {
        if (endSizes.contains(tree.size())) {
            roots.put(tree.size(), tree.root());
        }
    }

    /** Returns the public keys recorded in the ledger so far, including retired ones. */
    public List<VerifierKey> keys() {
        return List.copyOf(addedAt.keySet());
    }

    /**
     * Returns whether a checkpoint's signatures are valid, assuming that the checkpoint is consistent with the
     * {@link KeyEnd} of any retired key that signed it. {@link #verify} checks that assumption after all blocks have
     * been read.
     */
    static boolean mayAccept(Checkpoint checkpoint, CheckpointVerifier verifier) {
        try {
            verifier.forThePast(ASSUME_CONSISTENT).verify(checkpoint);
            return true;
        } catch (ProofException e) {
            return false;
        }
    }

    /**
     * Returns the last tree for which the retired key that signed a checkpoint is valid. The checkpoint must be a
     * prefix of that tree. Returns null if no such limit applies, or the checkpoint is invalid.
     */
    static @Nullable KeyEnd endFor(Checkpoint checkpoint, CheckpointVerifier verifier) {
        try {
            return verifier.endFor(checkpoint);
        } catch (ProofException invalid) {
            return null;
        }
    }

    /**
     * Verifies the signatures of a checkpoint whose root the caller has already checked against the blocks. If a
     * retired key has signed the checkpoint, the blocks must lead to the root in that key's {@link KeyEnd}. If there
     * are too few blocks for that, the verifier's own policy decides.
     */
    public void verify(Checkpoint checkpoint, CheckpointVerifier verifier) throws ProofException {
        KeyEnd end = verifier.endFor(checkpoint);
        Hash root = end == null ? null : roots.get(end.size());
        if (end == null || acceptedCheckpoints.contains(checkpoint) || Objects.equals(end.root(), root)) {
            verifier.forThePast(ASSUME_CONSISTENT).verify(checkpoint);
            acceptedCheckpoints.add(checkpoint);
        } else if (root == null) {
            verifier.verify(checkpoint);
        } else {
            verifier.forThePast((signed, other) -> {
                        throw new ProofException(
                                ProofException.Step.CHECKPOINT,
                                "a retired key has signed it, and it belongs to another history: the key list expects"
                                        + " the root " + end.root() + " after " + end.size() + " blocks, found "
                                        + root);
                    })
                    .verify(checkpoint);
        }
    }

    /**
     * Returns advice for the operator if keys that the ledger records, but that are not trusted, have signed a
     * checkpoint, as after a key rotation. The message names those keys. Returns an empty string if there are none.
     */
    public String rotation(Checkpoint checkpoint, CheckpointVerifier verifier) {
        String added = addedAt.entrySet().stream()
                .filter(key -> !verifier.keys().contains(key.getKey()) && isSigned(checkpoint, key.getKey()))
                .map(key -> "Block " + key.getValue() + " added the key "
                        + key.getKey().keyId() + ". ")
                .collect(Collectors.joining());
        return added.isEmpty()
                ? ""
                : added + "Give --key the owner's current file, from 'key' or 'key list'. If nobody has it, leave out"
                        + " --key; a forgery then goes unnoticed";
    }

    private static boolean isSigned(Checkpoint checkpoint, VerifierKey key) {
        try {
            return checkpoint.isSignedBy(key);
        } catch (ProofException invalid) {
            return false;
        }
    }
}
