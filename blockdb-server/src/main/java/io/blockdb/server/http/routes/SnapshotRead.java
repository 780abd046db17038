package io.blockdb.server.http.routes;

import com.fasterxml.jackson.core.JsonGenerator;
import io.blockdb.base.TableName;
import io.blockdb.server.config.LimitSettings;
import io.blockdb.server.config.ServerConfig;
import io.blockdb.server.http.HttpArguments;
import io.blockdb.server.http.HttpForwarder;
import io.blockdb.server.http.HttpReplies;
import io.blockdb.server.http.RequestMemory;
import io.blockdb.server.http.json.HttpProblem;
import io.blockdb.server.http.json.PaginationCursor;
import io.blockdb.server.net.InputSanitizer;
import io.blockdb.server.node.Node;
import io.blockdb.server.proofs.BlockService;
import io.blockdb.server.proofs.LedgerTarget;
import io.blockdb.service.Consistency;
import io.blockdb.service.Cut;
import io.blockdb.service.DatedCut;
import io.blockdb.service.EntryDetail;
import io.blockdb.service.NoSuchMomentException;
import io.blockdb.service.ReadPoint;
import io.blockdb.service.StoreSnapshot;
import io.blockdb.service.Task;
import io.javalin.http.Context;
import java.io.IOException;
import java.time.LocalDate;
import java.time.ZoneOffset;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import org.jspecify.annotations.Nullable;

/**
 * Opens the snapshot that a request selects with the parameters {@code consistency}, {@code at} and {@code cursor}, and
 * runs a read on it.
 *
 * <p>All pages of a result show the same snapshot as the first. The cursor contains that snapshot's block heights and a
 * position, so any member can serve the next page. From an {@code untrusted_cursor}, only the position is used, and the
 * other parameters select the snapshot.
 *
 * <p>Threading: thread-safe. No thread blocks while waiting for the cluster.
 */
final class SnapshotRead {
    private static final long LAG_MILLIS_MAX = 86_400_000;
    private static final long DEFAULT_LAG_MILLIS = 1_000;
    private static final int ENTRIES_BY_DEFAULT = 100;

    private final Node node;
    private final BlockService blocks;
    private final ServerConfig config;

    /**
     * The snapshot and start position for one page of a result.
     *
     * @param asked the read point that was requested, on the first page. Later pages have {@code ReadPoint.NOW} here,
     *     so that they do not repeat the warnings of a historical read
     * @param moment the snapshot to read
     * @param ledger the id of the first ledger
     * @param position where the page begins; null for the first page
     */
    record Page(ReadPoint asked, StoreSnapshot moment, String ledger, byte @Nullable [] position, long expiryCode) {
        /**
         * Writes the fields that identify the page's snapshot: the ledger id and height and, with shards, the
         * cross-shard snapshot.
         */
        void writeHead(JsonGenerator json) throws IOException {
            Cut cut = moment.cut();
            json.writeStringField("ledger_id", ledger);
            json.writeNumberField("height", cut.height(0));
            if (cut.heights().size() > 1) {
                json.writeStringField("cut", cut.toString());
            }
        }

        /**
         * Writes the field {@code cursor}.
         *
         * @param next where the next page begins; null after the last page
         */
        void writeCursor(JsonGenerator json, byte @Nullable [] next) throws IOException {
            json.writeStringField(
                    "cursor", next == null ? null : PaginationCursor.text(ledger, moment.cut(), next, expiryCode));
        }
    }

    SnapshotRead(Node node, BlockService blocks, ServerConfig config) {
        this.node = node;
        this.blocks = blocks;
        this.config = config;
    }

    ServerConfig config() {
        return config;
    }

    /** Returns the maximum number of entries in a page, from the query parameter {@code limit}. */
    int limit(Context ctx) {
        return (int) HttpArguments.number(
                ctx,
                "limit",
                1,
                config.get(LimitSettings.PAGE_ENTRIES),
                Math.min(ENTRIES_BY_DEFAULT, config.get(LimitSettings.PAGE_ENTRIES)));
    }

    /** Returns the query parameter {@code cursor} or {@code untrusted_cursor}; null for the first page. */
    static @Nullable String cursor(Context ctx) {
        String trusted = ctx.queryParam("cursor");
        if (trusted != null && isUntrusted(ctx)) {
            throw HttpProblem.invalid("cursor cannot be combined with untrusted_cursor");
        }
        return trusted != null ? trusted : ctx.queryParam("untrusted_cursor");
    }

    /**
     * Returns whether the request has an {@code untrusted_cursor}. An end user may have edited such a cursor, so it
     * must not select the snapshot.
     */
    static boolean isUntrusted(Context ctx) {
        return ctx.queryParam("untrusted_cursor") != null;
    }

    /**
     * Returns how much of each entry to include in a result, from the query parameters {@code keys_only} and
     * {@code authors}.
     */
    static EntryDetail detail(Context ctx) {
        boolean authors = HttpArguments.flag(ctx, "authors");
        if (!HttpArguments.flag(ctx, "keys_only")) {
            return authors ? EntryDetail.AUTHOR : EntryDetail.VALUE;
        }
        if (authors) {
            throw HttpProblem.invalid("authors cannot be combined with keys_only");
        }
        return EntryDetail.KEY;
    }

    /**
     * Returns a read point for the current state, with the request's {@code consistency} and {@code max_lag_ms}. Reads
     * are linearizable by default.
     */
    static ReadPoint current(Context ctx) {
        String text = ctx.queryParam("consistency");
        long lag = HttpArguments.number(ctx, "max_lag_ms", 0, LAG_MILLIS_MAX, DEFAULT_LAG_MILLIS);
        for (Consistency each : Consistency.values()) {
            if (text == null
                    ? each == Consistency.LINEARIZABLE
                    : each.toString().equals(text)) {
                return ReadPoint.NOW.consistency(each, lag).announcing(RequestMemory.of(ctx)::countValue);
            }
        }
        throw HttpProblem.invalid("consistency must be one of " + List.of(Consistency.values()) + ", is '"
                + InputSanitizer.text(String.valueOf(text)) + "'");
    }

