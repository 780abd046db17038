package io.blockdb.server.anchors;

/**
 * Reports the progress of the continuous backup, so that checkpoints are anchored only once their blocks are backed up.
 */
@FunctionalInterface
public interface BackupProgress {
    /** The progress for a server without a continuous backup, which never holds a checkpoint back. */
    BackupProgress NONE = (shard, urgent) -> Long.MAX_VALUE;

    /**
     * Returns how many of a shard's blocks are known to be restorable from the backup, or {@link Long#MAX_VALUE} if
     * waiting for the backup is pointless. Never blocks.
     *
     * @param urgent whether the backup should upload now, ahead of its schedule
     */
    long blocks(int shard, boolean urgent);
}
