package io.blockdb.db;

import io.blockdb.base.Internal;
import java.io.IOException;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * The interface through which a snapshot backup of all shards reads one shard. Each call may reach a different replica,
 * and may be retried.
 *
 * @hidden
 */
@Internal
public interface BackupSource {
    /**
     * The checkpoint for the blocks of a backup.
     *
     * @param note a checkpoint in signed-note format that covers no block beyond the backup; null if there is none
     * @param notSigned why the checkpoint does not cover all of the backup's blocks, or lacks signatures; otherwise
     *     empty
     */
    record Signed(@Nullable String note, String notSigned) {}

    /**
     * A source of consistent cross-shard snapshots (cuts), in which no block depends on an entry that is outside the
     * snapshot.
     */
    @FunctionalInterface
    interface Cuts {
        /** Takes a cross-shard snapshot, and returns the height of each shard's last block in it. */
        List<Long> take() throws IOException;
    }

    /**
     * Records that a backup directory will contain the first {@code blocks} blocks, and signs a checkpoint of them. The
     * record lets a later erasure list the backups that still contain the value.
     */
    Signed announce(String directory, long blocks) throws IOException;

    /**
     * Returns the encoded frames of consecutive blocks from height {@code from} on, without erased values. One call
     * returns at least one frame, and at most a few megabytes.
     *
     * @param end the height at which to stop, exclusive
     */
    List<byte[]> frames(long from, long end) throws IOException;
}
