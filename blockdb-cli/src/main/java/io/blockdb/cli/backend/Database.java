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
 * A database as the commands use it, in a directory or on a server. Errors are reported with the engine's own
 * exceptions, so that a command has the same messages and exit codes in both cases.
 *
 * <p>Threading: one thread at a time.
 */
public interface Database extends ImportDatabase {
    /** The author that is recorded with writes; empty if none is. */
    String author() throws IOException;

    /** Receipts, checkpoints and keys. Only {@link DatabaseProvider#signing} gives a database that can sign. */
    Proofs proofs() throws IOException;

    /** Erasures, backups and the change of keys. */
    Maintenance maintenance() throws IOException;

    // ---- Writing

    /** Lists the tables before a write. Returns null if that fails, because the write may still succeed. */
    @Nullable
    TableListing tablesBeforeWrite();

    /** What the user may write; everything if that is unknown. */
    default WritePermissions permissions() throws IOException {
        return WritePermissions.ALL;
    }

    /** As {@link Store#define(List, String)}. */
    default Commit define(List<Operation> definitions) throws IOException {
        return writable().define(definitions, "");
    }

    /** As {@link Store#expiryAfter}. May be called from any thread. */
    default long expiryAfter(Duration lifetime) throws IOException {
        return store().expiryAfter(lifetime);
    }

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

    // ---- Reading

    /** The height of the newest block, or -1 if there is none. */
    default long height() throws IOException {
        return read(ReadPoint.NOW).cut().height(0);
    }

    /** Every revision of a key, the newest first, including deletes and expired revisions. */
    static List<Entry> history(StoreSnapshot moment, TableName table, byte[] key) throws IOException {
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
    default List<StoreSnapshot> eachLedger() throws IOException {
        return List.of(now());
    }

    /**
     * Throws if the ledger is damaged and may continue after the part that can be read, because an entry that seems to
     * be missing may be there. A server reports this itself when it is asked for such an entry.
     */
    default void requireWhole() throws IOException {}

    /** Moves a database that is open for reading only to the present. Others are always there. */
    default void refresh() throws IOException {}

    /** Sizes, counts and heights. */
    DatabaseStatistics statistics() throws IOException;

    /** The background work of this process. A server reports its own with its health. */
    default List<DutyStatus> duties() throws IOException {
        return List.of();
    }

    // ---- Proving

    /** The receipt of an entry, or null if this database must be opened for signing first. */
    default @Nullable Receipt coveredReceipt(EntryKey entry) throws IOException {
        return proofs().receipt(entry);
    }

    /** Prepares the proofs of a proved table, unless a server does that in the background. */
    default void buildProofs(TableName table, CopyProgress progress) throws IOException {}

    /** Finds what to print beside the answer to a read. */
    default ReadNotes.Finder notes() throws IOException {
        return ReadNotes.Finder.forCommandLine(store());
    }
}
