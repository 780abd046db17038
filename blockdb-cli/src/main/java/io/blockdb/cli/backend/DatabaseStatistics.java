package io.blockdb.cli.backend;

import io.blockdb.db.Stats;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * The statistics of a database, in a directory or on a server.
 *
 * @param signedAt when the last checkpoint was signed, in microseconds since the Unix epoch; null if none was signed or
 *     the time is unknown
 * @param writer a description of another process that has the database open for writing; null if none is known
 * @param shards the size of each shard, which {@code stats} adds up; empty for an unsharded database
 */
public record DatabaseStatistics(
        Stats stats, @Nullable Long signedAt, @Nullable String writer, List<Shard> shards) {
    /** Creates the statistics of an unsharded database. */
    public DatabaseStatistics(Stats stats, @Nullable Long signedAt, @Nullable String writer) {
        this(stats, signedAt, writer, List.of());
    }

    /**
     * The size of one shard.
     *
     * @param nodeId the member whose replica was measured; null if no member responded
     */
    public record Shard(
            long shard, String ledgerId, @Nullable String nodeId, long blocks, long entries, long bytes) {}
}
