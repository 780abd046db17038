package io.blockdb.db;

import io.blockdb.base.Internal;
import java.io.IOException;
import java.util.List;

/**
 * One ledger, as the continuous backup reads it. Each call may reach another replica, and may be repeated.
 *
 * @hidden
 */
@Internal
public interface BackupShard {
    /** As {@link BackupSource#frames}, after the blocks were synced. */
    List<byte[]> syncedFrames(long from, long end) throws IOException;

    /** Signs exactly the first blocks, if that is possible now. */
    BackupSource.Signed sign(long blocks) throws IOException;
}
