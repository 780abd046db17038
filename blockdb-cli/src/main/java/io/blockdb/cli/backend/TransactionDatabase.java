package io.blockdb.cli.backend;

import io.blockdb.base.Hash;
import io.blockdb.base.TableName;
import io.blockdb.db.Commit;
import io.blockdb.db.Condition;
import io.blockdb.db.ConflictException;
import io.blockdb.db.CopyProgress;
import io.blockdb.db.DutyStatus;
import io.blockdb.db.Erasure;
import io.blockdb.db.IndexInfo;
import io.blockdb.db.Operation;
import io.blockdb.db.Revision;
import io.blockdb.db.WriteBatch;
import io.blockdb.proof.Receipt;
import io.blockdb.service.Entry;
import io.blockdb.service.EntryDetail;
import io.blockdb.service.EntryKey;
import io.blockdb.service.Maintenance;
import io.blockdb.service.Proofs;
import io.blockdb.service.Store;
import io.blockdb.service.StoreSnapshot;
import io.blockdb.service.Tx;
import java.io.IOException;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * The view of a database in which commands read and write keys through an open transaction. All other changes to the
 * database are rejected until the transaction has ended.
 *
 * <p>Threading: not thread-safe.
 */
public final class TransactionDatabase implements Database {
    private static final Commit UNCOMMITTED = new Commit(-1, 0, -1, Hash.ZERO, 0, false);

    private final Database outside;
    private final Tx transaction;
    private final boolean onlyReads;

    /**
     * Creates the view for one command.
     *
     * @param onlyReads whether the command changes nothing. Only such a command may call {@link #proofs}, to get the
     *     proofs that already exist
     */
    TransactionDatabase(Database outside, Tx transaction, boolean onlyReads) {
        this.onlyReads = onlyReads;
        this.outside = outside;
        this.transaction = transaction;
    }

    /**
     * Checks a batch's conditions, and buffers its writes in the transaction. Returns a placeholder commit with the
     * height -1, because the entries do not exist yet.
     */
    @Override
    public Commit write(WriteBatch batch) throws IOException {
        if (!batch.author().isEmpty()) {
            throw new NotAllowedException(
                    "a transaction has one end user: give --on-behalf-of to begin or to 'tx run'");
        }
        for (Condition condition : batch.conditions()) {
            check(condition);
        }
        for (Operation operation : batch.operations()) {
            if (operation instanceof Operation.Put put) {
                transaction.put(put.table(), put.key(), put.value(), put.expiresAt());
            } else if (operation instanceof Operation.Delete delete) {
                transaction.delete(delete.table(), delete.key());
            }
        }
        return UNCOMMITTED;
    }

    private void check(Condition condition) throws IOException {
        if (condition instanceof Condition.OfKey ofKey) {
            Entry entry = transaction.get(ofKey.table(), ofKey.key(), EntryDetail.VALUE);
            Revision revision = entry == null ? null : entry.revision();
            long found = revision == null ? -1 : Math.max(revision.sequence(), revision.erasureSequence());
            boolean holds = condition instanceof Condition.Unchanged unchanged
                    ? revision != null && found == unchanged.sequence()
                    : revision == null;
            if (!holds) {
                throw new ConflictException(condition, ofKey.key(), found);
            }
        }
    }

    @Override
    public StoreSnapshot now() throws IOException {
        return new TransactionSnapshot(outside.now(), transaction);
    }

    /** Returns the exception for a command that cannot run while a transaction is open. */
    public static NotAllowedException refused() {
        return new NotAllowedException(
                "this command does not work while a transaction is open: commit or rollback first");
    }

    @Override
    public Store store() throws IOException {
        return outside.store();
    }

    @Override
    public Store writable() throws IOException {
        throw refused();
    }

    @Override
    public @Nullable TableListing tablesBeforeWrite() {
        return outside.tablesBeforeWrite();
    }

    @Override
    public String author() throws IOException {
        return outside.author();
    }

    @Override
    public List<IndexInfo> indexes() throws IOException {
        return outside.indexes();
    }

    @Override
    public void erasures(boolean pendingOnly, Erasure.Visitor visitor) throws IOException {
        outside.erasures(pendingOnly, visitor);
    }

    @Override
    public Accounts accounts() throws IOException {
        throw refused();
    }

    @Override
    public boolean spansShards() throws IOException {
        return outside.spansShards();
    }

    @Override
    public void requireWhole() throws IOException {
        outside.requireWhole();
    }

    @Override
    public List<DutyStatus> duties() throws IOException {
        return outside.duties();
    }

    @Override
    public DatabaseStatistics statistics() throws IOException {
        return outside.statistics();
    }

    @Override
    public @Nullable Receipt coveredReceipt(EntryKey entry) throws IOException {
        return outside.coveredReceipt(entry);
    }

    /** Always throws, because a state proof would not reflect the transaction's uncommitted writes. */
    @Override
    public void buildProofs(TableName table, CopyProgress progress) throws IOException {
        throw refused();
    }

    @Override
    public Proofs proofs() throws IOException {
        if (!onlyReads) {
            throw refused();
        }
        return outside.proofs();
    }

    @Override
    public Maintenance maintenance() throws IOException {
        throw refused();
    }
}
