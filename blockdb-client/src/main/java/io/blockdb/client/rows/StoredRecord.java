package io.blockdb.client.rows;

import org.jspecify.annotations.Nullable;

/**
 * The current state of a record that exists in the ledger: it is neither deleted nor expired.
 *
 * @param value the record's value; null if it was erased
 * @param version the version that a conditional write must expect: the sequence number of the record's entry, or of its
 *     erasure
 */
public record StoredRecord(byte @Nullable [] value, long version) {
    /**
     * Creates a record whose version is the later of its entry and its erasure.
     *
     * @param erasure the sequence number of the value's erasure, or -1 if it was not erased
     */
    public static StoredRecord of(byte @Nullable [] value, long sequence, long erasure) {
        return new StoredRecord(value, Math.max(sequence, erasure));
    }
}
