package io.blockdb.server.anchors;

/** How far the continuous backup is. */
@FunctionalInterface
public interface BackupProgress {
    /** For a server without a continuous backup. */
    BackupProgress NONE = (shard, urgent) -> Long.MAX_VALUE;

    /**
     * How many blocks of a ledger a restore is known to bring back; {@link Long#MAX_VALUE} if waiting is of no use.
     * Never waits.
     *
     * @param urgent whether the backup should upload now, even if that is not due
     */
    long blocks(int shard, boolean urgent);
}
