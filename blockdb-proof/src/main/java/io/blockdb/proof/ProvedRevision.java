package io.blockdb.proof;

import org.jspecify.annotations.Nullable;

/**
 * A revision in the answer of a proof of state.
 *
 * @param key the key
 * @param deletion whether the entry deletes the key; otherwise it puts a value
 * @param value the proved value; null for a deletion, and if the value is withheld or erased
 * @param author the principal that wrote it; empty if unknown
 * @param expiresAt when the entry expires, in microseconds since the Unix epoch; 0 = never
 * @param sequence number of the entry in the ledger
 * @param height number of its block
 */
public record ProvedRevision(
        byte[] key,
        boolean deletion,
        byte @Nullable [] value,
        String author,
        long expiresAt,
        long sequence,
        long height) {

    /** Whether a key with this newest revision exists at a time, in microseconds since the Unix epoch. */
    public boolean existsAt(long time) {
        return !deletion && (expiresAt == 0 || expiresAt > time);
    }
}
