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
 * The shard layout that a server reports. It gives access to each shard's ledger as a separate database.
 *
 * @param server the connection to the server
 * @param receipt the receipt of the entry that stores the layout. This class does not check it
 * @param layout the layout, parsed from the receipt
 */
public record RemoteShards(RemoteDatabase server, Receipt receipt, ShardLayout layout) {

    /** Fetches the shard layout from the server. Returns null for a data directory, and for a server without shards. */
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

    /** Returns the index of the shard that stores a key. For a system table, returns 0. */
    public int shardOf(TableName table, byte[] key) {
        return table.isSystem() ? 0 : layout.shardOf(table, key);
    }

    /** Returns a provider for the ledger of one shard. */
    public DatabaseProvider shard(int shard) {
        return new RemoteDatabaseProvider(server.ledger(layout.ledger(shard), false));
    }
}
