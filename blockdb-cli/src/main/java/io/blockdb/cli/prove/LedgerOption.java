package io.blockdb.cli.prove;

import io.blockdb.base.LedgerId;
import io.blockdb.base.TableName;
import io.blockdb.cli.backend.DatabaseProvider;
import io.blockdb.cli.backend.OneShotDatabaseProvider;
import io.blockdb.cli.backend.remote.RemoteDatabase;
import io.blockdb.cli.options.RemoteDatabaseProvider;
import io.blockdb.cli.options.RemoteShards;
import io.blockdb.client.wire.CallException;
import io.blockdb.service.ErrorCode;
import io.blockdb.text.UsageException;
import java.io.IOException;
import java.util.List;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Option;

/** The {@code --ledger} option, which selects one ledger of a sharded database. */
public final class LedgerOption {
    @Option(
            names = "--ledger",
            paramLabel = "ID",
            description = "In a sharded database: the shard's ledger id, as shown in its public keys.")
    private @Nullable String written;

    /** Returns the ledger that {@code --ledger} names, or all ledgers if the option is absent. */
    public List<DatabaseProvider> all(DatabaseProvider source) throws IOException {
        return written == null ? each(source) : List.of(named(source));
    }

    /** Returns all ledgers of a server or a directory, in shard order. This works even if they cannot sign. */
    static List<DatabaseProvider> each(DatabaseProvider source) throws IOException {
        RemoteDatabase server = RemoteShards.serverOf(source);
        if (server == null) {
            return source instanceof OneShotDatabaseProvider directory ? directory.shards() : List.of(source);
        }
        List<LedgerId> ledgers = ledgersOf(source, server);
        return ledgers.isEmpty()
                ? List.of(source)
                : ledgers.stream()
                        .<DatabaseProvider>map(id -> new RemoteDatabaseProvider(server.ledger(id, false)))
                        .toList();
    }

    /** Returns a server's ledger ids in shard order, or an empty list if it is not sharded. */
    private static List<LedgerId> ledgersOf(DatabaseProvider source, RemoteDatabase server) throws IOException {
        try {
            RemoteShards shards = RemoteShards.of(source);
            return shards == null ? List.of() : shards.layout().ledgers();
        } catch (CallException e) {
            // The shard layout arrives in a receipt, which a server without a signing key cannot create. Use the
            // cluster status instead.
            List<LedgerId> reported =
                    e.code() == ErrorCode.CONFLICT ? ShardHolders.ask(server).ledgers() : List.of();
            if (reported.isEmpty()) {
                throw e;
            }
            return reported;
        }
    }

    /** Returns the ledger that {@code --ledger} names or, if the option is absent, the one that holds a record. */
    public DatabaseProvider ofKey(DatabaseProvider source, TableName table, byte[] key) throws IOException {
        RemoteShards shards = toChooseFrom(source);
        return shards == null ? named(source) : shards.shard(shards.shardOf(table, key));
    }

    /**
     * Returns the ledger that {@code --ledger} names or, if the option is absent, the only ledger. For a directory with
     * several shards, that is shard 0.
     *
     * @throws UsageException if the option is absent and a server has several ledgers
     */
    public DatabaseProvider one(DatabaseProvider source) throws IOException {
        RemoteShards shards = toChooseFrom(source);
        if (shards != null) {
            throw new UsageException("this cluster has a ledger for each shard: give --ledger with one of "
                    + shards.layout().ledgers());
        }
        return named(source);
    }

    /** Returns whether the option is absent, and {@code source} is a directory that has several shards. */
    boolean omitsShardsOf(DatabaseProvider source) {
        return written == null && source instanceof OneShotDatabaseProvider directory && directory.hasSeveralShards();
    }

    /** Returns whether {@code --ledger} is absent or names the given ledger. */
    boolean allows(LedgerId ledger) {
        return written == null || parse(written).equals(ledger);
    }

    private static LedgerId parse(String id) {
        try {
            return LedgerId.parse(id);
        } catch (IllegalArgumentException e) {
            throw new UsageException("--ledger: " + e.getMessage());
        }
    }

    private @Nullable RemoteShards toChooseFrom(DatabaseProvider source) throws IOException {
        return written == null ? RemoteShards.of(source) : null;
    }

    /**
     * Returns the ledger that {@code --ledger} names, or {@code source} if the option is absent. This needs no
     * signature, so it also works for a ledger that has lost its key.
     */
    private DatabaseProvider named(DatabaseProvider source) throws IOException {
        return written == null ? source : withId(source, parse(written));
    }

    /**
     * Returns the ledger with the given id, in a directory or on a server.
     *
     * @throws UsageException if the database has no such ledger
     */
    static DatabaseProvider withId(DatabaseProvider source, LedgerId wanted) throws IOException {
        RemoteDatabase server = RemoteShards.serverOf(source);
        List<DatabaseProvider> candidates =
                server == null ? each(source) : List.of(new RemoteDatabaseProvider(server.ledger(wanted, false)));
        for (DatabaseProvider ledger : candidates) {
            if (ledger.reading(db -> db.proofs().keys()).stream()
                    .anyMatch(key -> key.key().origin().ledgerId().equals(wanted))) {
                return ledger;
            }
        }
        throw new UsageException("--ledger: this database is not ledger " + wanted + "; 'key' shows which it is");
    }
}
