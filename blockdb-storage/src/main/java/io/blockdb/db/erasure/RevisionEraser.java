package io.blockdb.db.erasure;

import io.blockdb.base.EntryCursor;
import io.blockdb.base.IndexHit;
import io.blockdb.base.TableName;
import io.blockdb.db.Commit;
import io.blockdb.db.ErasedRevisions;
import io.blockdb.db.ErasureCopies;
import io.blockdb.db.RefusedException;
import io.blockdb.db.RefusedException.Reason;
import io.blockdb.db.RevisionScope;
import io.blockdb.db.index.IndexValue;
import io.blockdb.db.state.LedgerState;
import io.blockdb.db.state.ReadView;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import java.util.function.Supplier;

/**
 * Erases the values of all revisions of one key, or all but the newest, for {@code BlockDb.eraseRevisions}. It commits
 * ordinary erasures, which every release applies identically, and holds only one batch of them in memory.
 *
 * <p>The newest value is erased first. A legal hold covers the whole key, and a {@code keep} period protects the newest
 * values. So if the ledger would reject any batch, it rejects the first.
 *
 * <p>Threading: not thread-safe. Each instance serves one call.
 */
public final class RevisionEraser {
    /** The number of erasures in one batch. This many fit even with the longest key and reason. */
    private static final int BATCH = 100;

    private final LedgerState state;
    private final Supplier<ReadView> views;
    private final ErasureOperations operations;
    private final FirstCopy firstCopy;
    private final TableName table;
    private final byte[] key;

    /**
     * Finds the earliest entry that contains an entry's value. With shards, that may be the prepared write (intention)
     * of a cross-shard transaction.
     */
    @FunctionalInterface
    public interface FirstCopy {
        long of(long sequence) throws IOException;
    }

    /**
     * A revision that is not a delete.
     *
     * @param salted whether its value has a salt, and so can be erased
     * @param erasure the sequence of its entry in {@code _erasures}, or -1 if it is not erased
     */
    private record Put(long sequence, boolean salted, long erasure) {
        boolean hasValue() {
            return erasure < 0;
        }
    }

    public RevisionEraser(
            LedgerState state,
            Supplier<ReadView> views,
            ErasureOperations operations,
            FirstCopy firstCopy,
            TableName table,
            byte[] key) {
        this.state = state;
        this.views = views;
        this.operations = operations;
        this.firstCopy = firstCopy;
        this.table = table;
        this.key = key;
    }

    /** Erases the key's revisions within the scope, and returns once their values are overwritten. */
    public ErasedRevisions erase(RevisionScope scope, ErasureOperations.Recorder recorder) throws IOException {
        ErasureOperations.requireClientTable(table);
        IndexHit newest = views.get().newest(table, key);
        if (newest == null) {
            String reminder = PredecessorReader.reminder(views.get(), "erasure")
                    .map(sentence -> ". But " + sentence)
                    .orElse("");
            throw new RefusedException(
                    Reason.KEY_ABSENT,
                    List.of(),
                    "table '" + table + "' never had this key; nothing was erased" + reminder);
        }
        long end = scope == RevisionScope.ALL ? newest.sequence() + 1 : newest.sequence();
        long values = countErasable(end);
        List<String> warnings = ErasureWarnings.of(views.get(), table, key, 0, end - 1);
        if (values > 0) {
            Put newestPut = putsBefore(end).get(0);
            try {
                if (scope == RevisionScope.ALL && newestPut.hasValue()) {
                    // A concurrent Redis command may be copying the current value to a new revision. So erase that
                    // value through ErasureOperations, which also erases such copies.
                    operations.erase(views, table, key, newestPut.sequence(), recorder);
                }
                eraseBefore(end, recorder);
            } catch (RefusedException e) {
                throw withProgress(e, values - countErasable(end), values);
            }
        }
        return finish(end, values, warnings, recorder);
    }

