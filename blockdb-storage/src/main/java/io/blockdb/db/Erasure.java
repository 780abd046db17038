package io.blockdb.db;

import io.blockdb.base.KeyText;
import io.blockdb.base.TableName;
import io.blockdb.base.TimeText;
import java.io.IOException;
import java.time.Instant;

/**
 * The record of an erasure, from the system table {@code _erasures}. The key array is not copied, and {@code equals}
 * compares it by identity.
 *
 * @param sequence the sequence of the entry in {@code _erasures}
 * @param erasedSequence the sequence of the entry whose value was erased
 * @param table the table of the erased entry
 * @param key the key of the erased entry
 * @param reason why the value was erased
 * @param author who erased the value, or an empty string
 * @param timestamp when the value was erased, in microseconds since the Unix epoch
 * @param pending whether the value's bytes may still be on disk
 */
public record Erasure(
        long sequence,
        long erasedSequence,
        TableName table,
        byte[] key,
        String reason,
        String author,
        long timestamp,
        boolean pending) {
    /** Returns the {@link #timestamp} as an {@link Instant}. */
    public Instant time() {
        return TimeText.instant(timestamp);
    }

    @Override
    public String toString() {
        return "Erasure[sequence=" + sequence + ", erasedSequence=" + erasedSequence + ", table=" + table + ", key="
                + KeyText.of(key) + ", timestamp=" + time() + ", pending=" + pending + "]";
    }

    /** A callback that receives the erasures listed by {@link BlockDb#erasures}. */
    @FunctionalInterface
    public interface Visitor {
        /** Receives the next erasure. An exception ends the listing. */
        void erasure(Erasure erasure) throws IOException;
    }
}
