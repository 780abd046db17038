package io.blockdb.db.state;

import io.blockdb.base.EntryCursor;
import io.blockdb.base.KeyBytes;
import io.blockdb.base.TableName;
import io.blockdb.db.KeyRange;
import io.blockdb.db.Revision;
import io.blockdb.db.index.DeadKeySkipper;
import io.blockdb.db.index.IndexValue;
import io.blockdb.db.index.LsmIndex;
import io.blockdb.ledger.DiskPrefetcher;
import io.blockdb.ledger.ValueBatch;
import io.blockdb.ledger.ValueLocation;
import io.blockdb.memtable.Memtable;
import java.io.Closeable;
import java.io.IOException;
import java.util.Arrays;
import java.util.Objects;
import java.util.function.IntConsumer;
import org.jspecify.annotations.Nullable;

/**
 * Iterates in both directions over the keys of a table that are present in a {@link ReadView}. It skips older
 * revisions, entries newer than the view, and deleted or expired keys. The public {@code Cursor} documents the methods.
 *
 * <p>Threading: not thread-safe.
 */
public final class KeyCursor implements Closeable {
    /** The number of revisions of one key that are stepped over before the cursor seeks past the rest. */
    private static final int REVISIONS_WALKED_MAX = 8;

    private final ReadView view;
    private final EntryCursor entries;
    private final LsmIndex index;
    private final Memtable newestCovered;
    private final TableName table;
    private final KeyRange range;
    private final IntConsumer work;
    private final DiskPrefetcher disk;
    private boolean started;
    private boolean closed;

    /**
     * Whether the index cursor {@link #entries} is at the last entry before the current key, or is invalid because
     * there is none.
     */
    private boolean entriesBefore;

    /** Whether the index cursor {@link #entries} is at the current key's visible revision. */
    private boolean entriesAtKey;

    /**
     * The current key, or null if the cursor is not at a key. The array may be reused for the next key.
     * {@link #sequence} and {@link #value} describe the key's newest visible revision.
     */
    private byte @Nullable [] key;

    private long sequence;
    private @Nullable IndexValue value;

    /** Skips runs of deleted and expired keys. Created on first use, because most cursors meet no such key. */
    private @Nullable DeadKeySkipper deadKeys;

    /** Whether the value of the current key was read. */
    private boolean valueRead;

    /**
     * The length of the current sequential scan of values: for how many consecutive keys before the current one the
     * caller read the value and then called {@link #next}.
     */
    private long valuesBefore;

    /** How far values have been prefetched: the exclusive end, counted in keys like {@link #valuesBefore}. */
    private long prefetchedEnd;

    /** Reads upcoming values ahead of the cursor. Null until a scan first needs it. */
    private @Nullable ValuePrefetcher prefetcher;

    /**
     * Creates a cursor that is not positioned yet.
     *
     * @param newestCovered the newest memtable that {@code entries} covers, or an older one
     * @param work called with 1 for each key that is examined while searching forward for a present key. It may throw
     *     to abort the move
     */
    public KeyCursor(
            ReadView view,
            LsmIndex index,
            Memtable newestCovered,
            EntryCursor entries,
            TableName table,
            KeyRange range,
            IntConsumer work) {
        this.view = view;
        this.disk = view.state().ledger().diskPrefetcher();
        this.entries = entries;
        this.index = index;
        this.newestCovered = newestCovered;
        this.table = table;
        this.range = range;
        this.work = work;
    }

    public boolean valid() {
        return key != null;
    }

    public boolean first() throws IOException {
        byte[] from = range.from();
        return seek(from == null ? new byte[0] : from);
    }

    public boolean last() throws IOException {
        begin();
        byte[] to = range.to();
        return settleBackward(to == null ? entries.last() : entries.seekBefore(to, Long.MAX_VALUE));
    }

    public boolean seek(byte[] target) throws IOException {
        begin();
        byte[] from = range.from();
        byte[] start = from != null && Arrays.compareUnsigned(target, from) < 0 ? from : target;
        return settleForward(start.length == 0 ? entries.first() : entries.seek(start, Long.MAX_VALUE));
    }

