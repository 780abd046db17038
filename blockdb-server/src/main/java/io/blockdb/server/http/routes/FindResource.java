package io.blockdb.server.http.routes;

import com.fasterxml.jackson.core.JsonGenerator;
import io.blockdb.db.KeyRange;
import io.blockdb.db.Query;
import io.blockdb.server.config.LimitSettings;
import io.blockdb.server.http.HttpArguments;
import io.blockdb.server.http.HttpReplies;
import io.blockdb.server.http.RequestMemory;
import io.blockdb.server.http.Route;
import io.blockdb.server.http.RouteAccess;
import io.blockdb.server.http.json.EntryJson;
import io.blockdb.server.http.json.HttpProblem;
import io.blockdb.server.http.json.Json;
import io.blockdb.server.http.json.JsonByteEncoding;
import io.blockdb.server.http.json.SearchResultJson;
import io.blockdb.server.net.InputSanitizer;
import io.blockdb.server.proofs.LedgerTarget;
import io.blockdb.service.Deadline;
import io.blockdb.service.EntryDetail;
import io.blockdb.service.ErrorCode;
import io.blockdb.service.ReadNotes;
import io.blockdb.service.SearchResultPage;
import io.blockdb.service.StoreSnapshot;
import io.javalin.http.Context;
import io.javalin.http.HandlerType;
import java.io.IOException;
import java.time.Duration;
import java.util.List;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;

/**
 * The route that searches a table by the fields of its JSON values, with paginated results.
 *
 * <p>Threading: thread-safe.
 *
 * @param timeout how long one request may search
 */
record FindResource(LedgerResolver targets, SnapshotRead reading, Duration timeout) {
    List<Route> routes() {
        return List.of(new Route(HandlerType.GET, "/api/v1/find", RouteAccess.READ, targets.all(this::find)));
    }

    private void find(Context ctx, LedgerTarget target) throws IOException {
        Deadline deadline = new Deadline(timeout);
        JsonByteEncoding encoding = HttpArguments.encoding(ctx);
        EntryDetail detail = SnapshotRead.detail(ctx);
        Query query = query(ctx);
        reading.page(ctx, target, page -> {
            RequestMemory.of(ctx).awaitTurn();
            EntryDetail needed = detail == EntryDetail.KEY && !query.fields().isEmpty() ? EntryDetail.VALUE : detail;
            SearchResultPage found = search(page.moment(), query.after(page.position()), needed, deadline);
            ReadNotes notes = target.store().notes().ofRange(query.table(), page.asked(), KeyRange.all());
            HttpReplies.large(ctx, json -> {
                json.writeStringField("table", query.table().toString());
                page.writeHead(json);
                Json.notes(json, notes);
                json.writeStringField("index", found.index());
                json.writeNumberField("examined", found.examined());
                SearchResultJson.gaps(json, found.gaps());
                if (query.isCounting() || query.isGrouped()) {
                    json.writeNumberField("count", found.count());
                }
                if (query.isGrouped()) {
                    SearchResultJson.groups(json, found.groups());
                }
                page.writeCursor(json, list(json, query, found, detail, encoding));
            });
        });
    }

    private Query query(Context ctx) {
        Query query = Query.of(HttpArguments.table(ctx))
                .limit(reading.limit(ctx))
                .scanMax(HttpArguments.number(ctx, "scan_limit", 1, Query.SCAN_MAX, Query.SCAN_MAX));
        query = read("where", ctx.queryParam("where"), query::where);
        query = read("order", ctx.queryParam("order"), query::order);
        query = read("fields", ctx.queryParam("fields"), query::fields);
        query = read("group_by", ctx.queryParam("group_by"), query::groupBy);
        query = read("sum", ctx.queryParam("sum"), query::sum);
        query = read("min", ctx.queryParam("min"), query::min);
        query = read("max", ctx.queryParam("max"), query::max);
        if (query.isGrouped() && !query.order().isBlank()) {
            throw HttpProblem.invalid(
                    "order cannot be combined with group_by, sum, min or max: groups come in the order of their values");
        }
        query = HttpArguments.flag(ctx, "no_index") ? query.withoutIndex() : query;
        return HttpArguments.flag(ctx, "count") ? query.counting() : query;
    }

    /**
     * Parses a request parameter with {@code reader}, and turns a parse failure into a 400 error that names the
     * parameter. A missing parameter is parsed as an empty string.
     */
    static <T> T read(String name, @Nullable String text, Function<String, T> reader) {
        try {
            return reader.apply(text == null ? "" : text);
        } catch (IllegalArgumentException e) {
            throw HttpProblem.invalid(name + ": " + InputSanitizer.text(String.valueOf(e.getMessage())));
        }
    }

    private static SearchResultPage search(StoreSnapshot snapshot, Query query, EntryDetail detail, Deadline deadline)
            throws IOException {
        try {
            return snapshot.find(query, detail, deadline);
        } catch (IllegalArgumentException e) {
            throw ErrorCode.of(e) == ErrorCode.INVALID ? HttpProblem.invalid("cursor or at: " + e.getMessage()) : e;
        }
    }

    /**
     * Writes a page of search results, up to the page size limit. Returns the position at which the next page begins,
     * or null after the last page.
     */
    private byte @Nullable [] list(
            JsonGenerator json, Query query, SearchResultPage found, EntryDetail detail, JsonByteEncoding encoding)
            throws IOException {
        List<SearchResultPage.Hit> hits = found.hits();
        json.writeArrayFieldStart("entries");
        int shown = 0;
        boolean selects = !query.fields().isEmpty();
        for (long bytes = 0; shown < hits.size() && bytes < reading.config().get(LimitSettings.PAGE_SIZE); shown++) {
            SearchResultPage.Hit hit = hits.get(shown);
            if (selects) {
                bytes += SearchResultJson.selected(json, query, hit.entry().run(), detail != EntryDetail.KEY, encoding);
            } else {
                bytes += detail == EntryDetail.KEY
                        ? EntryJson.listed(json, hit.key(), hit.sequence(), encoding)
                        : EntryJson.listed(json, hit.entry().run(), encoding);
            }
        }
        json.writeEndArray();
        return shown == hits.size() ? found.next() : hits.get(shown - 1).position();
    }
}
