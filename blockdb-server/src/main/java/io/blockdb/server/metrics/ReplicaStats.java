package io.blockdb.server.metrics;

import io.blockdb.db.DiskUse;
import io.blockdb.db.Scrub;
import io.blockdb.db.ShardReport;
import io.blockdb.db.Stats;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.function.Function;
import java.util.function.ToLongFunction;
import org.jspecify.annotations.Nullable;

/** The {@link Stats} of one replica of a shard, in a form that members can send to each other. */
public record ReplicaStats(
        int shard,
        String nodeId,
        String ledgerId,
        long blocks,
        long entries,
        String headHash,
        long headTimestamp,
        long syncedBlocks,
        long signedBlocks,
        @Nullable String signingProblem,
        long ledgerSegments,
        List<Integer> sstablesPerLevel,
        int memtables,
        long memtableEntries,
        long memtableBytes,
        long flushes,
        long compactions,
        long compactionDebtBytes,
        long stalls,
        long stallMicros,
        DiskUse disk,
        Scrub scrub,
        long pendingErasures,
        List<String> recoveryNotes) {
    /** Copies the statistics of a shard's replica on the member {@code nodeId}. */
    public static ReplicaStats of(int shard, String nodeId, Stats stats) {
        return new ReplicaStats(
                shard,
                nodeId,
                stats.ledgerId(),
                stats.blocks(),
                stats.entries(),
                stats.headHash(),
                stats.headTimestamp(),
                stats.syncedBlocks(),
                stats.signedBlocks(),
                stats.signingProblem(),
                stats.ledgerSegments(),
                stats.sstablesPerLevel(),
                stats.memtables(),
                stats.memtableEntries(),
                stats.memtableBytes(),
                stats.flushes(),
                stats.compactions(),
                stats.compactionDebtBytes(),
                stats.stalls(),
                stats.stallMicros(),
                stats.disk(),
                stats.scrub(),
                stats.pendingErasures(),
                stats.recoveryNotes());
    }

    /** Returns this replica's name for messages, such as {@code shard 2 on node1}. */
    public String name() {
        return ShardReport.name(shard, nodeId);
    }

    /**
     * Aggregates the statistics of several shards. Free disk space, growth and the page cache are per machine, so they
     * are reported for {@code member} only.
     *
     * @param first the statistics of shard 0 on that member
     * @param all the statistics of one replica of each shard, including shard 0
     */
    public static Stats total(String member, Stats first, List<ReplicaStats> all) {
        DiskUse disk = totalDisk(member, first.disk(), all);
        return new Stats(
                first.directory(),
                first.ledgerId(),
                sum(all, ReplicaStats::blocks),
                sum(all, ReplicaStats::entries),
                first.headHash(),
                all.stream().mapToLong(ReplicaStats::headTimestamp).max().orElse(0),
                sum(all, ReplicaStats::syncedBlocks),
                sum(all, ReplicaStats::signedBlocks),
                firstProblem(all, ReplicaStats::signingProblem),
                first.tables(),
                disk.ledger(),
                sum(all, ReplicaStats::ledgerSegments),
                disk.index(),
                totalLevels(all),
                (int) sum(all, ReplicaStats::memtables),
                sum(all, ReplicaStats::memtableEntries),
                sum(all, ReplicaStats::memtableBytes),
                sum(all, ReplicaStats::flushes),
                sum(all, ReplicaStats::compactions),
                sum(all, ReplicaStats::compactionDebtBytes),
                sum(all, ReplicaStats::stalls),
                sum(all, ReplicaStats::stallMicros),
                first.pageCache(),
                disk,
                totalScrub(all),
                sum(all, ReplicaStats::pendingErasures),
                all.stream()
                        .flatMap(each -> each.recoveryNotes.stream().map(note -> each.name() + ": " + note))
                        .toList(),
                first.options());
    }

    private static long sum(List<ReplicaStats> all, ToLongFunction<ReplicaStats> figure) {
        return all.stream().mapToLong(figure).sum();
    }

    private static @Nullable String firstProblem(
            List<ReplicaStats> all, Function<ReplicaStats, @Nullable String> problem) {
        return all.stream()
                .filter(each -> problem.apply(each) != null)
                .map(each -> each.name() + ": " + problem.apply(each))
                .findFirst()
                .orElse(null);
    }

    private static DiskUse totalDisk(String member, DiskUse first, List<ReplicaStats> all) {
        List<DiskUse> own = all.stream()
                .filter(each -> each.nodeId.equals(member))
                .map(ReplicaStats::disk)
                .toList();
        return new DiskUse(
                sum(all, each -> each.disk.ledger()),
                all.stream().anyMatch(each -> each.disk.values() < 0) ? -1 : sum(all, each -> each.disk.values()),
                sum(all, each -> each.disk.index()),
                sum(all, each -> each.disk.tree()),
                sum(all, each -> each.disk.quarantine()),
                first.free(),
                own.stream().mapToLong(DiskUse::writable).min().orElse(first.writable()),
                own.stream().mapToLong(DiskUse::growthSince).max().orElse(0),
                own.stream().mapToLong(DiskUse::growthPerDay).sum());
    }

    private static List<Integer> totalLevels(List<ReplicaStats> all) {
        Map<Integer, Integer> levels = new TreeMap<>();
        for (ReplicaStats each : all) {
            for (int level = 0; level < each.sstablesPerLevel.size(); level++) {
                levels.merge(level, each.sstablesPerLevel.get(level), Integer::sum);
            }
        }
        return List.copyOf(levels.values());
    }

    private static Scrub totalScrub(List<ReplicaStats> all) {
        return new Scrub(
                sum(all, each -> each.scrub.rounds()),
                all.stream().mapToLong(each -> each.scrub.finishedAt()).max().orElse(0),
                all.stream()
                        .flatMap(each -> ShardReport.named(each.name(), each.scrub.failures()).stream())
                        .toList(),
                firstProblem(all, each -> each.scrub.problem()));
    }
}
