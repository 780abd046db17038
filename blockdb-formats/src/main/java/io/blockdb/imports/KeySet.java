package io.blockdb.imports;

import io.blockdb.imports.rows.OperationLine;
import java.util.Arrays;

/**
 * The set of (table, key) pairs that a batch writes, used to detect a key that would be written twice. It grows as
 * needed, and does not support removal.
 */
public final class KeySet {
    /**
     * An open-addressing hash table of operations, compared by table and key, that is at most half full. Null marks a
     * free slot.
     */
    private OperationLine[] slots = new OperationLine[64];

    private int size;

    public boolean contains(OperationLine operation) {
        return slots[slot(slots, operation)] != null;
    }

    public void add(OperationLine operation) {
        if (2 * size >= slots.length) {
            OperationLine[] larger = new OperationLine[4 * slots.length];
            for (OperationLine other : slots) {
                if (other != null) {
                    larger[slot(larger, other)] = other;
                }
            }
            slots = larger;
        }
        int slot = slot(slots, operation);
        size += slots[slot] == null ? 1 : 0;
        slots[slot] = operation;
    }

    /**
     * Returns the index of the slot that holds the operation's table and key, or of the free slot where they belong
     * (linear probing).
     */
    private static int slot(OperationLine[] slots, OperationLine operation) {
        int hash = (31 * operation.table().hashCode() + Arrays.hashCode(operation.key())) * 0x9e3779b9;
        int slot = hash >>> Integer.numberOfLeadingZeros(slots.length - 1);
        while (slots[slot] != null && !isSame(slots[slot], operation)) {
            slot = slot + 1 & slots.length - 1;
        }
        return slot;
    }

    private static boolean isSame(OperationLine one, OperationLine other) {
        return Arrays.equals(one.key(), other.key()) && one.table().equals(other.table());
    }
}
