package io.blockdb.db.find.execution;

import io.blockdb.base.EntryCursor;
import io.blockdb.base.IndexHit;
import io.blockdb.base.TableName;
import io.blockdb.db.Revision;
import io.blockdb.db.find.IndexKeys;
import io.blockdb.db.index.DeadKeySkipper;
import io.blockdb.db.index.FieldIndex;
import io.blockdb.db.index.IndexValue;
import io.blockdb.db.state.ReadView;
import io.blockdb.sstable.SstableEntries;
import java.io.Closeable;
import java.io.IOException;
import java.util.Arrays;
import java.util.Objects;
import org.jspecify.annotations.Nullable;

/**
 * Scans a range of a secondary index, and stops only at index entries whose ledger entry is still the current revision
 * of its record in a {@link ReadView}. Deletes, overwrites and expiry therefore need no index update, and historical
 * queries work like current ones. Long runs of outdated entries are cached, so that later scans skip them
 * ({@link DeadKeySkipper}).
 *
 * <p>Threading: not thread-safe.
 */
final class FieldIndexCursor implements Closeable {
    /** The number of revisions of one index key that are stepped over before the cursor seeks past the rest. */
    private static final int REVISIONS_WALKED_MAX = 8;

    private final ReadView view;
    private final TableName table;
    private final DeadKeySkipper deadKeys;
    private final EntryCursor entries;
    private final IndexWorkBudget workBudget;
    private byte[] indexKey = {};
    private byte[] indexValue = {};
    private byte[] key = {};
    private @Nullable IndexHit current;

    /**
     * Opens a cursor that is not positioned yet.
     *
     * @param workBudget charged for each outdated index entry that is skipped
     */
    FieldIndexCursor(ReadView view, DeclaredIndex index, IndexWorkBudget workBudget) throws IOException {
        this.view = view;
        this.table = index.table();
        this.deadKeys = index.index().deadRun(view.entries(), view.timeMicros());
        this.entries = index.index().cursor();
        this.workBudget = workBudget;
    }

    /**
     * Moves to the first current entry whose index key is at least {@code from}. Returns false if there is none below
     * {@code to}.
     */
    boolean seek(byte[] from, byte[] to) throws IOException {
        return settle(entries.seek(from, Long.MAX_VALUE), to);
    }

    /** Moves to the next current entry. Returns false if there is none below {@code to}. */
    boolean next(byte[] to) throws IOException {
        return settle(skipRevisions(0), to);
    }

    /**
     * Advances to the first index entry that is current in the view, or returns false at {@code to}. Of several
     * revisions with the same index key, only the newest visible one can be current.
     */
    private boolean settle(boolean atEntry, byte[] to) throws IOException {
        boolean positioned = atEntry;
        while (positioned) {
            indexKey = Arrays.copyOfRange(
                    entries.keyArray(), entries.keyOffset(), entries.keyOffset() + entries.keyLength());
            if (Arrays.compareUnsigned(indexKey, to) >= 0) {
                break;
            }
            boolean changedLater = entries.sequence() >= view.entries();
            if (changedLater) {
                deadKeys.end(indexKey);
                positioned = skipRevisions(view.entries());
                if (!positioned || !ReadView.isAt(entries, indexKey)) {
                    workBudget.add(1);
                    continue;
                }
            }
            indexValue = FieldIndex.value(entries);
            if (!IndexKeys.isWellFormed(indexKey, indexValue)) {
                throw SstableEntries.corrupt(entries, "it does not lead to a key of the table");
            }
            key = IndexKeys.keyOf(indexKey, indexValue);
            IndexHit newest = view.newest(table, key);
            IndexValue value = newest == null ? null : view.decode(table, key, newest);
            byte[] bound = null;
            if (newest == null || value == null) {
                deadKeys.end(indexKey); // The record does not exist. Verify reports such an index entry.
            } else if (newest.sequence() == entries.sequence() && !view.hides(value)) {
                deadKeys.end(indexKey);
                current = newest;
                return true;
            } else if (!changedLater) {
                boolean expired = newest.sequence() == entries.sequence();
                bound = deadKeys.add(indexKey, newest.sequence(), expired ? value.expiresAt() : 0);
            }
            workBudget.add(1);
            positioned = bound == null ? skipRevisions(0) : deadKeys.seek(entries, bound);
        }
        deadKeys.end(positioned ? indexKey : null);
        return false;
    }

    /**
     * Skips the revisions of the current index key whose sequence is at least {@code lowest}. Returns whether the
     * cursor is at an entry afterwards.
     */
    private boolean skipRevisions(long lowest) throws IOException {
        boolean positioned = entries.next();
        for (int steps = 1; positioned && ReadView.isAt(entries, indexKey) && entries.sequence() >= lowest; steps++) {
            positioned = steps < REVISIONS_WALKED_MAX ? entries.next() : entries.seek(indexKey, lowest - 1);
        }
        return positioned;
    }

    byte[] indexKey() {
        return indexKey;
    }

    long sequence() {
        return entries.sequence();
    }

    /** Returns whether the current record has further entries in this index, so that the scan may meet it again. */
    boolean isOneOfSeveral() {
        return IndexKeys.isOneOfSeveral(indexKey, indexValue);
    }

    /**
     * Returns whether the current index key fully describes the record's indexed fields: none is missing, and each has
     * a single value.
     */
    boolean isComplete() {
        return IndexKeys.isComplete(indexKey, indexValue);
    }

    /** Reads the record revision that the current index entry points to. Its value is null if it was erased. */
    Revision read() throws IOException {
        return view.revision(table, key, sequence(), view.decode(table, key, Objects.requireNonNull(current)));
    }

    @Override
    public void close() {
        deadKeys.close();
        entries.close();
    }
}
