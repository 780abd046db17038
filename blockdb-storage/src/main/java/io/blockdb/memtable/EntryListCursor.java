package io.blockdb.memtable;

import io.blockdb.base.EntryCursor;
import io.blockdb.base.TableName;
import org.jspecify.annotations.Nullable;

/**
 * A cursor over one table of a memtable. It also returns entries that are inserted while it is in use. Keys are copied
 * on demand, and values are accessed in place.
 *
 * <p>Threading: not thread-safe, but the memtable's writer may insert concurrently.
 */
final class EntryListCursor implements EntryCursor {
    private final Memtable memtable;
    private final TableName table;
    /** The table's entries; null until the cursor finds that the memtable has any. */
    private @Nullable EntryList list;

    private int node = EntryList.NONE;
    private byte[] key = new byte[32];
    /** The node whose key was last copied into {@link #key}, or {@link EntryList#NONE}. */
    private int copiedNode = EntryList.NONE;

    EntryListCursor(Memtable memtable, TableName table) {
        this.memtable = memtable;
        this.table = table;
    }

    @Override
    public boolean valid() {
        return node != EntryList.NONE;
    }

    @Override
    public boolean first() {
        EntryList found = list();
        return moveTo(found == null ? EntryList.NONE : found.first());
    }

    @Override
    public boolean last() {
        EntryList found = list();
        return moveTo(found == null ? EntryList.NONE : found.last());
    }

    @Override
    public boolean seek(byte[] target, long sequence) {
        EntryList found = list();
        return moveTo(found == null ? EntryList.NONE : found.atOrAfter(target, target.length, sequence));
    }

    @Override
    public boolean seekBefore(byte[] target, long sequence) {
        EntryList found = list();
        return moveTo(found == null ? EntryList.NONE : found.before(target, target.length, sequence));
    }

    @Override
    public boolean next() {
        return moveTo(current().next(node));
    }

    @Override
    public boolean previous() {
        EntryList current = current();
        return moveTo(current.before(keyArray(), current.keyLength(node), current.sequence(node)));
    }

    private boolean moveTo(int target) {
        node = target;
        return target != EntryList.NONE;
    }

    @Override
    public byte[] keyArray() {
        EntryList current = current();
        if (copiedNode != node) {
            int capacity = KeyAsLongs.count(current.keyLength(node)) << 3;
            if (capacity > key.length) {
                key = new byte[Math.max(capacity, key.length * 2)];
            }
            current.copyKey(node, key);
            copiedNode = node;
        }
        return key;
    }

    @Override
    public int keyOffset() {
        return 0;
    }

    @Override
    public int keyLength() {
        return current().keyLength(node);
    }

    @Override
    public long sequence() {
        return current().sequence(node);
    }

    @Override
    public byte[] valueArray() {
        return current().valueArray(node);
    }

    @Override
    public int valueOffset() {
        return current().valueOffset(node);
    }

    @Override
    public int valueLength() {
        return current().valueLength(node);
    }

    /** Moves the cursor to no entry. There are no resources to release. */
    @Override
    public void close() {
        node = EntryList.NONE;
    }

    private @Nullable EntryList list() {
        if (list == null) {
            list = memtable.list(table);
        }
        return list;
    }

    private EntryList current() {
        EntryList found = list;
        if (found == null || node == EntryList.NONE) {
            throw new IllegalStateException("the cursor is at no entry");
        }
        return found;
    }
}
