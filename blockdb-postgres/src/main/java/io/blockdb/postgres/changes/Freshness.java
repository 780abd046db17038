package io.blockdb.postgres.changes;

import io.blockdb.base.TableName;
import io.blockdb.postgres.records.RowKey;
import io.blockdb.postgres.records.RowStore;
import java.io.IOException;
import java.util.HashSet;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/**
 * Which records of a table in doubt are known to equal their rows again. It lives only in memory. So after a restart,
 * and after each new cause of doubt, every record is <i>stale</i> again, which is never wrong.
 *
 * <p>The <i>cut</i> is the place in the log from which on all changes were made after the doubt's cause. A record is
 * <i>fresh</i> once a change after the cut has written it, or a chunk has compared it. The log then keeps it right.
 *
 * <p>Threading: one thread at a time.
 */
public final class Freshness {

    /** The transactions that may have written before the cause, and have not ended. Null until they were looked up. */
    private @Nullable Set<String> writers;

    /** Null before the cut. */
    private @Nullable KeySet fresh;

    private boolean incomplete;
    private long disturbances;
    private boolean erasuresCleared;

    /** Whether the table has an erased record. Null until a change has needed the answer. */
    private @Nullable Boolean erased;

    /** @param earlier the one that a new cause of doubt has ended, or null */
    Freshness(@Nullable Freshness earlier) {
        // A backlog can bring a new cause with each transaction. It must not read the whole table each time.
        erased = earlier == null || earlier.isPastCut() ? null : earlier.erased;
    }

    /** Takes the transactions that are writing to the table now. Only those of the first call are waited for. */
    public void sawWriters(Set<String> present) {
        if (writers == null) {
            writers = new HashSet<>(present);
        }
        writers.retainAll(present);
    }

    /** Whether the transactions that wrote before the cause have ended. If so, the next watermark is the cut. */
    public boolean haveWritersEnded() {
        return writers != null && writers.isEmpty();
    }

    public void passCut() {
        assert haveWritersEnded() && fresh == null;
        fresh = new KeySet();
    }

    public boolean isPastCut() {
        return fresh != null;
    }

    public boolean isFresh(RowKey key) {
        return fresh != null && fresh.contains(key);
    }

    /** Says that the record now equals the row, or that both are absent. Returns whether it was stale. */
    public boolean refresh(RowKey key) throws IOException {
        return fresh == null || fresh.add(key);
    }

    /**
     * Says that a record got unknown values.
     *
     * @param isNew false if the row has kept its key, and its values were unknown before too
     */
    void wroteIncomplete(boolean isNew) {
        incomplete |= isPastCut();
        disturbances += isNew ? 1 : 0;
    }

    /** Whether some fresh records may have unknown values. */
    public boolean hasIncomplete() {
        return incomplete;
    }

    /**
     * Rises whenever unknown values come to a key that a comparison may have passed. A chunk from before that may have
     * another row's values for the key.
     */
    public long disturbances() {
        return disturbances;
    }

    /** Says that the comparison has found no erased row under a new key. */
    public void clearErasures() {
        erasuresCleared = true;
    }

    /** Whether a row that the ledger seems to lack may be an erased one, to which a migration gave a new key. */
    boolean mayHideErasedRow(RowStore store, TableName table) throws IOException {
        if (!erasuresCleared && erased == null) {
            erased = store.findErased(table) != null;
        }
        return !erasuresCleared && Boolean.TRUE.equals(erased);
    }
}
