package io.blockdb.service;

import io.blockdb.base.TableName;
import io.blockdb.db.RetentionRule;
import io.blockdb.db.TableInfo;
import io.blockdb.db.TransactionOutcome;
import io.blockdb.db.WriteBatch;
import java.io.IOException;
import java.util.List;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;

/**
 * A store whose ledgers are hosted by this process or by its cluster. It adds operations that a remote client cannot
 * perform, such as mapping keys to shards and reading local table definitions.
 *
 * <p>Threading: thread-safe.
 */
public interface HostedStore extends Store {
    /** Returns the ids of the store's ledgers in hex, indexed by shard. */
    List<String> ledgers() throws IOException;

    /** Returns the number of the shard that stores a key of a user table. */
    int shardOf(TableName table, byte[] key) throws IOException;

    /**
     * Returns whether a read from a {@link StoreSnapshot} or a {@link Tx} may block until another cluster member
     * responds.
     */
    boolean waitsForMembers();

    /**
     * Returns a table's properties from this process's current state, even if the table was never explicitly created.
     */
    TableInfo table(TableName name) throws IOException;

    /** Returns whether state proofs are enabled for a table, according to this process's current state. */
    boolean isProved(TableName name) throws IOException;

    /** Returns a table's retention rule, according to this process's current state. */
    RetentionRule retention(TableName name) throws IOException;

    /**
     * Returns the constraint on a table's values, according to this process's current state; empty if there is none.
     */
    String rule(TableName name) throws IOException;

    /** Returns whether a table has a unique index, in which case a put may be rejected because of its value. */
    boolean hasUniqueIndex(TableName table) throws IOException;

    /**
     * Returns whether the batch's author has already used the batch's request id (idempotency key); false if the batch
     * has none.
     */
    boolean knowsRequest(WriteBatch batch) throws IOException;

    /**
     * Returns the key of the entry with a sequence in a shard; null if there is no such entry, or if the entry belongs
     * to another table.
     */
    byte @Nullable [] keyAt(TableName table, int shard, long sequence) throws IOException;

    /**
     * Returns a table's source, watermark and recording gaps in a period.
     *
     * @param from the start of the period; null if it has none
     * @param to the end of the period. If it has both a cut and a time, the cut selects the blocks to read, and the
     *     period ends at the time
     */
    Recording recording(TableName table, @Nullable ReadPoint from, ReadPoint to) throws IOException;

    @Override
    default List<String> breakWarnings(@Nullable TableName table, @Nullable ReadPoint from, ReadPoint to)
            throws IOException {
        return breakWarnings(table, from, to, any -> true);
    }

    /**
     * Returns a warning sentence for each recording gap in a period, like {@link Store#breakWarnings}, for a caller who
     * may see only the tables that pass {@code shown}.
     */
    List<String> breakWarnings(
            @Nullable TableName table, @Nullable ReadPoint from, ReadPoint to, Predicate<TableName> shown)
            throws IOException;

    /** Returns how the transaction with this id ended; null if no ledger records an outcome. This writes nothing. */
    @Nullable
    EndedTransaction outcome(String transaction) throws IOException;

    /** Aborts the transaction with this id unless it has already ended, and returns its outcome. */
    EndedTransaction abort(String transaction, String reason) throws IOException;

    /**
     * The ledger entry that records the outcome of a transaction.
     *
     * @param outcome the recorded commit or abort
     * @param ledger the id of the entry's ledger, in hex
     * @param place the block that contains the entry
     */
    record EndedTransaction(TransactionOutcome outcome, String ledger, BlockRef place) {}
}
