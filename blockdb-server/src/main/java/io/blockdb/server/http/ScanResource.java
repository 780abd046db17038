package io.blockdb.server.http;

import com.fasterxml.jackson.core.JsonGenerator;
import io.blockdb.base.TableName;
import io.blockdb.db.BlockDb;
import io.blockdb.db.Cursor;
import io.blockdb.db.KeyRange;
import io.blockdb.db.Revision;
import io.blockdb.db.Snapshot;
import io.blockdb.server.config.ServerConfig;
import io.blockdb.server.node.Node;
import io.javalin.http.Context;
import io.javalin.http.HandlerType;
import java.io.IOException;
import java.io.InputStream;
import java.util.Arrays;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * Lists the keys of a table in pages. All pages of a listing show the state at the time it began.
 *
 * <p>Threading: any thread.
 */
final class ScanResource {
    private static final int ENTRIES_BY_DEFAULT = 100;

    /** How long one request may count. A large table takes several requests, so that none blocks a thread for long. */
    private static final long COUNTING_NANOS = 500_000_000;

    private final Node node;
    private final ServerConfig.Limits limits;

    ScanResource(Node node, ServerConfig.Limits limits) {
        this.node = node;
        this.limits = limits;
    }

    List<Route> routes() {
        return List.of(new Route(HandlerType.GET, "/api/v1/scan", Access.READ, CurrentReads.first(node, this::scan)));
    }

    private void scan(Context ctx) throws IOException {
        BlockDb db = Ledgers.asked(ctx, node);
        TableName table = Asked.table(ctx);
        Asked.caller(ctx).requireRead(table);
        ByteText encoding = Asked.encoding(ctx);
        KeyRange asked = range(ctx, encoding);
        boolean counting = Asked.truth(ctx, "count");
        boolean keysOnly = Asked.truth(ctx, "keys_only");
        int limit = limit(ctx, limits);
        boolean reverse = Asked.truth(ctx, "reverse") && !counting;
        Snapshot snapshot = ReadResource.snapshot(ctx, db);
        String cursorText = ctx.queryParam("cursor");
        if (cursorText != null) {
            PageCursor at = PageCursor.parse(cursorText, Ledgers.id(db));
            snapshot = at.snapshot(db);
            asked = rest(asked, at.key(), reverse);
        }
        Snapshot counted = snapshot.announcing(ReadBudget.values(ctx));
        Snapshot seen = Asked.truth(ctx, "expired") ? counted.withExpired() : counted;
        KeyRange range = asked;
        InputStream body = Json.success(ctx, json -> {
            json.writeStringField("table", table.toString());
            json.writeStringField("ledger_id", Ledgers.id(db));
            json.writeNumberField("height", seen.height());
            byte[] next;
            try (Cursor cursor = seen.cursor(table, range)) {
                next = counting ? count(json, cursor) : page(json, cursor, reverse, keysOnly, encoding, limit);
            }
            json.writeStringField(
                    "cursor", next == null ? null : new PageCursor(Ledgers.id(db), seen.height(), 0, next).text());
        });
        ctx.contentType("application/json").result(body);
    }

    /** Writes the number of keys counted. Returns the first key that was not counted, or null. */
    private static byte @Nullable [] count(JsonGenerator json, Cursor cursor) throws IOException {
        long begin = System.nanoTime();
        KeyCount counted = KeyCount.of(cursor, () -> System.nanoTime() - begin > COUNTING_NANOS);
        json.writeArrayFieldStart("entries");
        json.writeEndArray();
        json.writeNumberField("count", counted.keys());
        return counted.next();
    }

    /** Writes a page. Returns the first key of the next page, or null. */
    private byte @Nullable [] page(
            JsonGenerator json, Cursor cursor, boolean reverse, boolean keysOnly, ByteText encoding, int limit)
            throws IOException {
        json.writeArrayFieldStart("entries");
        byte[] next = null;
        int entries = 0;
        long bytes = 0;
        boolean valid = reverse ? cursor.last() : cursor.first();
        for (; valid; valid = reverse ? cursor.previous() : cursor.next()) {
            if (entries == limit || bytes >= limits.pageSize()) {
                next = cursor.key();
                break;
            }
            bytes += keysOnly
                    ? key(json, cursor.key(), cursor.sequence(), encoding)
                    : entry(json, cursor.revision(), encoding);
            entries++;
        }
        json.writeEndArray();
        return next;
    }

    /** Writes a key without its value. Returns its length. */
    static long key(JsonGenerator json, byte[] key, long sequence, ByteText encoding) throws IOException {
        ByteText shown = encoding.able(key, null);
        json.writeStartObject();
        json.writeFieldName("key");
        shown.write(json, key);
        json.writeStringField("encoding", shown.label());
        json.writeNumberField("sequence_number", sequence);
        json.writeEndObject();
        return key.length;
    }

    /** The most entries of a page. */
    static int limit(Context ctx, ServerConfig.Limits limits) {
        if (Asked.truth(ctx, "count") && ctx.queryParam("limit") != null) {
            throw Problem.invalid("limit cannot be combined with count, which counts every key");
        }
        return (int)
                Asked.number(ctx, "limit", 1, limits.pageEntries(), Math.min(ENTRIES_BY_DEFAULT, limits.pageEntries()));
    }

    /** What is left of a range for a page that begins with a key. */
    static KeyRange rest(KeyRange range, byte[] key, boolean reverse) {
        return reverse
                ? KeyRange.between(range.from(), Arrays.copyOf(key, key.length + 1))
                : KeyRange.between(key, range.to());
    }

    /** Writes a key with its value. Returns their length. */
    static long entry(JsonGenerator json, Revision revision, ByteText encoding) throws IOException {
        byte[] key = revision.key();
        byte[] value = revision.value();
        ByteText shown = encoding.able(key, value);
        json.writeStartObject();
        json.writeFieldName("key");
        shown.write(json, key);
        json.writeFieldName("value");
        if (value == null) {
            json.writeNull();
        } else {
            shown.write(json, value);
        }
        json.writeStringField("encoding", shown.label());
        json.writeNumberField("sequence_number", revision.sequence());
        if (revision.expiresAt() != 0) {
            json.writeNumberField("expires_at", revision.expiresAt());
        }
        if (revision.state() == Revision.State.ERASED) {
            json.writeNumberField("erasure_sequence", revision.erasureSequence());
        }
        json.writeEndObject();
        return key.length + (value == null ? 0L : value.length);
    }

    static KeyRange range(Context ctx, ByteText encoding) {
        byte[] prefix = bytes(ctx, "prefix", encoding);
        byte[] from = bytes(ctx, "from", encoding);
        byte[] to = bytes(ctx, "to", encoding);
        if (prefix != null) {
            if (from != null || to != null) {
                throw Problem.invalid("prefix cannot be combined with from or to");
            }
            return KeyRange.prefix(prefix);
        }
        return KeyRange.between(from, to);
    }

    private static byte @Nullable [] bytes(Context ctx, String name, ByteText encoding) {
        String text = ctx.queryParam(name);
        return text == null ? null : encoding.decode(name, text);
    }
}
