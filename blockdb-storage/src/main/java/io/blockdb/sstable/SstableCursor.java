package io.blockdb.sstable;

import io.blockdb.base.CorruptionException;
import io.blockdb.base.EntryCursor;
import io.blockdb.base.KeyBytes;
import io.blockdb.base.TableName;
import java.io.IOException;
import java.util.Arrays;
import org.jspecify.annotations.Nullable;

/**
 * A cursor over a whole SSTable, or over one table's entries in it. It keeps the path from the root to its data page.
 * At the end of a page, it moves up to the first index page that has a next or previous child, and down again from
 * there.
 *
 * <p>Callers rely on the order of entries to make progress, and would loop for ever on a corrupt file that violates it.
 * So every move checks that it has ended on the correct side of its start or target, and within the file's range of
 * keys.
 *
 * <p>Threading: not thread-safe.
 */
final class SstableCursor implements EntryCursor {
    private static final byte[] NO_KEY = {};

    /**
     * The value of {@link #visited} when entries are not being counted. It is so far below zero that increments leave
     * it negative.
     */
    private static final long UNCOUNTED = Long.MIN_VALUE;

    private final Sstable table;

    /**
     * The table to which this cursor is restricted, and whose prefix it strips from keys; null if it returns all
     * entries with full index keys.
     */
    private final @Nullable TableName onlyTable;

    private final int prefixLength;
    /**
     * The index pages on the path to the current data page, lowest first. {@link #children} has the position of the
     * child that the path takes in each.
     */
    private final IndexPage[] parents;

    private final int[] children;
    private final SstablePageCursor leaf = new SstablePageCursor(true);
    private boolean valid;

    private final SstableValueReader values;

    /**
     * Whether each move reads the value, because the accessors cannot report corruption. Otherwise they are valid only
     * after {@link #readValue}.
     */
    private final boolean readsValues;

    /**
     * The key that the cursor was at before it last moved backwards or to another page, kept for checking the order.
     * Only {@link #markLength} bytes are valid.
     */
    private byte[] markKey = NO_KEY;

    private int markLength;
    private long markSequence;

    /**
     * The number of entries visited since {@link #first}, which is checked at the end of the file; negative unless the
     * cursor has only moved forward from the file's first entry.
     */
    private long visited = UNCOUNTED;

    /**
     * The reusable buffer for data pages, in a cursor over the whole file. Null in a cursor over one table, whose
     * callers may keep a value array after moving on.
     */
    private final @Nullable PageBuffer buffer;

    SstableCursor(Sstable table, @Nullable TableName onlyTable, boolean readsValues) {
        this.values = table.newValueReader();
        this.readsValues = readsValues;
        this.table = table;
        this.onlyTable = onlyTable;
        this.buffer = onlyTable == null ? new PageBuffer() : null;
        this.prefixLength = onlyTable == null ? 0 : onlyTable.indexPrefixLength();
        this.parents = new IndexPage[table.height()];
        this.children = new int[table.height()];
        Arrays.fill(children, -1);
        if (table.root() instanceof IndexPage root) {
            parents[parents.length - 1] = root;
        } else {
            leaf.reset(table.root());
        }
    }

    @Override
    public boolean valid() {
        return valid;
    }

    @Override
    public boolean first() throws IOException {
        boolean found = seek(NO_KEY, Long.MAX_VALUE);
        if (onlyTable == null) {
            visited = 1;
            requireEdge(table.summary().smallestKey(), found, "first");
        }
        return found;
    }

    @Override
    public boolean last() throws IOException {
        invalidate();
        if (onlyTable != null) {
            return settle(findBefore(onlyTable.indexKeyBehindAll(), Long.MAX_VALUE));
        }
        toEnd();
        return settle(true);
    }

    @Override
    public boolean seek(byte[] key, long sequence) throws IOException {
        invalidate();
        return settle(find(indexKey(key), sequence));
    }

    @Override
    public boolean seekBefore(byte[] key, long sequence) throws IOException {
        invalidate();
        return settle(findBefore(indexKey(key), sequence));
    }