    /**
     * Returns the read point that the query parameters {@code at} and {@code since_expired} select.
     *
     * @param oneKey whether only one key is read, so that a single height is enough even with shards
     */
    static ReadPoint asked(Context ctx, LedgerTarget target, boolean oneKey) throws IOException {
        return point(ctx, "at", target, oneKey).sinceExpired(HttpArguments.flag(ctx, "since_expired"));
    }

    /**
     * Parses a query parameter as a point in time: a date, a timestamp, a block height or a cross-shard snapshot.
     * Returns the current state if the parameter is absent.
     */
    static ReadPoint point(Context ctx, String name, LedgerTarget target, boolean oneKey) throws IOException {
        ReadPoint now = current(ctx);
        String text = ctx.queryParam(name);
        if (text == null) {
            return now;
        }
        if (text.indexOf('-', 1) > 0) {
            try {
                return now.time(text, LocalDate.now(ZoneOffset.UTC));
            } catch (IllegalArgumentException e) {
                throw HttpProblem.invalid(name + ": '" + InputSanitizer.text(text)
                        + "' is not a time: write it like 2026-06-30 or 2026-06-30T23:59:59Z, and a + as %2B");
            }
        }
        int ledgers = target.store().ledgers().size();
        DatedCut dated = DatedCut.parse(text, ledgers);
        if (dated != null) {
            return dated.in(now);
        }
        if (text.matches("[0-9]{1,2}([./])[0-9]{1,2}\\1[0-9]{4}")
                && (ledgers != 3 || !text.matches("[1-9][0-9]?\\.[1-9].*"))) {
            throw HttpProblem.invalid(name + ": '" + text + "' looks like a date: write it like 2026-06-30");
        }
        if (ledgers == 1 || (oneKey && text.matches("[0-9]+"))) {
            return now.cut(new Cut(List.of(HttpArguments.number(ctx, name, 0, Long.MAX_VALUE, -1))));
        }
        Cut cut = Cut.parse(text, ledgers);
        if (cut == null) {
            throw HttpProblem.invalid(name
                    + " must be a time, or a cross-shard snapshot (the field cut of an earlier response), which has "
                    + ledgers + " heights; is '" + InputSanitizer.text(text) + "'. A single height requires ledger=");
        }
        return now.cut(cut);
    }

    /** Opens the requested snapshot for reading a single key, and passes it to {@code read}. */
    void key(Context ctx, LedgerTarget target, TableName table, byte[] key, HttpReplies.Reply<StoreSnapshot> read)
            throws IOException {
        at(ctx, target, asked(ctx, target, true).only(table, key), read);
    }

    /**
     * Opens the snapshot for one page of a result, from the request's cursor if it has one, and passes the page to
     * {@code read}.
     */
    void page(Context ctx, LedgerTarget target, HttpReplies.Reply<Page> read) throws IOException {
        String ledger = target.ledger();
        String text = cursor(ctx);
        if (text == null) {
            pageAt(ctx, target, asked(ctx, target, false), null, read);
            return;
        }
        PaginationCursor.DecodedCursor cursor =
                PaginationCursor.resume(text, ledger, target.store().ledgers().size());
        if (isUntrusted(ctx)) {
            pageAt(ctx, target, asked(ctx, target, false), cursor.position(), read);
            return;
        }
        CompletableFuture<StoreSnapshot> moment = target.store()
                .read(current(ctx).resumed(cursor.cut(), cursor.expiry()))
                .exceptionallyCompose(failure -> CompletableFuture.failedFuture(
                        Task.cause(failure) instanceof NoSuchMomentException ? PaginationCursor.bad() : failure));
        whenReady(
                ctx,
                target,
                moment,
                snapshot -> read.with(new Page(ReadPoint.NOW, snapshot, ledger, cursor.position(), cursor.expiry())));
    }

    /**
     * Opens a snapshot for listing tables or legal holds, and passes it to {@code read}. Such lists have only one page.
     */
    void definitions(Context ctx, LedgerTarget target, HttpReplies.Reply<Page> read) throws IOException {
        pageAt(ctx, target, asked(ctx, target, false).onlyDefinitions(), null, read);
    }

    private void pageAt(
            Context ctx, LedgerTarget target, ReadPoint asked, byte @Nullable [] position, HttpReplies.Reply<Page> read)
            throws IOException {
        String ledger = target.ledger();
        at(
                ctx,
                target,
                asked,
                moment -> read.with(new Page(
                        position == null ? asked : ReadPoint.NOW, moment, ledger, position, asked.expiryCode())));
    }

    /** Opens a snapshot at the given read point, and passes it to {@code read}. */
    void at(Context ctx, LedgerTarget target, ReadPoint at, HttpReplies.Reply<StoreSnapshot> read) throws IOException {
        whenReady(ctx, target, target.store().read(at), read);
    }

    /**
     * Runs a read once its snapshot is ready, after setting the response headers with this member's id and block
     * height.
     */
    private void whenReady(
            Context ctx,
            LedgerTarget target,
            CompletableFuture<StoreSnapshot> moment,
            HttpReplies.Reply<StoreSnapshot> read)
            throws IOException {
        HttpReplies.when(ctx, moment, snapshot -> {
            ctx.header(HttpForwarder.NODE, node.nodeId());
            ctx.header(HttpForwarder.HEIGHT, Long.toString(blocks.height(target)));
            read.with(snapshot);
        });
    }
}