    public boolean next() throws IOException {
        checkOpen();
        if (!started) {
            return first();
        }
        boolean isAtKey = entriesAtKey;
        long values = valueRead ? valuesBefore + 1 : 0;
        begin();
        valuesBefore = values;
        byte[] current = key;
        if (current == null) {
            return false;
        }
        if (!isAtKey) {
            return settleForward(skipRevisions(current));
        }
        boolean positioned = entries.next();
        return (positioned && tryFastStep(current)) || settleForward(skipOlderRevisions(current, positioned));
    }

    /**
     * The fast path of a forward scan. Makes the index cursor's entry the current one if its key differs from
     * {@code before}, is in range, and is present in the view. Otherwise returns false without moving.
     */
    private boolean tryFastStep(byte[] before) throws IOException {
        EntryCursor entry = entries.source();
        byte[] array = entry.keyArray();
        int offset = entry.keyOffset();
        int length = entry.keyLength();
        long newSequence = entry.sequence();
        if (newSequence >= view.entries()
                || !isBelowUpperBound(array, offset, length)
                || (length == before.length && KeyBytes.shared(array, offset, before, 0, length) == length)) {
            return false;
        }
        IndexValue found = IndexValue.decode(entry);
        if (view.hides(found)) {
            return false;
        }
        byte[] newKey = length == before.length ? before : new byte[length];
        KeyBytes.copy(array, offset, newKey, 0, length);
        entriesAtKey = true;
        return setCurrent(newKey, newSequence, found);
    }

    public boolean previous() throws IOException {
        checkOpen();
        if (!started) {
            return last();
        }
        boolean isBefore = entriesBefore;
        begin();
        byte[] current = key;
        return current != null
                && settleBackward(isBefore ? entries.valid() : entries.seekBefore(current, Long.MAX_VALUE));
    }

    private void begin() {
        checkOpen();
        started = true;
        entriesAtKey = false;
        entriesBefore = false;
        valueRead = false;
        valuesBefore = 0;
    }

    /** Moves the index cursor past all revisions of a key. Returns whether it is at an entry afterwards. */
    private boolean skipRevisions(byte[] passed) throws IOException {
        return skipOlderRevisions(passed, entries.valid() && isAt(passed) ? entries.next() : entries.seek(passed, -1));
    }

    private boolean skipOlderRevisions(byte[] passed, boolean atEntry) throws IOException {
        boolean positioned = atEntry;
        int steps = 0;
        while (positioned && isAt(passed)) {
            positioned = ++steps < REVISIONS_WALKED_MAX ? entries.next() : entries.seek(passed, -1);
        }
        return positioned;
    }

    /**
     * Moves to the first key that is present in the view, searching forward from the index cursor's position. Returns
     * false if the range has none.
     */
    private boolean settleForward(boolean atEntry) throws IOException {
        boolean positioned = atEntry;
        try {
            while (positioned && isBelowUpperBound(entries.keyArray(), entries.keyOffset(), entries.keyLength())) {
                work.accept(1);
                byte[] candidate = entries.key();
                boolean changedLater = entries.sequence() >= view.entries();
                if (changedLater) {
                    endRun(candidate);
                    positioned = skipNewerRevisions(candidate);
                    if (!positioned || !isAt(candidate)) {
                        continue;
                    }
                }
                IndexValue found = IndexValue.decode(entries);
                if (!view.hides(found)) {
                    endRun(candidate);
                    entriesAtKey = true;
                    return setCurrent(candidate, entries.sequence(), found);
                }
                DeadKeySkipper skipper = deadKeySkipper(true);
                byte[] bound = changedLater ? null : skipper.add(candidate, entries.sequence(), found.expiredAt());
                positioned = bound == null ? skipRevisions(candidate) : skipper.seek(entries, bound);
            }
            endRun(positioned ? entries.key() : null);
        } finally {
            closeRun();
        }
        return invalidate();
    }

