package io.blockdb.memtable;

import io.blockdb.base.IndexHit;
import java.lang.invoke.MethodHandles;
import java.lang.invoke.VarHandle;
import java.util.Arrays;
import java.util.concurrent.atomic.AtomicInteger;
import org.jspecify.annotations.Nullable;

/**
 * One table's entries in a memtable: a singly linked list, sorted by ascending key and descending sequence. Entries are
 * never removed or changed. Two structures index the list: a {@link KeyHashTable} finds the newest entry of a key, and
 * a {@link SkipList} finds the position of any key.
 *
 * <p>Each entry is a node of consecutive 64-bit words in the {@link Arena}, identified by the handle of its word 0:
 * <pre>
 *   0      first word of the key (KeyAsLongs)
 *   1      length of the value, 32 bits | handle of the next node, 32 bits; 0 at the end
 *   2      sequence
 *   3      handle of the value (Arena), 48 bits | length of the key, 16 bits
 *   4 ..   the other words of the key
 * </pre>
 *
 * <p>Threading: one writer, and any number of lock-free readers. A node is complete before the link to it is published
 * with a release store, and readers follow links with acquire loads. There are no backward links, because two links
 * cannot be changed atomically, and they would only speed up {@code previous}.
 */
final class EntryList {
    /** The null handle, which stands for no node. */
    static final int NONE = 0;

    private static final VarHandle WORDS = MethodHandles.arrayElementVarHandle(long[].class);

    private static final int LINK = 1;
    private static final int SEQUENCE = 2;
    private static final int VALUE = 3;
    private static final int KEY_REST = 4;

    private static final int TAIL_MAX = 32;

    private final Arena arena;
    private final SkipList skipList;
    private final KeyHashTable newest;
    /** The sentinel node before all entries. It has a link and no content. */
    private final int head;

    private final AtomicInteger last = new AtomicInteger(NONE);

    /**
     * The first node of the list's tail that is not in the hash table yet, or {@link #NONE}. Keys that arrive in
     * ascending order are hashed in batches, so that the writer does not wait for a cache miss on each.
     */
    private final AtomicInteger tail = new AtomicInteger(NONE);

    /** The number of entries that were appended to the unhashed {@link #tail}. Only the writer uses it. */
    private int tailLength;

    /** Receives the results of prefetching reads, so that the JIT compiler cannot eliminate them. */
    @SuppressWarnings("unused")
    private long prefetched;

    EntryList(Arena arena) {
        this.arena = arena;
        this.skipList = new SkipList(this, arena);
        this.newest = new KeyHashTable(this, arena);
        this.head = arena.takeWords(LINK + 1);
    }

    /** Inserts an entry. Only the writer may call this. The pair (key, sequence) must be new. */
    void insert(
            byte[] key, int keyOffset, int keyLength, long sequence, byte[] value, int valueOffset, int valueLength) {

        assert isAbsent(key, keyOffset, keyLength, sequence) : "sequence " + sequence + " inserted twice";

        int keyWords = KeyAsLongs.count(keyLength);
        long stored = arena.takeValue(value, valueOffset, valueLength);
        int node = arena.takeWords(KEY_REST + keyWords - 1);
        long[] slab = arena.slabOf(node);
        int at = Arena.indexOf(node);
        slab[at] = KeyAsLongs.word(key, keyOffset, keyLength, 0);
        slab[at + LINK] = (long) valueLength << Integer.SIZE;
        slab[at + SEQUENCE] = sequence;
        slab[at + VALUE] = (stored << Character.SIZE) | keyLength;
        for (int i = 1; i < keyWords; i++) {
            slab[at + KEY_REST - 1 + i] = KeyAsLongs.word(key, keyOffset, keyLength, i);
        }

        skipList.insert(node, key, keyOffset, keyLength, sequence);
        if (node != last.getPlain()) {
            hashTail();
            newest.put(hash(node), node);
        } else if (tailLength++ == 0) {
            tail.setRelease(node);
        } else if (tailLength == TAIL_MAX) {
            hashTail();
        }
    }

