package io.blockdb.server.http.routes;

import io.blockdb.base.Author;
import io.blockdb.base.TableName;
import io.blockdb.db.Operation;
import io.blockdb.db.OutcomeUnknownException;
import io.blockdb.db.RefusedException;
import io.blockdb.db.TableInfo;
import io.blockdb.db.TablePolicy;
import io.blockdb.imports.json.InputException;
import io.blockdb.imports.json.KeyTemplate;
import io.blockdb.server.config.LimitSettings;
import io.blockdb.server.config.ServerConfig;
import io.blockdb.server.http.HttpArguments;
import io.blockdb.server.http.HttpReplies;
import io.blockdb.server.http.IngestBody;
import io.blockdb.server.http.ProblemMapper;
import io.blockdb.server.http.RequestBodyReader;
import io.blockdb.server.http.RequestMemory;
import io.blockdb.server.http.Route;
import io.blockdb.server.http.RouteAccess;
import io.blockdb.server.http.json.HttpProblem;
import io.blockdb.server.http.json.NameValidator;
import io.blockdb.server.security.GuardedStore;
import io.blockdb.service.Deadline;
import io.blockdb.service.ErrorCode;
import io.blockdb.service.MemoryBudget;
import io.blockdb.service.ReadPoint;
import io.blockdb.service.StoreSnapshot;
import io.blockdb.service.Task;
import io.blockdb.text.CountFormat;
import io.javalin.http.Context;
import io.javalin.http.HandlerType;
import java.io.IOException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import java.util.concurrent.Executor;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import java.util.function.BiFunction;
import java.util.function.BooleanSupplier;
import org.jspecify.annotations.Nullable;

/**
 * The route that ingests events from log shippers and Debezium. Shippers retry a request after status 429 or 5xx, but
 * drop its events after any other 4xx status. A transient failure must therefore always get 429 or 5xx.
 *
 * <p>Threading: thread-safe.
 *
 * @param answers runs the tasks that send the responses
 * @param timeout how long a request may take
 */
record IngestResource(Executor answers, ServerConfig config, Duration timeout, MemoryBudget memory) {
    private static final int TEMPLATE_LENGTH_MAX = 1_000;

    List<Route> routes() {
        return List.of(new Route(
                HandlerType.POST, "/api/v1/ingest/{table}", RouteAccess.WRITE, IngestBody.first(config, this::ingest)));
    }