    /**
     * Moves the index cursor past those revisions of a key that are newer than the view. Returns whether it is at an
     * entry afterwards.
     */
    private boolean skipNewerRevisions(byte[] passed) throws IOException {
        boolean positioned = entries.next();
        for (int steps = 1; positioned && isAt(passed) && entries.sequence() >= view.entries(); steps++) {
            positioned = steps < REVISIONS_WALKED_MAX ? entries.next() : entries.seek(passed, view.entries() - 1);
        }
        return positioned;
    }

    /**
     * Moves to the nearest key that is present in the view, searching backward from the index cursor's position.
     * Returns false if the range has none.
     */
    private boolean settleBackward(boolean atEntry) throws IOException {
        boolean positioned = atEntry;
        try {
            while (positioned && isAtOrAboveLowerBound(entries.keyArray(), entries.keyOffset(), entries.keyLength())) {
                byte[] candidate = entries.key();
                VisibleRevision visible = skipRevisionsBackward(candidate);
                positioned = entries.valid();
                if (visible.changedLater()) {
                    endRun(candidate);
                }
                IndexValue found = visible.value();
                if (found == null) {
                    continue;
                }
                if (!view.hides(found)) {
                    endRun(candidate);
                    entriesBefore = true;
                    return setCurrent(candidate, visible.sequence(), found);
                }
                DeadKeySkipper skipper = deadKeySkipper(false);
                byte[] bound =
                        visible.changedLater() ? null : skipper.add(candidate, visible.sequence(), found.expiredAt());
                positioned = bound == null ? positioned : skipper.seek(entries, bound);
            }
            endRun(null);
        } finally {
            closeRun();
        }
        return invalidate();
    }

    /**
     * The newest revision of a key that is visible in the view.
     *
     * @param value null if no revision is visible
     * @param changedLater whether the key has revisions that are newer than the view
     */
    private record VisibleRevision(@Nullable IndexValue value, long sequence, boolean changedLater) {}

    /**
     * Moves the index cursor backward from the oldest revision of a key to the last entry before that key. Returns the
     * key's newest visible revision.
     */
    private VisibleRevision skipRevisionsBackward(byte[] passed) throws IOException {
        IndexValue found = null;
        long foundSequence = -1;
        boolean changedLater = false;
        int steps = 0;
        do {
            if (steps++ == REVISIONS_WALKED_MAX) {
                VisibleRevision visible =
                        changedLater ? new VisibleRevision(found, foundSequence, true) : newest(passed);
                entries.seekBefore(passed, Long.MAX_VALUE);
                return visible;
            }
            changedLater = entries.sequence() >= view.entries();
            if (!changedLater) {
                found = IndexValue.decodeCopy(entries);
                foundSequence = entries.sequence();
            }
        } while (entries.previous() && isAt(passed));
        return new VisibleRevision(found, foundSequence, changedLater);
    }

    /** Seeks to the newest revision of a key that is visible in the view, and returns it. The key must have one. */
    private VisibleRevision newest(byte[] sought) throws IOException {
        entries.seek(sought, Long.MAX_VALUE);
        boolean changedLater = entries.sequence() >= view.entries();
        if (changedLater) {
            entries.seek(sought, view.entries() - 1);
        }
        return new VisibleRevision(IndexValue.decodeCopy(entries), entries.sequence(), changedLater);
    }

    private DeadKeySkipper deadKeySkipper(boolean forward) {
        DeadKeySkipper current = deadKeys;
        if (current == null || current.isForward() != forward) {
            current = new DeadKeySkipper(index, newestCovered, view.entries(), view.timeMicros(), table, forward);
            deadKeys = current;
        }
        return current;
    }

    /**
     * Ends the current run of deleted or expired keys, if any. {@code next} is the key that follows the run, or null.
     */
    private void endRun(byte @Nullable [] next) {
        if (deadKeys != null) {
            deadKeys.end(next);
        }
    }

    private void closeRun() {
        if (deadKeys != null) {
            deadKeys.close();
        }
    }

    private boolean setCurrent(byte[] newKey, long newSequence, IndexValue newValue) {
        key = newKey;
        sequence = newSequence;
        value = newValue;
        return true;
    }

    private boolean invalidate() throws IOException {
        key = null;
        value = null;
        view.checkComplete();
        return false;
    }

