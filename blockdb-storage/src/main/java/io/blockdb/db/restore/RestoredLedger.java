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

/** What a restore needs of a ledger that it has opened as a database. */
public interface RestoredLedger extends Closeable {
    /** The first open builds the index, and overwrites erased values. */
    @FunctionalInterface
    interface Opener {
        RestoredLedger open(Path directory, Options options) throws IOException;
    }

    /** Null if the ledger is no shard. */
    @Nullable
    ShardLayout layout() throws IOException;

    List<OpenPart> openParts() throws IOException;

    /** Null if the transaction has not ended here. */
    @Nullable
    TransactionOutcome outcome(String transaction) throws IOException;

    List<TableInfo> tables() throws IOException;

    RetentionRule rule(TableName table) throws IOException;

    List<Hold> holds() throws IOException;

    List<LedgerKey> keys() throws IOException;

    List<Account> accounts() throws IOException;

    @Nullable
    ApiToken token(String principal, String id) throws IOException;

    /** The sequences of a principal's credentials that are not erased, by their keys. */
    Map<String, Long> credentials(String principal) throws IOException;

    /** Commits a batch in the name of the restore. Raises the level of the rules if the batch needs that. */
    void write(List<Operation> operations) throws IOException;

    /** The breaks that are entries. */
    List<Break> writtenBreaks() throws IOException;

    /** Turns the waiting breaks into entries now. A theft gets the end that its key has in this history. */
    void writeBreaks() throws IOException;
}
