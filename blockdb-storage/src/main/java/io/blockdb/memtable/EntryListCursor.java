package io.blockdb.memtable;

import io.blockdb.base.EntryCursor;
import io.blockdb.base.TableName;
import org.jspecify.annotations.Nullable;

/**
 * A cursor over one table of a memtable, which also returns entries that are inserted while it is in use. Keys are
 * copied when they are requested; values are accessed in place.
 *
 * <p>Threading: one thread at a time; the memtable's writer may write at the same time.
 */
final class EntryListCursor implements EntryCursor {
    private final Memtable memtable;
    private final TableName table;
    /** Null until the memtable has an entry of the table. */
    private @Nullable EntryList list;

    private int node = EntryList.NONE;
    private byte[] key = new byte[32];
    /** The node whose key is in {@link #key}. */
    private int copied = EntryList.NONE;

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
        if (copied != node) {
            int room = KeyAsLongs.count(current.keyLength(node)) << 3;
            if (room > key.length) {
                key = new byte[Math.max(room, key.length * 2)];
            }
            current.copyKey(node, key);
            copied = node;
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

    /** Leaves the cursor at no entry. It has no resources to release. */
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
