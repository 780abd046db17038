package io.blockdb.memtable;

/**
 * Brings the entries of a table into the processor's cache, just before a cursor reads them from the first to the last.
 * The entries lie in the order of their writing. So the cursor alone would wait for each entry, and then for its value.
 * The skiplist names many entries at once, and their cache misses overlap.
 *
 * <p>Threading: one thread, after the last insert. It changes nothing that the cursor returns.
 */
public final class EntryPrefetcher {
    /** At least this many entries are fetched together. */
    private static final int GROUP_MIN = 64;

    private static final int CACHE_LINE = 64;

    /** The processor fetches the rest of a longer value by itself. */
    private static final int VALUE_BYTES_MAX = 4 * CACHE_LINE;

    private final EntryList list;
    private final SkipList skipList;
    private final int[] group = new int[GROUP_MIN + SkipList.WIDTH];

    /** The next node of the skiplist, or 0. */
    private int node = SkipList.FIRST_NODE;

    /** How many of the fetched entries the cursor has yet to read. */
    private int unread;

    /** Keeps the compiler from dropping reads that only fill the cache. */
    @SuppressWarnings("unused")
    private long prefetched;

    EntryPrefetcher(EntryList list, SkipList skipList) {
        this.list = list;
        this.skipList = skipList;
    }

    /** Call it once for each entry, before reading it. */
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