    /**
     * Adds the unhashed {@link #tail} to the hash table. The hash slots of all its keys are prefetched first, so that
     * the cache misses overlap.
     */
    private void hashTail() {
        if (tailLength == 0) {
            return;
        }
        // The entry being inserted may lie inside the tail, although tailLength omits it. The caller then hashes it
        // again, which is harmless.
        int[] nodes = new int[tailLength + 1];
        int count = 0;
        for (int node = tail.getPlain(); node != NONE; node = next(node)) {
            nodes[count++] = node;
        }
        int[] hashes = new int[count];
        Arrays.setAll(hashes, i -> hash(nodes[i]));
        prefetched = newest.prefetch(hashes);
        for (int i = 0; i < count; i++) {
            newest.put(hashes[i], nodes[i]);
        }
        tailLength = 0;
        tail.setRelease(NONE);
    }

    /** Returns the hash of a node's key, equal to {@link KeyHashTable#hash} of its bytes. */
    private int hash(int node) {
        long[] slab = arena.slabOf(node);
        int at = Arena.indexOf(node);
        int length = (char) slab[at + VALUE];
        long hash = KeyHashTable.mix(length, slab[at]);
        for (int i = 1; i < KeyAsLongs.count(length); i++) {
            hash = KeyHashTable.mix(hash, slab[at + KEY_REST - 1 + i]);
        }
        return KeyHashTable.finish(hash);
    }

    /** Prefetches into the CPU cache what {@link #insert} will need for these keys. Only the writer may call this. */
    void prefetch(byte[][] keys) {
        // Skip keys that arrive in ascending order: they are appended without a search or a hash lookup.
        if (!isBefore(last(), keys[0], 0, keys[0].length, Long.MAX_VALUE)) {
            prefetched = newest.prefetch(hashes(keys)) + skipList.prefetch(keys);
        }
    }

    /** Sets {@code present[i]} for each {@code keys[i]} that has an entry. Only the writer may call this. */
    void markPresent(byte[][] keys, boolean[] present) {
        int[] hashes = hashes(keys);
        prefetched = newest.prefetch(hashes);
        for (int i = 0; i < keys.length; i++) {
            present[i] |= (mayBeInTail(keys[i])
                            ? searchNewest(keys[i])
                            : newest.newest(hashes[i], keys[i], 0, keys[i].length))
                    != NONE;
        }
    }

    EntryPrefetcher prefetcher() {
        return new EntryPrefetcher(this, skipList);
    }

    /**
     * Prefetches a node by reading its first and last word. The caller must store the result, or the JIT compiler
     * eliminates the reads.
     */
    long touch(int node) {
        long[] slab = arena.slabOf(node);
        int at = Arena.indexOf(node);
        return slab[at] + slab[at + KEY_REST - 2 + KeyAsLongs.count((char) slab[at + VALUE])];
    }

    private static int[] hashes(byte[][] keys) {
        int[] hashes = new int[keys.length];
        Arrays.setAll(hashes, i -> KeyHashTable.hash(keys[i], 0, keys[i].length));
        return hashes;
    }

    /** Returns a key's newest node, or {@link #NONE} if the key is absent. Any thread may call this. */
    private int newest(byte[] key) {
        return mayBeInTail(key)
                ? searchNewest(key)
                : newest.newest(KeyHashTable.hash(key, 0, key.length), key, 0, key.length);
    }

    private boolean mayBeInTail(byte[] key) {
        int unhashed = tail.getAcquire();
        return unhashed != NONE && compare(unhashed, key, 0, key.length, -1) <= 0;
    }

    /**
     * Finds the newest node of a key through the skiplist, for keys that the hash table may lack. Returns {@link #NONE}
     * if the key is absent.
     */
    private int searchNewest(byte[] key) {
        if (isBefore(last(), key, 0, key.length, Long.MAX_VALUE)) {
            return NONE;
        }
        int node = search(key, key.length, Long.MAX_VALUE, false);
        return node != NONE && hasKey(node, key, 0, key.length) ? node : NONE;
    }

