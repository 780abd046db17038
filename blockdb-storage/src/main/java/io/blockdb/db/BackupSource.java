package io.blockdb.db;

import io.blockdb.base.Internal;
import java.io.IOException;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * One shard, as a backup of all shards reads it. Each call may reach another replica, and may be repeated.
 *
 * @hidden
 */
@Internal
public interface BackupSource {
    /**
     * What proves the blocks of a backup.
     *
     * @param note a checkpoint that covers no other blocks, or null
     * @param notSigned why it does not cover all of them, or lacks signatures; else empty
     */
    record Signed(@Nullable String note, String notSigned) {}

    /** Takes closed cuts of all shards. */
    @FunctionalInterface
    interface Cuts {
        /** For each shard, the height of its last block in a new cut. */
        List<Long> take() throws IOException;
    }

    /** Signs the first blocks, and records that a directory gets them, so that an erasure can name it. */
    Signed announce(String directory, long blocks) throws IOException;

    /**
     * The frames of the blocks from a height on, without erased values: at least one, and a few megabytes at most.
     *
     * @param end the height of the first block that is not wanted
     */
    List<byte[]> frames(long from, long end) throws IOException;
}
