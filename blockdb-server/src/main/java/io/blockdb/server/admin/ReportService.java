package io.blockdb.server.admin;

import io.blockdb.db.Erasure;
import io.blockdb.db.IndexInfo;
import io.blockdb.db.RootClaim;
import io.blockdb.db.Scrub;
import io.blockdb.db.ShardReport;
import io.blockdb.db.Stats;
import io.blockdb.db.VerifyReport;
import io.blockdb.db.VerifyScope;
import io.blockdb.db.results.ErasurePage;
import io.blockdb.proof.ShardLayout;
import io.blockdb.raft.ShardService;
import io.blockdb.server.backup.BackupTask;
import io.blockdb.server.metrics.NodeDuties;
import io.blockdb.server.node.Node;
import io.blockdb.server.node.NodeShards;
import io.blockdb.server.node.NodeStatus;
import io.blockdb.server.node.UnavailableException;
import io.blockdb.server.proofs.LedgerTarget;
import io.blockdb.server.security.Caller;
import io.blockdb.shards.Shards;
import java.io.IOException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.TimeUnit;
import java.util.stream.IntStream;
import org.jspecify.annotations.Nullable;

/**
 * Verifies ledgers, and reports on their statistics, background tasks, erasures and indexes. A report on all shards
 * reads each from one replica, preferring this member's own.
 *
 * <p>Threading: thread-safe. A verification is rejected while another one of the same ledgers is running.
 */
public final class ReportService {
    private static final Duration STATUS_TIMEOUT = Duration.ofSeconds(2);
    private static final Duration LIST_TIMEOUT = Duration.ofSeconds(30);
    private static final Duration VERIFY_TIMEOUT = Duration.ofDays(1);

    /** The pseudo shard number for a verification of all shards. */
    private static final int ALL = -1;

    private final Node node;
    private final IntegrityTracker integrity;
    private final BackupTask backup;
    private final NodeDuties duties;
    private final @Nullable NodeShards shards;
    private final NodeShards.@Nullable ServiceLocator<Reporter> anywhere;
    private final Set<Integer> verifying = ConcurrentHashMap.newKeySet();

    /**
     * The latest status query to another member, for each shard. Concurrent requests share a pending query, so an
     * unresponsive shard occupies only one thread.
     */
    private final Map<Integer, CompletableFuture<Reporter.Condition>> statusQueries = new ConcurrentHashMap<>();

    /**
     * The latest query about background tasks to another member, for each shard. Concurrent requests share a pending
     * query.
     */
    private final Map<Integer, CompletableFuture<Reporter.DutyList>> dutyQueries = new ConcurrentHashMap<>();

    /**
     * The result of a verification.
     *
     * @param total the combined report
     * @param shards the report of each shard; empty if only one ledger was verified
     */
    public record VerificationResult(VerifyReport total, List<ShardReport> shards) {}

    /**
     * The status of the background tasks (duties) of this server. For each shard that this server does not hold, it
     * also has the tasks of one other replica.
     *
     * @param warnings a sentence for each shard that has reported its statistics, but not its background tasks
     */
    public record DutyReport(List<NodeDuties.Located> duties, List<String> warnings) {}

    /**
     * The position at which a paginated list of erasures continues.
     *
     * @param from the lowest sequence number of an erased entry to list
     */
    public record ErasurePosition(int shard, long from) {}

    /** A callback that receives the erasures of a page. */
    @FunctionalInterface
    public interface ErasureVisitor {
        /**
         * Receives one erasure.
         *
         * @param shard the erasure's shard; null if the list covers only one ledger
         */
        void take(@Nullable Integer shard, Erasure erasure) throws IOException;
    }

    ReportService(Node node, IntegrityTracker integrity, BackupTask backup, NodeDuties duties) {
        this.duties = duties;
        this.node = node;
        this.backup = backup;
        this.integrity = integrity;
        this.shards = node.shards();
        this.anywhere = shards == null ? null : shards.offer(Reporter.class, LIST_TIMEOUT, this::local);
    }

    private Reporter local(int shard) {
        return new LocalReporter(shard, node.ledger(shard), integrity, duties);
    }

    private ShardService<Reporter> anywhere() throws UnavailableException {
        return Objects.requireNonNull(anywhere).service();
    }

