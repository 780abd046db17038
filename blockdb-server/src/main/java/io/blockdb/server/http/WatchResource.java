package io.blockdb.server.http;

import io.blockdb.base.TableName;
import io.blockdb.proof.ShardLayout;
import io.blockdb.server.feed.Feed;
import io.blockdb.server.feed.Rights;
import io.blockdb.server.feed.Selection;
import io.blockdb.server.feed.WatchRefusedException;
import io.blockdb.server.feed.WatchRequest;
import io.blockdb.server.node.Node;
import io.blockdb.server.node.NodeShards;
import io.blockdb.server.security.Caller;
import io.blockdb.server.security.Gate;
import io.blockdb.server.security.RequestFacts;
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
public final class WatchResource {
    /** The path of the feed. */
    static final String PATH = "/api/v1/watch";

    private static final String ALL_TABLES = "*";

    private final Feed feed;
    private final Node node;
    private final @Nullable NodeShards shards;
    private final Gate gate;

    /**
     * @param gate checks from time to time whether callers still have their rights
     */
    public WatchResource(Feed feed, Node node, Gate gate) {
        this.feed = feed;
        this.node = node;
        this.shards = node.shards();
        this.gate = gate;
    }

    /** Its route. */
    public List<Route> routes() {
        return List.of(
                new Route(HandlerType.GET, PATH, Access.READ, List.of(Negotiation.EVENTS), this::watch),
                new Route(
                        HandlerType.GET,
                        TablePaths.SUBSCRIBE,
                        Access.READ,
                        List.of(Negotiation.EVENTS),
                        this::subscribe));
    }

    /** Whether a path, or the template of one, leads to a live feed. */
    static boolean isFeed(String path) {
        return path.equals(PATH) || TablePaths.isFeed(path);
    }

    private void watch(Context ctx) throws IOException {
        checkLedger(ctx);
        Selection selection = selection(ctx);
        long from = Asked.number(ctx, "from", 0, Long.MAX_VALUE, -1);
        answer(ctx, selection, Asked.truth(ctx, "values"), from);
    }

    /** The new values of the key that the path names. */
    private void subscribe(Context ctx) throws IOException {
        checkLedger(ctx);
        Selection selection = Selection.ofKey(TableRoutes.table(ctx), Asked.key(ctx, Asked.encoding(ctx)));
        answer(ctx, selection, true, -1);
    }

    private void checkLedger(Context ctx) throws IOException {
        if (shards == null) {
            Ledgers.asked(ctx, node);
        }
    }

    /** Restricts a watch to one shard if its key, its table or {@code ledger} belongs to one. */
    private static WatchRequest narrowed(Context ctx, WatchRequest request, NodeShards shards) throws IOException {
        int named = Ledgers.shard(ctx, shards);
        boolean namesLedger = ctx.queryParam("ledger") != null;
        TableName table = request.selection().table();
        byte[] key = request.selection().key();
        if (table != null && !table.isSystem() && key != null) {
            ShardLayout layout = shards.all().layout();
            int shard = layout.shardOf(table, key);
            if (namesLedger && named != shard) {
                throw Problem.invalid("the key belongs to ledger " + layout.ledger(shard) + ", not to "
                        + layout.ledger(named) + ": omit ledger");
            }
            return request.inShard(shard);
        }
        if (namesLedger || (table != null && table.isSystem())) {
            return request.inShard(named);
        }
        if (request.from() > 0 && request.lastEventId() == null) {
            throw Problem.invalid("from=" + request.from() + " needs one ledger, because each of the " + shards.count()
                    + " shards has its own sequence numbers: name a ledger or a key, or start from 0");
        }
        return request;
    }

    private void answer(Context ctx, Selection selection, boolean values, long from) throws IOException {
        WatchRequest asked = new WatchRequest(
                selection,
                rights(ctx, selection, values),
                Asked.encoding(ctx) == ByteText.BASE64,
                from,
                lastEventId(ctx));
        WatchRequest request = shards == null ? asked : narrowed(ctx, asked, shards);
        if (ctx.method().equals(HandlerType.HEAD)) {
            EventStream.headers(ctx);
            return;
        }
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
            throw refused(ctx, e);
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
        stream[0].whenLost(watch::lost);
        return stream[0].over();
    }

    private static Problem refused(Context ctx, WatchRefusedException e) {
        String message = String.valueOf(e.getMessage());
        return switch (e.reason()) {
            case MALFORMED -> Problem.invalid(message);
            case OTHER_LEDGER, BEYOND_THE_END, OTHER_HISTORY -> new Problem(Problem.Kind.CONFLICT, message);
            case TOO_MANY -> FeedPlaces.refuse(ctx, message);
            case NOT_READY -> new Problem(Problem.Kind.NOT_READY, message).retryAfter(1);
        };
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
            return Selection.ofKey(table, Asked.checkedKey(encoding.decode("key", key), "key"));
        }
        if (prefix != null) {
            byte[] bytes = encoding.decode("prefix", prefix);
            if (bytes.length > Asked.KEY_LENGTH_MAX) {
                throw Problem.invalid("prefix has " + bytes.length + " bytes, which is longer than any key");
            }
            return Selection.ofPrefix(table, bytes);
        }
        return Selection.ofTable(table);
    }

    /** What the caller may see, checked again while the feed is open. */
    private static final class CallersRights implements Rights {
        private final Gate gate;
        private final RequestFacts facts;
        private final @Nullable TableName only;
        private final boolean values;
        private volatile Caller caller;

        CallersRights(Gate gate, RequestFacts facts, @Nullable TableName only, boolean values, Caller caller) {
            this.gate = gate;
            this.facts = facts;
            this.only = only;
            this.values = values;
            this.caller = caller;
        }

        @Override
        public Extent of(TableName table) {
            Caller now = caller;
            if (now.mayRead(table)) {
                return values ? Extent.WITH_VALUE : Extent.WITHOUT_VALUE;
            }
            return now.mayAudit() ? Extent.WITHOUT_VALUE : Extent.NOTHING;
        }

        @Override
        public boolean wantsValues() {
            return values;
        }

        @Override
        public boolean renew() throws IOException {
            Caller now = gate.again(facts, caller);
            if (now == null) {
                return false;
            }
            caller = now;
            return only == null || of(only) != Extent.NOTHING;
        }
    }

    private Rights rights(Context ctx, Selection selection, boolean values) {
        Caller caller = Asked.caller(ctx);
        TableName only = selection.table();
        if (only != null && !caller.mayAudit()) {
            caller.requireRead(only);
        }
        return new CallersRights(gate, Admission.facts(ctx), only, values, caller);
    }

    private static @Nullable String lastEventId(Context ctx) {
        String id = ctx.header("Last-Event-ID");
        return id == null || id.isEmpty() ? null : id;
    }
}