    private void ingest(Context ctx) throws IOException {
        Author onBehalfOf = HttpArguments.onBehalfOf(ctx);
        GuardedStore store = LedgerResolver.store(ctx).onBehalfOf(onBehalfOf);
        TableName table = NameValidator.clientTable(ctx.pathParam("table"));
        KeyTemplate key = template(ctx.queryParam("key"));
        TableName rejectedTable = secondTable("refused", ctx.queryParam("refused"), table);
        TableName deduplicationTable = secondTable("debezium", ctx.queryParam("debezium"), table);
        if (deduplicationTable != null && rejectedTable != null) {
            throw HttpProblem.invalid(
                    "debezium cannot skip a bad event, because its row would stay wrong: remove refused");
        }
        store.check(table, true);
        if (deduplicationTable != null) {
            store.check(table, false);
            store.check(deduplicationTable, true);
            store.check(deduplicationTable, false);
        }
        if (rejectedTable != null) {
            store.check(rejectedTable, true);
            if (store.hasUniqueIndex(table)) {
                store.check(table, false); // Rejections would reveal which values the unique index has.
            }
        }
        String author =
                onBehalfOf.through(HttpArguments.guard(ctx).caller().id()).toString();
        RejectedEvents rejectedEvents =
                new RejectedEvents(rejectedTable, table, author, deduplicationTable == null, config);
        IngestEventReader reader = new IngestEventReader(
                IngestBody.text(ctx, config.get(LimitSettings.BODY_SIZE)),
                table,
                key,
                ctx.queryParam("array"),
                deduplicationTable != null,
                config,
                RequestMemory.of(ctx),
                rejectedEvents);
        List<IngestEvent> events = reader.read();
        int tombstones = reader.tombstones();
        int received = reader.count();
        if (rejectedTable == null && deduplicationTable == null) {
            IngestWriter.checkKeys(events, rejectedEvents);
        }

        BooleanSupplier always = () -> true;
        ctx.attribute(ProblemMapper.RETRY_SAFE, always);
        Deadline deadline = new Deadline(timeout);
        BiFunction<RejectedEvents, IngestCounts, IngestWriter> writer = (rejected, counts) ->
                new IngestWriter(store, answers, config, memory.forRequest(), deadline, rejected, counts);
        IngestCounts good = new IngestCounts();
        IngestCounts bad = new IngestCounts();
        CompletableFuture<@Nullable Void> done = Task.start(() -> {
            if (deduplicationTable != null) {
                requireVersioned(store, table);
                makeWriteOnce(store, List.of(deduplicationTable));
                Executor threads = HttpArguments.guard(ctx).threads();
                return new DebeziumWriter(
                                store, deduplicationTable, threads, config, memory.forRequest(), deadline, good)
                        .run(events);
            }
            if (!events.isEmpty() || !rejectedEvents.entries().isEmpty()) {
                makeWriteOnce(store, rejectedTable == null ? List.of(table) : List.of(table, rejectedTable));
            }
            IngestWriter rejectedWriter = writer.apply(new RejectedEvents(null, table, author, false, config), bad);
            return writer.apply(rejectedEvents, good)
                    .run(events)
                    .thenCompose(written -> rejectedWriter.run(rejectedEvents.entries()));
        });
        ctx.future(() -> (RequestBodyReader.cameLate(ctx)
                        ? done.orTimeout(timeout.toMillis(), TimeUnit.MILLISECONDS)
                        : done)
                .handle((nothing, failure) -> {
                    if (failure != null) {
                        throw new CompletionException(forShipper(
                                Task.cause(failure),
                                good.written().get() + bad.written().get()));
                    }
                    int outcomes = good.total() + tombstones + rejectedEvents.count();
                    if (outcomes != received) {
                        throw new IllegalStateException(
                                "the counts do not add up: " + received + " events have " + outcomes + " outcomes");
                    }
                    HttpReplies.success(ctx, json -> {
                        json.writeStringField("table", table.toString());
                        good.write(json);
                        json.writeNumberField("tombstones", tombstones);
                        rejectedEvents.write(json);
                    });
                    return ctx;
                }));
    }

    /**
     * Parses the parameter {@code key}. A string with a brace is a key template, and any other is the name of a field.
     */
    private static KeyTemplate template(@Nullable String text) {
        if (text == null || text.isEmpty() || text.length() > TEMPLATE_LENGTH_MAX) {
            throw HttpProblem.invalid("key must be a field such as id, or a template such as {host}/{id}, of 1 to "
                    + TEMPLATE_LENGTH_MAX + " characters");
        }
        KeyTemplate template;
        try {
            template = text.contains("{") || text.contains("}")
                    ? KeyTemplate.parse("key", text)
                    : KeyTemplate.ofField(text);
        } catch (InputException e) {
            throw HttpProblem.invalid(String.valueOf(e.getMessage()));
        }
        if (template.parts().stream().anyMatch(KeyTemplate.Part::isLine)) {
            throw HttpProblem.invalid("key cannot have {#line}, because an event can have another line when it is sent"
                    + " again: use fields of the event");
        }
        return template;
    }

    /**
     * Parses a parameter that names an auxiliary table, which must differ from the events' table. Returns null if the
     * parameter is absent.
     */
    private static @Nullable TableName secondTable(String parameter, @Nullable String name, TableName table) {
        if (name == null) {
            return null;
        }
        TableName second;
        try {
            second = NameValidator.clientTable(name);
        } catch (HttpProblem problem) {
            throw HttpProblem.invalid(parameter + ": " + problem.text());
        }
        if (second.equals(table)) {
            throw HttpProblem.invalid(parameter + " must name another table than '" + table + "'");
        }
        return second;
    }

