package io.blockdb.sstable;

import io.blockdb.base.EntryCursor;
import io.blockdb.base.TableName;
import java.io.IOException;
import java.util.Arrays;
import org.jspecify.annotations.Nullable;

/**
 * A cursor over an SSTable, or over the entries of one table in it.
 * It remembers the path from the root to its data page. At the end
 * of a page, it moves up to the first level with a next or previous page, and down again from there.
 *
 * <p>Threading: one thread at a time.
 */
final class SstableCursor implements EntryCursor {
    private final Sstable table;

    /** The table whose keys this cursor shows without their prefix; null if it shows all index keys. */
    private final @Nullable TableName only;

    private final int prefixLength;
    /** The index pages above the data page, the lowest first, and the child that the path takes in each. */
    private final IndexPage[] parents;

    private final int[] children;
    private final SstablePageCursor leaf = new SstablePageCursor(true);
    private boolean valid;

    /** Holds the data page of a cursor over the whole file. Null for a table, whose readers may keep a value. */
    private final @Nullable PageBuffer buffer;

    SstableCursor(Sstable table, @Nullable TableName only) {
        this.table = table;
        this.only = only;
        this.buffer = only == null ? new PageBuffer() : null;
        this.prefixLength = only == null ? 0 : only.indexPrefixLength();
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
        return seek(new byte[0], Long.MAX_VALUE);
    }

    @Override
    public boolean last() throws IOException {
        valid = false;
        return settle(only == null ? toEnd() : findBefore(only.indexKeyBehindAll(), Long.MAX_VALUE));
    }

    @Override
    public boolean seek(byte[] key, long sequence) throws IOException {
        valid = false;
        return settle(find(indexKey(key), sequence));
    }

    @Override
    public boolean seekBefore(byte[] key, long sequence) throws IOException {
        valid = false;
        return settle(findBefore(indexKey(key), sequence));
    }

    @Override
    public boolean next() throws IOException {
        requireValid();
        if (leaf.next()) {
            return leaf.shared() >= prefixLength || settle(true);
        }
        valid = false;
        return settle(nextPage());
    }

    @Override
    public boolean previous() throws IOException {
        requireValid();
        valid = false;
        return settle(leaf.previous() || previousPage());
    }

    private byte[] indexKey(byte[] key) {
        return only == null ? key : only.indexKey(key);
    }

    private boolean settle(boolean atEntry) {
        valid = atEntry && (only == null || only.isPrefixOf(leaf.key(), 0, leaf.keyLength()));
        return valid;
    }

    private boolean find(byte[] indexKey, long sequence) throws IOException {
        long clamped = Sstable.clamp(sequence);
        for (int level = parents.length - 1; level >= 0; level--) {
            enter(level, parents[level].childFor(indexKey, indexKey.length, clamped));
        }
        // A target between the page's last entry and its separator is followed by the next page's first entry.
        return leaf.seek(indexKey, indexKey.length, clamped) || nextPage();
    }

    private boolean findBefore(byte[] indexKey, long sequence) throws IOException {
        return find(indexKey, sequence) ? leaf.previous() || previousPage() : toEnd();
    }

    private boolean toEnd() throws IOException {
        descend(parents.length, false);
        return true;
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

    /** Moves all levels below one to their first or last entry. */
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

    /** Lets the path take a child of the index page at a level. */
    private void enter(int level, int child) throws IOException {
        if (children[level] == child) {
            return;
        }
        children[level] = -1; // A read that fails may have overwritten the buffer.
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
        return only == null
                ? table.readChild(parents[level], level + 1, child)
                : table.child(parents[level], level + 1, child);
    }

    private SstablePage dataPage(int child) throws IOException {
        SstablePage cached = only == null ? null : table.childIfAdmitted(parents[0], 1, child);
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
        return leaf.bytes();
    }

    @Override
    public int valueOffset() {
        return leaf.valueAt();
    }

    @Override
    public int valueLength() {
        return leaf.valueLength();
    }

    @Override
    public void close() {
        valid = false;
    }
}
