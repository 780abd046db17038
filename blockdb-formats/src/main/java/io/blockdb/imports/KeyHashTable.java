package io.blockdb.imports;

/**
 * A number for each key, by the hash of the key. A key takes 21 to 43 bytes. When the
 * memory is used up, further keys are not remembered.
 *
 * <p>Threading: one thread at a time.
 */
final class KeyHashTable {
    private static final int SLOT_BYTES = 2 * Long.BYTES;
    private static final int SLOTS_MAX = 1 << 30;

    private final long slotsMax;

    /** A hash table with open addressing, at most three quarters full. A free slot has the state 0. */
    private long[] keys = new long[64];

    private long[] states = new long[64];
    private int size;
    private boolean overflowed;

    KeyHashTable(long bytesMax) {
        this.slotsMax = Math.min(SLOTS_MAX, bytesMax / SLOT_BYTES);
    }

    /** The state of a key; 0 if it has none. */
    long get(long key) {
        return states[slot(key)];
    }

    /**
     * Sets the state of a key, if there is room for it.
     *
     * @param state not 0
     */
    void put(long key, long state) {
        if (get(key) == 0) {
            if (size == keys.length / 4 * 3 && !grow()) {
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
        keys[slot] = key;
        states[slot] = state;
    }

    private boolean grow() {
        if (2L * keys.length > slotsMax) {
            return false;
        }
        long[] oldKeys = keys;
        long[] oldStates = states;
        keys = new long[2 * oldKeys.length];
        states = new long[keys.length];
        for (int i = 0; i < oldKeys.length; i++) {
            if (oldStates[i] != 0) {
                set(oldKeys[i], oldStates[i]);
            }
        }
        return true;
    }

    /** The slot of a key, or the free slot for it. */
    private int slot(long key) {
        int slot = (int) (key * 0x9e3779b97f4a7c15L >>> 32) & keys.length - 1;
        while (states[slot] != 0 && keys[slot] != key) {
            slot = slot + 1 & keys.length - 1;
        }
        return slot;
    }
}
