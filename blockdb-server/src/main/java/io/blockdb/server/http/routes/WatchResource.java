package io.blockdb.server.http.routes;

import io.blockdb.base.TableName;
import io.blockdb.server.feed.EventText;
import io.blockdb.server.feed.Feed;
import io.blockdb.server.feed.Rights;
import io.blockdb.server.feed.Selection;
import io.blockdb.server.feed.WatchRefusedException;
import io.blockdb.server.feed.WatchRequest;
import io.blockdb.server.http.Access;
import io.blockdb.server.http.Asked;
import io.blockdb.server.http.EventStream;
import io.blockdb.server.http.FeedPlaces;
import io.blockdb.server.http.Negotiation;
import io.blockdb.server.http.Problems;
import io.blockdb.server.http.RequestIds;
import io.blockdb.server.http.RequestMemory;
import io.blockdb.server.http.Route;
import io.blockdb.server.http.Routes;
import io.blockdb.server.http.TablePaths;
import io.blockdb.server.http.json.ByteText;
import io.blockdb.server.http.json.Names;
import io.blockdb.server.http.json.Problem;
import io.javalin.http.Context;
import io.javalin.http.HandlerType;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import org.jspecify.annotations.Nullable;

/**
 * The live feed: {@code GET /api/v1/watch} answers with server-sent events until either side closes the connection.
 *
 * <p>Threading: any thread.
 */
public record WatchResource(Feed feed) {

    private static final String ALL_TABLES = "*";

    List<Route> routes() {
        return List.of(
                new Route(HandlerType.GET, TablePaths.WATCH, Access.READ, List.of(Negotiation.EVENTS), this::watch),
                new Route(
                        HandlerType.GET,
                        TablePaths.SUBSCRIBE,
                        Access.READ,
                        List.of(Negotiation.EVENTS),
                        this::subscribe));
    }

    private void watch(Context ctx) throws IOException {

        Selection selection = selection(ctx);
        long from = Asked.number(ctx, "from", 0, Long.MAX_VALUE, -1);
        answer(ctx, selection, Asked.truth(ctx, "values"), from);
    }

    /** The new values of the key that the path names. */
    private void subscribe(Context ctx) throws IOException {

        Selection selection = Selection.ofKey(Asked.table(ctx), Asked.key(ctx, Asked.encoding(ctx)));
        answer(ctx, selection, true, -1);
    }

    private void answer(Context ctx, Selection selection, boolean values, long from) throws IOException {
        WatchRequest asked = new WatchRequest(
                selection,
                Rights.of(Asked.guard(ctx), selection, values),
                Asked.encoding(ctx) == ByteText.BASE64 ? EventText.BASE64 : EventText.TEXT,
                from,
                lastEventId(ctx));
        WatchRequest request = asked.narrowed(
                Asked.guard(ctx).store(),
                ctx.queryParam("ledger") == null ? WatchRequest.ALL_SHARDS : Targets.named(ctx));
        if (ctx.method().equals(HandlerType.HEAD)) {
            EventStream.headers(ctx);
            return;
        }
        RequestMemory.of(ctx).countStream();
        ctx.future(() -> begin(ctx, request));
    }

    private CompletableFuture<@Nullable Void> begin(Context ctx, WatchRequest request) {
        EventStream[] stream = new EventStream[1];
        FeedPlaces.check(ctx);
        Feed.Watch watch;
        try {
            watch = feed.watch(request, () -> {
                Routes.release(ctx);
                return stream[0] = EventStream.begin(ctx);
            });
        } catch (WatchRefusedException e) {
            throw e.reason() == WatchRefusedException.Reason.TOO_MANY
                    ? FeedPlaces.refuse(ctx, String.valueOf(e.getMessage()))
                    : Problems.of(e, RequestIds.of(ctx));
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
        stream[0].whenLost(watch::lost);
        return stream[0].over();
    }

    private static Selection selection(Context ctx) {
        String key = ctx.queryParam("key");
        String prefix = ctx.queryParam("prefix");
        if (key != null && prefix != null) {
            throw Problem.invalid("key cannot be combined with prefix: watch one key, or all keys with a prefix");
        }
        ByteText encoding = Asked.encoding(ctx);
        if (ALL_TABLES.equals(ctx.queryParam("table"))) {
            if (key != null || prefix != null) {
                throw Problem.invalid("table=* watches all tables, and cannot be combined with key or prefix");
            }
            return Selection.ofAllTables();
        }
        TableName table = Asked.table(ctx);
        if (key != null) {
            return Selection.ofKey(table, Names.checkedKey(encoding.decode("key", key), "key"));
        }
        if (prefix != null) {
            byte[] bytes = encoding.decode("prefix", prefix);
            if (bytes.length > Names.KEY_LENGTH_MAX) {
                throw Problem.invalid("prefix has " + bytes.length + " bytes, which is longer than any key");
            }
            return Selection.ofPrefix(table, bytes);
        }
        return Selection.ofTable(table);
    }

    private static @Nullable String lastEventId(Context ctx) {
        String id = ctx.header("Last-Event-ID");
        return id == null || id.isEmpty() ? null : id;
    }
}
