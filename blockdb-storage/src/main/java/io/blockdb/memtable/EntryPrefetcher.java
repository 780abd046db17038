package io.blockdb.memtable;

/**
 * Prefetches a table's entries into the CPU cache, just ahead of a cursor that reads them in key order, as a flush
 * does. Entries lie in memory in insertion order, so the cursor alone would have a cache miss for each entry and
 * another for its value. A skiplist node lists many entries at once, which lets their misses overlap.
 *
 * <p>Threading: confined to one thread, after the memtable's last insert. It does not affect what the cursor returns.
 */
public final class EntryPrefetcher {
    /** The minimum number of entries that are prefetched together. */
    private static final int GROUP_MIN = 64;

    private static final int CACHE_LINE = 64;

    /**
     * The number of bytes that are prefetched of each value. The CPU's own prefetcher handles the remainder of a longer
     * one.
     */
    private static final int VALUE_BYTES_MAX = 4 * CACHE_LINE;

    private final EntryList list;
    private final SkipList skipList;
    private final int[] group = new int[GROUP_MIN + SkipList.WIDTH];

    /** The number of the next skiplist node to prefetch, or 0 after the last. */
    private int node = SkipList.FIRST_NODE;

    /** The number of prefetched entries that the cursor has yet to read. */
    private int unread;

    /** Receives the results of prefetching reads, so that the JIT compiler cannot eliminate them. */
    @SuppressWarnings("unused")
    private long prefetched;

    EntryPrefetcher(EntryList list, SkipList skipList) {
        this.list = list;
        this.skipList = skipList;
    }

    /**
     * Advances by one entry, and prefetches the next group when the previous one is used up. Call this before the
     * cursor reads each entry.
     */
    public void next() {
        if (unread == 0) {
            unread = fetchGroup();
        }
        unread--;
    }

    private int fetchGroup() {
        int count = 0;
        for (; node != 0 && count < GROUP_MIN; node = skipList.nodeAfter(node)) {
            count = skipList.copyEntries(node, group, count);
        }
        long seen = 0;
        for (int i = 0; i < count; i++) {
            seen += list.touch(group[i]);
        }
        for (int i = 0; i < count; i++) {
            byte[] array = list.valueArray(group[i]);
            int start = list.valueOffset(group[i]);
            int length = Math.min(list.valueLength(group[i]), VALUE_BYTES_MAX);
            for (int at = 0; at < length; at += CACHE_LINE) {
                seen += array[start + at];
            }
            seen += length == 0 ? 0 : array[start + length - 1];
        }
        prefetched = seen;
        return count;
    }
}
