package io.blockdb.memtable;

import io.blockdb.base.EntryCursor;
import io.blockdb.base.IndexHit;
import io.blockdb.base.TableName;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Collections;
import java.util.List;
import java.util.Objects;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.atomic.AtomicLong;
import org.jspecify.annotations.Nullable;

/**
 * Holds the newest entries of the index in memory, sorted by table, key (unsigned bytes) and descending sequence. A
 * memtable only grows. Its owner starts a new one when {@link #memoryBytes} reaches the limit, and the garbage
 * collector frees the old one after its flush.
 *
 * <p>There is one {@link EntryList} per table. So nodes do not repeat the table's name, and the first bytes of a key
 * are enough to distinguish most keys. Values are opaque bytes.
 *
 * <p>Threading: one thread at a time inserts, and a change of that thread needs a happens-before edge. Any thread may
 * read, without locks. A reader sees every entry whose insert happens-before the read. {@code ConcurrentSkipListMap}
 * (three objects per entry, no inline keys) and an off-heap arena were rejected (docs/internals/decisions/lsm.md).
 */
public final class Memtable {
    /** The longest key, in bytes. */
    public static final int MAX_KEY_LENGTH = 64_000;

    /** The minimum number of entries that are prefetched together. With fewer, hardly any cache misses overlap. */
    private static final int PREFETCH_MIN = 4;

    private static final int PREFETCH_MAX = 32;

    private final Arena arena = new Arena();
    private final ConcurrentHashMap<TableName, EntryList> lists = new ConcurrentHashMap<>();
    /**
     * The number of entries. An insert increments it last, so a reader that sees the new count also finds the entry.
     */
    private final AtomicLong entryCount = new AtomicLong();

    /** Creates an empty memtable. It allocates memory as it grows. */
    public Memtable() {}

    /**
     * Inserts an entry. Key and value are copied. Only one thread may write at a time.
     *
     * @param sequence sequence number, not negative; must be new for this key
     * @throws IllegalArgumentException if the key is empty or longer than {@link #MAX_KEY_LENGTH}
     * @throws IndexOutOfBoundsException if key or value are not within their arrays
     * @throws IllegalStateException if the keys take more than 32 GiB
     */
    public void insert(
            TableName table,
            byte[] key,
            int keyOffset,
            int keyLength,
            long sequence,
            byte[] value,
            int valueOffset,
            int valueLength) {
        if (keyLength < 1 || keyLength > MAX_KEY_LENGTH) {
            throw new IllegalArgumentException("key must have 1 to " + MAX_KEY_LENGTH + " bytes, but has " + keyLength);
        }
        Objects.checkFromIndexSize(keyOffset, keyLength, key.length);
        Objects.checkFromIndexSize(valueOffset, valueLength, value.length);
        assert sequence >= 0 : "negative sequence " + sequence;

        EntryList list = lists.get(table);
        if (list != null) {
            list.insert(key, keyOffset, keyLength, sequence, value, valueOffset, valueLength);
        } else {
            // Published only with its first entry, so that no reader sees an empty table.
            list = new EntryList(arena);
            list.insert(key, keyOffset, keyLength, sequence, value, valueOffset, valueLength);
            lists.put(table, list);
        }
        entryCount.setRelease(entryCount.getPlain() + 1);
    }

    /**
     * Speeds up inserting a list of entries. Call it before each insert: every {@value #PREFETCH_MAX} entries, it
     * prefetches into the CPU cache what the following inserts need. Only the writer may call this.
     *
     * @param entries the entries in sequence order; their sequences must be above all those in the memtable
     * @param next the position in {@code entries} of the entry that is inserted next
     */
    public void prefetch(List<? extends KeyedEntry> entries, int next) {
        int end = Math.min(entries.size(), next + PREFETCH_MAX);
        if (next % PREFETCH_MAX != 0 || end - next < PREFETCH_MIN) {
            return;
        }
        TableName table = entries.get(next).table();
        EntryList list = lists.get(table);
        if (list != null) {
            byte[][] keys = new byte[end - next][];
            int count = 0;
            for (KeyedEntry entry : entries.subList(next, end)) {
                if (entry.table().equals(table)) {
                    keys[count++] = entry.key();
                }
            }
            list.prefetch(Arrays.copyOf(keys, count));
        }
    }

    /**
     * Sets {@code present[i]} for each {@code keys[i]} that has an entry in a table. This is faster than a {@link #get}
     * per key. Only the writer may call this.
     */
    public void markPresent(TableName table, byte[][] keys, boolean[] present) {
        EntryList list = lists.get(table);
        if (list != null) {
            list.markPresent(keys, present);
        }
    }

    /**
     * The newest entry of the key with a sequence number of at most {@code maxSequence}, or null. Any thread may call
     * this.
     */
    public @Nullable IndexHit get(TableName table, byte[] key, long maxSequence) {
        EntryList list = lists.get(table);
        return list == null || key.length == 0 ? null : list.get(key, maxSequence);
    }

    /**
     * Creates a cursor over the entries of one table. Its keys do not contain the table's name. It also returns entries
     * that are inserted while it is in use, if it has not passed them yet. Its value arrays never change, even after it
     * has moved. Any thread may call this, and the cursor need not be closed.
     */
    public EntryCursor cursor(TableName table) {
        return new EntryListCursor(this, table);
    }

    /**
     * Creates a prefetcher that speeds up a cursor over all entries of a table. The table must be one of
     * {@link #tables}.
     */
    public EntryPrefetcher prefetcher(TableName table) {
        return Objects.requireNonNull(lists.get(table)).prefetcher();
    }

    /** The tables that have entries, sorted by bytes, in a new list. Any thread may call this. */
    public List<TableName> tables() {
        List<TableName> tables = new ArrayList<>(lists.keySet());
        Collections.sort(tables);
        return tables;
    }

    /**
     * Returns the bytes that the entries use, including overhead and reserved space. {@code memtable_size_limit}
     * applies to this number. It is 0 for an empty memtable, and never decreases. It grows mostly by whole slabs, which
     * have up to 256 KiB unless a value is longer. Any thread may call this.
     */
    public long memoryBytes() {
        return arena.allocatedBytes();
    }

    /** Number of entries. Any thread may call this. */
    public long entryCount() {
        return entryCount.getAcquire();
    }

    /** The entries of a table, or null if there are none yet. */
    @Nullable
    EntryList list(TableName table) {
        return lists.get(table);
    }
}
