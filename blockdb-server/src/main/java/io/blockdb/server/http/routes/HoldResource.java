package io.blockdb.server.http.routes;

import com.fasterxml.jackson.core.JsonGenerator;
import io.blockdb.db.Commit;
import io.blockdb.db.Hold;
import io.blockdb.db.Operation;
import io.blockdb.server.http.Access;
import io.blockdb.server.http.Asked;
import io.blockdb.server.http.Body;
import io.blockdb.server.http.Replies;
import io.blockdb.server.http.Route;
import io.blockdb.server.http.json.ByteText;
import io.blockdb.server.http.json.EntryJson;
import io.blockdb.server.http.json.JsonBody;
import io.blockdb.server.http.json.Names;
import io.blockdb.server.ledgers.Target;
import io.javalin.http.Context;
import io.javalin.http.HandlerType;
import java.io.IOException;
import java.util.List;
import java.util.Objects;

/**
 * Lists, places and releases legal holds.
 *
 * <p>Threading: any thread.
 */
record HoldResource(Targets targets, Reading reading) {
    List<Route> routes() {
        return List.of(
                new Route(HandlerType.GET, "/api/v1/holds", Access.AUDIT, targets.all(this::list)),
                new Route(HandlerType.POST, "/api/v1/holds", Access.ADMIN, Body.small(HoldResource::place)),
                new Route(
                        HandlerType.POST,
                        "/api/v1/holds/{name}/release",
                        Access.ADMIN,
                        Body.small(HoldResource::release)));
    }

    private void list(Context ctx, Target target) throws IOException {
        reading.page(
                ctx,
                target,
                page -> Replies.success(ctx, json -> {
                    page.writeHead(json);
                    json.writeArrayFieldStart("holds");
                    for (Hold hold : page.moment().holds()) {
                        write(json, hold);
                    }
                    json.writeEndArray();
                }));
    }

    private static void write(JsonGenerator json, Hold hold) throws IOException {
        ByteText encoding = ByteText.TEXT.able(hold.prefix(), null);
        json.writeStartObject();
        json.writeStringField("name", hold.name());
        json.writeStringField("table", hold.table().toString());
        json.writeFieldName("prefix");
        encoding.write(json, hold.prefix());
        if (encoding != ByteText.TEXT) {
            json.writeStringField("encoding", "base64");
        }
        json.writeStringField("reason", hold.reason());
        json.writeStringField("author", hold.author());
        json.writeNumberField("timestamp", hold.timestamp());
        json.writeNumberField("sequence_number", hold.sequence());
        json.writeEndObject();
    }

    private static void place(Context ctx) throws IOException {
        JsonBody body = Asked.body(ctx, "name", "table", "prefix", "encoding", "reason");
        String name = body.needed("name");
        byte[] prefix =
                ByteText.named(body.text("encoding")).decode("prefix", Objects.toString(body.text("prefix"), ""));
        Commit commit = Targets.store(ctx)
                .define(
                        new Operation.PlaceHold(
                                name, Names.clientTable(body.needed("table")), prefix, body.needed("reason")),
                        "");
        answer(ctx.status(commit.existing() ? 200 : 201), name, commit);
    }

    private static void release(Context ctx) throws IOException {
        String reason = Objects.toString(Asked.body(ctx, "reason").text("reason"), "");
        String name = ctx.pathParam("name");
        answer(ctx, name, Targets.store(ctx).define(new Operation.ReleaseHold(name, reason), ""));
    }

    private static void answer(Context ctx, String name, Commit commit) {
        Replies.success(ctx, json -> {
            json.writeStringField("name", name);
            EntryJson.commit(json, commit);
        });
    }
}
