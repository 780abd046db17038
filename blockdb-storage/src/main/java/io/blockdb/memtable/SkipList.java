package io.blockdb.memtable;

import java.lang.invoke.MethodHandles;
import java.lang.invoke.VarHandle;
import java.nio.ByteOrder;
import java.util.Arrays;
import org.jspecify.annotations.Nullable;

/**
 * A skiplist that finds the position of a key in an {@link EntryList}. Each of its nodes holds many entries, as in the
 * B-skiplist of Luo and others (arXiv 2507.21492).
 *
 * <p>Each level is a linked list of nodes. Level 0 contains all entries. An entry is promoted to each further level
 * with probability 1/24. Its height comes from a hash of its sequence number, so the same inserts always build the same
 * list. On each of its levels except the highest, the entry begins a node, to which the level above points. A full node
 * is split without updating the level above; a search reaches its second half through the link.
 *
 * <p>Search time is mostly cache misses. So a node is one array of 64-bit words, with one word per entry. That word has
 * an abbreviated key, and the entry itself is read only to break a tie:
 * <pre>
 *   0     length of the prefix that all keys of the node share, 32 bits | its first entry, 32 bits
 *   1     first entry of the next node, 32 bits | number of the next node, negative if the level above points to it
 *   2 ..  four bytes of a key after the prefix | on level 0 the entry, above it the number of the node below
 * </pre>
 *
 * <p>Threading: one writer, and any number of readers, which never block. The writer shifts the words of a node in
 * place, and replaces the array of a node that grows or splits. So a reader may overlook some entries, but it only ever
 * steps to an entry before its search key. From there it follows the {@link EntryList}.
 */
final class SkipList {
    private static final VarHandle WORDS = MethodHandles.arrayElementVarHandle(long[].class);
    private static final VarHandle NODES = MethodHandles.arrayElementVarHandle(long[][].class);
    private static final VarHandle INT = MethodHandles.byteArrayViewVarHandle(int[].class, ByteOrder.BIG_ENDIAN);

    private static final int LINK = 1;

    /**
     * The index in a node of the word for its first entry. In the first node of a level, that word is a sentinel before
     * all entries.
     */
    private static final int FIRST = 2;

    /** The maximum number of entries in a node. */
    static final int WIDTH = 128;

    /** The number of the first node of level 0. */
    static final int FIRST_NODE = 1;

    /** On average, one in this many entries of a level is promoted to the next level. */
    private static final int PROMOTION_ODDS = 24;

    /** The number of words by which a node's array grows. */
    private static final int GROWTH = 16;

    /** The overhead of a node in bytes: its array header, and its slot in {@link #nodes}, which grows by doubling. */
    private static final int NODE_BYTES = 24;

    private static final int WORDS_PER_LINE = 8;

    /** The number of bottom levels that are prefetched. The levels above them are small, and stay in the CPU cache. */
    private static final int COLD_LEVELS = 2;

    /** The value of an unused word at the end of a node, and of the link in a level's last node. */
    private static final long FREE = 0;

    private final EntryList list;
    private final Arena arena;

    /** The nodes of all levels, indexed by node number. Numbers begin at 1. */
    private volatile long[][] nodes = new long[2][];

    /**
     * The starting point of searches: the highest level in the upper 32 bits, and the number of its first node in the
     * lower 32.
     */
    private volatile long top;

    // ---- State that only the writer uses

    private int count = FIRST_NODE;

    /** The number of the last node of level 0. */
    private int last;

    private @Nullable PrefetchResult found;

    /**
     * The result of {@link #prefetch}: for each key its level-0 node, and that node's link at the time, which changes
     * if the node is split.
     */
    private static final class PrefetchResult {
        final byte[][] keys;
        final int[] numbers;
        final long[] links;
        int next;

        PrefetchResult(byte[][] keys, int[] numbers, long[] links) {
            this.keys = keys;
            this.numbers = numbers;
            this.links = links;
        }
    }

    /**
     * Creates an empty skiplist over the entries of a list.
     *
     * @param arena the arena to which this skiplist's memory is charged
     */
    SkipList(EntryList list, Arena arena) {
        this.list = list;
        this.arena = arena;
        this.last = addFirst(EntryList.NONE);
        this.top = pair(0, last);
    }

    private static long pair(int high, int low) {
        return ((long) high << Integer.SIZE) | Integer.toUnsignedLong(low);
    }

    private static int high(long pair) {
        return (int) (pair >>> Integer.SIZE);
    }