    /**
     * Returns up to one batch of the key's puts before sequence {@code end}, newest first; empty if there are none. The
     * cursor is closed again, so that none stays open during a write.
     */
    private List<Put> putsBefore(long end) throws IOException {
        List<Put> puts = new ArrayList<>(BATCH);
        try (EntryCursor cursor = views.get().revisions(table)) {
            boolean valid = cursor.seek(key, end - 1);
            for (; valid && puts.size() < BATCH && ReadView.isAt(cursor, key); valid = cursor.next()) {
                IndexValue value = IndexValue.decode(cursor);
                if (!value.isDelete()) {
                    long erasure = value.isSalted() ? state.erasedBy(cursor.sequence(), Long.MAX_VALUE) : -1;
                    puts.add(new Put(cursor.sequence(), value.isSalted(), erasure));
                }
            }
        }
        return puts;
    }

    private List<Put> after(List<Put> puts) throws IOException {
        return putsBefore(puts.get(puts.size() - 1).sequence());
    }

    /**
     * Counts the key's values before sequence {@code end} that are not erased yet.
     *
     * @throws RefusedException if one of the values has no salt, and so cannot be erased
     */
    private long countErasable(long end) throws IOException {
        long values = 0;
        for (List<Put> puts = putsBefore(end); !puts.isEmpty(); puts = after(puts)) {
            for (Put put : puts) {
                if (!put.salted()) {
                    throw new RefusedException(
                            Reason.NOT_ERASABLE,
                            List.of(),
                            "the value at sequence " + put.sequence() + " was written while table '" + table
                                    + "' was not erasable, so nothing was erased; erase other values one by one");
                }
                values += put.hasValue() ? 1 : 0;
            }
        }
        return values;
    }

    private void eraseBefore(long end, ErasureOperations.Recorder recorder) throws IOException {
        List<Put> puts = putsBefore(end);
        while (!puts.isEmpty()) {
            try (ErasureGroup group = new ErasureGroup(state)) {
                for (; !puts.isEmpty() && !group.isFull(); puts = after(puts)) {
                    List<Long> batch = puts.stream()
                            .filter(Put::hasValue)
                            .map(Put::sequence)
                            .toList();
                    if (!batch.isEmpty()) {
                        group.add(recorder.erase(batch));
                    }
                }
                group.await();
            }
        }
    }

    /**
     * Adds the number of values already erased to a rejection. A legal hold or retention rule can arrive between two
     * batches.
     */
    private static RefusedException withProgress(RefusedException rejection, long erased, long values) {
        if (rejection.reason() != Reason.RETAINED) {
            return rejection;
        }
        String message = erased == 0
                ? "nothing was erased, because " + rejection.getMessage()
                : rejection.getMessage() + "; that began meanwhile, after " + erased + " of " + values
                        + " values were erased";
        return new RefusedException(Reason.RETAINED, List.of(), message);
    }

    /**
     * Waits until all erased values before sequence {@code end} are overwritten, and builds the result. That includes
     * the erasures of earlier calls, which a crash may have left unfinished.
     */
    private ErasedRevisions finish(long end, long erased, List<String> warnings, ErasureOperations.Recorder recorder)
            throws IOException {
        long remaining = 0;
        long oldest = Long.MAX_VALUE;
        Put last = null;
        for (List<Put> puts = putsBefore(state.published().entries()); !puts.isEmpty(); puts = after(puts)) {
            for (Put put : puts) {
                if (put.hasValue()) {
                    assert put.sequence() >= end : put;
                    remaining++;
                } else if (put.sequence() < end) {
                    state.index().erasures().await(put.erasure());
                    oldest = put.sequence();
                    last = last == null || put.erasure() > last.erasure() ? put : last;
                }
            }
        }
        if (last == null) {
            return new ErasedRevisions(0, remaining, null, new ErasureCopies(List.of(), List.of(), warnings));
        }
        // Repeat the last erasure to get its commit; that writes nothing. With shards, the commit also erases the
        // value's copy in a prepared write (intention), which is overwritten last.
        Commit found = recorder.erase(List.of(last.sequence()));
        operations.await(found);
        Commit commit = new Commit(
                found.sequence(), found.entries(), found.height(), found.blockHash(), found.timestamp(), erased == 0);
        return new ErasedRevisions(erased, remaining, commit, operations.copiesOf(firstCopy.of(oldest), warnings));
    }
}
