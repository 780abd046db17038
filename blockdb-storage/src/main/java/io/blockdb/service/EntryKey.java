package io.blockdb.service;

import io.blockdb.base.TableName;
import io.blockdb.proof.Receipt;
import java.util.Arrays;
import org.jspecify.annotations.Nullable;

/**
 * Identifies a ledger entry by its sequence and, optionally, its table and key. A caller who supplies the table and key
 * needs only permission to read that table. A request by sequence alone needs permission to read the whole ledger.
 * Instances are compared by identity, and the key is not copied.
 *
 * @param sequence the entry's sequence
 * @param table the entry's table; null if unknown
 * @param key the entry's key; null if unknown
 */
public record EntryKey(long sequence, @Nullable TableName table, byte @Nullable [] key) {
    /** Identifies an entry by its sequence alone. */
    public static EntryKey of(long sequence) {
        return new EntryKey(sequence, null, null);
    }

    /**
     * Returns whether a receipt has this sequence, and this table and key if they are known. This does not verify the
     * receipt.
     */
    public boolean isAnsweredBy(Receipt receipt) {
        return receipt.sequence() == sequence
                && (table == null || table.toString().equals(receipt.table()))
                && (key == null || Arrays.equals(key, receipt.key()));
    }

    @Override
    public boolean equals(Object other) {
        return this == other;
    }

    @Override
    public int hashCode() {
        return Long.hashCode(sequence);
    }

    @Override
    public String toString() {
        return "entry " + sequence;
    }
}
