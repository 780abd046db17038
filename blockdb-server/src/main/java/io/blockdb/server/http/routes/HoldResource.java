package io.blockdb.server.http.routes;

import com.fasterxml.jackson.core.JsonGenerator;
import io.blockdb.db.Commit;
import io.blockdb.db.Hold;
import io.blockdb.db.Operation;
import io.blockdb.server.http.HttpArguments;
import io.blockdb.server.http.HttpReplies;
import io.blockdb.server.http.RequestBodyReader;
import io.blockdb.server.http.Route;
import io.blockdb.server.http.RouteAccess;
import io.blockdb.server.http.json.EntryJson;
import io.blockdb.server.http.json.JsonBody;
import io.blockdb.server.http.json.JsonByteEncoding;
import io.blockdb.server.http.json.NameValidator;
import io.blockdb.server.proofs.LedgerTarget;
import io.javalin.http.Context;
import io.javalin.http.HandlerType;
import java.io.IOException;
import java.util.List;
import java.util.Objects;

/**
 * The routes that list, place and release legal holds.
 *
 * <p>Threading: thread-safe.
 */
record HoldResource(LedgerResolver targets, SnapshotRead reading) {
    List<Route> routes() {
        return List.of(
                new Route(HandlerType.GET, "/api/v1/holds", RouteAccess.AUDIT, targets.all(this::list)),
                new Route(
                        HandlerType.POST,
                        "/api/v1/holds",
                        RouteAccess.ADMIN,
                        RequestBodyReader.small(HoldResource::place)),
                new Route(
                        HandlerType.POST,
                        "/api/v1/holds/{name}/release",
                        RouteAccess.ADMIN,
                        RequestBodyReader.small(HoldResource::release)));
    }

    private void list(Context ctx, LedgerTarget target) throws IOException {
        reading.definitions(
                ctx,
                target,
                page -> HttpReplies.success(ctx, json -> {
                    page.writeHead(json);
                    json.writeArrayFieldStart("holds");
                    for (Hold hold : page.moment().holds()) {
                        write(json, hold);
                    }
                    json.writeEndArray();
                }));
    }

    private static void write(JsonGenerator json, Hold hold) throws IOException {
        JsonByteEncoding encoding = JsonByteEncoding.TEXT.orBase64(hold.prefix(), null);
        json.writeStartObject();
        json.writeStringField("name", hold.name());
        json.writeStringField("table", hold.table().toString());
        json.writeFieldName("prefix");
        encoding.write(json, hold.prefix());
        if (encoding != JsonByteEncoding.TEXT) {
            json.writeStringField("encoding", "base64");
        }
        json.writeStringField("reason", hold.reason());
        json.writeStringField("author", hold.author());
        json.writeNumberField("timestamp", hold.timestamp());
        json.writeNumberField("sequence_number", hold.sequence());
        json.writeEndObject();
    }

    private static void place(Context ctx) throws IOException {
        JsonBody body = HttpArguments.body(ctx, "name", "table", "prefix", "encoding", "reason");
        String name = body.requiredText("name");
        byte[] prefix = JsonByteEncoding.named(body.text("encoding"))
                .decode("prefix", Objects.toString(body.text("prefix"), ""));
        Commit commit = LedgerResolver.store(ctx)
                .define(
                        new Operation.PlaceHold(
                                name,
                                NameValidator.clientTable(body.requiredText("table")),
                                prefix,
                                body.requiredText("reason")),
                        "");
        answer(ctx.status(commit.existing() ? 200 : 201), name, commit, "hold");
    }

    private static void release(Context ctx) throws IOException {
        String reason = Objects.toString(HttpArguments.body(ctx, "reason").text("reason"), "");
        String name = ctx.pathParam("name");
        answer(ctx, name, LedgerResolver.store(ctx).define(new Operation.ReleaseHold(name, reason), ""), "release");
    }

    private static void answer(Context ctx, String name, Commit commit, String what) {
        List<String> warnings = HttpArguments.guard(ctx).reminders(what);
        HttpReplies.success(ctx, json -> {
            json.writeStringField("name", name);
            EntryJson.commit(json, commit);
            MaintenanceResource.writeWarnings(json, warnings);
        });
    }
}