    /**
     * Queries all shards in parallel for their statistics and integrity status. A shard that does not respond in time
     * is reported as unavailable.
     *
     * @param first this member's statistics of shard 0; null if it is not open yet
     */
    public LedgerStatusReport survey(@Nullable Stats first, Duration timeout) {
        if (shards == null) {
            return LedgerStatusReport.of(first, integrity.known(0, first == null ? Scrub.NONE : first.scrub()));
        }
        try {
            Shards all = shards.all();
            List<Integer> every =
                    IntStream.range(0, all.layout().count()).boxed().toList();
            return LedgerStatusReport.of(
                    node.nodeId(),
                    first,
                    all.layout(),
                    queryShards(all, every, Reporter::condition, statusQueries, timeout));
        } catch (IOException notServing) {
            return LedgerStatusReport.of(first, IntegrityTracker.IntegrityStatus.NOTHING);
        }
    }

    /**
     * Collects the status of the background tasks from the shards that have responded to {@code survey}. Members of
     * older releases do not report background tasks, which gives a warning.
     */
    public DutyReport duties(LedgerStatusReport survey, Duration timeout) {
        List<Integer> available = survey.shards().stream()
                .filter(LedgerStatusReport.Shard::available)
                .map(LedgerStatusReport.Shard::shard)
                .toList();
        if (shards == null || available.isEmpty()) {
            return new DutyReport(duties.status(), List.of());
        }
        try {
            SortedMap<Integer, Reporter.DutyList> responses =
                    queryShards(shards.all(), available, Reporter::duties, dutyQueries, timeout);
            List<NodeDuties.Located> all = new ArrayList<>(duties.serverStatus());
            responses.values().forEach(response -> all.addAll(response.all()));
            return new DutyReport(
                    all,
                    available.stream()
                            .filter(shard -> !responses.containsKey(shard))
                            .map(shard -> "shard " + shard
                                    + " does not report its background tasks; ask a member that holds it")
                            .toList());
        } catch (IOException notServing) {
            return new DutyReport(duties.status(), List.of());
        }
    }

    /**
     * Runs a call on each of the given shards, locally if possible, and returns the results that arrive in time, keyed
     * by shard.
     *
     * @param pending the remote queries of this kind, which concurrent requests share
     */
    private <R> SortedMap<Integer, R> queryShards(
            Shards all,
            List<Integer> which,
            ShardService.Call<Reporter, R> call,
            Map<Integer, CompletableFuture<R>> pending,
            Duration timeout)
            throws IOException {
        SortedMap<Integer, R> responses = new TreeMap<>();
        Map<Integer, CompletableFuture<R>> remoteQueries = new HashMap<>();
        for (int shard : which) {
            try {
                responses.put(shard, call.on(local(shard)));
            } catch (IOException | IllegalStateException notHere) {
                ShardService<Reporter> service = anywhere().within(STATUS_TIMEOUT);
                CompletableFuture<R> query = pending.compute(
                        shard,
                        (unused, last) ->
                                last == null || last.isDone() ? all.start(() -> service.call(shard, call)) : last);
                remoteQueries.put(shard, query.copy().orTimeout(timeout.toMillis(), TimeUnit.MILLISECONDS));
            }
        }
        remoteQueries.forEach((shard, query) -> {
            if (query.handle((response, failure) -> failure == null).join()) {
                responses.put(shard, query.join());
            }
        });
        return responses;
    }

    /**
     * Parses a checkpoint with which a verification compares the ledger.
     *
     * @param source the checkpoint's name in reports
     * @param keys the public keys that must have signed the checkpoint
     * @throws IllegalArgumentException if the note or a key is malformed
     */
    public static RootClaim claim(String source, String note, List<String> keys) {
        return new Reporter.Claim(source, note, keys).parsed();
    }

    /**
     * Verifies one ledger or all shards. Shards are verified sequentially, so that the memory needed is only that of
     * one ledger.
     */
    public VerificationResult verify(LedgerTarget target, VerifyScope scope) throws IOException {
        target.guard().now().requireAudit();
        NodeShards all = target.all() ? shards : null;
        if (all != null && scope.fromHeight() > 0) {
            throw new IllegalArgumentException("from is a height of one ledger, and this cluster has " + all.count()
                    + ": leave it out, or use POST /verify?ledger=ID");
        }
        int which = all == null ? target.shard() : ALL;
        if (!verifying.add(which)) {
            throw new RunningException("verification");
        }
        try {
            if (all == null) {
                return new VerificationResult(
                        integrity.verify(node.ledger(which).database(), scope), List.of());
            }
            ShardLayout layout = all.all().layout();
            List<ShardReport> reports = new ArrayList<>();
            for (int shard = 0; shard < layout.count(); shard++) {
                reports.add(verify(shard, Reporter.Scope.of(ShardReport.scopeOf(shard, scope, layout))));
            }
            VerifyReport total = ShardReport.total(reports);
            return new VerificationResult(
                    total.valid() && scope.isWhole() ? all.all().agreement().verify(total) : total, reports);
        } finally {
            verifying.remove(which);
        }
    }

