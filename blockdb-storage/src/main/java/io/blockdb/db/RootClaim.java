package io.blockdb.db;

import io.blockdb.proof.Checkpoint;
import io.blockdb.proof.VerifierKey;
import java.util.List;

/**
 * A checkpoint from an external source, against which verification checks the ledger. See
 * {@link VerifyScope#withClaims}.
 *
 * @param source a label for reports that says where the checkpoint came from, usually a file name such as
 *     {@code keys/ANCHOR}
 * @param checkpoint the checkpoint that the ledger must match
 * @param keys the public keys, at least one of which must have signed the checkpoint. If the list is empty, the
 *     ledger's own keys are tried. If none of those signed it, the report says so, but the checkpoint is still used
 */
public record RootClaim(String source, Checkpoint checkpoint, List<VerifierKey> keys) {
    /** Creates a claim with an unmodifiable copy of {@code keys}. */
    public RootClaim {
        keys = List.copyOf(keys);
    }
}
