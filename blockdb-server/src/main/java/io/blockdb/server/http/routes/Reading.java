package io.blockdb.server.http.routes;

import com.fasterxml.jackson.core.JsonGenerator;
import io.blockdb.base.TableName;
import io.blockdb.server.config.ServerConfig;
import io.blockdb.server.http.Asked;
import io.blockdb.server.http.Relay;
import io.blockdb.server.http.Replies;
import io.blockdb.server.http.RequestMemory;
import io.blockdb.server.http.json.PageCursor;
import io.blockdb.server.http.json.Problem;
import io.blockdb.server.ledgers.Blocks;
import io.blockdb.server.ledgers.Target;
import io.blockdb.server.net.Shown;
import io.blockdb.server.node.Node;
import io.blockdb.service.At;
import io.blockdb.service.Consistency;
import io.blockdb.service.Cut;
import io.blockdb.service.Detail;
import io.blockdb.service.Moment;
import io.blockdb.service.NoSuchMomentException;
import io.blockdb.service.Task;
import io.javalin.http.Context;
import java.io.IOException;
import java.time.LocalDate;
import java.time.ZoneOffset;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import org.jspecify.annotations.Nullable;

/**
 * Reads at the moment that a request asks for, with {@code consistency}, {@code at} and {@code cursor}. All pages of a
 * listing show the moment at which it began: its cursor holds the cut and a position, so any member can continue it.
 *
 * <p>Threading: any thread. No thread waits for the cluster.
 */
final class Reading {
    private static final long LAG_MILLIS_MAX = 86_400_000;
    private static final long LAG_MILLIS = 1_000;
    private static final int ENTRIES_BY_DEFAULT = 100;

    private final Node node;
    private final Blocks blocks;
    private final ServerConfig.Limits limits;

    /**
     * A page of a listing.
     *
     * @param ledger the id of the first ledger
     * @param position where the page begins; null if it is the first one
     */
    record Page(Moment moment, String ledger, byte @Nullable [] position) {
        /** Writes which state the page shows. */
        void writeHead(JsonGenerator json) throws IOException {
            Cut cut = moment.cut();
            json.writeStringField("ledger_id", ledger);
            json.writeNumberField("height", cut.height(0));
            if (cut.heights().size() > 1) {
                json.writeStringField("cut", cut.toString());
            }
        }

        /** @param next where the next page begins, or null */
        void writeCursor(JsonGenerator json, byte @Nullable [] next) throws IOException {
            json.writeStringField("cursor", next == null ? null : PageCursor.text(ledger, moment.cut(), next));
        }
    }

    Reading(Node node, Blocks blocks, ServerConfig.Limits limits) {
        this.node = node;
        this.blocks = blocks;
        this.limits = limits;
    }

    ServerConfig.Limits limits() {
        return limits;
    }

    /** The most entries of a page. */
    int limit(Context ctx) {
        return (int)
                Asked.number(ctx, "limit", 1, limits.pageEntries(), Math.min(ENTRIES_BY_DEFAULT, limits.pageEntries()));
    }

    /** How much of each entry a listing shows. */
    static Detail detail(Context ctx) {
        boolean authors = Asked.truth(ctx, "authors");
        if (!Asked.truth(ctx, "keys_only")) {
            return authors ? Detail.AUTHOR : Detail.VALUE;
        }
        if (authors) {
            throw Problem.invalid("authors cannot be combined with keys_only");
        }
        return Detail.KEY;
    }

    /** The present, as current as the request asks. */
    static At current(Context ctx) {
        String text = ctx.queryParam("consistency");
        long lag = Asked.number(ctx, "max_lag_ms", 0, LAG_MILLIS_MAX, LAG_MILLIS);
        for (Consistency each : Consistency.values()) {
            if (text == null
                    ? each == Consistency.LINEARIZABLE
                    : each.toString().equals(text)) {
                return At.NOW.consistency(each, lag).announcing(RequestMemory.of(ctx)::countValue);
            }
        }
        throw Problem.invalid("consistency must be one of " + List.of(Consistency.values()) + ", is '"
                + Shown.text(String.valueOf(text)) + "'");
    }

    /** @param oneKey whether one key is read, for which one height is enough */
    private static At asked(Context ctx, Target target, boolean oneKey) throws IOException {
        At now = current(ctx);
        String text = ctx.queryParam("at");
        if (text == null) {
            return now;
        }
        if (text.indexOf('-', 1) > 0) {
            try {
                return now.time(text, LocalDate.now(ZoneOffset.UTC));
            } catch (IllegalArgumentException e) {
                throw Problem.invalid("at: '" + Shown.text(text)
                        + "' is not a time: write it like 2026-06-30 or 2026-06-30T23:59:59Z, and a + as %2B");
            }
        }
        int ledgers = target.store().ledgers().size();
        if (ledgers == 1 || (oneKey && text.matches("[0-9]+"))) {
            return now.cut(new Cut(List.of(Asked.number(ctx, "at", 0, Long.MAX_VALUE, -1))));
        }
        Cut cut = Cut.parse(text, ledgers);
        if (cut == null) {
            throw Problem.invalid("at must be a time, or the cut of an earlier answer, which has " + ledgers
                    + " heights; is '" + Shown.text(text) + "'. One height needs ledger=");
        }
        return now.cut(cut);
    }

    /** Reads one key. */
    void key(Context ctx, Target target, TableName table, byte[] key, Replies.Reply<Moment> read) throws IOException {
        at(ctx, target, asked(ctx, target, true).only(table, key), read);
    }

    /** Reads a page of a listing. */
    void page(Context ctx, Target target, Replies.Reply<Page> read) throws IOException {
        String ledger = target.ledger();
        String text = ctx.queryParam("cursor");
        if (text == null) {
            at(ctx, target, asked(ctx, target, false), moment -> read.with(new Page(moment, ledger, null)));
            return;
        }
        PageCursor.Resumed cursor =
                PageCursor.resume(text, ledger, target.store().ledgers().size());
        CompletableFuture<Moment> moment = target.store()
                .read(current(ctx).cut(cursor.cut()))
                .exceptionallyCompose(failure -> CompletableFuture.failedFuture(
                        Task.cause(failure) instanceof NoSuchMomentException ? PageCursor.bad() : failure));
        answer(ctx, target, moment, fixed -> read.with(new Page(fixed, ledger, cursor.position())));
    }

    /** Reads at a moment. */
    void at(Context ctx, Target target, At at, Replies.Reply<Moment> read) throws IOException {
        answer(ctx, target, target.store().read(at), read);
    }

    /** The response names this member and its height. */
    private void answer(Context ctx, Target target, CompletableFuture<Moment> moment, Replies.Reply<Moment> read)
            throws IOException {
        Replies.when(ctx, moment, fixed -> {
            ctx.header(Relay.NODE, node.nodeId());
            ctx.header(Relay.HEIGHT, Long.toString(blocks.height(target)));
            read.with(fixed);
        });
    }
}