    /**
     * Links a node between two neighbours, which publishes it to readers. Either neighbour may be {@link #NONE}. Only
     * the writer may call this.
     */
    void link(int previous, int node, int next) {
        int before = previous == NONE ? head : previous;
        assert next(before) == next : "the skiplist and the list differ";
        setNext(node, next);
        setNext(before, node);
        if (next == NONE) {
            last.setRelease(node);
        }
    }

    private void setNext(int node, int next) {
        long[] slab = arena.slabOf(node);
        int at = Arena.indexOf(node) + LINK;
        WORDS.setRelease(slab, at, (slab[at] & (-1L << Integer.SIZE)) | Integer.toUnsignedLong(next));
    }

    private boolean isAbsent(byte[] key, int offset, int length, long sequence) {
        int next = atOrAfter(Arrays.copyOfRange(key, offset, offset + length), length, sequence);
        return next == NONE || compare(next, key, offset, length, sequence) != 0;
    }

    /**
     * The newest entry of the key with a sequence number of at most {@code maxSequence}, or null. Any thread may call
     * this.
     */
    @Nullable
    IndexHit get(byte[] key, long maxSequence) {
        int node = newest(key);
        if (node == NONE) {
            return null;
        }
        if (sequence(node) > maxSequence) {
            node = search(key, key.length, maxSequence, false);
            if (node == NONE || !hasKey(node, key, 0, key.length)) {
                return null;
            }
        }
        long[] slab = arena.slabOf(node);
        int at = Arena.indexOf(node);
        long value = slab[at + VALUE] >>> Character.SIZE;
        return new IndexHit(slab[at + SEQUENCE], arena.arrayOf(value), Arena.offsetOf(value), (int)
                (slab[at + LINK] >>> Integer.SIZE));
    }

    /** The first node at or after (key, sequence), or {@link #NONE}. Any thread may call this. */
    int atOrAfter(byte[] key, int keyLength, long sequence) {
        return search(key, keyLength, sequence, false);
    }

    /** The last node before (key, sequence), or {@link #NONE}. Any thread may call this. */
    int before(byte[] key, int keyLength, long sequence) {
        int node = search(key, keyLength, sequence, true);
        return node == head ? NONE : node;
    }

    /**
     * Searches for (key, sequence). Returns the last node before it (possibly the head) if {@code before} is true, and
     * otherwise that node's successor as seen during the search. The caller must not read the link again, because that
     * could return an entry that was inserted in between.
     */
    private int search(byte[] key, int length, long sequence, boolean before) {
        if (length == 0) {
            return before ? head : first();
        }
        int near = skipList.shortlyBefore(key, length, sequence);
        int node = near == NONE ? head : near;
        int next = next(node);
        while (next != NONE && isBefore(next, key, 0, length, sequence)) {
            node = next;
            next = next(node);
        }
        return before ? node : next;
    }

    /** The first node, or {@link #NONE}. Any thread may call this. */
    int first() {
        return next(head);
    }

    /** The last node, or {@link #NONE}. Any thread may call this. */
    int last() {
        return last.getAcquire();
    }

    /** Returns the length in bytes of the common prefix of two nodes' keys. */
    int sharedBytes(int one, int other) {
        int shorter = Math.min(keyLength(one), keyLength(other));
        for (int i = 0; i < KeyAsLongs.count(shorter); i++) {
            long difference = eightBytes(one, i) ^ eightBytes(other, i);
            if (difference != 0) {
                return Math.min(shorter, i * Long.BYTES + Long.numberOfLeadingZeros(difference) / Byte.SIZE);
            }
        }
        return shorter;
    }

    /** Returns the four bytes at an offset of a node's key as a big-endian int, padded with zeros. */
    int fourBytes(int node, int offset) {
        int word = offset / Long.BYTES;
        int shift = offset % Long.BYTES * Byte.SIZE;
        long bytes = eightBytes(node, word) << shift;
        if (shift > Integer.SIZE) {
            bytes |= eightBytes(node, word + 1) >>> (Long.SIZE - shift);
        }
        return (int) (bytes >>> Integer.SIZE);
    }

