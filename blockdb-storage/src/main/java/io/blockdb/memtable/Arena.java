package io.blockdb.memtable;

import java.util.Arrays;
import java.util.concurrent.atomic.AtomicLong;

/**
 * A bump allocator for one memtable. Its memory is freed all at once, when the arena is garbage-collected. There are
 * two kinds of slabs. Nodes are in {@code long[]} slabs, because their links need atomic access, which Java since
 * version 22 does not guarantee for words in a {@code byte[]}. Values are in {@code byte[]} slabs, which readers access
 * in place.
 *
 * <p>Allocations are identified by handles. A node's handle is an int, {@code slab << 15 | word}, so an arena has at
 * most 2^17 node slabs of 256 KiB, which is 32 GiB. A value's handle has 48 bits, {@code slab << 20 | byte}. Slabs
 * start with 4 KiB and double up to 256 KiB. So a small memtable takes little memory, and no slab is a humongous object
 * for the G1 collector (half a region, at least 512 KiB), which would take whole regions. Only a value above 64 KiB
 * gets its own slab, of exactly its size.
 *
 * <p>Threading: one writer allocates, and publishes each handle with a release store. A reader may use any handle that
 * it has read with an acquire load, because the slabs and the arrays that list them are written before the handle is
 * published.
 */
final class Arena {
    private static final int WORD_BITS = 15;
    private static final int WORD_MASK = (1 << WORD_BITS) - 1;
    private static final int MAX_SLABS = 1 << (Integer.SIZE - WORD_BITS);
    private static final int OFFSET_BITS = 20;
    private static final int FIRST_SLAB_BYTES = 4096;
    /** The size at which slabs stop growing, in bytes. */
    static final int MAX_SLAB_BYTES = Long.BYTES << WORD_BITS;
    /** The longest value that shares a slab with others, in bytes. */
    static final int MAX_SHARED_VALUE = MAX_SLAB_BYTES / 4;

    /**
     * The node slabs, by number. Volatile, because the array is replaced when it is full. A slab is added before any
     * handle into it is published.
     */
    private volatile long[][] nodeSlabs = new long[8][];

    private int nodeSlabCount = 1;
    private int nodeWordsTaken;

    private volatile byte[][] valueSlabs = new byte[8][];
    private int valueSlabCount = 1;
    /**
     * The number of the slab from which short values are allocated. It is not always the last slab, because long values
     * get their own.
     */
    private int sharedValueSlab;

    private int sharedValueBytesTaken;

    private final AtomicLong allocatedBytes = new AtomicLong();

    Arena() {
        nodeSlabs[0] = new long[0];
        valueSlabs[0] = new byte[0];
    }

    /**
     * Returns the total size of all slabs, including unused space, plus the bytes reported to {@link #account}. Any
     * thread may call this.
     */
    long allocatedBytes() {
        return allocatedBytes.getAcquire();
    }

    /**
     * Adds to {@link #allocatedBytes} memory that belongs to the memtable but is not in a slab. Only the writer may
     * call this.
     */
    void account(int bytes) {
        allocatedBytes.setRelease(allocatedBytes.getPlain() + bytes);
    }

    /**
     * Allocates contiguous zeroed words, at least one. Returns the handle of the first, which is never 0.
     *
     * @throws IllegalArgumentException if the words do not fit into one slab
     * @throws IllegalStateException if the arena has run out of handles
     */
    int takeWords(int words) {
        int slab = nodeSlabCount - 1;
        if (words > nodeSlabs[slab].length - nodeWordsTaken) {
            slab = addNodeSlab(words);
        }
        int at = nodeWordsTaken;
        nodeWordsTaken += words;
        return (slab << WORD_BITS) | at;
    }

    private int addNodeSlab(int words) {
        if (words > WORD_MASK + 1) {
            throw new IllegalArgumentException(words + " words do not fit into a slab of " + (WORD_MASK + 1));
        }
        if (nodeSlabCount == MAX_SLABS) {
            throw new IllegalStateException("the arena is full: it has " + MAX_SLABS + " slabs of nodes");
        }
        int bytes = Math.max(nextSize(nodeSlabs[nodeSlabCount - 1].length * Long.BYTES), words * Long.BYTES);
        long[] slab = new long[bytes / Long.BYTES];
        if (nodeSlabCount == nodeSlabs.length) {
            nodeSlabs = Arrays.copyOf(nodeSlabs, nodeSlabCount * 2);
        }
        nodeSlabs[nodeSlabCount] = slab;
        nodeWordsTaken = 0;
        account(bytes);
        return nodeSlabCount++;
    }

    /** Returns the slab that holds a node. Call this after the acquire load that returned the node's handle. */
    long[] slabOf(int node) {
        return nodeSlabs[node >>> WORD_BITS];
    }

    /** Returns the index of a node's first word in its slab. */
    static int indexOf(int node) {
        return node & WORD_MASK;
    }

    /** Copies {@code value[offset, offset + length)} into the arena and returns its handle. */
    long takeValue(byte[] value, int offset, int length) {
        if (length > MAX_SHARED_VALUE) {
            int own = addValueSlab(length);
            System.arraycopy(value, offset, valueSlabs[own], 0, length);
            return (long) own << OFFSET_BITS;
        }
        byte[] slab = valueSlabs[sharedValueSlab];
        if (length > slab.length - sharedValueBytesTaken) {
            sharedValueSlab = addValueSlab(Math.max(nextSize(slab.length), length));
            sharedValueBytesTaken = 0;
            slab = valueSlabs[sharedValueSlab];
        }
        int at = sharedValueBytesTaken;
        System.arraycopy(value, offset, slab, at, length);
        sharedValueBytesTaken = at + length;
        return ((long) sharedValueSlab << OFFSET_BITS) | at;
    }

    private int addValueSlab(int bytes) {
        byte[] slab = new byte[bytes];
        if (valueSlabCount == valueSlabs.length) {
            valueSlabs = Arrays.copyOf(valueSlabs, valueSlabCount * 2);
        }
        valueSlabs[valueSlabCount] = slab;
        account(bytes);
        return valueSlabCount++;
    }

    /**
     * Returns the slab that holds the value with this handle. Call this after the acquire load that led to the handle.
     */
    byte[] arrayOf(long value) {
        return valueSlabs[(int) (value >>> OFFSET_BITS)];
    }

    /** Returns the offset in its slab of the value with this handle. */
    static int offsetOf(long value) {
        return (int) value & ((1 << OFFSET_BITS) - 1);
    }

    private static int nextSize(int bytes) {
        return Math.min(MAX_SLAB_BYTES, Math.max(FIRST_SLAB_BYTES, bytes * 2));
    }
}