    /** Returns whether a key is below the range's exclusive upper bound. */
    private boolean isBelowUpperBound(byte[] array, int offset, int length) {
        byte[] end = range.to();
        return end == null || Arrays.compareUnsigned(array, offset, offset + length, end, 0, end.length) < 0;
    }

    /** Returns whether a key is at or above the range's inclusive lower bound. */
    private boolean isAtOrAboveLowerBound(byte[] array, int offset, int length) {
        byte[] start = range.from();
        return start == null || Arrays.compareUnsigned(array, offset, offset + length, start, 0, start.length) >= 0;
    }

    private boolean isAt(byte[] other) {
        return Arrays.equals(
                entries.keyArray(),
                entries.keyOffset(),
                entries.keyOffset() + entries.keyLength(),
                other,
                0,
                other.length);
    }

    public byte[] key() {
        byte[] current = key;
        if (current == null) {
            throw new IllegalStateException("the cursor is at no key");
        }
        byte[] copy = new byte[current.length];
        KeyBytes.copy(current, 0, copy, 0, copy.length);
        return copy;
    }

    public long sequence() {
        current();
        return sequence;
    }

    public long expiresAt() {
        return current().expiresAt();
    }

    public byte[] value() throws IOException {
        IndexValue found = current();
        ValueLocation location = found.place();
        if (location == null) {
            valueRead = true;
            return found.inlineValue();
        }
        view.announce(location);
        byte[] batched = readAhead(location);
        return batched != null ? batched : view.storedValue(location, found, sequence);
    }

    /**
     * Reads ahead of a long scan. Returns the current value if it was read in a batch with the following ones, or null
     * if the caller must read it.
     */
    private byte @Nullable [] readAhead(ValueLocation location) throws IOException {
        boolean alreadyRead = valueRead;
        valueRead = true;
        if (disk.isNeeded()) {
            if (!alreadyRead) {
                prefetch();
            }
            return null;
        }
        // Batch only in long scans. A short one would not recoup the cost of the second cursor and of the unused
        // values.
        if (valuesBefore < ValueBatch.VALUES_MAX || alreadyRead || !ValueBatch.accepts(location)) {
            return null;
        }
        return prefetcher().value(Objects.requireNonNull(key), sequence, location);
    }

    /** Starts asynchronous disk reads for the current value and the following ones, unless they are already started. */
    private void prefetch() throws IOException {
        if (valuesBefore == 0 || valuesBefore >= prefetchedEnd) {
            int wanted = disk.valuesAhead(valuesBefore);
            prefetchedEnd = valuesBefore
                    + (wanted > 1 ? prefetcher().prefetch(disk, Objects.requireNonNull(key), sequence, wanted) : 0);
        }
        disk.scanned(valuesBefore + 1);
    }

    private ValuePrefetcher prefetcher() throws IOException {
        if (prefetcher == null) {
            prefetcher = new ValuePrefetcher(
                    view.state().ledger().valueBatch(),
                    index.cursor(table),
                    range.to(),
                    view.entries(),
                    view.timeMicros());
        }
        return prefetcher;
    }

    public Revision revision() throws IOException {
        IndexValue found = current();
        if (found.isSalted() && disk.isNeeded() && !valueRead) {
            valueRead = true;
            prefetch();
        }
        return found.isSalted()
                ? view.revision(table, key(), sequence, found)
                : new Revision(table, key(), sequence, Revision.State.PRESENT, value(), found.expiresAt(), -1)
                        .in(view.blocks());
    }

    /** Returns the length of the current value in bytes, without reading the value. Requires {@link #valid}. */
    public int valueLength() {
        return current().valueLength();
    }

    private IndexValue current() {
        IndexValue found = value;
        if (found == null) {
            throw new IllegalStateException("the cursor is at no key");
        }
        return found;
    }

    private void checkOpen() {
        if (closed) {
            throw new IllegalStateException("the cursor is closed");
        }
    }

    @Override
    public void close() {
        closed = true;
        key = null;
        value = null;
        entries.close();
        if (prefetcher != null) {
            prefetcher.close();
        }
    }
}
