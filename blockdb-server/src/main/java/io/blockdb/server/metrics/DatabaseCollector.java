package io.blockdb.server.metrics;

import io.blockdb.db.BlockDb;
import io.blockdb.db.Clocks;
import io.blockdb.db.DiskUse;
import io.blockdb.db.DutyStatus;
import io.blockdb.db.OpenPart;
import io.blockdb.db.PageCacheUse;
import io.blockdb.db.Stats;
import io.blockdb.db.Timings;
import io.blockdb.db.TransactionCounts;
import io.blockdb.db.duty.WriteThrottle;
import io.blockdb.server.node.ClusterHealth;
import io.blockdb.server.node.ClusterRole;
import io.blockdb.server.node.Node;
import io.blockdb.server.node.NodeShards;
import io.blockdb.server.node.NodeStatus;
import io.blockdb.server.node.ShardStatus;
import io.prometheus.metrics.model.registry.MultiCollector;
import io.prometheus.metrics.model.snapshots.Labels;
import io.prometheus.metrics.model.snapshots.MetricSnapshots;
import java.io.IOException;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.OptionalLong;
import java.util.TreeMap;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * A Prometheus collector that reads the database's metrics on each scrape. While no database is open, it reports only
 * the metrics that do not need one.
 *
 * <p>Threading: thread-safe.
 */
final class DatabaseCollector implements MultiCollector {
    private static final Logger LOG = LoggerFactory.getLogger(DatabaseCollector.class);
    private static final double MICROS_PER_SECOND = 1e6;
    private static final double MILLIS_PER_SECOND = 1e3;
    private static final double SECONDS_PER_DAY = 24 * 60 * 60;

    private final Node node;
    private final Timings timings;
    private final Warnings warnings;
    private final NodeDuties duties;

    DatabaseCollector(Node node, Timings timings, Warnings warnings, NodeDuties duties) {
        this.node = node;
        this.timings = timings;
        this.warnings = warnings;
        this.duties = duties;
    }

    @Override
    public MetricSnapshots collect() {
        MetricFamilies families = new MetricFamilies();
        NodeShards shards = node.shards();
        Stats stats = shards == null ? oneLedger(families) : allShards(families, shards);
        node(families, stats);
        if (node.clusterRole() != null) {
            health(families, node.clusterHealth(false));
        }
        stages(families);
        duties.status().forEach(duty -> duty(families, duty));
        if (stats != null) {
            server(families, stats);
            diskCapacity(families, stats.disk());
            cache(families, stats.pageCache());
            transactions(families);
        }
        return families.snapshots();
    }

    private @Nullable Stats oneLedger(MetricFamilies families) {
        Stats stats = stats(node);
        replica(families, node, stats);
        return stats;
    }

    /**
     * Adds the metrics of each shard, from local state only. Returns the total statistics of this member's replicas, or
     * null if shard 0 is not open.
     */
    private @Nullable Stats allShards(MetricFamilies families, NodeShards shards) {
        Stats first = stats(node);
        List<ReplicaStats> localReplicas = new ArrayList<>();
        for (ShardStatus status : ShardStatus.recent(shards)) {
            Node replica = shards.node(status.shard());
            Stats stats = status.shard() == 0 ? first : stats(replica);
            families.ofShard(status.shard(), () -> {
                replica(families, replica, stats);
                shard(families, status);
                openParts(families, replica);
            });
            if (stats != null) {
                localReplicas.add(ReplicaStats.of(status.shard(), node.nodeId(), stats));
            }
        }
        return first == null ? null : ReplicaStats.total(node.nodeId(), first, localReplicas);
    }

    private static void replica(MetricFamilies families, Node replica, @Nullable Stats stats) {
        cluster(families, replica.clusterRole());
        if (stats != null) {
            ledger(families, stats);
            disk(families, stats.disk());
            index(families, stats);
            throttle(families, replica);
            indexCoding(families, replica);
        }
    }

