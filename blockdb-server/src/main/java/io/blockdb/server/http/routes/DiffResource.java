package io.blockdb.server.http.routes;

import io.blockdb.base.TableName;
import io.blockdb.db.ActivityQuery;
import io.blockdb.db.DiffQuery;
import io.blockdb.db.RecordChange;
import io.blockdb.server.http.HttpArguments;
import io.blockdb.server.http.HttpReplies;
import io.blockdb.server.http.RequestMemory;
import io.blockdb.server.http.Route;
import io.blockdb.server.http.RouteAccess;
import io.blockdb.server.http.json.DiffJson;
import io.blockdb.server.http.json.Json;
import io.blockdb.server.http.json.JsonByteEncoding;
import io.blockdb.server.http.json.NameValidator;
import io.blockdb.server.http.json.RecordJson;
import io.blockdb.server.proofs.LedgerTarget;
import io.blockdb.service.ActivityRequest;
import io.blockdb.service.ActivityResult;
import io.blockdb.service.DiffCursor;
import io.blockdb.service.DiffResult;
import io.blockdb.service.ReadNotes;
import io.blockdb.service.ReadPoint;
import io.blockdb.service.Recording;
import io.blockdb.service.SearchNotes;
import io.blockdb.service.StoreSnapshot;
import io.blockdb.service.Task;
import io.javalin.http.Context;
import io.javalin.http.HandlerType;
import java.io.IOException;
import java.util.Arrays;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * The routes that report on the period between two points in time: the changed records of one table (diff), the entries
 * written to one or all tables (activity), and the recording gaps (breaks).
 *
 * <p>Threading: thread-safe.
 */
record DiffResource(LedgerResolver targets, SnapshotRead reading) {
    List<Route> routes() {
        return List.of(
                new Route(HandlerType.GET, "/api/v1/diff", RouteAccess.READ, targets.all(this::diff)),
                new Route(HandlerType.GET, "/api/v1/activity", RouteAccess.READ, targets.all(this::activity)),
                new Route(HandlerType.GET, "/api/v1/breaks", RouteAccess.READ, targets.all(this::breaks)));
    }

    private void breaks(Context ctx, LedgerTarget target) throws IOException {
        JsonByteEncoding encoding = HttpArguments.encoding(ctx);
        String key = ctx.queryParam("key");
        TableName table = ctx.queryParam("table") == null && key == null ? null : HttpArguments.table(ctx);
        ReadPoint from = ctx.queryParam("from") == null ? null : SnapshotRead.point(ctx, "from", target, key != null);
        ReadPoint end = SnapshotRead.point(ctx, "to", target, key != null);
        ReadPoint to = key == null
                ? end
                : end.only(HttpArguments.table(ctx), NameValidator.checkedKey(encoding.decode("key", key), "key"));
        HttpReplies.when(ctx, target.guard().confirm(to.consistency(), to.maxLagMillis()), caller -> {
            RequestMemory.of(ctx).awaitTurn();
            Recording recording = table == null ? null : target.store().recording(table, from, to);
            List<String> warnings =
                    recording == null ? target.store().breakWarnings(null, from, to) : recording.warnings();
            HttpReplies.large(ctx, json -> {
                RecordJson.field(json, "breaks", warnings);
                if (recording != null) {
                    json.writeNumberField("last_loss", recording.lastLoss());
                }
            });
        });
    }

    private void activity(Context ctx, LedgerTarget target) throws IOException {
        DiffQuery filter = query(ctx);
        ActivityQuery query = ActivityQuery.of(ctx.queryParam("table") == null ? null : filter.table(), filter);
        query = FindResource.read("reference", ctx.queryParam("reference"), query::reference);
        query = FindResource.read("key_contains", ctx.queryParam("key_contains"), query::keyContains);
        String scope = ctx.queryParam("scope");
        ActivityRequest request = new ActivityRequest(
                ctx.queryParam("from") == null ? null : SnapshotRead.point(ctx, "from", target, false),
                SnapshotRead.point(ctx, "to", target, false),
                scope == null ? query : query.scope(FindResource.read("scope", scope, ActivityQuery.Scope::parse)),
                SnapshotRead.cursor(ctx),
                HttpArguments.flag(ctx, "hide_bookkeeping"));
        reading.at(ctx, target, SnapshotRead.current(ctx), now -> {
            RequestMemory.of(ctx).awaitTurn();
            ActivityResult found = now.activity(request, id -> true);
            List<TableName> tables = request.query().tables();
            List<String> warnings =
                    tables != null && found.page().rows().isEmpty() ? unknownTable(now, tables.get(0)) : List.of();
            ActivityResult result = new ActivityResult(
                    found.page(), found.names(), found.cursor(), found.notes().with(warnings), found.hidden());
            ReadNotes readNotes = request.cursor() == null
                    ? target.store()
                            .notes()
                            .ofChanges(tables == null ? null : tables.get(0), request.from(), request.to())
                    : ReadNotes.NONE;
            HttpReplies.large(ctx, json -> {
                new DiffJson(json, result.names(), HttpArguments.encoding(ctx)).activity(request.query(), result);
                Json.notes(json, readNotes);
            });
        });
    }

