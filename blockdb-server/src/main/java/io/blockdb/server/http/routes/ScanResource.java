package io.blockdb.server.http.routes;

import com.fasterxml.jackson.core.JsonGenerator;
import io.blockdb.base.TableName;
import io.blockdb.db.KeyRange;
import io.blockdb.server.http.Access;
import io.blockdb.server.http.Asked;
import io.blockdb.server.http.Replies;
import io.blockdb.server.http.Route;
import io.blockdb.server.http.json.ByteText;
import io.blockdb.server.http.json.EntryJson;
import io.blockdb.server.http.json.Names;
import io.blockdb.server.http.json.Problem;
import io.blockdb.server.ledgers.Target;
import io.blockdb.service.Deadline;
import io.blockdb.service.Detail;
import io.blockdb.service.Entries;
import io.blockdb.service.Scan;
import io.javalin.http.Context;
import io.javalin.http.HandlerType;
import java.io.IOException;
import java.time.Duration;
import java.util.Arrays;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * Lists the keys of a table in pages.
 *
 * <p>Threading: any thread.
 */
record ScanResource(Targets targets, Reading reading) {
    /** How long one request may count. A large table takes several requests, so that none blocks a thread for long. */
    private static final Duration COUNTING = Duration.ofMillis(500);

    List<Route> routes() {
        return List.of(new Route(HandlerType.GET, "/api/v1/scan", Access.READ, targets.all(this::scan)));
    }

    private void scan(Context ctx, Target target) throws IOException {
        TableName table = Asked.table(ctx);
        ByteText encoding = Asked.encoding(ctx);
        KeyRange range = Names.range(ctx::queryParam, encoding);
        boolean counting = Asked.truth(ctx, "count");
        if (counting && ctx.queryParam("limit") != null) {
            throw Problem.invalid("limit cannot be combined with count, which counts every key");
        }
        int limit = counting ? Scan.MANY : reading.limit(ctx);
        Detail detail = counting ? Detail.KEY : Reading.detail(ctx);
        boolean reverse = Asked.truth(ctx, "reverse") && !counting;
        boolean expired = Asked.truth(ctx, "expired");
        reading.page(ctx, target, page -> {
            Scan scan = new Scan(table, rest(range, page.position(), reverse), detail, reverse, expired, limit);
            try (Entries entries = page.moment().scan(scan)) {
                Replies.large(ctx, json -> {
                    json.writeStringField("table", table.toString());
                    page.writeHead(json);
                    page.writeCursor(json, counting ? count(json, entries) : list(json, entries, scan, encoding));
                });
            }
        });
    }

    /** What is left of a range for a page that begins with a key. */
    private static KeyRange rest(KeyRange range, byte @Nullable [] key, boolean reverse) {
        if (key == null) {
            return range;
        }
        return reverse
                ? KeyRange.between(range.from(), Arrays.copyOf(key, key.length + 1))
                : KeyRange.between(key, range.to());
    }

    /** Writes the number of keys counted. Returns the first key that was not counted, or null. */
    private static byte @Nullable [] count(JsonGenerator json, Entries entries) throws IOException {
        KeyCount counted = KeyCount.of(entries, new Deadline(COUNTING)::isOver);
        json.writeArrayFieldStart("entries");
        json.writeEndArray();
        json.writeNumberField("count", counted.keys());
        return counted.next();
    }

    /** Writes a page. Returns the first key of the next page, or null. */
    private byte @Nullable [] list(JsonGenerator json, Entries entries, Scan scan, ByteText encoding)
            throws IOException {
        json.writeArrayFieldStart("entries");
        boolean more = entries.next();
        for (long count = 0, bytes = 0;
                more && count < scan.expected() && bytes < reading.limits().pageSize();
                count++) {
            bytes += scan.detail() == Detail.KEY
                    ? EntryJson.listed(json, entries.key(), entries.sequence(), encoding)
                    : EntryJson.listed(json, entries.entry(), encoding);
            more = entries.next();
        }
        json.writeEndArray();
        return more ? entries.key() : null;
    }
}
