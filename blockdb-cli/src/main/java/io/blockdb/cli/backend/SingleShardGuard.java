package io.blockdb.cli.backend;

import io.blockdb.base.CorruptionException;
import io.blockdb.base.TableName;
import io.blockdb.cli.output.ErrorOutput;
import io.blockdb.db.BlockDb;
import io.blockdb.db.IndexBehindException;
import io.blockdb.proof.ShardLayout;
import io.blockdb.text.UsageException;
import java.io.IOException;
import java.util.Objects;
import org.jspecify.annotations.Nullable;

/** Keeps a user from taking one shard for the whole database. */
public final class SingleShardGuard {
    private SingleShardGuard() {}

    /** Says which shard a directory holds. Null if it holds a whole database. */
    private static @Nullable String describe(BlockDb db) throws IOException {
        try {
            ShardLayout layout = db.shard().layout();
            return layout == null
                    ? null
                    : "the ledger of this directory is only shard "
                            + layout.shardOf(Objects.requireNonNull(db.engine().ledgerId())) + " of " + layout.count();
        } catch (IndexBehindException | CorruptionException e) {
            // Only a shard looks its layout up, so only a shard can fail to.
            return "the ledger of this directory is only one shard";
        }
    }

    /** Throws if the directory holds a shard. */
    static void refuse(BlockDb db, String action) throws IOException {
        String shard = describe(db);
        if (shard != null) {
            throw new UsageException(shard + "; to " + action + ", start the cluster and use --url");
        }
    }

    /** Prints a note if the directory holds a shard. Returns whether it does. */
    static boolean note(BlockDb db, ErrorOutput messages) throws IOException {
        String shard = describe(db);
        if (shard != null) {
            messages.note(shard + ", so keys of other shards are missing; use --url to read all");
        }
        return shard != null;
    }

    /** Prints a note if a server shows a table of shard 0 only. */
    public static void note(Database db, TableName table, ErrorOutput messages) throws IOException {
        if (table.isSystem() && db.spansShards()) {
            messages.note("each shard has its own table '" + table + "'; this is that of shard 0");
        }
    }
}
