package io.blockdb.server.http.routes;

import io.blockdb.base.TableName;
import io.blockdb.db.Commit;
import io.blockdb.db.Operation;
import io.blockdb.server.http.Access;
import io.blockdb.server.http.Asked;
import io.blockdb.server.http.Body;
import io.blockdb.server.http.Replies;
import io.blockdb.server.http.Route;
import io.blockdb.server.http.json.EntryJson;
import io.blockdb.server.http.json.JsonBody;
import io.blockdb.server.http.json.Names;
import io.blockdb.server.http.json.Records;
import io.blockdb.server.ledgers.Reports;
import io.blockdb.server.ledgers.Target;
import io.blockdb.server.security.GuardedStore;
import io.javalin.http.Context;
import io.javalin.http.HandlerType;
import java.io.IOException;
import java.util.List;

/**
 * Lists, declares and deletes indexes.
 *
 * <p>Threading: any thread.
 */
record IndexResource(Targets targets, Reading reading, Reports reports) {
    List<Route> routes() {
        return List.of(
                new Route(HandlerType.GET, "/api/v1/indexes", Access.READ, targets.all(this::list)),
                new Route(HandlerType.POST, "/api/v1/indexes", Access.ADMIN, Body.small(IndexResource::create)),
                new Route(HandlerType.DELETE, "/api/v1/indexes/{name}", Access.ADMIN, IndexResource::delete));
    }

    private void list(Context ctx, Target target) throws IOException {
        Target first = new Target(target.guard(), target.shard(), false);
        reading.at(
                ctx,
                first,
                Reading.current(ctx),
                current -> Replies.success(ctx, json -> {
                    json.writeStringField("ledger_id", target.ledger());
                    Records.field(json, "indexes", reports.indexes(target));
                }));
    }

    private static void create(Context ctx) throws IOException {
        GuardedStore store = Targets.store(ctx);
        JsonBody body = Asked.body(ctx, "table", "name", "fields", "unique");
        TableName table = Names.clientTable(body.needed("table"));
        String name = body.needed("name");
        Commit commit = store.define(
                new Operation.CreateIndex(table, name, body.needed("fields"), body.truth("unique", false)), "");
        answer(ctx.status(commit.existing() ? 200 : 201), table, name, commit);
    }

    private static void delete(Context ctx) throws IOException {
        TableName table = Asked.table(ctx);
        String name = ctx.pathParam("name");
        answer(ctx, table, name, Targets.store(ctx).define(new Operation.DeleteIndex(table, name), ""));
    }

    private static void answer(Context ctx, TableName table, String name, Commit commit) {
        Replies.success(ctx, json -> {
            json.writeStringField("table", table.toString());
            json.writeStringField("name", name);
            EntryJson.commit(json, commit);
        });
    }
}
