package io.blockdb.db;

import io.blockdb.base.Internal;
import io.blockdb.proof.CheckpointVerifier;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * Selects what to restore from a continuous backup, and how strictly to verify it.
 *
 * @param trusted a verifier for each ledger; empty to trust the keys that the ledgers themselves contain
 * @param height the height of the last block to restore; null for no limit. Not supported with shards
 * @param time the latest block timestamp to restore, in microseconds since the Unix epoch; null for no limit
 * @param laterProtections whether to reapply the legal holds, longer retention periods, permission revocations and key
 *     retirements of the omitted blocks
 * @hidden
 */
@Internal
public record RestoreRequest(
        List<CheckpointVerifier> trusted,
        @Nullable Long height,
        @Nullable Long time,
        Mode mode,
        boolean laterProtections) {
    /** Creates a request with {@code laterProtections} enabled. */
    public RestoreRequest(List<CheckpointVerifier> trusted, @Nullable Long height, @Nullable Long time, Mode mode) {
        this(trusted, height, time, mode, true);
    }

    /** Selects what a restore does if part of the backup fails verification. */
    public enum Mode {
        /** Rejects the whole backup. */
        STRICT,
        /** Restores up to the last restore point that the trusted keys have signed. */
        DROP_UNSIGNED,
        /** Acts like {@link #DROP_UNSIGNED}, but also stops before lost blocks, and records lost values as erased. */
        SALVAGE
    }
}