    /**
     * Returns a warning if a table does not exist, and otherwise an empty list. Without the warning, the empty result
     * for a misspelt table would suggest that nothing has changed.
     */
    private static List<String> unknownTable(StoreSnapshot snapshot, TableName table) throws IOException {
        boolean exists = table.isSystem()
                || table.equals(TableName.DEFAULT)
                || snapshot.tables(false).stream()
                        .anyMatch(each -> each.info().name().equals(table));
        return exists ? List.of() : List.of("There is no table '" + table + "'. Check the spelling and the case.");
    }

    private void diff(Context ctx, LedgerTarget target) throws IOException {
        DiffQuery query = query(ctx);
        String text = SnapshotRead.cursor(ctx);
        List<String> ledgers = target.store().ledgers();
        DiffCursor cursor = text == null
                ? null
                : FindResource.read("cursor", text, given -> DiffCursor.parse(given, query, ledgers));
        DiffQuery rest = cursor == null ? query : query.after(cursor.position());
        if (cursor == null || SnapshotRead.isUntrusted(ctx)) {
            ReadPoint from = ctx.queryParam("from") == null ? null : SnapshotRead.point(ctx, "from", target, false);
            answer(ctx, target, from, SnapshotRead.point(ctx, "to", target, false), rest);
        } else {
            answer(ctx, target, cursor.start(), cursor.to().in(SnapshotRead.current(ctx)), rest);
        }
    }

    private DiffQuery query(Context ctx) {
        DiffQuery query = DiffQuery.of(HttpArguments.table(ctx))
                .range(NameValidator.keyRange(ctx::queryParam, HttpArguments.encoding(ctx)))
                .only(FindResource.read("kind", ctx.queryParam("kind"), DiffResource::kinds))
                .limit(reading.limit(ctx));
        String author = ctx.queryParam("author");
        query = author == null ? query : query.by(author);
        query = FindResource.read("where", ctx.queryParam("where"), query::where);
        query = FindResource.read("changed_field", ctx.queryParam("changed_field"), query::changedField);
        query = HttpArguments.flag(ctx, "keys_only") ? query.keysOnly() : query;
        String sum = ctx.queryParam("sum");
        return HttpArguments.flag(ctx, "count") || sum != null ? FindResource.read("sum", sum, query::totals) : query;
    }

    private static RecordChange.Kind[] kinds(String names) {
        return Arrays.stream(names.split(",", -1))
                .map(String::strip)
                .filter(name -> !name.isEmpty())
                .map(RecordChange.Kind::parse)
                .toArray(RecordChange.Kind[]::new);
    }

    private void answer(Context ctx, LedgerTarget target, @Nullable ReadPoint from, ReadPoint to, DiffQuery query)
            throws IOException {
        List<String> ledgers = target.store().ledgers();
        reading.at(ctx, target, to, snapshot -> {
            RequestMemory.of(ctx).awaitTurn();
            DiffResult result = snapshot.diff(from, query);
            if (query.output() == DiffQuery.Content.KEYS && to.cut() != null && to.micros() != null) {
                // A verifying client sends this query before it fetches the receipts. Its verdict cannot show warnings,
                // so turn an empty result with warnings into an error.
                result.refuseIfEmptyWithWarnings(
                        query, rest -> snapshot.diff(result.start(), rest).page());
            }
            // Warn of an unknown table only if it does not exist now either. The name of a table that was created after
            // the period is not misspelt.
            boolean absent = result.page().changes().isEmpty()
                    && !unknownTable(snapshot, query.table()).isEmpty();
            SearchNotes notes = absent
                    ? result.notes()
                            .with(unknownTable(
                                    Task.await(target.store().read(SnapshotRead.current(ctx))), query.table()))
                    : result.notes();
            ReadNotes readNotes = query.position() == null
                    ? target.store().notes().ofChanges(query.table(), from, to)
                    : ReadNotes.NONE;
            HttpReplies.large(ctx, json -> {
                DiffJson out = new DiffJson(json, result.names(), HttpArguments.encoding(ctx));
                out.head(query, new DiffResult(result.from(), result.to(), result.page(), result.names(), notes));
                Json.notes(json, readNotes);
                json.writeArrayFieldStart("changes");
                for (RecordChange change : result.page().changes()) {
                    out.change(change, ledgers.get(target.store().shardOf(query.table(), change.key())));
                }
                json.writeEndArray();
                json.writeStringField("cursor", DiffCursor.text(result, query, ledgers));
            });
        });
    }
}
