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
 * Verifies ledgers and reports on them. A report on all shards reads each from one replica: this member's if it has
 * one.
 *
 * <p>Threading: any thread; one verification of the same ledgers at a time.
 */
public final class ReportService {
    private static final Duration CONDITION_PATIENCE = Duration.ofSeconds(2);
    private static final Duration LIST_PATIENCE = Duration.ofSeconds(30);
    private static final Duration VERIFY_PATIENCE = Duration.ofDays(1);

    /** In place of a shard. */
    private static final int ALL = -1;

    private final Node node;
    private final IntegrityTracker integrity;
    private final BackupTask backup;
    private final NodeDuties duties;
    private final @Nullable NodeShards shards;
    private final NodeShards.@Nullable ServiceLocator<Reporter> anywhere;
    private final Set<Integer> verifying = ConcurrentHashMap.newKeySet();

    /** The last question about each shard on another member. Requests share it, so a silent shard holds one thread. */
    private final Map<Integer, CompletableFuture<Reporter.Condition>> questions = new ConcurrentHashMap<>();

    /** The same for their duties. */
    private final Map<Integer, CompletableFuture<Reporter.DutyList>> dutyQuestions = new ConcurrentHashMap<>();

    /**
     * The result of a verification.
     *
     * @param total all of it
     * @param shards its parts; empty if it is about one ledger
     */
    public record VerificationResult(VerifyReport total, List<ShardReport> shards) {}

    /**
     * The background work of this server, and of one replica of each shard that it does not hold.
     *
     * @param warnings a sentence for each shard that has reported its figures but not its duties
     */
    public record DutyReport(List<NodeDuties.Located> duties, List<String> warnings) {}

    /**
     * Where a list of erasures continues.
     *
     * @param from the lowest erased sequence
     */
    public record ErasurePosition(int shard, long from) {}

    /** Takes erasures. */
    @FunctionalInterface
    public interface ErasureVisitor {
        /** @param shard its shard; null if the list is about one ledger */
        void take(@Nullable Integer shard, Erasure erasure) throws IOException;
    }

    ReportService(Node node, IntegrityTracker integrity, BackupTask backup, NodeDuties duties) {
        this.duties = duties;
        this.node = node;
        this.backup = backup;
        this.integrity = integrity;
        this.shards = node.shards();
        this.anywhere = shards == null ? null : shards.offer(Reporter.class, LIST_PATIENCE, this::local);
    }

    private Reporter local(int shard) {
        return new LocalReporter(shard, node.ledger(shard), integrity, duties);
    }

    private ShardService<Reporter> anywhere() throws UnavailableException {
        return Objects.requireNonNull(anywhere).service();
    }

    /**
     * Asks all shards at once, and leaves out those that do not answer in time.
     *
     * @param first this member's figures of the first ledger; null if it has none yet
     */
    public LedgerStatusReport survey(@Nullable Stats first, Duration patience) {
        if (shards == null) {
            return LedgerStatusReport.of(first, integrity.known(0, first == null ? Scrub.NONE : first.scrub()));
        }
        try {
            Shards all = shards.all();
            List<Integer> every =
                    IntStream.range(0, all.layout().count()).boxed().toList();
            return LedgerStatusReport.of(
                    node.nodeId(), first, all.layout(), ask(all, every, Reporter::condition, questions, patience));
        } catch (IOException notServing) {
            return LedgerStatusReport.of(first, IntegrityTracker.IntegrityStatus.NOTHING);
        }
    }

    /** Asks the shards that have answered a survey. A member of an older release knows no duties. */
    public DutyReport duties(LedgerStatusReport survey, Duration patience) {
        List<Integer> available = survey.shards().stream()
                .filter(LedgerStatusReport.Shard::available)
                .map(LedgerStatusReport.Shard::shard)
                .toList();
        if (shards == null || available.isEmpty()) {
            return new DutyReport(duties.status(), List.of());
        }
        try {
            SortedMap<Integer, Reporter.DutyList> answers =
                    ask(shards.all(), available, Reporter::duties, dutyQuestions, patience);
            List<NodeDuties.Located> all = new ArrayList<>(duties.serverStatus());
            answers.values().forEach(answer -> all.addAll(answer.all()));
            return new DutyReport(
                    all,
                    available.stream()
                            .filter(shard -> !answers.containsKey(shard))
                            .map(shard -> "shard " + shard
                                    + " does not report its background tasks; ask a member that holds it")
                            .toList());
        } catch (IOException notServing) {
            return new DutyReport(duties.status(), List.of());
        }
    }

