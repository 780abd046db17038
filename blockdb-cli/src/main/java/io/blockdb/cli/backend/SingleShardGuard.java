package io.blockdb.cli.backend;

import io.blockdb.base.CorruptionException;
import io.blockdb.base.TableName;
import io.blockdb.cli.output.ErrorOutput;
import io.blockdb.db.BlockDb;
import io.blockdb.db.IndexBehindException;
import io.blockdb.proof.ShardLayout;
import io.blockdb.text.UsageException;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Objects;
import org.jspecify.annotations.Nullable;

/**
 * Prevents a user from mistaking one shard for the whole database: it rejects writes and similar operations, and prints
 * a note on reads.
 */
public final class SingleShardGuard {
    private SingleShardGuard() {}

    /** Returns a message that says which shard the open ledger is, or null if the database is not sharded. */
    private static @Nullable String describe(BlockDb db) throws IOException {
        ShardLayout layout = db.shard().layout();
        return layout == null
                ? null
                : "the ledger of this directory is only shard "
                        + layout.shardOf(Objects.requireNonNull(db.engine().ledgerId())) + " of " + layout.count();
    }

    /**
     * Returns whether a directory looks like a shard's: it has a subdirectory {@code shards}, or its parent has that
     * name.
     */
    private static boolean isAmongShards(Path directory) {
        Path parent = directory.toAbsolutePath().normalize().getParent();
        return Files.isDirectory(directory.resolve("shards")) || (parent != null && parent.endsWith("shards"));
    }

    /**
     * Throws if the open ledger is one shard of a sharded database, or if its shard layout cannot be read.
     *
     * @param action what the user tried to do, for the error message
     */
    static void refuse(BlockDb db, String action) throws IOException {
        String shard = describe(db);
        if (shard != null) {
            throw new UsageException(shard + "; to " + action + ", start the cluster and use --url");
        }
    }

    /** Prints a note if the open ledger is only one shard, and returns whether it is. */
    static boolean note(BlockDb db, Path directory, ErrorOutput messages) throws IOException {
        String shard;
        try {
            shard = describe(db);
        } catch (IndexBehindException | CorruptionException e) {
            // Reading the layout can also fail in an unsharded database, so fall back on the directory structure.
            shard = isAmongShards(directory) ? "the ledger of this directory is only one shard" : null;
        }
        if (shard != null) {
            messages.note(shard + ", so keys of other shards are missing; use --url to read all");
        }
        return shard != null;
    }

    /**
     * Prints a note if a system table of a sharded database is read, because the server returns only shard 0's copy.
     */
    public static void note(Database db, TableName table, ErrorOutput messages) throws IOException {
        if (table.isSystem() && db.spansShards()) {
            messages.note("each shard has its own table '" + table + "'; showing shard 0");
        }
    }
}
