package io.blockdb.server.http;

import io.blockdb.base.LedgerId;
import io.blockdb.db.BlockDb;
import io.blockdb.server.node.Node;
import io.blockdb.server.node.NodeShards;
import io.blockdb.server.node.UnavailableException;
import io.javalin.http.Context;
import java.io.IOException;
import org.jspecify.annotations.Nullable;

/** Selects the ledger of a request, and refuses requests for a ledger that is not kept here. */
final class Ledgers {
    private Ledgers() {}

    /**
     * The database of the ledger that the query names. If it names none, the server's.
     *
     * @throws Problem if the query names another ledger
     * @throws UnavailableException if the database is not available now
     */
    static BlockDb asked(Context ctx, Node node) throws UnavailableException {
        BlockDb db = node.database();
        String ledger = ctx.queryParam("ledger");
        if (ledger != null && !ledger.equals(id(db))) {
            throw new Problem(
                            Problem.Kind.NOT_FOUND,
                            "there is no ledger '" + Shown.text(ledger) + "' on this server: it keeps " + id(db))
                    .with("reason", "NO_SUCH_LEDGER");
        }
        return db;
    }

    /**
     * Refuses a write to another ledger than the server's. A query that names no ledger is accepted.
     *
     * @throws Problem if the query names another
     * @throws UnavailableException if the query names a ledger, and the database is not available now
     */
    static void check(Context ctx, Node node) throws IOException {
        NodeShards shards = node.shards();
        if (shards != null) {
            int unused = shard(ctx, shards);
        } else if (ctx.queryParam("ledger") != null) {
            BlockDb unused = asked(ctx, node);
        }
    }

    /**
     * The shard whose ledger the query names. If it names none, shard 0.
     *
     * @throws Problem if it names a ledger of another cluster
     */
    static int shard(Context ctx, NodeShards shards) throws IOException {
        String ledger = ctx.queryParam("ledger");
        for (int shard = 0; shard < shards.count(); shard++) {
            if (ledger == null
                    || ledger.equals(shards.all().layout().ledger(shard).toString())) {
                return shard;
            }
        }
        throw new Problem(
                        Problem.Kind.NOT_FOUND,
                        "there is no ledger '" + Shown.text(String.valueOf(ledger))
                                + "' in this cluster: see /api/v1/ledger/checkpoints")
                .with("reason", "NO_SUCH_LEDGER");
    }

    /** The id of a database's ledger in hex; empty if it does not have one yet. */
    static String id(BlockDb db) {
        @Nullable LedgerId id = db.engine().ledgerId();
        return id == null ? "" : id.toString();
    }
}
