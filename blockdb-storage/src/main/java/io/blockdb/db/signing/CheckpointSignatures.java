package io.blockdb.db.signing;

import io.blockdb.proof.Checkpoint;
import io.blockdb.proof.ProofException;
import io.blockdb.proof.VerifierKey;
import java.util.List;
import org.jspecify.annotations.Nullable;

/** Verifies the signatures of a checkpoint against a list of public keys, and describes a failure in words. */
public final class CheckpointSignatures {
    private CheckpointSignatures() {}

    /**
     * Returns why a checkpoint is not validly signed. Returns null if at least one of the keys signed it, and none of
     * their signatures is invalid.
     */
    public static @Nullable String problem(Checkpoint checkpoint, List<VerifierKey> keys) {
        try {
            return isSigned(checkpoint, keys) ? null : "no key of this ledger signed it";
        } catch (ProofException e) {
            return e.reason();
        }
    }

    /**
     * Returns a description of an invalid signature by one of the keys, or null if there is none. Unlike
     * {@link #problem}, it accepts a checkpoint that none of the keys signed.
     */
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
