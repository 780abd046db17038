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
 * Checks the checkpoints of one ledger in a backup with trusted keys. While the blocks pass, it notes where each key
 * was added, and the roots at which a key list ends keys. So the ledger itself replaces a proof of consistency.
 *
 * <p>Threading: one thread.
 */
public final class SignatureAudit {
    /**
     * For a checkpoint that is known to lead to the end of its keys. A restore relies on none of its extension lines.
     */
    private static final RetiredKeyPolicy PROVED = new RetiredKeyPolicy() {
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
     * The checkpoints that lead to the end of their keys. Roots are not handed on, because a second read may differ.
     */
    private final Set<Checkpoint> proved;

    /** @param trusted the verifiers of any ledgers */
    public SignatureAudit(List<CheckpointVerifier> trusted) {
        this(trusted, new HashSet<>());
    }

    /** @param proved shared with an earlier read of the same backup, which may have gone further */
    SignatureAudit(List<CheckpointVerifier> trusted, Set<Checkpoint> proved) {
        this.endSizes = trusted.stream()
                .flatMap(verifier -> verifier.ends().stream())
                .map(KeyEnd::size)
                .collect(Collectors.toSet());
        this.proved = proved;
    }

    /** Takes an entry of {@code _keys}. */
    void named(VerifierKey key, long height) {
        addedAt.putIfAbsent(key, height);
    }

    /** Takes the tree after each block. */
    void grown(MerkleTree tree) {
        if (endSizes.contains(tree.size())) {
            roots.put(tree.size(), tree.root());
        }
    }

    /** The keys that the ledger names, including retired ones. */
    public List<VerifierKey> keys() {
        return List.copyOf(addedAt.keySet());
    }

    /** Whether {@link #verify} may accept a checkpoint once all blocks have passed. */
    static boolean mayAccept(Checkpoint checkpoint, CheckpointVerifier verifier) {
        try {
            verifier.forThePast(PROVED).verify(checkpoint);
            return true;
        } catch (ProofException e) {
            return false;
        }
    }

    /** The end to which a checkpoint must lead; null if none. */
    static @Nullable KeyEnd endFor(Checkpoint checkpoint, CheckpointVerifier verifier) {
        try {
            return verifier.endFor(checkpoint);
        } catch (ProofException invalid) {
            return null;
        }
    }

    /**
     * Checks a checkpoint whose root is that of the blocks. If they end before a retired key does, the verifier's own
     * policy decides.
     */
    public void verify(Checkpoint checkpoint, CheckpointVerifier verifier) throws ProofException {
        KeyEnd end = verifier.endFor(checkpoint);
        Hash root = end == null ? null : roots.get(end.size());
        if (end == null || proved.contains(checkpoint) || Objects.equals(end.root(), root)) {
            verifier.forThePast(PROVED).verify(checkpoint);
            proved.add(checkpoint);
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
     * Names the keys of the ledger that have signed a checkpoint and are not trusted, and says what to do. Empty if
     * there are none.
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