    private ShardReport verify(int shard, Reporter.Scope scope) throws IOException {
        // If the local replica has failed, verify it directly. Normal routing would choose a healthy replica elsewhere,
        // and so miss the local corruption.
        NodeStatus own = node.ledger(shard).status();
        return own.readable() && !own.ready()
                ? local(shard).verify(scope)
                : anywhere().within(VERIFY_TIMEOUT).call(shard, reporter -> reporter.verify(scope));
    }

    /**
     * Visits one page of erasures, in shard order. An erasure also counts as pending while the continuous backup may
     * still contain its value.
     *
     * @param start where the page begins; null for the first page
     * @return where the next page begins; null after the last page
     */
    public @Nullable ErasurePosition erasures(
            LedgerTarget target,
            boolean pendingOnly,
            @Nullable ErasurePosition start,
            int limit,
            ErasureVisitor visitor)
            throws IOException {
        if (start == null && backup.isOn()) {
            backup.refresh(STATUS_TIMEOUT);
        }
        NodeShards all = target.all() ? shards : null;
        int lastShard = all == null ? target.shard() : all.count() - 1;
        ErasurePosition next = start == null ? new ErasurePosition(target.shard(), 0) : start;
        if (next.shard() < target.shard() || next.shard() > lastShard) {
            throw new IllegalArgumentException("the cursor belongs to another list: start again without a cursor");
        }
        int remaining = limit;
        // Go on to the next shard only when this one is exhausted. If a shard ends its page early because of the byte
        // limit, the combined page ends too.
        do {
            int shard = next.shard();
            long from = next.from();
            int count = remaining;
            long pendingFrom = backup.pendingFrom(shard);
            ErasurePage page = all == null
                    ? node.ledger(shard).database().erasurePage(pendingOnly, pendingFrom, from, count)
                    : anywhere()
                            .call(shard, replica -> ErasurePages.of(replica, pendingOnly, pendingFrom, from, count));
            for (Erasure erasure : page.erasures()) {
                visitor.take(all == null ? null : shard, erasure);
            }
            remaining -= page.erasures().size();
            if (page.next() >= 0) {
                next = new ErasurePosition(shard, page.next());
            } else {
                next = shard == lastShard ? null : new ErasurePosition(shard + 1, 0);
            }
        } while (next != null && next.from() == 0 && remaining > 0);
        target.guard().now().requireAudit();
        return next;
    }

    /**
     * Returns the secondary indexes that the caller may see, with their statistics summed over the requested shards.
     */
    public List<IndexInfo> indexes(LedgerTarget target) throws IOException {
        List<IndexInfo> all;
        if (shards == null || !target.all()) {
            all = node.ledger(target.shard()).database().indexes();
        } else {
            List<Reporter.Indexes> found = shards.all().each(shard -> anywhere().call(shard, Reporter::indexes));
            all = found.get(0).declared().stream()
                    .map(index -> total(index, found))
                    .toList();
        }
        Caller caller = target.guard().now();
        return all.stream()
                .filter(index -> caller.mayAudit() || caller.mayRead(index.table()))
                .toList();
    }

    /**
     * Sums an index's progress and size over all shards. A shard that does not have the index yet counts all its
     * entries as not indexed.
     */
    private static IndexInfo total(IndexInfo index, List<Reporter.Indexes> found) {
        long indexed = 0;
        long entries = 0;
        long bytes = 0;
        for (Reporter.Indexes shard : found) {
            Optional<IndexInfo> part = shard.declared().stream()
                    .filter(each ->
                            each.table().equals(index.table()) && each.name().equals(index.name()))
                    .findAny();
            indexed += part.map(IndexInfo::indexed).orElse(0L);
            entries += part.map(IndexInfo::entries).orElse(shard.entries());
            bytes += part.map(IndexInfo::bytes).orElse(0L);
        }
        return new IndexInfo(
                index.table(), index.name(), index.fields(), index.unique(), index.sequence(), indexed, entries, bytes);
    }
}