    /**
     * Checks that the table for Debezium's rows exists and is versioned. The table is not created automatically,
     * because its owner must decide whether it is erasable.
     */
    private static void requireVersioned(GuardedStore store, TableName table) throws IOException {
        TableInfo known = existingTable(store, table);
        if (known == null || known.policy() != TablePolicy.VERSIONED) {
            throw new HttpProblem(
                            HttpProblem.Kind.CONFLICT,
                            "table '" + table + (known == null ? "' does not exist" : "' is write-once")
                                    + ": create a versioned table for Debezium's rows")
                    .with("reason", "NOT_VERSIONED");
        }
    }

    private static @Nullable TableInfo existingTable(GuardedStore store, TableName table) throws IOException {
        TableInfo known = store.table(table);
        if (known.declared()) {
            return known;
        }
        return Task.await(store.read(ReadPoint.NOW)).tables(false).stream()
                .map(StoreSnapshot.Table::info)
                .filter(info -> info.name().equals(table))
                .findAny()
                .orElse(null);
    }

    /**
     * Ensures that the tables exist and are write-once. A missing table is created now, because another client could
     * otherwise create it as versioned before the first event is written.
     */
    private static void makeWriteOnce(GuardedStore store, List<TableName> tables) throws IOException {
        List<TableName> missing = new ArrayList<>();
        for (TableName table : tables) {
            if (!isWriteOnce(store, table)) {
                missing.add(table);
            }
        }
        for (TableName table : missing) {
            try {
                store.createForWriter(new Operation.CreateTable(table, TablePolicy.WRITE_ONCE, false));
            } catch (RefusedException e) {
                if (!isWriteOnce(store, table)) {
                    throw e;
                }
            }
        }
    }

    /**
     * Returns true if a table exists as write-once, and false if it does not exist yet. A table exists once it is
     * declared or has entries, and its policy never changes after that.
     *
     * @throws HttpProblem if the table is versioned
     */
    private static boolean isWriteOnce(GuardedStore store, TableName table) throws IOException {
        TableInfo known = existingTable(store, table);
        if (known != null && known.policy() != TablePolicy.WRITE_ONCE) {
            throw new HttpProblem(
                            HttpProblem.Kind.CONFLICT,
                            "table '" + table + "' is versioned, so an event that is sent again could replace a newer"
                                    + " one: use a write-once table, and put the event's version into its key")
                    .with("reason", "NOT_WRITE_ONCE");
        }
        return known != null;
    }

    /**
     * Converts a failure to the error that makes a log shipper react correctly. Lock conflicts become a retryable 503,
     * and after a partial write, the error never claims that nothing was written.
     *
     * @param written how many events were written before the failure
     */
    private Throwable forShipper(Throwable failure, int written) {
        ErrorCode code = ErrorCode.of(failure);
        if (written > 0 && !(failure instanceof TimeoutException)) {
            HttpProblem cause = ProblemMapper.of(failure, "for an ingest");
            String text = cause.text() + "; earlier batches of this request have written "
                    + CountFormat.format(written, "event");
            if (code.retrySafe() || code == ErrorCode.DISK_FULL) {
                return new OutcomeUnknownException(text, failure); // These codes imply no writes.
            }
            HttpProblem problem = new HttpProblem(cause.kind(), text);
            cause.more().forEach(problem::with);
            return problem;
        }
        if (code == ErrorCode.LOCKED || code == ErrorCode.DEADLOCK) {
            return new HttpProblem(HttpProblem.Kind.NOT_READY, "a transaction has locked a key: repeat the request")
                    .retryAfter(1);
        }
        return failure instanceof TimeoutException ? ProblemMapper.late(timeout.toMillis()) : failure;
    }
}
