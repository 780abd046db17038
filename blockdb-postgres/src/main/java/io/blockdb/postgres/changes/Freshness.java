package io.blockdb.postgres.changes;

import io.blockdb.base.TableName;
import io.blockdb.postgres.records.RowKey;
import io.blockdb.postgres.records.RowStore;
import java.io.IOException;
import java.util.HashSet;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/**
 * Tracks which records of a table <i>in doubt</i> (one that awaits comparison with PostgreSQL) are known to equal their
 * rows again. This state is only in memory. After a restart, and after each new cause of doubt, every record is
 * therefore <i>stale</i> again, which is always safe.
 *
 * <p>The <i>cut</i> is the table's cut-off LSN: all changes after it were made after the event that caused the doubt,
 * such as a migration. A record becomes <i>fresh</i> once a change after the cut-off has written it, or the comparison
 * has checked it against its row. From then on, the replication stream keeps it up to date.
 *
 * <p>Threading: not thread-safe.
 */
public final class Freshness {

    /**
     * The virtual transaction ids of the open transactions that may have written to the table before it became in
     * doubt. Null until they are first looked up.
     */
    private @Nullable Set<String> openWriters;

    /**
     * The keys whose records are known to equal their rows. Null until the stream has passed the table's cut-off LSN.
     */
    private @Nullable KeySet fresh;

    private boolean incomplete;
    private long disturbances;
    private boolean erasuresCleared;

    /** Whether the table has an erased record. Null until first needed, because finding out scans the table. */
    private @Nullable Boolean hasErasedRecord;

    /**
     * Starts with all records stale.
     *
     * @param earlier the table's previous instance, which a new cause of doubt has superseded, or null
     */
    Freshness(@Nullable Freshness earlier) {
        // Reuse the result of the scan for erased records. While the connector works through a backlog, every
        // transaction can put the table in doubt again, and a full scan each time would be too slow.
        hasErasedRecord = earlier == null || earlier.isPastCut() ? null : earlier.hasErasedRecord;
    }

    /**
     * Updates the set of open transactions that the table comparison waits for. The first call sets it, and later calls
     * only remove transactions that have ended.
     *
     * @param present the virtual ids of the transactions that are writing to the table now
     */
    public void sawWriters(Set<String> present) {
        if (openWriters == null) {
            openWriters = new HashSet<>(present);
        }
        openWriters.retainAll(present);
    }

    /**
     * Returns whether all transactions that may have written to the table before it became in doubt have ended. If so,
     * the next WAL marker becomes the table's cut-off LSN.
     */
    public boolean haveWritersEnded() {
        return openWriters != null && openWriters.isEmpty();
    }

    /** Notes that the stream has passed the table's cut-off LSN, so that records can become fresh from now on. */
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

    /**
     * Marks a key as fresh: its record now equals its row, or both are absent. Returns whether the key was stale.
     * Before the cut-off LSN, the key stays stale.
     */
    public boolean refresh(RowKey key) throws IOException {
        return fresh == null || fresh.add(key);
    }

    /**
     * Notes that a record was written with unknown values, which the table comparison must fill in.
     *
     * @param isNew false if the row kept its key and its values were already unknown
     */
    void wroteIncomplete(boolean isNew) {
        incomplete |= isPastCut();
        disturbances += isNew ? 1 : 0;
    }

    /** Returns whether some fresh records may have unknown values. */
    public boolean hasIncomplete() {
        return incomplete;
    }

    /**
     * Returns how often the stream has written unknown values under a key, not counting rows whose values were already
     * unknown there. The table comparison may already have passed such a key, and a chunk that was read before the
     * write may have another row under it.
     */
    public long disturbances() {
        return disturbances;
    }

    /** Notes that the table comparison has ruled out that an erased row exists under a new key. */
    public void clearErasures() {
        erasuresCleared = true;
    }

    /**
     * Returns whether a row that has no record could be an erased row to which a migration gave a new key. The first
     * call may scan the whole table.
     */
    boolean mayHideErasedRow(RowStore store, TableName table) throws IOException {
        if (!erasuresCleared && hasErasedRecord == null) {
            hasErasedRecord = store.findErased(table) != null;
        }
        return !erasuresCleared && Boolean.TRUE.equals(hasErasedRecord);
    }
}
