package io.blockdb.db.restore;

import io.blockdb.access.Account;
import io.blockdb.access.ApiToken;
import io.blockdb.base.TableName;
import io.blockdb.db.Hold;
import io.blockdb.db.LedgerKey;
import io.blockdb.db.OpenPart;
import io.blockdb.db.Operation;
import io.blockdb.db.Options;
import io.blockdb.db.RetentionRule;
import io.blockdb.db.TableInfo;
import io.blockdb.db.TransactionOutcome;
import io.blockdb.db.format.Break;
import io.blockdb.proof.ShardLayout;
import java.io.Closeable;
import java.io.IOException;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/** The operations that a restore needs on a restored ledger that it has opened as a database. */
public interface RestoredLedger extends Closeable {
    /** Opens a restored ledger as a database. The first open builds the index, and overwrites erased values. */
    @FunctionalInterface
    interface Opener {
        RestoredLedger open(Path directory, Options options) throws IOException;
    }

    /** Returns the shard layout, or null if the ledger is not a shard. */
    @Nullable
    ShardLayout layout() throws IOException;

    List<OpenPart> openParts() throws IOException;

    /** Returns the outcome that this ledger has recorded for a transaction, or null if there is none. */
    @Nullable
    TransactionOutcome outcome(String transaction) throws IOException;

    List<TableInfo> tables() throws IOException;

    RetentionRule rule(TableName table) throws IOException;

    List<Hold> holds() throws IOException;

    List<LedgerKey> keys() throws IOException;

    List<Account> accounts() throws IOException;

    @Nullable
    ApiToken token(String principal, String id) throws IOException;

    /** Returns the sequences of a principal's credentials that are not erased, by record key. */
    Map<String, Long> credentials(String principal) throws IOException;

    /** Commits a batch with the restore as its author. Raises the ledger's feature version if the batch needs that. */
    void write(List<Operation> operations) throws IOException;

    /** Returns the recording gaps that are ledger entries, as opposed to pending ones. */
    List<Break> writtenBreaks() throws IOException;

    /**
     * Writes the pending recording gaps as ledger entries now. A key compromise is adjusted if its key ends earlier in
     * this history.
     */
    void writeBreaks() throws IOException;
}