    private void shard(MetricFamilies families, ShardStatus status) {
        families.gauge(
                        "blockdb_shard_has_leader",
                        "1 if this member reaches a leader of the shard.",
                        status.leader().isEmpty() ? 0 : 1)
                .gauge("blockdb_shard_pending_moves", "Rebalancing steps remaining for the shard.", status.moves());
        for (ShardStatus.Replica replica : status.replicas()) {
            if (replica.id().equals(node.nodeId())) {
                families.gauge(
                        "blockdb_shard_failed",
                        "1 if this member's replica belongs to the shard but is not serving requests.",
                        replica.votes() && !replica.problem().isEmpty() ? 1 : 0);
            }
        }
    }

    private static void duty(MetricFamilies families, NodeDuties.Located located) {
        DutyStatus duty = located.status();
        Integer shard = located.shard();
        Labels labels = shard == null
                ? Labels.of("duty", duty.name())
                : Labels.of("duty", duty.name(), "shard", shard.toString());
        families.gauge(
                        "blockdb_duty_problem",
                        "1 if the background task is paused, failing, stuck, overdue or stopped.",
                        labels,
                        duty.state().isProblem() ? 1 : 0)
                .gauge(
                        "blockdb_duty_state",
                        "Always 1. The label contains the background task's current state.",
                        labels.add("state", duty.state().toString()),
                        1)
                .gauge(
                        "blockdb_duty_last_success_timestamp_seconds",
                        "Unix time of the background task's last successful step; 0 if none.",
                        labels,
                        duty.lastSuccess() / MICROS_PER_SECOND);
        if (!duty.unit().isEmpty() && duty.behind() >= 0) {
            families.gauge(
                    "blockdb_duty_behind",
                    "Backlog of the background task, in the labelled unit.",
                    labels.add("unit", duty.unit()),
                    (double) duty.behind());
        }
    }

    private static void openParts(MetricFamilies families, Node replica) {
        try {
            BlockDb db = replica.database();
            List<OpenPart> open = db.shard().open(db.snapshot());
            OptionalLong oldest = open.stream().mapToLong(OpenPart::sequence).min();
            long micros = oldest.isEmpty()
                    ? 0
                    : replica.clocks(0).time() - db.blockOf(oldest.getAsLong()).timestamp();
            families.gauge(
                            "blockdb_shard_open_parts",
                            "Unresolved prepared transactions (two-phase commit).",
                            open.size())
                    .gauge(
                            "blockdb_shard_oldest_open_part_seconds",
                            "Age of the oldest unresolved prepared transaction; 0 if there is none.",
                            Math.max(0, micros) / MICROS_PER_SECOND);
        } catch (IOException | IllegalStateException e) {
            LOG.debug("The open parts are unknown: {}", e.toString());
        }
    }

    /** Returns the statistics of a node's database, or null if the database is not open. */
    static @Nullable Stats stats(Node node) {
        try {
            return node.stats();
        } catch (IOException | IllegalStateException e) {
            LOG.debug("No statistics of the database: {}", e.toString());
            return null;
        }
    }

    private void node(MetricFamilies families, @Nullable Stats stats) {
        NodeStatus.State state = node.status().state();
        Map<String, Boolean> states = new LinkedHashMap<>();
        for (NodeStatus.State each : NodeStatus.State.values()) {
            states.put(each.name().toLowerCase(Locale.ROOT), each == state);
        }
        families.gauges(
                        "blockdb_node_state",
                        "1 for the current state of the node, 0 for the others.",
                        "state",
                        states,
                        is -> is ? 1 : 0)
                .counter(
                        "blockdb_node_openings",
                        "How often the database was opened, or closed to be reopened, since the server started.",
                        node.openings())
                .gauges(
                        "blockdb_warning",
                        "1 for each warning in /health.",
                        "name",
                        warnings.active(node, stats),
                        text -> 1);
    }