    @Override
    public boolean next() throws IOException {
        requireValid();
        valid = false;
        if (!leaf.next()) {
            return settle(nextInAnotherPage());
        }
        visited++;
        return leaf.shared() >= prefixLength ? arrive() : settle(true);
    }

    /**
     * Continues {@link #next} in the following data page. At the end of the file, checks the last key and the entry
     * count, and returns false.
     */
    private boolean nextInAnotherPage() throws IOException {
        mark();
        if (!nextPage()) {
            requireEdge(table.summary().largestKey(), true, "last");
            if (visited >= 0 && visited != table.summary().entries()) {
                throw corrupt("entries in the file: expected " + table.summary().entries() + ", found " + visited);
            }
            return false;
        }
        visited++;
        requireOrder(compareTo(markKey, markLength, markSequence) > 0);
        return true;
    }

    @Override
    public boolean previous() throws IOException {
        requireValid();
        invalidate();
        mark();
        if (!leaf.previous() && !previousPage()) {
            requireEdge(table.summary().smallestKey(), true, "first");
            return false;
        }
        requireOrder(compareTo(markKey, markLength, markSequence) < 0);
        return settle(true);
    }

    /**
     * Invalidates the cursor and its entry count, before any move except {@link #next}. So the cursor is at no entry if
     * that move fails.
     */
    private void invalidate() {
        valid = false;
        visited = UNCOUNTED;
    }

    /**
     * Saves the key and sequence of the current entry, or of the last one at the end of a page, for checking the order
     * after a move.
     */
    private void mark() {
        markLength = leaf.keyLength();
        if (markKey.length < markLength) {
            markKey = new byte[2 * markLength];
        }
        System.arraycopy(leaf.key(), 0, markKey, 0, markLength);
        markSequence = leaf.sequence();
    }

    /**
     * Compares the current entry with the given one: negative if the current entry comes first, zero if they are equal,
     * and otherwise positive.
     */
    private int compareTo(byte[] indexKey, int length, long sequence) {
        int order = compareKeyTo(indexKey, length);
        return order != 0 ? order : Long.compare(sequence, leaf.sequence());
    }

    private int compareKeyTo(byte[] indexKey, int length) {
        return KeyBytes.compare(leaf.key(), 0, leaf.keyLength(), indexKey, 0, length);
    }

    private void requireOrder(boolean inOrder) throws CorruptionException {
        if (!inOrder) {
            throw corrupt("the entry of sequence " + leaf.sequence() + " is out of order");
        }
    }

    /**
     * Throws unless the current key equals the smallest or largest key that the file's properties state. Called when
     * the cursor reaches that end of the file.
     */
    private void requireEdge(byte[] statedKey, boolean atEntry, String end) throws CorruptionException {
        if (!atEntry || compareKeyTo(statedKey, statedKey.length) != 0) {
            valid = false;
            throw corrupt("the " + end + " key of the file differs from the one in its properties");
        }
    }

    /** Creates the exception for corruption in the current data page. */
    CorruptionException corrupt(String reason) {
        return leaf.page().corrupt(reason);
    }

    private byte[] indexKey(byte[] key) {
        return onlyTable == null ? key : onlyTable.indexKey(key);
    }

    /** Ends a move of an invalidated cursor. Returns whether it has found an entry that this cursor covers. */
    private boolean settle(boolean atEntry) throws IOException {
        return atEntry && (onlyTable == null || onlyTable.isPrefixOf(leaf.key(), 0, leaf.keyLength())) && arrive();
    }

    /** Makes the entry of {@link #leaf} the current one, and returns true. */
    private boolean arrive() throws IOException {
        if (readsValues) {
            readValue();
        }
        valid = true;
        return true;
    }

    /** Decodes the current value if necessary, and points {@link #valueArray} and the other accessors at it. */
    void readValue() throws IOException {
        values.read(leaf.page().offset, leaf.bytes(), leaf.valueAt(), leaf.valueLength());
    }

    /** Returns the dictionary with which the current value is coded, or null if it is plain. */
    @Nullable
    DictionaryRef codedWith() throws CorruptionException {
        return values.codedWith(leaf.page().offset, leaf.bytes(), leaf.valueAt(), leaf.valueLength());
    }

