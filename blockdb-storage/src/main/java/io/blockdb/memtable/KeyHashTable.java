package io.blockdb.memtable;

import java.lang.invoke.MethodHandles;
import java.lang.invoke.VarHandle;

/**
 * A hash table from each key of an {@link EntryList} to its newest entry. A lookup takes one or two cache misses, while
 * the skiplist takes several. For an absent key, which every write to a write-once table looks up, it usually takes
 * one.
 *
 * <p>It uses extendible hashing (Fagin, Nievergelt, Pippenger and Strong, 1979): the top bits of the hash select a
 * bucket from a directory. A full bucket is split in two by one more bit, so there is never a long pause for a full
 * rehash. Each bucket uses linear probing:
 * <pre>
 *   a slot:   hash, 32 bits | handle of the node, 32 bits; 0 where it is free
 * </pre>
 *
 * <p>The table takes about 18 bytes per key.
 *
 * <p>Threading: one writer, and any number of lock-free readers. A slot is published after its node is complete, and a
 * bucket after its content was copied. A bucket that was split is never written again, so a reader that still uses it
 * finds everything that it contained when the reader obtained it.
 */
final class KeyHashTable {
    private static final VarHandle SLOTS = MethodHandles.arrayElementVarHandle(long[].class);
    private static final VarHandle BUCKETS = MethodHandles.arrayElementVarHandle(Bucket[].class);

    private static final int FIRST_SLOTS = 4;
    /** A bucket with this many slots, 8 KiB, is split instead of growing. */
    private static final int MAX_SLOTS = 1024;
    /** Maximum number of hash bits that select a bucket. The others select a slot. */
    private static final int MAX_DEPTH = Integer.SIZE - 10;

    private final EntryList list;
    private final Arena arena;

    /**
     * The buckets, indexed by the top bits of the hash. The length is a power of two, and the array is replaced when it
     * doubles. An element changes only when its bucket grows or is split.
     */
    private volatile Bucket[] directory;

    /** An open-addressing table for the hashes that share their top {@code depth} bits. */
    private static final class Bucket {
        final long[] slots;
        final int depth;
        /** The number of occupied slots. Only the writer uses it. */
        int taken;

        Bucket(int slots, int depth) {
            this.slots = new long[slots];
            this.depth = depth;
        }
    }

    /**
     * Creates an empty table for the nodes of a list.
     *
     * @param arena the arena to which this table's memory is charged
     */
    KeyHashTable(EntryList list, Arena arena) {
        this.list = list;
        this.arena = arena;
        this.directory = new Bucket[] {new Bucket(FIRST_SLOTS, 0)};
        arena.account(FIRST_SLOTS * Long.BYTES);
    }

    /**
     * Returns the hash of a key. All its bits are well mixed, because the top ones select the bucket and the bottom
     * ones the slot.
     */
    static int hash(byte[] key, int offset, int length) {
        long hash = length;
        int words = KeyAsLongs.count(length);
        for (int i = 0; i < words; i++) {
            hash = mix(hash, KeyAsLongs.word(key, offset, length, i));
        }
        return finish(hash);
    }

    static long mix(long hash, long word) {
        long product = (hash ^ word) * 0x9e3779b97f4a7c15L;
        return product ^ (product >>> 32);
    }

    static int finish(long hash) {
        return (int) (hash * 0xd6e8feb86659fd93L >>> 32);
    }

    /** Returns a key's newest node, or {@link EntryList#NONE} if the key is absent. Any thread may call this. */
    int newest(int hash, byte[] key, int offset, int length) {
        long[] slots = bucket(directory, hash).slots;
        int mask = slots.length - 1;
        for (int at = hash & mask; ; at = (at + 1) & mask) {
            long slot = (long) SLOTS.getAcquire(slots, at);
            if (slot == 0) {
                return EntryList.NONE;
            }
            if ((int) (slot >>> Integer.SIZE) == hash && list.hasKey((int) slot, key, offset, length)) {
                return (int) slot;
            }
        }
    }