    private void health(MetricFamilies families, ClusterHealth health) {
        families.gauge(
                        "blockdb_cluster_problems",
                        "How many problems /cluster/health lists.",
                        health.problems().size())
                .gauge(
                        "blockdb_cluster_losses_survived",
                        "How many more members can fail without any shard losing quorum.",
                        health.lossesSurvived());
        Map<Integer, Map<String, String>> byShard = new TreeMap<>();
        for (ClusterHealth.Problem problem : health.problems()) {
            if (!problem.member().isEmpty()) {
                byShard.computeIfAbsent(problem.shard(), shard -> new TreeMap<>())
                        .put(problem.member(), problem.reason());
            }
        }
        byShard.forEach((shard, members) -> {
            Runnable add = () -> families.gauges(
                    "blockdb_cluster_member_problem",
                    "1 for each member that does not answer, does not serve or is behind.",
                    "member",
                    members,
                    reason -> 1);
            if (node.shards() == null) {
                add.run();
            } else {
                families.ofShard(shard, add);
            }
        });
    }

    private static void cluster(MetricFamilies families, @Nullable ClusterRole role) {
        if (role != null) {
            families.counter(
                            "blockdb_cluster_watchdog_reconnects",
                            "Reconnections because this member made no progress.",
                            role.reconnects())
                    .counter(
                            "blockdb_cluster_watchdog_restarts",
                            "Raft restarts because reconnecting did not restore progress.",
                            role.restarts());
            families.gauge("blockdb_cluster_leader", "1 if this member is the leader.", role.leads() ? 1 : 0)
                    .gauge(
                            "blockdb_cluster_has_leader",
                            "1 if this member has a known leader.",
                            role.hasLeader() ? 1 : 0)
                    .gauge(
                            "blockdb_cluster_lag_seconds",
                            "Replication lag: time since this member had applied all commits.",
                            role.lagMillis() == Long.MAX_VALUE
                                    ? Double.POSITIVE_INFINITY
                                    : role.lagMillis() / MILLIS_PER_SECOND);
        }
    }

    private void stages(MetricFamilies families) {
        Map<Labels, Timings.Histogram> stages = new LinkedHashMap<>();
        for (Timings.Stage stage : new Timings.Stage[] {
            Timings.Stage.QUEUE,
            Timings.Stage.HASH,
            Timings.Stage.DECIDE,
            Timings.Stage.WRITE,
            Timings.Stage.SYNC,
            Timings.Stage.INDEX,
            Timings.Stage.TOTAL
        }) {
            stages.put(Labels.of("stage", stage.name().toLowerCase(Locale.ROOT)), timings.of(stage));
        }
        families.histogram(
                "blockdb_commit_stage_duration_seconds",
                "Duration of the stages of a commit: queue, hash and total for a batch, decide, write and index for a"
                        + " block, sync for everything it covers.",
                stages);
        families.histogram(
                "blockdb_read_duration_seconds",
                "Storage engine latency for reading one key.",
                Map.of(Labels.EMPTY, timings.of(Timings.Stage.READ)));
        families.histogram(
                "blockdb_lock_wait_duration_seconds",
                "Time that transactions and writes waited for locks of other transactions.",
                Map.of(Labels.EMPTY, timings.of(Timings.Stage.LOCK)));
        families.histogram(
                "blockdb_flush_duration_seconds",
                "Time to write a memtable as an SSTable.",
                Map.of(Labels.EMPTY, timings.of(Timings.Stage.FLUSH)));
        families.histogram(
                "blockdb_compaction_duration_seconds",
                "Duration of a compaction.",
                Map.of(Labels.EMPTY, timings.of(Timings.Stage.COMPACTION)));
    }

