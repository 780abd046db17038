package io.blockdb.server.http.routes;

import io.blockdb.base.TableName;
import io.blockdb.db.Commit;
import io.blockdb.db.Operation;
import io.blockdb.server.admin.ReportService;
import io.blockdb.server.http.HttpArguments;
import io.blockdb.server.http.HttpReplies;
import io.blockdb.server.http.RequestBodyReader;
import io.blockdb.server.http.Route;
import io.blockdb.server.http.RouteAccess;
import io.blockdb.server.http.json.EntryJson;
import io.blockdb.server.http.json.JsonBody;
import io.blockdb.server.http.json.NameValidator;
import io.blockdb.server.http.json.RecordJson;
import io.blockdb.server.proofs.LedgerTarget;
import io.blockdb.server.security.GuardedStore;
import io.javalin.http.Context;
import io.javalin.http.HandlerType;
import java.io.IOException;
import java.util.List;

/**
 * The routes that list, create and delete secondary indexes.
 *
 * <p>Threading: thread-safe.
 */
record IndexResource(LedgerResolver targets, SnapshotRead reading, ReportService reports) {
    List<Route> routes() {
        return List.of(
                new Route(HandlerType.GET, "/api/v1/indexes", RouteAccess.READ, targets.all(this::list)),
                new Route(
                        HandlerType.POST,
                        "/api/v1/indexes",
                        RouteAccess.ADMIN,
                        RequestBodyReader.small(IndexResource::create)),
                new Route(HandlerType.DELETE, "/api/v1/indexes/{name}", RouteAccess.ADMIN, IndexResource::delete));
    }

    private void list(Context ctx, LedgerTarget target) throws IOException {
        LedgerTarget first = new LedgerTarget(target.guard(), target.shard(), false);
        reading.at(
                ctx,
                first,
                SnapshotRead.current(ctx),
                current -> HttpReplies.success(ctx, json -> {
                    json.writeStringField("ledger_id", target.ledger());
                    RecordJson.field(json, "indexes", reports.indexes(target));
                }));
    }

    private static void create(Context ctx) throws IOException {
        GuardedStore store = LedgerResolver.store(ctx);
        JsonBody body = HttpArguments.body(ctx, "table", "name", "fields", "unique");
        TableName table = NameValidator.clientTable(body.requiredText("table"));
        String name = body.requiredText("name");
        Commit commit = store.define(
                new Operation.CreateIndex(table, name, body.requiredText("fields"), body.flag("unique", false)), "");
        answer(ctx.status(commit.existing() ? 200 : 201), table, name, commit);
    }

    private static void delete(Context ctx) throws IOException {
        TableName table = HttpArguments.table(ctx);
        String name = ctx.pathParam("name");
        answer(ctx, table, name, LedgerResolver.store(ctx).define(new Operation.DeleteIndex(table, name), ""));
    }

    private static void answer(Context ctx, TableName table, String name, Commit commit) {
        HttpReplies.success(ctx, json -> {
            json.writeStringField("table", table.toString());
            json.writeStringField("name", name);
            EntryJson.commit(json, commit);
        });
    }
}
