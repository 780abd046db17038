package io.blockdb.db;

import io.blockdb.base.Internal;
import java.io.IOException;
import java.util.List;

/**
 * The interface through which the continuous backup reads and signs one ledger. Each call may reach a different
 * replica, and may be retried.
 *
 * @hidden
 */
@Internal
public interface BackupShard {
    /**
     * Syncs the blocks below height {@code end} to disk, and then returns their encoded frames from height {@code from}
     * on. {@link BackupSource#frames} describes the limits of one call.
     */
    List<byte[]> syncedFrames(long from, long end) throws IOException;

    /**
     * Signs a checkpoint of exactly the first {@code blocks} blocks. If that is not possible now, the result gives the
     * reason, and may carry an older checkpoint.
     */
    BackupSource.Signed sign(long blocks) throws IOException;
}