    /**
     * Prefetches the first slot that each hash probes. The caller must store the result, or the JIT compiler eliminates
     * the reads. Any thread may call this.
     */
    long prefetch(int[] hashes) {
        Bucket[] buckets = directory;
        long seen = 0;
        for (int hash : hashes) {
            long[] slots = bucket(buckets, hash).slots;
            seen += slots[hash & (slots.length - 1)];
        }
        return seen;
    }

    /**
     * Adds a node, unless there is one for the same key with a higher sequence number. Only the writer may call this,
     * after it has linked the node.
     */
    void put(int hash, int node) {
        Bucket bucket = bucket(directory, hash);
        while (bucket.taken >= bucket.slots.length - bucket.slots.length / 4) {
            enlarge(bucket, hash);
            bucket = bucket(directory, hash);
        }
        long[] slots = bucket.slots;
        int mask = slots.length - 1;
        int at = hash & mask;
        while (slots[at] != 0
                && !((int) (slots[at] >>> Integer.SIZE) == hash && list.haveSameKey((int) slots[at], node))) {
            at = (at + 1) & mask;
        }
        if (slots[at] == 0) {
            bucket.taken++;
        } else if (list.sequence((int) slots[at]) > list.sequence(node)) {
            return;
        }
        SLOTS.setRelease(slots, at, ((long) hash << Integer.SIZE) | (node & 0xffff_ffffL));
    }

    private static Bucket bucket(Bucket[] directory, int hash) {
        return (Bucket) BUCKETS.getAcquire(directory, index(directory, hash));
    }

    /** Returns the position of a hash's bucket in the directory, which is the top bits of the hash. */
    private static int index(Bucket[] directory, int hash) {
        // Two shifts, because a single shift by 32, for a directory with one bucket, would not give 0.
        return hash >>> 1 >>> (Integer.SIZE - 1 - Integer.numberOfTrailingZeros(directory.length));
    }

    /** Replaces a full bucket. A small one doubles in size. A large one is split, or doubles if no hash bit is left. */
    private void enlarge(Bucket full, int hash) {
        if (full.slots.length < MAX_SLOTS || full.depth == MAX_DEPTH) {
            Bucket larger = new Bucket(2 * full.slots.length, full.depth);
            move(full, larger, larger);
            replace(hash, larger, larger);
            arena.account(full.slots.length * Long.BYTES);
        } else {
            Bucket zero = new Bucket(MAX_SLOTS, full.depth + 1);
            Bucket one = new Bucket(MAX_SLOTS, full.depth + 1);
            move(full, zero, one);
            replace(hash, zero, one);
            arena.account(MAX_SLOTS * Long.BYTES);
        }
    }

    /**
     * Distributes the slots of a bucket between two new buckets, which may be the same one, by the next hash bit after
     * the old bucket's depth.
     */
    private static void move(Bucket from, Bucket zero, Bucket one) {
        for (long slot : from.slots) {
            if (slot == 0) {
                continue;
            }
            int hash = (int) (slot >>> Integer.SIZE);
            Bucket to = (hash << from.depth) < 0 ? one : zero;
            int mask = to.slots.length - 1;
            int at = hash & mask;
            while (to.slots[at] != 0) {
                at = (at + 1) & mask;
            }
            to.slots[at] = slot;
            to.taken++;
        }
    }

    /**
     * Replaces the bucket of a hash in the directory with two buckets, which may be the same one, and publishes the
     * change to readers.
     */
    private void replace(int hash, Bucket zero, Bucket one) {
        int depth = bucket(directory, hash).depth;
        if (zero.depth > Integer.numberOfTrailingZeros(directory.length)) {
            Bucket[] before = directory;
            Bucket[] twice = new Bucket[2 * before.length];
            for (int i = 0; i < twice.length; i++) {
                twice[i] = before[i >> 1];
            }
            directory = twice;
        }
        Bucket[] buckets = directory;
        int span = buckets.length >> depth;
        int first = index(buckets, hash) & -span;
        for (int i = 0; i < span; i++) {
            BUCKETS.setRelease(buckets, first + i, i < span / 2 ? zero : one);
        }
    }
}
