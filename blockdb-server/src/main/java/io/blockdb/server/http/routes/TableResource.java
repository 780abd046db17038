package io.blockdb.server.http.routes;

import com.fasterxml.jackson.core.JsonGenerator;
import io.blockdb.base.TableName;
import io.blockdb.db.Commit;
import io.blockdb.db.Operation;
import io.blockdb.db.TableInfo;
import io.blockdb.db.TablePolicy;
import io.blockdb.server.http.Access;
import io.blockdb.server.http.Asked;
import io.blockdb.server.http.Body;
import io.blockdb.server.http.Replies;
import io.blockdb.server.http.Route;
import io.blockdb.server.http.json.EntryJson;
import io.blockdb.server.http.json.JsonBody;
import io.blockdb.server.http.json.Names;
import io.blockdb.server.ledgers.Target;
import io.blockdb.server.security.GuardedStore;
import io.blockdb.service.Moment;
import io.javalin.http.Context;
import io.javalin.http.Handler;
import io.javalin.http.HandlerType;
import java.io.IOException;
import java.util.List;

/**
 * Lists, creates and alters tables.
 *
 * <p>Threading: any thread.
 */
record TableResource(Targets targets, Reading reading) {
    List<Route> routes() {
        Handler alter = Body.small(TableResource::alter);
        return List.of(
                new Route(HandlerType.GET, "/api/v1/tables", Access.READ, targets.all(this::list)),
                new Route(HandlerType.POST, "/api/v1/tables", Access.ADMIN, Body.small(TableResource::create)),
                new Route(HandlerType.PATCH, "/api/v1/tables/{name}", Access.ADMIN, alter),
                // For clients without PATCH, such as the JDK's HttpURLConnection.
                new Route(HandlerType.POST, "/api/v1/tables/{name}", Access.ADMIN, alter));
    }

    private void list(Context ctx, Target target) throws IOException {
        boolean sizes = Asked.truth(ctx, "sizes");
        reading.page(
                ctx,
                target,
                page -> Replies.success(ctx, json -> {
                    page.writeHead(json);
                    json.writeNumberField("entries", page.moment().entries());
                    json.writeArrayFieldStart("tables");
                    for (Moment.Table table : page.moment().tables(sizes)) {
                        TableInfo info = table.info();
                        json.writeStartObject();
                        table(json, info.name(), info.policy(), info.erasable());
                        json.writeBooleanField("declared", info.declared());
                        if (table.size() != null) {
                            json.writeNumberField("entries", table.size().entries());
                            json.writeBooleanField(
                                    "entries_estimated", table.size().estimated());
                        }
                        json.writeEndObject();
                    }
                    json.writeEndArray();
                }));
    }

    private static void table(JsonGenerator json, TableName name, TablePolicy policy, boolean erasable)
            throws IOException {
        json.writeStringField("name", name.toString());
        json.writeStringField("policy", policy.toString());
        json.writeBooleanField("erasable", erasable);
    }

    private static void create(Context ctx) throws IOException {
        GuardedStore store = Targets.store(ctx);
        JsonBody body = Asked.body(ctx, "name", "policy", "erasable");
        TableName name = Names.clientTable(body.needed("name"));
        String policyText = body.text("policy");
        TablePolicy policy = policyText == null ? TablePolicy.WRITE_ONCE : TablePolicy.parse(policyText);
        boolean erasable = body.truth("erasable", false);
        Commit commit = store.define(new Operation.CreateTable(name, policy, erasable), "");
        answer(ctx.status(commit.existing() ? 200 : 201), name, policy, erasable, commit);
    }

    private static void alter(Context ctx) throws IOException {
        GuardedStore store = Targets.store(ctx);
        JsonBody body = Asked.body(ctx, "erasable");
        TableName name = Names.clientTable(ctx.pathParam("name"));
        body.present("erasable");
        boolean erasable = body.truth("erasable", false);
        Commit commit = store.define(new Operation.AlterTable(name, erasable), "");
        answer(ctx, name, store.table(name).policy(), erasable, commit);
    }

    private static void answer(Context ctx, TableName name, TablePolicy policy, boolean erasable, Commit commit) {
        Replies.success(ctx, json -> {
            table(json, name, policy, erasable);
            EntryJson.commit(json, commit);
        });
    }
}