    /** Returns the eight bytes in the given word of a node's key, big-endian and padded with zeros. */
    private long eightBytes(int node, int word) {
        return word >= KeyAsLongs.count(keyLength(node))
                ? 0
                : arena.slabOf(node)[Arena.indexOf(node) + (word == 0 ? 0 : KEY_REST - 1 + word)] ^ Long.MIN_VALUE;
    }

    /** The node after {@code node}, or {@link #NONE}. Any thread may call this. */
    int next(int node) {
        return (int) (long) WORDS.getAcquire(arena.slabOf(node), Arena.indexOf(node) + LINK);
    }

    /** Whether a node has this key. Any thread may call this. */
    boolean hasKey(int node, byte[] key, int offset, int length) {
        long[] slab = arena.slabOf(node);
        int at = Arena.indexOf(node);
        return slab[at] == KeyAsLongs.word(key, offset, length, 0)
                && compareAfterFirstWord(slab, at, key, offset, length, slab[at + SEQUENCE]) == 0;
    }

    boolean haveSameKey(int one, int other) {
        return keyLength(one) == keyLength(other) && sharedBytes(one, other) == keyLength(one);
    }

    int keyLength(int node) {
        return (char) arena.slabOf(node)[Arena.indexOf(node) + VALUE];
    }

    /**
     * Copies a node's key to the beginning of {@code target}, whose length must be at least that of the key, rounded up
     * to a multiple of eight.
     */
    void copyKey(int node, byte[] target) {
        long[] slab = arena.slabOf(node);
        int at = Arena.indexOf(node);
        int words = KeyAsLongs.count((char) slab[at + VALUE]);
        KeyAsLongs.unpack(slab[at], target, 0);
        for (int i = 1; i < words; i++) {
            KeyAsLongs.unpack(slab[at + KEY_REST - 1 + i], target, i << 3);
        }
    }

    long sequence(int node) {
        return arena.slabOf(node)[Arena.indexOf(node) + SEQUENCE];
    }

    byte[] valueArray(int node) {
        return arena.arrayOf(arena.slabOf(node)[Arena.indexOf(node) + VALUE] >>> Character.SIZE);
    }

    int valueOffset(int node) {
        return Arena.offsetOf(arena.slabOf(node)[Arena.indexOf(node) + VALUE] >>> Character.SIZE);
    }

    int valueLength(int node) {
        return (int) (arena.slabOf(node)[Arena.indexOf(node) + LINK] >>> Integer.SIZE);
    }

    /** Returns whether a node sorts before (key, sequence). */
    boolean isBefore(int node, byte[] key, int offset, int length, long sequence) {
        return compare(node, key, offset, length, sequence) < 0;
    }

    /**
     * Compares a node with (key, sequence), by ascending key and then descending sequence. Negative if the node comes
     * first.
     */
    private int compare(int node, byte[] key, int offset, int length, long sequence) {
        long[] slab = arena.slabOf(node);
        int at = Arena.indexOf(node);
        int order = Long.compare(slab[at], KeyAsLongs.word(key, offset, length, 0));
        return order != 0 ? order : compareAfterFirstWord(slab, at, key, offset, length, sequence);
    }

    private static int compareAfterFirstWord(long[] slab, int at, byte[] key, int offset, int length, long sequence) {
        int nodeLength = (char) slab[at + VALUE];
        int words = KeyAsLongs.count(Math.min(nodeLength, length));
        for (int i = 1; i < words; i++) {
            int order = Long.compare(slab[at + KEY_REST - 1 + i], KeyAsLongs.word(key, offset, length, i));
            if (order != 0) {
                return order;
            }
        }
        return nodeLength != length ? Integer.compare(nodeLength, length) : Long.compare(sequence, slab[at + SEQUENCE]);
    }
}