    private long[] node(int number) {
        return (long[]) NODES.getAcquire(nodes, number);
    }

    // ---- Searching

    /**
     * Returns an entry before (key, sequence), or {@link EntryList#NONE}. It is the last such entry, unless an insert
     * runs concurrently.
     */
    int shortlyBefore(byte[] key, int length, long sequence) {
        long[] node = node(nodeOf(0, key, 0, length, sequence));
        // If a concurrent insert has shifted the word, a smaller entry has replaced it, which is also before the key.
        return (int) (long) WORDS.getAcquire(node, lastBefore(node, 0, key, 0, length, sequence));
    }

    /** Returns the number of the node on {@code targetLevel} whose key range contains (key, sequence). */
    private int nodeOf(int targetLevel, byte[] key, int offset, int length, long sequence) {
        long start = top;
        int number = (int) start;
        for (int level = high(start); ; level--) {
            number = moveRight(number, key, offset, length, sequence);
            if (level == targetLevel) {
                return number;
            }
            long[] node = node(number);
            number = (int) (long) WORDS.getAcquire(node, lastBefore(node, level, key, offset, length, sequence));
        }
    }

    /**
     * Follows the links on one level, from the given node to the node whose key range contains (key, sequence), and
     * returns its number.
     */
    private int moveRight(int number, byte[] key, int offset, int length, long sequence) {
        long link = node(number)[LINK];
        // Stop at a negative link: the level above points to that node, and has already ruled it out.
        while ((int) link > 0 && list.isBefore(high(link), key, offset, length, sequence)) {
            number = (int) link;
            link = node(number)[LINK];
        }
        return number;
    }

    /**
     * Binary-searches a node, and returns the index of the last word whose entry is before (key, sequence). The node's
     * first entry always is.
     */
    private int lastBefore(long[] node, int level, byte[] key, int offset, int length, long sequence) {
        int sought = abbreviate(key, offset, length, high(node[0]));
        int low = FIRST + 1;
        int high = node.length;
        while (low < high) {
            int middle = (low + high) >>> 1;
            long word = (long) WORDS.getAcquire(node, middle);
            int found = high(word);
            if (word != FREE
                    && (found == sought
                            ? list.isBefore(entryOf(word, level), key, offset, length, sequence)
                            : found < sought)) {
                low = middle + 1;
            } else {
                high = middle;
            }
        }
        return low - 1;
    }

    private int entryOf(long word, int level) {
        return level == 0 ? (int) word : (int) node((int) word)[0];
    }

    /**
     * Returns the abbreviated key: the four bytes after the prefix, padded with zeros, as a signed int that sorts like
     * the unsigned bytes.
     */
    private static int abbreviate(byte[] key, int offset, int length, int prefix) {
        if (length - prefix >= Integer.BYTES) {
            return (int) INT.get(key, offset + prefix) ^ Integer.MIN_VALUE;
        }
        int bytes = 0;
        for (int i = prefix; i < prefix + Integer.BYTES; i++) {
            bytes = (bytes << Byte.SIZE) | (i < length ? key[offset + i] & 0xff : 0);
        }
        return bytes ^ Integer.MIN_VALUE;
    }

    /**
     * Copies the entry handles of a level-0 node into {@code target}, beginning at index {@code at}. Returns the index
     * after the last one.
     */
    int copyEntries(int number, int[] target, int at) {
        long[] node = node(number);
        for (int i = FIRST; i < node.length; i++) {
            if ((int) node[i] != EntryList.NONE) {
                target[at++] = (int) node[i];
            }
        }
        return at;
    }

    /** Returns the number of the next node on the same level, or 0 if there is none. */
    int nodeAfter(int number) {
        return Math.abs((int) node(number)[LINK]);
    }

    // ---- Writing

