package io.blockdb.server.http.routes;

import com.fasterxml.jackson.core.JsonGenerator;
import io.blockdb.db.Query;
import io.blockdb.server.http.Access;
import io.blockdb.server.http.Asked;
import io.blockdb.server.http.Replies;
import io.blockdb.server.http.RequestMemory;
import io.blockdb.server.http.Route;
import io.blockdb.server.http.json.ByteText;
import io.blockdb.server.http.json.EntryJson;
import io.blockdb.server.http.json.FoundJson;
import io.blockdb.server.http.json.Problem;
import io.blockdb.server.ledgers.Target;
import io.blockdb.server.net.Shown;
import io.blockdb.service.Deadline;
import io.blockdb.service.Detail;
import io.blockdb.service.ErrorCode;
import io.blockdb.service.Matches;
import io.blockdb.service.Moment;
import io.javalin.http.Context;
import io.javalin.http.HandlerType;
import java.io.IOException;
import java.time.Duration;
import java.util.List;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;

/**
 * Searches a table by the fields of its JSON values, in pages.
 *
 * <p>Threading: any thread.
 *
 * @param timeout how long one request may search
 */
record FindResource(Targets targets, Reading reading, Duration timeout) {
    List<Route> routes() {
        return List.of(new Route(HandlerType.GET, "/api/v1/find", Access.READ, targets.all(this::find)));
    }

    private void find(Context ctx, Target target) throws IOException {
        Deadline deadline = new Deadline(timeout);
        ByteText encoding = Asked.encoding(ctx);
        Detail detail = Reading.detail(ctx);
        Query query = query(ctx);
        reading.page(ctx, target, page -> {
            RequestMemory.of(ctx).awaitTurn();
            Detail needed = detail == Detail.KEY && !query.fields().isEmpty() ? Detail.VALUE : detail;
            Matches found = search(page.moment(), query.after(page.position()), needed, deadline);
            Replies.large(ctx, json -> {
                json.writeStringField("table", query.table().toString());
                page.writeHead(json);
                json.writeStringField("index", found.index());
                json.writeNumberField("examined", found.examined());
                FoundJson.gaps(json, found.gaps());
                if (query.isCounting() || query.isGrouped()) {
                    json.writeNumberField("count", found.count());
                }
                if (query.isGrouped()) {
                    FoundJson.groups(json, found.groups());
                }
                page.writeCursor(json, list(json, query, found, detail, encoding));
            });
        });
    }

    private Query query(Context ctx) {
        Query query = Query.of(Asked.table(ctx))
                .limit(reading.limit(ctx))
                .scanMax(Asked.number(ctx, "scan_limit", 1, Query.SCAN_MAX, Query.SCAN_MAX));
        query = read("where", ctx.queryParam("where"), query::where);
        query = read("order", ctx.queryParam("order"), query::order);
        query = read("fields", ctx.queryParam("fields"), query::fields);
        query = read("group_by", ctx.queryParam("group_by"), query::groupBy);
        query = read("sum", ctx.queryParam("sum"), query::sum);
        query = read("min", ctx.queryParam("min"), query::min);
        query = read("max", ctx.queryParam("max"), query::max);
        if (query.isGrouped() && !query.order().isBlank()) {
            throw Problem.invalid(
                    "order cannot be combined with group_by, sum, min or max: groups come in the order of their values");
        }
        query = Asked.truth(ctx, "no_index") ? query.withoutIndex() : query;
        return Asked.truth(ctx, "count") ? query.counting() : query;
    }

    private static Query read(String name, @Nullable String text, Function<String, Query> reader) {
        try {
            return reader.apply(text == null ? "" : text);
        } catch (IllegalArgumentException e) {
            throw Problem.invalid(name + ": " + Shown.text(String.valueOf(e.getMessage())));
        }
    }

    private static Matches search(Moment moment, Query query, Detail detail, Deadline deadline) throws IOException {
        try {
            return moment.find(query, detail, deadline);
        } catch (IllegalArgumentException e) {
            throw ErrorCode.of(e) == ErrorCode.INVALID ? Problem.invalid("cursor or at: " + e.getMessage()) : e;
        }
    }

    /** Writes the entries of a page. Returns the position where the next page begins, or null. */
    private byte @Nullable [] list(JsonGenerator json, Query query, Matches found, Detail detail, ByteText encoding)
            throws IOException {
        List<Matches.Hit> hits = found.hits();
        json.writeArrayFieldStart("entries");
        int shown = 0;
        boolean selects = !query.fields().isEmpty();
        for (long bytes = 0; shown < hits.size() && bytes < reading.limits().pageSize(); shown++) {
            Matches.Hit hit = hits.get(shown);
            if (selects) {
                bytes += FoundJson.selected(json, query, hit.entry().run(), detail != Detail.KEY, encoding);
            } else {
                bytes += detail == Detail.KEY
                        ? EntryJson.listed(json, hit.key(), hit.sequence(), encoding)
                        : EntryJson.listed(json, hit.entry().run(), encoding);
            }
        }
        json.writeEndArray();
        return shown == hits.size() ? found.next() : hits.get(shown - 1).position();
    }
}
