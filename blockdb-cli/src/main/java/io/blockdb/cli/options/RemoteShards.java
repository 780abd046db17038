package io.blockdb.cli.options;

import io.blockdb.base.TableName;
import io.blockdb.cli.backend.DatabaseProvider;
import io.blockdb.cli.backend.remote.RemoteDatabase;
import io.blockdb.proof.MalformedException;
import io.blockdb.proof.Receipt;
import io.blockdb.proof.ShardLayout;
import java.io.IOException;
import org.jspecify.annotations.Nullable;

/**
 * The shards that a server says it has. Each ledger can be used as a database of its own.
 *
 * @param server the server
 * @param receipt the receipt of the layout, which is not checked here
 * @param layout its value
 */
public record RemoteShards(RemoteDatabase server, Receipt receipt, ShardLayout layout) {

    /** Asks for the shards. Returns null for a directory, and for a server with one ledger. */
    public static @Nullable RemoteShards of(DatabaseProvider source) throws IOException {
        RemoteDatabase server = serverOf(source);
        Receipt receipt = server == null ? null : server.layout();
        try {
            return server == null || receipt == null
                    ? null
                    : new RemoteShards(server, receipt, ShardLayout.of(receipt));
        } catch (MalformedException e) {
            throw new IOException("the server's answer is not understood: " + e.getMessage(), e);
        }
    }

    public static @Nullable RemoteDatabase serverOf(DatabaseProvider source) throws IOException {
        return source instanceof RemoteDatabaseProvider ? source.reading(RemoteDatabase.class::cast) : null;
    }

    /** The shard of a key. System tables are those of shard 0. */
    public int shardOf(TableName table, byte[] key) {
        return table.isSystem() ? 0 : layout.shardOf(table, key);
    }

    /** The ledger of a shard. */
    public DatabaseProvider shard(int shard) {
        return new RemoteDatabaseProvider(server.ledger(layout.ledger(shard), false));
    }
}