    /**
     * Finds the nodes for the keys that are inserted next, and prefetches them into the CPU cache. A single search
     * waits for one cache miss after the other. Here each step is taken for all keys before the next step, so their
     * misses overlap.
     *
     * @param keys the keys, which {@link #insert} recognises by array identity, so they must not change before then.
     *     Each entry must be newer than the existing ones of its key
     * @return a number that depends on all reads. The caller must store it, or the JIT compiler eliminates the reads
     */
    long prefetch(byte[][] keys) {
        long seen = 0;
        int[] numbers = new int[keys.length];
        long[] links = new long[keys.length];
        // For each key, where its search continues: a node of the next lower level, or after level 0 an entry.
        int[] below = new int[keys.length];
        Arrays.fill(below, (int) top);
        for (int level = high(top); level >= 0; level--) {
            if (level < COLD_LEVELS) {
                for (int number : below) {
                    seen += node(number)[LINK];
                }
                for (int number : below) {
                    seen += touch(node(number));
                }
            }
            for (int i = 0; i < keys.length; i++) {
                int number = moveRight(below[i], keys[i], 0, keys[i].length, Long.MAX_VALUE);
                long[] node = node(number);
                links[i] = node[LINK];
                numbers[i] = number;
                below[i] = (int) node[lastBeforeKey(node, level, keys[i])];
            }
        }
        for (int previous : below) {
            seen += previous == EntryList.NONE ? 0 : list.next(previous);
        }
        found = new PrefetchResult(keys, numbers, links);
        return seen;
    }

    /**
     * A branch-free variant of {@link #lastBefore}, for the newest entry of a key. It avoids the mispredicted branches
     * of a binary search, which is faster only if the node is in the CPU cache.
     */
    private int lastBeforeKey(long[] node, int level, byte[] key) {
        int sought = abbreviate(key, 0, key.length, high(node[0]));
        int low = FIRST + 1;
        for (int left = node.length - low; left > 0; left >>>= 1) {
            long word = node[low + ((left - 1) >>> 1)];
            // A mask: all ones if the word is in use and its abbreviated key is smaller, otherwise 0.
            int smaller = (int) ((((long) high(word) - sought) & (word | -word)) >> (Long.SIZE - 1));
            low += ((left + 1) >>> 1) & smaller;
        }
        boolean tie = low < node.length && high(node[low]) == sought;
        return tie ? lastBefore(node, level, key, 0, key.length, Long.MAX_VALUE) : low - 1;
    }

    /**
     * Returns the number of the node that {@link #prefetch} has found for a key, or 0 if the key was not prefetched or
     * the node has been split since.
     */
    @SuppressWarnings("ReferenceEquality") // The prefetched position belongs to this very array.
    private int prefetchedNode(byte[] key, int length) {
        PrefetchResult ahead = found;
        if (ahead == null || ahead.keys[ahead.next] != key || key.length != length) {
            found = null;
            return 0;
        }
        int i = ahead.next++;
        if (ahead.next == ahead.keys.length) {
            found = null;
        }
        return node(ahead.numbers[i])[LINK] == ahead.links[i] ? ahead.numbers[i] : 0;
    }

    /** Prefetches each cache line of a node, and the first entry of the next node if a search would compare with it. */
    private long touch(long[] node) {
        long seen = node[node.length - 1];
        for (int at = WORDS_PER_LINE; at < node.length; at += WORDS_PER_LINE) {
            seen += node[at];
        }
        return seen + ((int) node[LINK] > 0 ? list.keyLength(high(node[LINK])) : 0);
    }

    /**
     * Links a new entry into the {@link EntryList} at its sorted position, and adds it to each of its levels, from the
     * lowest up.
     */
    void insert(int entry, byte[] key, int offset, int length, long sequence) {
        int end = list.last();
        // Keys often arrive in ascending order, and then need no search.
        boolean atEnd = end == EntryList.NONE || list.isBefore(end, key, offset, length, sequence);
        int prefetched = prefetchedNode(key, length);
        int number = atEnd ? last : prefetched != 0 ? prefetched : nodeOf(0, key, offset, length, sequence);
        long[] node = node(number);
        int at = atEnd ? end(node) : lastBefore(node, 0, key, offset, length, sequence) + 1;
        list.link((int) node[at - 1], entry, at < node.length && node[at] != FREE ? (int) node[at] : high(node[LINK]));

        int target = entry;
        int height = height(sequence);
        for (int level = 0; level < height; level++) {
            if (level == high(top)) {
                top = pair(level + 1, addFirst((int) top));
            }
            target = split(number, level, at, entry, target, true);
            number = nodeOf(level + 1, key, offset, length, sequence);
            at = lastBefore(node(number), level + 1, key, offset, length, sequence) + 1;
        }
        put(number, height, at, entry, target);
    }