    private void transactions(MetricFamilies families) {
        TransactionCounts counts;
        try {
            counts = node.database().transactions().counts();
        } catch (IOException | IllegalStateException e) {
            LOG.debug("No counts of transactions: {}", e.toString());
            return;
        }
        families.gauge("blockdb_transactions_open", "Open transactions.", counts.open())
                .counter("blockdb_transactions_committed", "Committed transactions.", counts.committed())
                .counter(
                        "blockdb_transactions_rolled_back",
                        "Transactions rolled back by the client or after a timeout.",
                        counts.rolledBack())
                .counter(
                        "blockdb_transactions_conflicts",
                        "Commits rejected because data that the transaction read had changed.",
                        counts.conflicts())
                .counter(
                        "blockdb_transactions_deadlocks",
                        "Transactions aborted to resolve a deadlock.",
                        counts.deadlocks())
                .counter("blockdb_transactions_lock_timeouts", "Lock requests that timed out.", counts.lockTimeouts());
    }

    private void server(MetricFamilies families, Stats stats) {
        Clocks clocks = node.clocks(stats.headTimestamp());
        families.gauge(
                        "blockdb_clock_jump_seconds",
                        "How far the machine's clock is ahead of the time in use; 0 unless it has jumped.",
                        Math.rint((clocks.machine() - clocks.time()) / MICROS_PER_SECOND))
                .gauge("blockdb_tables", "Tables that were created.", stats.tables());
    }

    private static void ledger(MetricFamilies families, Stats stats) {
        families.gauge("blockdb_ledger_blocks", "Blocks in the ledger.", stats.blocks())
                .gauge("blockdb_ledger_entries", "Entries in the ledger.", stats.entries())
                .gauge("blockdb_ledger_synced_blocks", "Blocks that are known to be on disk.", stats.syncedBlocks())
                .gauge(
                        "blockdb_ledger_signed_blocks",
                        "Blocks that the newest checkpoint covers.",
                        stats.signedBlocks())
                .gauge(
                        "blockdb_ledger_signed_timestamp_seconds",
                        "Unix time at which the newest checkpoint was signed; 0 if there is none.",
                        signedAt(stats) / MICROS_PER_SECOND)
                .gauge("blockdb_ledger_segments", "Ledger segment files.", stats.ledgerSegments())
                .gauge(
                        "blockdb_ledger_head_timestamp_seconds",
                        "Unix time of the newest block.",
                        stats.headTimestamp() / MICROS_PER_SECOND)
                .gauge(
                        "blockdb_pending_erasures",
                        "Erased values whose bytes may still be on disk.",
                        stats.pendingErasures())
                .counter(
                        "blockdb_scrub_rounds",
                        "Completed background verifications.",
                        stats.scrub().rounds())
                .gauge(
                        "blockdb_scrub_failures",
                        "Corrupt locations found by the last background verification.",
                        stats.scrub().failures().size())
                .gauge(
                        "blockdb_scrub_finished_timestamp_seconds",
                        "Unix time at which the last background verification ended; 0 if there was none.",
                        stats.scrub().finishedAt() / MICROS_PER_SECOND);
    }

    private static long signedAt(Stats stats) {
        try {
            Long micros = LastCheckpointTime.micros(stats);
            return micros == null ? 0 : micros;
        } catch (IOException e) {
            LOG.debug("The time of the newest checkpoint is unknown: {}", e.toString());
            return 0;
        }
    }

    private static void disk(MetricFamilies families, DiskUse disk) {
        Map<String, Long> parts = new TreeMap<>();
        long values = Math.max(0, disk.values());
        parts.put("ledger_values", values);
        parts.put("ledger_proofs", disk.ledger() - values);
        parts.put("index", disk.index());
        parts.put("tree", disk.tree());
        parts.put("quarantine", disk.quarantine());
        families.gauges(
                "blockdb_disk_used_bytes",
                "Disk space by use. The share of values in the ledger is an estimate.",
                "part",
                parts,
                Long::doubleValue);
    }

