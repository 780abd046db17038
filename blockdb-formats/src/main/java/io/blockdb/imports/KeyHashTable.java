package io.blockdb.imports;

import java.io.IOException;
import java.nio.LongBuffer;
import org.jspecify.annotations.Nullable;

/**
 * A compact hash map from the 64-bit hash of a key to a non-zero {@code long}, called the key's state. Each key takes
 * 21 to 43 bytes. When the map outgrows its heap budget, it moves to {@link SpillStorage}. If that is impossible,
 * further keys are ignored and {@link #overflowed()} returns true.
 *
 * <p>Not thread-safe.
 */
final class KeyHashTable {
    private static final int SLOT_BYTES = 2 * Long.BYTES;
    private static final int SLOTS_MAX = 1 << 30;
    private static final int CHUNK_BITS = 20;
    private static final int CHUNK_SLOTS = 1 << CHUNK_BITS;

    private final long heapSlotsMax;
    private final @Nullable SpillStorage spill;

    private int slots = 64;

    /**
     * The slots of the hash table, divided among buffers. The table uses open addressing, and is at most three quarters
     * full. Each slot has two elements, a key hash and its state. State 0 marks a free slot.
     */
    private LongBuffer[] chunks = {LongBuffer.allocate(2 * slots)};

    private int size;
    private boolean overflowed;

    /**
     * Creates an empty map.
     *
     * @param spill provides memory beyond the heap budget; null to use only the heap
     */
    KeyHashTable(long heapBytesMax, @Nullable SpillStorage spill) {
        this.heapSlotsMax = heapBytesMax / SLOT_BYTES;
        this.spill = spill;
    }

    /** Returns the number stored for a key hash, or 0 if there is none. */
    long get(long key) {
        return stateAt(slot(key));
    }

    /**
     * Stores a number for a key hash. A new key is ignored if the table is full and cannot grow.
     *
     * @param state the number to store, which must not be 0
     */
    void put(long key, long state) {
        if (get(key) == 0) {
            if (overflowed || (size == slots / 4 * 3 && !grow())) {
                overflowed = true;
                return;
            }
            size++;
        }
        set(key, state);
    }

    /** Returns whether any key has been ignored because the table could not grow. */
    boolean overflowed() {
        return overflowed;
    }

    private void set(long key, long state) {
        int slot = slot(key);
        chunks[slot >>> CHUNK_BITS].put(offset(slot), key).put(offset(slot) + 1, state);
    }

    private long keyAt(int slot) {
        return chunks[slot >>> CHUNK_BITS].get(offset(slot));
    }

    private long stateAt(int slot) {
        return chunks[slot >>> CHUNK_BITS].get(offset(slot) + 1);
    }

    private static int offset(int slot) {
        return 2 * (slot & (CHUNK_SLOTS - 1));
    }

    private boolean grow() {
        if (slots == SLOTS_MAX) {
            return false;
        }
        int chunkSlots = Math.min(2 * slots, CHUNK_SLOTS);
        LongBuffer[] larger = new LongBuffer[2 * slots / chunkSlots];
        for (int i = 0; i < larger.length; i++) {
            LongBuffer chunk = 2L * slots <= heapSlotsMax
                    ? LongBuffer.allocate(2 * chunkSlots)
                    : allocateSpill(chunkSlots * SLOT_BYTES);
            if (chunk == null) {
                return false;
            }
            larger[i] = chunk;
        }
        LongBuffer[] old = chunks;
        chunks = larger;
        slots *= 2;
        for (LongBuffer chunk : old) {
            for (int i = 0; i < chunk.capacity(); i += 2) {
                if (chunk.get(i + 1) != 0) {
                    set(chunk.get(i), chunk.get(i + 1));
                }
            }
        }
        return true;
    }

    /**
     * Allocates a buffer in the spill storage. Returns null if there is no spill storage, or if the allocation fails.
     */
    private @Nullable LongBuffer allocateSpill(int bytes) {
        if (spill == null) {
            return null;
        }
        try {
            return spill.allocate(bytes);
        } catch (IOException e) {
            return null;
        }
    }

    /** Returns the index of the slot that holds the key, or of the free slot where the key belongs (linear probing). */
    private int slot(long key) {
        int slot = (int) (key * 0x9e3779b97f4a7c15L >>> 32) & slots - 1;
        while (stateAt(slot) != 0 && keyAt(slot) != key) {
            slot = slot + 1 & slots - 1;
        }
        return slot;
    }
}
