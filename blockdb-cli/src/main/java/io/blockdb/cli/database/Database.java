package io.blockdb.cli.database;

import io.blockdb.base.TableName;
import io.blockdb.db.BackupOptions;
import io.blockdb.db.BackupReport;
import io.blockdb.db.Commit;
import io.blockdb.db.CopyProgress;
import io.blockdb.db.Erasure;
import io.blockdb.db.IndexInfo;
import io.blockdb.db.KeyRotation;
import io.blockdb.db.LedgerKey;
import io.blockdb.db.Operation;
import io.blockdb.db.TableInfo;
import io.blockdb.db.WriteBatch;
import io.blockdb.imports.ImportDatabase;
import io.blockdb.proof.Checkpoint;
import io.blockdb.proof.ConsistencyProof;
import io.blockdb.proof.Receipt;
import io.blockdb.proof.StateProof;
import io.blockdb.proof.StateQuestion;
import io.blockdb.service.Entry;
import io.blockdb.service.Moment;
import io.blockdb.service.ReadPoint;
import io.blockdb.service.Store;
import io.blockdb.service.Task;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * A database as the commands use it, in a directory or on a server. Errors are reported with the engine's own
 * exceptions, so that a command has the same messages and exit codes in both cases.
 *
 * <p>Threading: one thread at a time.
 */
public interface Database extends ImportDatabase {
    /** The author that is recorded with writes; empty if none is. */
    String author() throws IOException;

    /** The entries and tables, for reading. */
    Store store() throws IOException;

    /** The same, for writing. */
    default Store writable() throws IOException {
        return store();
    }

    // ---- Writing

    /**
     * Writes a batch, whole or not at all, and returns when it is durable.
     *
     * @throws io.blockdb.db.RefusedException if the rules refuse it; nothing was written
     */
    @Override
    default Commit write(WriteBatch batch) throws IOException {
        return Task.await(writable().write(batch, Runnable::run)).commit();
    }

    /** As {@link Store#define(Operation, String)}. */
    @Override
    default Commit define(Operation definition) throws IOException {
        return define(List.of(definition));
    }

    /** As {@link Store#define(List, String)}. */
    default Commit define(List<Operation> definitions) throws IOException {
        return writable().define(definitions, "");
    }

    /** As {@link Store#expiryAfter}. May be called from any thread. */
    default long expiryAfter(Duration lifetime) throws IOException {
        return store().expiryAfter(lifetime);
    }

    /**
     * Erases the value of one entry, and returns when its bytes are gone from the ledger.
     *
     * @param author who erases it; if it is empty, {@link #author} is recorded
     * @param patience how long to wait for the members of a cluster; null for the server's default
     */
    ErasedValue erase(
            TableName table, byte[] key, long sequence, String reason, String author, @Nullable Duration patience)
            throws IOException;

    /** As {@link io.blockdb.db.Retention#eraseDue}. A server does that by itself. */
    default long eraseDue() throws IOException {
        throw new NotAllowedException("old values are erased on request only in a directory, outside of a transaction");
    }

    /** Visits the erasures in the order of the erased sequences. */
    void erasures(boolean pendingOnly, Erasure.Visitor visitor) throws IOException;

    /** The principals who may use the database over a network. */
    Accounts accounts() throws IOException;

    /** Builds the declared indexes, unless a server does that in the background. */
    default void buildIndexes(CopyProgress progress) throws IOException {}

    /** The declared indexes, sorted by table and name. */
    @Override
    List<IndexInfo> indexes() throws IOException;

    // ---- Reading

    /** The height of the newest block, or -1 if there is none. */
    default long height() throws IOException {
        return read(ReadPoint.NOW).cut().height(0);
    }

    /** The database as it is now, or as an open transaction sees it. */
    @Override
    default Moment now() throws IOException {
        return read(ReadPoint.NOW);
    }

    /**
     * The database at a moment.
     *
     * @throws IllegalArgumentException if there is no such moment
     */
    @Override
    default Moment read(ReadPoint at) throws IOException {
        return Task.await(store().read(at));
    }

    /** Every revision of a key, the newest first, including deletes and expired revisions. */
    static List<Entry> history(Moment moment, TableName table, byte[] key) throws IOException {
        List<Entry> all = new ArrayList<>(
                moment.history(table, key, 0, Integer.MAX_VALUE, Long.MAX_VALUE).revisions());
        Collections.reverse(all);
        return all;
    }

    /** Whether the keys are spread over several ledgers. */
    @Override
    default boolean spansShards() throws IOException {
        return false;
    }

    /** Each ledger by itself, as it is now. Each has its own system tables. Needs the right to read those. */
    default List<Moment> eachLedger() throws IOException {
        return List.of(now());
    }

    /**
     * Throws if the ledger is damaged and may continue after the part that can be read, because an entry that seems to
     * be missing may be there. A server reports this itself when it is asked for such an entry.
     */
    default void requireWhole() throws IOException {}

    /** The tables, sorted by name. */
    @Override
    default List<TableInfo> tables() throws IOException {
        return now().tables(false).stream().map(Moment.Table::info).toList();
    }

    /** Moves a database that is open for reading only to the present. Others are always there. */
    default void refresh() throws IOException {}

    /** Sizes, counts and heights. */
    DatabaseStatistics statistics() throws IOException;

    // ---- Signing and proving

    /** The newest signed checkpoint, or null if there is none. */
    @Nullable
    Checkpoint newestCheckpoint() throws IOException;

    /** A checkpoint that covers every write answered before the call. */
    Checkpoint checkpoint() throws IOException;

    /** The receipt of an entry, or null if a checkpoint must be signed first. */
    @Nullable
    Receipt coveredReceipt(EntryKey entry) throws IOException;

    /** The receipt of an entry. If no checkpoint covers the entry, one is signed, however long that takes. */
    Receipt receipt(EntryKey entry) throws IOException;

    /** Prepares the proofs of a proved table, unless a server does that in the background. */
    default void buildProofs(TableName table, CopyProgress progress) throws IOException {}

    /** One page of a proof of state. It is not checked here. */
    StateProof prove(StateQuestion question) throws IOException;

    /** Proves that the first {@code from} blocks are unchanged among the first {@code to}. */
    ConsistencyProof consistency(long from, long to) throws IOException;

    /** The keys that sign, or signed, for this ledger, oldest first. */
    List<LedgerKey> keys() throws IOException;

    /**
     * Changes the key that signs.
     *
     * @param lost whether no key can sign any more, so that nothing proves the new one
     */
    KeyRotation rotateKey(boolean lost) throws IOException;

    /** Copies the database to a directory of its own machine. */
    BackupReport backup(Path directory, BackupOptions how, CopyProgress progress) throws IOException;
}
