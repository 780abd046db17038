package io.blockdb.db;

import io.blockdb.base.Internal;
import io.blockdb.proof.CheckpointVerifier;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * What to take from a continuous backup.
 *
 * @param trusted a verifier for each ledger; or none, to trust the keys that the ledgers name
 * @param height of the last block to restore, or null. Not with shards
 * @param time no later block is restored, or null; in microseconds since the Unix epoch
 * @param laterProtections whether to carry the holds, longer periods, revoked rights and retired keys of the blocks
 *     that are left out
 * @hidden
 */
@Internal
public record RestoreRequest(
        List<CheckpointVerifier> trusted,
        @Nullable Long height,
        @Nullable Long time,
        Mode mode,
        boolean laterProtections) {
    /** A request that carries the later protections. */
    public RestoreRequest(List<CheckpointVerifier> trusted, @Nullable Long height, @Nullable Long time, Mode mode) {
        this(trusted, height, time, mode, true);
    }

    /** What a restore does with a backup that it cannot prove as a whole. */
    public enum Mode {
        /** It refuses the backup. */
        STRICT,
        /** It ends at the last restore point that the trusted keys have signed. */
        DROP_UNSIGNED,
        /** It also ends before lost blocks, and records lost values as erased. */
        SALVAGE
    }
}
