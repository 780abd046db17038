package io.blockdb.server.http.routes;

import com.fasterxml.jackson.core.JsonGenerator;
import io.blockdb.base.TableName;
import io.blockdb.db.KeyRange;
import io.blockdb.proof.Receipt;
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
import io.blockdb.server.http.json.NameValidator;
import io.blockdb.server.http.json.PaginationCursor;
import io.blockdb.server.net.InputSanitizer;
import io.blockdb.server.proofs.LedgerTarget;
import io.blockdb.server.proofs.PageReceipts;
import io.blockdb.server.proofs.ProofService;
import io.blockdb.service.Deadline;
import io.blockdb.service.EntryDetail;
import io.blockdb.service.ReadNotes;
import io.blockdb.service.ReadPoint;
import io.blockdb.service.ScanCursor;
import io.blockdb.service.StoreScan;
import io.javalin.http.Context;
import io.javalin.http.HandlerType;
import java.io.IOException;
import java.time.Duration;
import java.util.Arrays;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * The route that scans or counts a key range of a table, one page per request.
 *
 * <p>Threading: thread-safe.
 */
record ScanResource(LedgerResolver targets, SnapshotRead reading, ProofService proofs) {
    /**
     * How long one request may spend counting keys. Counting a large table takes several requests, so that none
     * occupies a thread for long.
     */
    private static final Duration COUNT_TIME_LIMIT = Duration.ofMillis(500);

    /**
     * How long one page may spend collecting receipts. Each receipt may need a disk read, or a call to another member.
     */
    private static final Duration RECEIPTS_TIME_LIMIT = Duration.ofMillis(500);

    private static final String COSIGNED = "cosigned";

    List<Route> routes() {
        return List.of(new Route(HandlerType.GET, "/api/v1/scan", RouteAccess.READ, targets.all(this::scan)));
    }

    private void scan(Context ctx, LedgerTarget target) throws IOException {
        TableName table = HttpArguments.table(ctx);
        JsonByteEncoding encoding = HttpArguments.encoding(ctx);
        KeyRange range = NameValidator.range(ctx::queryParam, encoding);
        boolean counting = HttpArguments.flag(ctx, "count");
        if (counting && ctx.queryParam("limit") != null) {
            throw HttpProblem.invalid("limit cannot be combined with count, which counts every key");
        }
        int limit = counting ? StoreScan.MANY : reading.limit(ctx);
        EntryDetail detail = counting ? EntryDetail.KEY : SnapshotRead.detail(ctx);
        boolean reverse = HttpArguments.flag(ctx, "reverse") && !counting;
        boolean expired = HttpArguments.flag(ctx, "expired");
        boolean receipts = wantsReceipts(ctx, detail == EntryDetail.KEY && !counting);
        reading.page(ctx, target, page -> {
            StoreScan scan = new StoreScan(
                    table, remainingRange(range, page.position(), reverse), detail, reverse, expired, limit);
            ReadPoint at = expired ? page.asked().sinceExpired(true) : page.asked();
            ReadNotes notes = target.store().notes().ofRange(table, at, range);
            try (ScanCursor entries = page.moment().scan(scan)) {
                HttpReplies.large(ctx, json -> {
                    json.writeStringField("table", table.toString());
                    page.writeHead(json);
                    Json.notes(json, notes);
                    if (receipts) {
                        page.writeCursor(json, listWithReceipts(ctx, target, json, entries, scan));
                    } else {
                        page.writeCursor(json, counting ? count(json, entries) : list(json, entries, scan, encoding));
                    }
                });
            }
        });
    }

    private static boolean wantsReceipts(Context ctx, boolean listsKeys) {
        String text = ctx.queryParam("_receipts");
        if (text == null || text.equals("false")) {
            return false;
        }
        if (!text.equals("true") && !text.equals(COSIGNED)) {
            throw HttpProblem.invalid(
                    "_receipts must be true, false or cosigned, is '" + InputSanitizer.text(text) + "'");
        }
        if (!listsKeys) {
            throw HttpProblem.invalid(
                    "_receipts requires keys_only=true, because each receipt contains its value, and cannot be combined with count");
        }
        return true;
    }