    private static void diskCapacity(MetricFamilies families, DiskUse disk) {
        families.gauge(
                        "blockdb_disk_free_bytes",
                        "Free disk space, including the ledger's volume if it is separate.",
                        disk.free())
                .gauge(
                        "blockdb_disk_writable_bytes",
                        "Bytes that can be written before writes are rejected. The rest of the free space is reserved.",
                        disk.writable())
                .gauge(
                        "blockdb_disk_growth_bytes_per_second",
                        "Typical growth of ledger, index and Merkle tree in recent days, excluding bursts.",
                        disk.growthPerDay() / SECONDS_PER_DAY)
                .gauge(
                        "blockdb_disk_left_seconds",
                        "Time until the disk is too full for writes; +Inf without growth.",
                        disk.secondsLeft() < 0 ? Double.POSITIVE_INFINITY : (double) disk.secondsLeft());
    }

    private static void index(MetricFamilies families, Stats stats) {
        Map<String, Integer> levels = new LinkedHashMap<>();
        for (int level = 0; level < stats.sstablesPerLevel().size(); level++) {
            levels.put(Integer.toString(level), stats.sstablesPerLevel().get(level));
        }
        families.gauges("blockdb_sstables", "SSTables in each level.", "level", levels, Integer::doubleValue)
                .gauge("blockdb_memtables", "Memtables, including the one being written.", stats.memtables())
                .gauge("blockdb_memtable_entries", "Entries in memtables.", stats.memtableEntries())
                .gauge("blockdb_memtable_bytes", "Memory used by memtables.", stats.memtableBytes())
                .gauge(
                        "blockdb_memtable_limit_bytes",
                        "Size at which a memtable is flushed.",
                        stats.options().memtableSizeLimit())
                .counter("blockdb_flushes", "Memtables flushed.", stats.flushes())
                .counter("blockdb_compactions", "Compactions completed.", stats.compactions())
                .gauge(
                        "blockdb_compaction_debt_bytes",
                        "Bytes of SSTables waiting for compaction.",
                        stats.compactionDebtBytes())
                .counter("blockdb_write_stalls", "Write stalls caused by the index.", stats.stalls())
                .counter(
                        "blockdb_write_stall_seconds",
                        "Time that writers waited for the index.",
                        stats.stallMicros() / MICROS_PER_SECOND);
    }

    private static void indexCoding(MetricFamilies families, Node replica) {
        try {
            families.counter(
                    "blockdb_index_coding_failures",
                    "Values, pages and dictionaries that the index failed to compress. The data is stored without that compression; report a count above 0.",
                    replica.database().engine().indexCodingFailures());
        } catch (IOException | IllegalStateException e) {
            LOG.debug("The coding failures of the index are unknown: {}", e.toString());
        }
    }

    private static void throttle(MetricFamilies families, Node replica) {
        try {
            WriteThrottle throttle = replica.database().engine().throttle();
            families.gauges(
                            "blockdb_write_pressure",
                            "Backpressure on writers from the background task, from 0 to 1.",
                            "duty",
                            throttle.pressures(),
                            Double::doubleValue)
                    .counter(
                            "blockdb_write_delay_seconds",
                            "Time during which writes were throttled so that background tasks could keep up.",
                            throttle.delayedSeconds());
        } catch (IOException | IllegalStateException e) {
            LOG.debug("The delays of writes are unknown: {}", e.toString());
        }
    }

    private static void cache(MetricFamilies families, PageCacheUse cache) {
        families.counter("blockdb_page_cache_hits", "SSTable pages found in the cache.", cache.hits())
                .counter("blockdb_page_cache_misses", "SSTable pages read from files.", cache.misses())
                .gauge("blockdb_page_cache_bytes", "Memory used by cached SSTable pages.", cache.bytes())
                .gauge("blockdb_page_cache_limit_bytes", "Maximum memory for cached pages.", cache.capacityBytes());
    }
}
