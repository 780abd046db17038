package io.blockdb.server.http.routes;

import io.blockdb.base.TableName;
import io.blockdb.server.feed.Feed;
import io.blockdb.server.feed.FeedPermissions;
import io.blockdb.server.feed.SseFormat;
import io.blockdb.server.feed.WatchFilter;
import io.blockdb.server.feed.WatchParameters;
import io.blockdb.server.feed.WatchRefusedException;
import io.blockdb.server.http.ContentNegotiation;
import io.blockdb.server.http.FeedConnectionLimiter;
import io.blockdb.server.http.HttpArguments;
import io.blockdb.server.http.HttpRouter;
import io.blockdb.server.http.ProblemMapper;
import io.blockdb.server.http.RequestIds;
import io.blockdb.server.http.RequestMemory;
import io.blockdb.server.http.Route;
import io.blockdb.server.http.RouteAccess;
import io.blockdb.server.http.SseResponse;
import io.blockdb.server.http.TablePaths;
import io.blockdb.server.http.json.HttpProblem;
import io.blockdb.server.http.json.JsonByteEncoding;
import io.blockdb.server.http.json.NameValidator;
import io.javalin.http.Context;
import io.javalin.http.HandlerType;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import org.jspecify.annotations.Nullable;

/**
 * The change stream routes, {@code /api/v1/watch} and {@code /{table}/subscribe/{key}}. They respond with server-sent
 * events until either side closes the connection.
 *
 * <p>Threading: thread-safe.
 */
public record WatchResource(Feed feed) {

    private static final String ALL_TABLES = "*";

    List<Route> routes() {
        return List.of(
                new Route(
                        HandlerType.GET,
                        TablePaths.WATCH,
                        RouteAccess.READ,
                        List.of(ContentNegotiation.EVENTS),
                        this::watch),
                new Route(
                        HandlerType.GET,
                        TablePaths.SUBSCRIBE,
                        RouteAccess.READ,
                        List.of(ContentNegotiation.EVENTS),
                        this::subscribe));
    }

    private void watch(Context ctx) throws IOException {

        WatchFilter selection = selection(ctx);
        long from = HttpArguments.number(ctx, "from", 0, Long.MAX_VALUE, -1);
        answer(ctx, selection, HttpArguments.flag(ctx, "values"), from);
    }

    /** Streams the future changes of the key in the path, with their values. */
    private void subscribe(Context ctx) throws IOException {

        WatchFilter selection =
                WatchFilter.ofKey(HttpArguments.table(ctx), HttpArguments.key(ctx, HttpArguments.encoding(ctx)));
        answer(ctx, selection, true, -1);
    }

    private void answer(Context ctx, WatchFilter selection, boolean values, long from) throws IOException {
        WatchParameters requested = new WatchParameters(
                selection,
                FeedPermissions.of(HttpArguments.guard(ctx), selection, values),
                HttpArguments.encoding(ctx) == JsonByteEncoding.BASE64 ? SseFormat.BASE64 : SseFormat.TEXT,
                from,
                lastEventId(ctx));
        WatchParameters request = requested.narrowed(
                HttpArguments.guard(ctx).store(),
                ctx.queryParam("ledger") == null ? WatchParameters.ALL_SHARDS : LedgerResolver.named(ctx));
        if (ctx.method().equals(HandlerType.HEAD)) {
            SseResponse.headers(ctx);
            return;
        }
        RequestMemory.of(ctx).countStream();
        ctx.future(() -> begin(ctx, request));
    }

    private CompletableFuture<@Nullable Void> begin(Context ctx, WatchParameters request) {
        SseResponse[] stream = new SseResponse[1];
        FeedConnectionLimiter.check(ctx);
        Feed.Watch watch;
        try {
            watch = feed.watch(request, () -> {
                HttpRouter.release(ctx);
                return stream[0] = SseResponse.begin(ctx);
            });
        } catch (WatchRefusedException e) {
            throw e.reason() == WatchRefusedException.Reason.TOO_MANY
                    ? FeedConnectionLimiter.refuse(ctx, String.valueOf(e.getMessage()))
                    : ProblemMapper.of(e, RequestIds.of(ctx));
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
        stream[0].whenLost(watch::onConnectionLost);
        return stream[0].over();
    }

    private static WatchFilter selection(Context ctx) {
        String key = ctx.queryParam("key");
        String prefix = ctx.queryParam("prefix");
        if (key != null && prefix != null) {
            throw HttpProblem.invalid("key cannot be combined with prefix: watch one key, or all keys with a prefix");
        }
        List<String> tables = ctx.queryParams("tables");
        if (!tables.isEmpty()) {
            if (key != null || prefix != null || ctx.queryParam("table") != null) {
                throw HttpProblem.invalid("tables cannot be combined with table, key or prefix");
            }
            try {
                return WatchFilter.ofTables(
                        tables.stream().map(NameValidator::table).toList());
            } catch (HttpProblem problem) {
                throw HttpProblem.invalid("tables: " + problem.text());
            }
        }
        JsonByteEncoding encoding = HttpArguments.encoding(ctx);
        if (ALL_TABLES.equals(ctx.queryParam("table"))) {
            if (key != null || prefix != null) {
                throw HttpProblem.invalid("table=* watches all tables, and cannot be combined with key or prefix");
            }
            return WatchFilter.ofAllTables();
        }
        TableName table = HttpArguments.table(ctx);
        if (key != null) {
            return WatchFilter.ofKey(table, NameValidator.checkedKey(encoding.decode("key", key), "key"));
        }
        if (prefix != null) {
            byte[] bytes = encoding.decode("prefix", prefix);
            if (bytes.length > NameValidator.KEY_LENGTH_MAX) {
                throw HttpProblem.invalid("prefix has " + bytes.length + " bytes, which is longer than any key");
            }
            return WatchFilter.ofPrefix(table, bytes);
        }
        return WatchFilter.ofTable(table);
    }

    private static @Nullable String lastEventId(Context ctx) {
        String id = ctx.header("Last-Event-ID");
        return id == null || id.isEmpty() ? null : id;
    }
}
