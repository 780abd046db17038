package io.blockdb.cli.backend;

import io.blockdb.base.TableName;
import io.blockdb.db.Commit;
import io.blockdb.db.CopyProgress;
import io.blockdb.db.DutyStatus;
import io.blockdb.db.Erasure;
import io.blockdb.db.Operation;
import io.blockdb.imports.ImportDatabase;
import io.blockdb.proof.Receipt;
import io.blockdb.service.Entry;
import io.blockdb.service.EntryKey;
import io.blockdb.service.Maintenance;
import io.blockdb.service.Proofs;
import io.blockdb.service.ReadNotes;
import io.blockdb.service.ReadPoint;
import io.blockdb.service.Store;
import io.blockdb.service.StoreSnapshot;
import java.io.IOException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * The interface through which commands use a database, whether it is in a directory or on a server. Errors are reported
 * with the engine's own exceptions, so that a command has the same messages and exit codes in both cases.
 *
 * <p>Threading: not thread-safe.
 */
public interface Database extends ImportDatabase {
    /** Returns the author that is recorded with this user's writes, or an empty string if none is recorded. */
    String author() throws IOException;

    /**
     * Returns the interface for receipts, checkpoints and public keys. To sign, the database must come from
     * {@link DatabaseProvider#signing}.
     */
    Proofs proofs() throws IOException;

    /** Returns the interface for erasures, backups and key rotation. */
    Maintenance maintenance() throws IOException;

    // ---- Writing

    /** Lists the tables before a write. Returns null if that fails, because the write may still succeed. */
    @Nullable
    TableListing tablesBeforeWrite();

    /** Returns the user's write permissions. If they are unknown, the result allows everything. */
    default WritePermissions permissions() throws IOException {
        return WritePermissions.ALL;
    }

    /**
     * Atomically changes the definition of a table, a secondary index or a legal hold.
     * {@link Store#define(List, String)} lists the allowed combinations.
     */
    default Commit define(List<Operation> definitions) throws IOException {
        return writable().define(definitions, "");
    }

    /**
     * Converts a time to live to the expiry time, in microseconds since the Unix epoch, of an entry that is written
     * now. May be called from any thread.
     */
    default long expiryAfter(Duration lifetime) throws IOException {
        return store().expiryAfter(lifetime);
    }

    /**
     * Erases all values that are due for age-based erasure, and returns their number. This works only on a data
     * directory, outside a transaction. A server erases such values in the background.
     */
    default long eraseDue() throws IOException {
        throw new NotAllowedException("old values are erased on request only in a directory, outside of a transaction");
    }

    /** Visits the erasures, ordered by the sequence of the erased entry. */
    void erasures(boolean pendingOnly, Erasure.Visitor visitor) throws IOException;

    /** Returns the interface for managing the principals that may access the database through a server. */
    Accounts accounts() throws IOException;

    /** Builds the declared secondary indexes. Does nothing on a server, which builds them in the background. */
    default void buildIndexes(CopyProgress progress) throws IOException {}

    // ---- Reading

    /** Returns the height of the newest block, or -1 if there is none. With shards, it is the height of shard 0. */
    default long height() throws IOException {
        return read(ReadPoint.NOW).cut().height(0);
    }

    /** Returns every revision of a key in a snapshot, newest first, including deletes and expired revisions. */
    static List<Entry> history(StoreSnapshot snapshot, TableName table, byte[] key) throws IOException {
        List<Entry> all = new ArrayList<>(snapshot.history(table, key, 0, Integer.MAX_VALUE, Long.MAX_VALUE)
                .revisions());
        Collections.reverse(all);
        return all;
    }

    /** Returns whether the database is sharded, and this object accesses all its shards. */
    @Override
    default boolean spansShards() throws IOException {
        return false;
    }

    /**
     * Returns a current snapshot of each shard's ledger, or of the only ledger. Each ledger has its own system tables.
     * The caller needs permission to read system tables.
     */
    default List<StoreSnapshot> eachLedger() throws IOException {
        return List.of(now());
    }

    /**
     * Throws if corruption may hide the end of the ledger, so that an entry that seems to be missing could exist. Does
     * nothing on a server, which reports the corruption itself when such an entry is requested.
     */
    default void requireWhole() throws IOException {}

    /**
     * Catches up with the writes of another process, if this database is open read-only. Other databases are always up
     * to date.
     */
    default void refresh() throws IOException {}

    /** Returns the database's statistics, such as its sizes, counts and heights. */
    DatabaseStatistics statistics() throws IOException;

    /**
     * Returns the status of the background tasks in this process. The list is empty for a server, which includes its
     * tasks in its health report.
     */
    default List<DutyStatus> duties() throws IOException {
        return List.of();
    }

    // ---- Proving

    /**
     * Returns the receipt of an entry. For a data directory, returns null if no signed checkpoint covers the entry yet;
     * the database must then be opened for signing.
     */
    default @Nullable Receipt coveredReceipt(EntryKey entry) throws IOException {
        return proofs().receipt(entry);
    }

    /**
     * Builds the data needed for state proofs of a proved table. Does nothing on a server, which builds it in the
     * background.
     */
    default void buildProofs(TableName table, CopyProgress progress) throws IOException {}

    /** Returns the finder of warnings to print with a read's result, about expired records and recording gaps. */
    default ReadNotes.Finder notes() throws IOException {
        return ReadNotes.Finder.forCommandLine(store());
    }
}
