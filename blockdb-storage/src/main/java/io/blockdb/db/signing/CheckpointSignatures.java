package io.blockdb.db.signing;

import io.blockdb.proof.Checkpoint;
import io.blockdb.proof.ProofException;
import io.blockdb.proof.VerifierKey;
import java.util.List;
import org.jspecify.annotations.Nullable;

/** Checks the signatures of checkpoints. */
public final class CheckpointSignatures {
    private CheckpointSignatures() {}

    /**
     * What is wrong with the signatures of a checkpoint, or null if at least one key signed it and no signature by one
     * of the keys is invalid.
     */
    public static @Nullable String problem(Checkpoint checkpoint, List<VerifierKey> keys) {
        try {
            return isSigned(checkpoint, keys) ? null : "no key of this ledger signed it";
        } catch (ProofException e) {
            return e.reason();
        }
    }

    /** Describes an invalid signature by one of the keys, or returns null if there is none. */
    static @Nullable String failure(Checkpoint checkpoint, List<VerifierKey> keys) {
        try {
            isSigned(checkpoint, keys);
            return null;
        } catch (ProofException e) {
            return e.reason();
        }
    }

    private static boolean isSigned(Checkpoint checkpoint, List<VerifierKey> keys) throws ProofException {
        boolean signed = false;
        for (VerifierKey key : keys) {
            signed |= checkpoint.isSignedBy(key);
        }
        return signed;
    }
}
