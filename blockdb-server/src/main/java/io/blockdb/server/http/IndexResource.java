package io.blockdb.server.http;

import com.fasterxml.jackson.core.JsonGenerator;
import io.blockdb.base.TableName;
import io.blockdb.db.BlockDb;
import io.blockdb.db.Commit;
import io.blockdb.db.IndexInfo;
import io.blockdb.server.node.Node;
import io.blockdb.server.security.Caller;
import io.javalin.http.Context;
import io.javalin.http.HandlerType;
import java.io.IOException;
import java.util.List;

/**
 * Lists, declares and deletes indexes.
 *
 * <p>Threading: any thread.
 */
final class IndexResource {
    private final Node node;

    IndexResource(Node node) {
        this.node = node;
    }

    List<Route> reads() {
        return List.of(
                new Route(HandlerType.GET, "/api/v1/indexes", Access.READ, CurrentReads.first(node, this::list)));
    }

    List<Route> changes() {
        return List.of(
                new Route(HandlerType.POST, "/api/v1/indexes", Access.ADMIN, Body.small(this::create)),
                new Route(HandlerType.DELETE, "/api/v1/indexes/{name}", Access.ADMIN, this::delete));
    }

    private void list(Context ctx) throws IOException {
        BlockDb db = Ledgers.asked(ctx, node);
        list(ctx, Ledgers.id(db), db.indexes());
    }

    /** Answers with those indexes that the caller may see. */
    static void list(Context ctx, String ledgerId, List<IndexInfo> all) {
        Caller caller = Asked.caller(ctx);
        List<IndexInfo> indexes = all.stream()
                .filter(index -> caller.mayAudit() || caller.mayRead(index.table()))
                .toList();
        ctx.contentType("application/json").result(Json.success(json -> {
            json.writeStringField("ledger_id", ledgerId);
            json.writeArrayFieldStart("indexes");
            for (IndexInfo index : indexes) {
                json.writeStartObject();
                index(json, index.table(), index.name());
                json.writeStringField("fields", index.fields());
                json.writeBooleanField("unique", index.unique());
                json.writeNumberField("sequence_number", index.sequence());
                json.writeNumberField("indexed", index.indexed());
                json.writeNumberField("entries", index.entries());
                json.writeNumberField("bytes", index.bytes());
                json.writeEndObject();
            }
            json.writeEndArray();
        }));
    }

    private static void index(JsonGenerator json, TableName table, String name) throws IOException {
        json.writeStringField("table", table.toString());
        json.writeStringField("name", name);
    }

    private void create(Context ctx) throws IOException {
        Ledgers.check(ctx, node);
        JsonBody body = JsonBody.of(ctx, "table", "name", "fields", "unique");
        TableName table = TableResource.clientTable(body.needed("table"));
        String name = body.needed("name");
        String fields = body.needed("fields");
        Commit commit;
        try {
            commit = node.createIndex(
                    table,
                    name,
                    fields,
                    body.truth("unique", false),
                    Asked.caller(ctx).id());
        } catch (IllegalArgumentException e) {
            throw Problem.invalid(Shown.text(String.valueOf(e.getMessage())));
        }
        answer(ctx, commit.existing() ? 200 : 201, table, name, commit);
    }

    private void delete(Context ctx) throws IOException {
        Ledgers.check(ctx, node);
        TableName table = Asked.table(ctx);
        String name = ctx.pathParam("name");
        Commit commit;
        try {
            commit = node.deleteIndex(table, name, Asked.caller(ctx).id());
        } catch (IllegalArgumentException e) {
            throw Problem.invalid(Shown.text(String.valueOf(e.getMessage())));
        }
        answer(ctx, 200, table, name, commit);
    }

    private static void answer(Context ctx, int status, TableName table, String name, Commit commit) {
        ctx.status(status).contentType("application/json").result(Json.success(json -> {
            index(json, table, name);
            json.writeNumberField("sequence_number", commit.sequence());
            WriteResource.place(json, commit);
        }));
    }
}