    /** Returns the current entry as its page stores it. The caller must not move the result. */
    SstablePageCursor storedEntry() {
        return leaf;
    }

    Sstable file() {
        return table;
    }

    private boolean find(byte[] indexKey, long sequence) throws IOException {
        long clamped = Sstable.clamp(sequence);
        for (int level = parents.length - 1; level >= 0; level--) {
            enter(level, parents[level].childFor(indexKey, indexKey.length, clamped));
        }
        // If the target lies between the page's last entry and its separator, the result is the next page's first
        // entry.
        if (!leaf.seek(indexKey, indexKey.length, clamped) && !nextPage()) {
            return false;
        }
        byte[] smallest = table.summary().smallestKey();
        requireOrder(
                compareTo(indexKey, indexKey.length, clamped) >= 0 && compareKeyTo(smallest, smallest.length) >= 0);
        return true;
    }

    private boolean findBefore(byte[] indexKey, long sequence) throws IOException {
        if (!find(indexKey, sequence)) {
            toEnd();
        } else if (!leaf.previous() && !previousPage()) {
            return false;
        }
        byte[] largest = table.summary().largestKey();
        requireOrder(compareTo(indexKey, indexKey.length, Sstable.clamp(sequence)) < 0
                && compareKeyTo(largest, largest.length) <= 0);
        return true;
    }

    private void toEnd() throws IOException {
        descend(parents.length, false);
        requireEdge(table.summary().largestKey(), true, "last");
    }

    private boolean nextPage() throws IOException {
        for (int level = 0; level < parents.length; level++) {
            if (children[level] < parents[level].lastChild()) {
                enter(level, children[level] + 1);
                descend(level, true);
                return true;
            }
        }
        return false;
    }

    private boolean previousPage() throws IOException {
        for (int level = 0; level < parents.length; level++) {
            if (children[level] > 0) {
                enter(level, children[level] - 1);
                descend(level, false);
                return true;
            }
        }
        return false;
    }

    /**
     * Descends from the index level {@code below} to the first or last entry of the subtree that the path has selected
     * there.
     */
    private void descend(int below, boolean toFirst) throws IOException {
        for (int level = below - 1; level >= 0; level--) {
            enter(level, toFirst ? 0 : parents[level].lastChild());
        }
        if (toFirst) {
            leaf.first();
        } else {
            leaf.last();
        }
    }

    /**
     * Points the path at a child of the index page on a level, and loads that child unless the path already leads
     * there.
     */
    private void enter(int level, int child) throws IOException {
        if (children[level] == child) {
            return;
        }
        children[level] = -1; // Invalidate the position first, because a failed read may have overwritten the buffer.
        SstablePage page = level > 0 ? indexPage(level, child) : dataPage(child);
        children[level] = child;
        if (page instanceof IndexPage parent) {
            parents[level - 1] = parent;
            children[level - 1] = -1;
        } else {
            leaf.reset(page);
        }
    }

    private SstablePage indexPage(int level, int child) throws IOException {
        return onlyTable == null
                ? table.readChild(parents[level], level + 1, child)
                : table.child(parents[level], level + 1, child);
    }

    private SstablePage dataPage(int child) throws IOException {
        SstablePage cached = onlyTable == null ? null : table.childIfAdmitted(parents[0], 1, child);
        if (cached != null) {
            return cached;
        }
        return table.readOnce(SstableFormat.KIND_DATA, parents[0].frameOf(child), buffer);
    }

    private void requireValid() {
        if (!valid) {
            throw new IllegalStateException("the cursor is at no entry");
        }
    }

    @Override
    public byte[] keyArray() {
        return leaf.key();
    }

    @Override
    public int keyOffset() {
        return prefixLength;
    }

    @Override
    public int keyLength() {
        return leaf.keyLength() - prefixLength;
    }

    @Override
    public long sequence() {
        return leaf.sequence();
    }

    @Override
    public byte[] valueArray() {
        return values.array();
    }

    @Override
    public int valueOffset() {
        return values.offset();
    }

    @Override
    public int valueLength() {
        return values.length();
    }

    @Override
    public void close() {
        valid = false;
    }
}
