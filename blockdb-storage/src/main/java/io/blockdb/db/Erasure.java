package io.blockdb.db;

import io.blockdb.base.KeyText;
import io.blockdb.base.TableName;
import io.blockdb.base.TimeText;
import java.io.IOException;
import java.time.Instant;

/**
 * An erasure, as its entry in {@code _erasures} records it. {@code equals} compares the key array by identity. The
 * array is not copied.
 *
 * @param sequence sequence of the entry in {@code _erasures}
 * @param erasedSequence sequence of the entry whose value was erased
 * @param table table of the erased entry
 * @param key key of the erased entry
 * @param reason why the value was erased
 * @param author who erased it, or an empty string
 * @param timestamp when it was erased, in microseconds since the Unix epoch
 * @param pending whether the bytes of the value may still be on the disk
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
    /** The {@link #timestamp} as an instant. */
    public Instant time() {
        return TimeText.instant(timestamp);
    }

    @Override
    public String toString() {
        return "Erasure[sequence=" + sequence + ", erasedSequence=" + erasedSequence + ", table=" + table + ", key="
                + KeyText.of(key) + ", timestamp=" + time() + ", pending=" + pending + "]";
    }

    /** Receives erasures one by one. */
    @FunctionalInterface
    public interface Visitor {
        /** Receives the next erasure. */
        void erasure(Erasure erasure) throws IOException;
    }
}