    /** @param open the questions of this kind that requests share */
    private <R> SortedMap<Integer, R> ask(
            Shards all,
            List<Integer> which,
            ShardService.Call<Reporter, R> call,
            Map<Integer, CompletableFuture<R>> open,
            Duration patience)
            throws IOException {
        SortedMap<Integer, R> answers = new TreeMap<>();
        Map<Integer, CompletableFuture<R>> asked = new HashMap<>();
        for (int shard : which) {
            try {
                answers.put(shard, call.on(local(shard)));
            } catch (IOException | IllegalStateException notHere) {
                ShardService<Reporter> service = anywhere().within(CONDITION_PATIENCE);
                CompletableFuture<R> question = open.compute(
                        shard,
                        (unused, last) ->
                                last == null || last.isDone() ? all.start(() -> service.call(shard, call)) : last);
                asked.put(shard, question.copy().orTimeout(patience.toMillis(), TimeUnit.MILLISECONDS));
            }
        }
        asked.forEach((shard, question) -> {
            if (question.handle((answer, failure) -> failure == null).join()) {
                answers.put(shard, question.join());
            }
        });
        return answers;
    }

    /**
     * A checkpoint to compare a ledger with.
     *
     * @param source its name in reports
     * @param keys the verifier keys that must have signed it
     * @throws IllegalArgumentException if the note or a key cannot be read
     */
    public static RootClaim claim(String source, String note, List<String> keys) {
        return new Reporter.Claim(source, note, keys).parsed();
    }

    /** Verifies one ledger after the other, so that it takes no more memory than one ledger does. */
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
        // Calls avoid a replica that has failed, but a good one elsewhere must not hide its damage.
        NodeStatus own = node.ledger(shard).status();
        return own.readable() && !own.ready()
                ? local(shard).verify(scope)
                : anywhere().within(VERIFY_PATIENCE).call(shard, reporter -> reporter.verify(scope));
    }

    /**
     * Visits a page of the erasures, one shard after the other. An erasure is also pending while the continuous backup
     * may have its value.
     *
     * @param start where the page begins; null for the first one
     * @return where the next page begins; null after the last one
     */
    public @Nullable ErasurePosition erasures(
            LedgerTarget target,
            boolean pendingOnly,
            @Nullable ErasurePosition start,
            int limit,
            ErasureVisitor visitor)
            throws IOException {
        if (start == null && backup.isOn()) {
            backup.refresh(CONDITION_PATIENCE);
        }
        NodeShards all = target.all() ? shards : null;
        int lastShard = all == null ? target.shard() : all.count() - 1;
        ErasurePosition next = start == null ? new ErasurePosition(target.shard(), 0) : start;
        if (next.shard() < target.shard() || next.shard() > lastShard) {
            throw new IllegalArgumentException("the cursor belongs to another list: start again without a cursor");
        }
        int left = limit;
        // Only the end of a shard lets a page go on, so a page that is large in bytes ends early.
        do {
            int shard = next.shard();
            long from = next.from();
            int count = left;
            long pendingFrom = backup.pendingFrom(shard);
            ErasurePage page = all == null
                    ? node.ledger(shard).database().erasurePage(pendingOnly, pendingFrom, from, count)
                    : anywhere()
                            .call(shard, replica -> ErasurePages.of(replica, pendingOnly, pendingFrom, from, count));
            for (Erasure erasure : page.erasures()) {
                visitor.take(all == null ? null : shard, erasure);
            }
            left -= page.erasures().size();
            if (page.next() >= 0) {
                next = new ErasurePosition(shard, page.next());
            } else {
                next = shard == lastShard ? null : new ErasurePosition(shard + 1, 0);
            }
        } while (next != null && next.from() == 0 && left > 0);
        target.guard().now().requireAudit();
        return next;
    }

    /** The indexes that the caller may see. */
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

    /** A shard that does not have the index yet has indexed none of its entries. */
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
