package io.blockdb.imports;

import java.io.IOException;
import java.nio.LongBuffer;
import org.jspecify.annotations.Nullable;

/**
 * A number for each key, by the hash of the key. A key takes 21 to 43 bytes. A table that outgrows its share of the
 * heap moves to a {@link SpillStorage}. If that is not possible, further keys are not remembered.
 *
 * <p>Threading: one thread at a time.
 */
final class KeyHashTable {
    private static final int SLOT_BYTES = 2 * Long.BYTES;
    private static final int SLOTS_MAX = 1 << 30;
    private static final int CHUNK_BITS = 20;
    private static final int CHUNK_SLOTS = 1 << CHUNK_BITS;

    private final long heapSlotsMax;
    private final @Nullable SpillStorage spill;

    private int slots = 64;

    /** Open addressing, at most three quarters full. A slot is a key and its state. A free slot has the state 0. */
    private LongBuffer[] chunks = {LongBuffer.allocate(2 * slots)};

    private int size;
    private boolean overflowed;

    /** @param spill null to use only the heap */
    KeyHashTable(long heapBytesMax, @Nullable SpillStorage spill) {
        this.heapSlotsMax = heapBytesMax / SLOT_BYTES;
        this.spill = spill;
    }

    /** The state of a key; 0 if it has none. */
    long get(long key) {
        return stateAt(slot(key));
    }

    /**
     * Sets the state of a key, if there is room for it.
     *
     * @param state not 0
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

    /** Whether a key could not be remembered. */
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
            LongBuffer chunk =
                    2L * slots <= heapSlotsMax ? LongBuffer.allocate(2 * chunkSlots) : spilled(chunkSlots * SLOT_BYTES);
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

    /** Allocates outside the heap. Returns null if there is no room. */
    private @Nullable LongBuffer spilled(int bytes) {
        if (spill == null) {
            return null;
        }
        try {
            return spill.allocate(bytes);
        } catch (IOException e) {
            return null;
        }
    }

    /** The slot of a key, or the free slot for it. */
    private int slot(long key) {
        int slot = (int) (key * 0x9e3779b97f4a7c15L >>> 32) & slots - 1;
        while (stateAt(slot) != 0 && keyAt(slot) != key) {
            slot = slot + 1 & slots - 1;
        }
        return slot;
    }
}
