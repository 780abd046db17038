package io.blockdb.server.http;

import com.fasterxml.jackson.core.JsonGenerator;
import io.blockdb.db.Erasure;
import io.blockdb.db.IndexInfo;
import io.blockdb.db.ShardReport;
import io.blockdb.db.VerifyScope;
import io.blockdb.proof.ShardLayout;
import io.blockdb.raft.ShardService;
import io.blockdb.server.node.NodeShards;
import io.blockdb.server.node.NodeStatus;
import io.blockdb.server.node.UnavailableException;
import io.blockdb.shards.Shards;
import io.javalin.http.Context;
import io.javalin.http.Handler;
import java.io.IOException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.function.IntFunction;

/**
 * Reports that cover all shards. Each shard is read from one replica: this member's if it has one.
 *
 * <p>Threading: any thread; one verification at a time.
 */
final class ShardReports {
    private static final Duration CONDITION_PATIENCE = Duration.ofSeconds(2);
    private static final Duration LIST_PATIENCE = Duration.ofSeconds(30);
    private static final Duration VERIFY_PATIENCE = Duration.ofDays(1);

    private final NodeShards shards;
    private final IntFunction<Reporter> local;
    private final NodeShards.Offered<Reporter> anywhere;
    private final AtomicBoolean verifying = new AtomicBoolean();

    /** The last question about each shard on another member. Requests share it, so a silent shard holds one thread. */
    private final Map<Integer, CompletableFuture<Reporter.Condition>> questions = new ConcurrentHashMap<>();

    ShardReports(NodeShards shards, Integrity integrity) {
        this.shards = shards;
        this.local = shard -> new LocalReporter(shard, shards.node(shard), integrity);
        this.anywhere = shards.offer(Reporter.class, LIST_PATIENCE, local);
    }

    /** The handlers for requests that name no ledger, by method and template. */
    Map<String, Handler> handlers() {
        return Map.of(
                "POST /verify",
                Body.first(MaintenanceResource.BODY_BYTES_MAX, this::verify),
                "GET /api/v1/erasures",
                this::erasures,
                "GET /api/v1/indexes",
                CurrentReads.first(shards.node(0), this::indexes));
    }

    /** Asks all shards at once, and leaves out those that do not answer in time. */
    ShardSurvey survey(Duration patience) throws IOException {
        SortedMap<Integer, Reporter.Condition> answers = new TreeMap<>();
        Map<Integer, CompletableFuture<Reporter.Condition>> asked = new HashMap<>();
        for (int shard = 0; shard < shards.count(); shard++) {
            try {
                answers.put(shard, local.apply(shard).condition());
            } catch (IOException | IllegalStateException notHere) {
                asked.put(shard, ask(shard).copy().orTimeout(patience.toMillis(), TimeUnit.MILLISECONDS));
            }
        }
        asked.forEach((shard, question) -> {
            if (question.handle((answer, failure) -> failure == null).join()) {
                answers.put(shard, question.join());
            }
        });
        return new ShardSurvey(shards.all().layout(), answers);
    }

    private CompletableFuture<Reporter.Condition> ask(int shard) throws UnavailableException {
        Shards all = shards.all();
        ShardService<Reporter> service = anywhere.service().within(CONDITION_PATIENCE);
        return questions.compute(
                shard,
                (unused, last) -> last == null || last.isDone()
                        ? all.start(() -> service.call(shard, Reporter::condition))
                        : last);
    }

    /** Verifies one shard after the other, so that it takes no more memory than one ledger does. */
    private void verify(Context ctx) throws IOException {
        VerifyScope scope = MaintenanceResource.scope(ctx);
        if (scope.fromHeight() > 0) {
            throw Problem.invalid("from is a height of one ledger, and this cluster has " + shards.count()
                    + ": leave it out, or use POST /verify?ledger=ID");
        }
        ShardLayout layout = shards.all().layout();
        if (!verifying.compareAndSet(false, true)) {
            throw Integrity.busy();
        }
        try {
            List<ShardReport> reports = new ArrayList<>();
            for (int shard = 0; shard < layout.count(); shard++) {
                reports.add(verify(shard, Reporter.Scope.of(ShardReport.scopeOf(shard, scope, layout))));
            }
            MaintenanceResource.answer(ctx, ShardReport.total(reports), scope, reports);
        } finally {
            verifying.set(false);
        }
    }

    private ShardReport verify(int shard, Reporter.Scope scope) throws IOException {
        // Calls avoid a replica that has failed, but a good one elsewhere must not hide its damage.
        NodeStatus own = shards.node(shard).status();
        return own.readable() && !own.ready()
                ? local.apply(shard).verify(scope)
                : anywhere.service().within(VERIFY_PATIENCE).call(shard, reporter -> reporter.verify(scope));
    }

    private void erasures(Context ctx) {
        boolean pending = Asked.truth(ctx, "pending");
        ctx.contentType("application/json").result(Json.success(ctx, json -> {
            json.writeArrayFieldStart("erasures");
            for (int shard = 0; shard < shards.count(); shard++) {
                erasures(json, shard, pending);
            }
            json.writeEndArray();
        }));
    }

    private void erasures(JsonGenerator json, int shard, boolean pending) throws IOException {
        String ledger = shards.all().layout().ledger(shard).toString();
        long last = -1;
        Reporter.Erasures found;
        do {
            long after = last;
            found = anywhere.service().call(shard, reporter -> reporter.erasures(pending, after));
            for (Erasure erasure : found.page()) {
                json.writeStartObject();
                json.writeNumberField("shard", shard);
                json.writeStringField("ledger_id", ledger);
                MaintenanceResource.erasure(json, erasure);
                json.writeEndObject();
                last = erasure.erasedSequence();
            }
        } while (found.more());
    }

    private void indexes(Context ctx) throws IOException {
        Shards all = shards.all();
        List<Reporter.Indexes> found = all.each(shard -> anywhere.service().call(shard, Reporter::indexes));
        IndexResource.list(
                ctx,
                all.layout().ledger(0).toString(),
                found.get(0).declared().stream()
                        .map(index -> total(index, found))
                        .toList());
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