    /** Inserts the word for an entry at index {@code at} of a node, which grows or splits if it is full. */
    private void put(int number, int level, int at, int entry, int target) {
        long[] node = node(number);
        int cut = FIRST + WIDTH / 2;
        if (node[node.length - 1] == FREE) {
            shift(node, at, word(entry, high(node[0]), target));
        } else if (node.length < FIRST + WIDTH) {
            shift(grow(number), at, word(entry, high(node[0]), target));
        } else if (at == node.length) {
            split(number, level, at, entry, target, false);
        } else {
            int second = split(number, level, cut, entryOf(node[cut], level), 0, false);
            put(at > cut ? second : number, level, at > cut ? at - cut + FIRST : at, entry, target);
        }
    }

    private static void shift(long[] node, int at, long word) {
        for (; word != FREE; at++) {
            long displaced = node[at];
            WORDS.setRelease(node, at, word);
            word = displaced;
        }
    }

    private long word(int entry, int prefix, int target) {
        return pair(list.fourBytes(entry, prefix) ^ Integer.MIN_VALUE, target);
    }

    /**
     * Returns the highest level of an entry. It is derived from a hash of the sequence, so the same inserts always
     * build the same list.
     */
    static int height(long sequence) {
        long bits = (sequence + 1) * 0x9e3779b97f4a7c15L;
        bits = (bits ^ (bits >>> 30)) * 0xbf58476d1ce4e5b9L;
        bits = (bits ^ (bits >>> 27)) * 0x94d049bb133111ebL;
        int height = 0;
        for (bits >>>= 1; bits % PROMOTION_ODDS == PROMOTION_ODDS - 1; bits /= PROMOTION_ODDS) {
            height++;
        }
        return height;
    }

    /** Returns the index after the last used word of a node. */
    private static int end(long[] node) {
        int end = node.length;
        while (end > FIRST + 1 && node[end - 1] == FREE) {
            end--;
        }
        return end;
    }

    /**
     * Splits a node: moves its words from index {@code cut} onwards to a new node after it, and returns the new node's
     * number.
     *
     * @param first the first entry of the new node
     * @param target if that entry is being inserted, what its word points to; otherwise 0
     * @param promoted whether the level above will point to the new node
     */
    private int split(int number, int level, int cut, int first, int target, boolean promoted) {
        long[] node = node(number);
        long[] right = copyHalf(node, level, cut, end(node), target == 0 ? FIRST : FIRST + 1, first, high(node[LINK]));
        right[LINK] = node[LINK];
        if (target != 0) {
            right[FIRST] = Integer.toUnsignedLong(target);
        }
        int added = add(right);
        long[] left = copyHalf(node, level, FIRST, cut, FIRST, (int) node[0], first);
        left[LINK] = pair(first, promoted ? -added : added);
        NODES.setRelease(nodes, number, left);
        arena.account(NODE_BYTES + (left.length + right.length - node.length) * Long.BYTES);
        last = last == number ? added : last;
        return added;
    }

    /**
     * Builds one half of a split node, for the entries between {@code low} and {@code high}. It copies the words
     * {@code [from, to)} of {@code node} to index {@code at}, and abbreviates their keys again if the common prefix has
     * changed.
     */
    private long[] copyHalf(long[] node, int level, int from, int to, int at, int low, int high) {
        int prefix = low == EntryList.NONE || high == EntryList.NONE ? 0 : list.sharedBytes(low, high);
        long[] part = new long[capacityFor(at + to - from)];
        part[0] = pair(prefix, low);
        for (int i = from; i < to; i++, at++) {
            part[at] = prefix == high(node[0]) || at == FIRST
                    ? node[i]
                    : word(entryOf(node[i], level), prefix, (int) node[i]);
        }
        return part;
    }

    private int add(long[] node) {
        if (count == nodes.length) {
            nodes = Arrays.copyOf(nodes, 2 * count);
        }
        NODES.setRelease(nodes, count, node);
        return count++;
    }

    /**
     * Adds the first node of a new level, and returns its number. The node starts small, because a memtable may have
     * thousands of tables.
     */
    private int addFirst(int below) {
        long[] node = {0, FREE, below, FREE};
        arena.account(NODE_BYTES + node.length * Long.BYTES);
        return add(node);
    }

    private long[] grow(int number) {
        long[] node = node(number);
        long[] grown = Arrays.copyOf(node, capacityFor(node.length));
        NODES.setRelease(nodes, number, grown);
        arena.account((grown.length - node.length) * Long.BYTES);
        return grown;
    }

    /**
     * Returns the array length for a node whose used words end at index {@code end}. It leaves spare capacity, unless
     * the node is full.
     */
    private static int capacityFor(int end) {
        return FIRST + Math.min(WIDTH, ((end - FIRST) / GROWTH + 1) * GROWTH);
    }
}
