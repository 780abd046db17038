package io.blockdb.cli.backend;

import io.blockdb.db.Stats;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * The statistics of a database.
 *
 * @param signedAt when a checkpoint was signed last, in microseconds since the Unix epoch, or null if none was or the
 *     time is not known
 * @param writer another process that has the database open for writing, or null if none is known
 * @param shards the shards whose total the statistics are; empty for one ledger
 */
public record DatabaseStatistics(
        Stats stats, @Nullable Long signedAt, @Nullable String writer, List<Shard> shards) {
    /** The statistics of one ledger. */
    public DatabaseStatistics(Stats stats, @Nullable Long signedAt, @Nullable String writer) {
        this(stats, signedAt, writer, List.of());
    }

    /**
     * The size of a shard.
     *
     * @param nodeId the member whose replica was measured, or null if none has answered
     */
    public record Shard(
            long shard, String ledgerId, @Nullable String nodeId, long blocks, long entries, long bytes) {}
}