    /**
     * Returns the part of a range that remains to be scanned when a page begins at {@code key}. For the first page,
     * {@code key} is null.
     */
    static KeyRange remainingRange(KeyRange range, byte @Nullable [] key, boolean reverse) {
        if (key == null) {
            return range;
        }
        // An application may accept cursors from a browser, so a cursor must not escape the range that the application
        // requests.
        if (!range.contains(key)) {
            throw PaginationCursor.bad();
        }
        return reverse
                ? KeyRange.between(range.from(), Arrays.copyOf(key, key.length + 1))
                : KeyRange.between(key, range.to());
    }

    /**
     * Counts keys until time runs out, and writes the count. Returns the first key that was not counted, or null if all
     * were.
     */
    private static byte @Nullable [] count(JsonGenerator json, ScanCursor entries) throws IOException {
        KeyCount counted = KeyCount.of(entries, new Deadline(COUNT_TIME_LIMIT)::isOver);
        json.writeArrayFieldStart("entries");
        json.writeEndArray();
        json.writeNumberField("count", counted.keys());
        return counted.next();
    }

    /** Writes a page of entries. Returns the first key of the next page, or null after the last page. */
    private byte @Nullable [] list(JsonGenerator json, ScanCursor entries, StoreScan scan, JsonByteEncoding encoding)
            throws IOException {
        json.writeArrayFieldStart("entries");
        boolean more = entries.next();
        for (long count = 0, bytes = 0;
                more && count < scan.expected() && bytes < reading.config().get(LimitSettings.PAGE_SIZE);
                count++) {
            bytes += scan.detail() == EntryDetail.KEY
                    ? EntryJson.listed(json, entries.key(), entries.sequence(), encoding)
                    : EntryJson.listed(json, entries.entry(), encoding);
            more = entries.next();
        }
        json.writeEndArray();
        return more ? entries.key() : null;
    }

    /**
     * Writes a page of keys, each with its receipt, and returns the first key of the next page, or null. The
     * {@link ProofService} applies permissions and the read audit log to each receipt, exactly as if it had been
     * requested by itself.
     */
    private byte @Nullable [] listWithReceipts(
            Context ctx, LedgerTarget target, JsonGenerator json, ScanCursor entries, StoreScan scan)
            throws IOException {
        RequestMemory.of(ctx).awaitTurn();
        PageReceipts receipts = proofs.pageReceipts(scan.table(), COSIGNED.equals(ctx.queryParam("_receipts")));
        JsonByteEncoding encoding = HttpArguments.encoding(ctx);
        Deadline deadline = new Deadline(RECEIPTS_TIME_LIMIT);
        long bytesLeft = reading.config().get(LimitSettings.PAGE_SIZE);
        json.writeArrayFieldStart("entries");
        boolean more = entries.next();
        for (int count = 0;
                more && count < scan.expected() && bytesLeft > 0 && (count == 0 || !deadline.isOver());
                count++) {
            byte[] key = entries.key();
            Receipt receipt = receipts.of(ledgerOf(target, scan.table(), key), key, entries.sequence());
            json.writeStartObject();
            EntryJson.key(json, key, encoding);
            json.writeNumberField("sequence_number", entries.sequence());
            if (receipt != null) {
                json.writeFieldName("receipt");
                Json.embed(json, receipt::writeJson);
                byte[] value = receipt.value();
                bytesLeft -= receipt.entry().length + (value == null ? 0 : value.length);
            }
            json.writeEndObject();
            bytesLeft -= key.length;
            more = entries.next();
        }
        json.writeEndArray();
        return more ? entries.key() : null;
    }

    /**
     * Returns the ledger that contains a scanned key: the scanned ledger for a system table, and otherwise the key's
     * shard.
     */
    private static LedgerTarget ledgerOf(LedgerTarget scanned, TableName table, byte[] key) throws IOException {
        return table.isSystem()
                ? scanned
                : new LedgerTarget(scanned.guard(), scanned.guard().store().shardOf(table, key), true);
    }
}
