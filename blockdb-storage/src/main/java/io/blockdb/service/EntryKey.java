package io.blockdb.service;

import io.blockdb.base.TableName;
import io.blockdb.proof.Receipt;
import java.util.Arrays;
import org.jspecify.annotations.Nullable;

/**
 * Identifies an entry of the ledger, by its number and, if they are known, by its table and key. Whoever may read the
 * table can ask for an entry by its key. Only those who may read the whole ledger can ask for it by its number alone.
 * Compared by identity; the key is not copied.
 *
 * @param sequence its number
 * @param table its table, or null if it is not known
 * @param key its key, or null if it is not known
 */
public record EntryKey(long sequence, @Nullable TableName table, byte @Nullable [] key) {
    /** An entry of which only the number is known. */
    public static EntryKey of(long sequence) {
        return new EntryKey(sequence, null, null);
    }

    /** Whether a receipt is about this entry. This does not check the receipt. */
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
