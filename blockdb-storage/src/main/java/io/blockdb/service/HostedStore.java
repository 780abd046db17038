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
 * A store whose ledgers are in this process or in its cluster. It knows what a client of a server does not.
 *
 * <p>Threading: any thread.
 */
public interface HostedStore extends Store {
    /** The ids of its ledgers in hex, by shard. */
    List<String> ledgers() throws IOException;

    /** The shard that has a key of a client's table. */
    int shardOf(TableName table, byte[] key) throws IOException;

    /** Whether a read of a {@link StoreSnapshot} or a {@link Tx} may block until another member answers. */
    boolean waitsForMembers();

    /** The properties of a table as this process knows them now, whether the table was created or not. */
    TableInfo table(TableName name) throws IOException;

    /** Whether a table is proved, as this process knows it. */
    boolean isProved(TableName name) throws IOException;

    /** The retention rule of a table, as this process knows it. */
    RetentionRule retention(TableName name) throws IOException;

    /** What a table requires of its values, as this process knows it; empty for nothing. */
    String rule(TableName name) throws IOException;

    /** Whether a table has a unique index, so that a put may be refused because of its value. */
    boolean hasUniqueIndex(TableName table) throws IOException;

    /** Whether the author of a batch has used its request id before. */
    boolean knowsRequest(WriteBatch batch) throws IOException;

    /** The key of an entry; null if there is no such entry, or if it belongs to another table. */
    byte @Nullable [] keyAt(TableName table, int shard, long sequence) throws IOException;

    /**
     * The source and the breaks of a table in a period.
     *
     * @param from null if the period has no start
     * @param to a cut with a time means these blocks, for a question that asks up to that time
     */
    Recording recording(TableName table, @Nullable ReadPoint from, ReadPoint to) throws IOException;

    @Override
    default List<String> breakWarnings(@Nullable TableName table, @Nullable ReadPoint from, ReadPoint to)
            throws IOException {
        return breakWarnings(table, from, to, any -> true);
    }

    /** The same, for a caller who may see only some tables. */
    List<String> breakWarnings(
            @Nullable TableName table, @Nullable ReadPoint from, ReadPoint to, Predicate<TableName> shown)
            throws IOException;

    /** How a transaction with an id has ended. Null if no ledger says so. Writes nothing. */
    @Nullable
    EndedTransaction outcome(String transaction) throws IOException;

    /** Aborts a transaction with an id unless it was committed, and returns how it has ended. */
    EndedTransaction abort(String transaction, String reason) throws IOException;

    /**
     * The entry that has ended a transaction.
     *
     * @param outcome what it says
     * @param ledger the id of its ledger in hex
     * @param place its block
     */
    record EndedTransaction(TransactionOutcome outcome, String ledger, BlockRef place) {}
}
