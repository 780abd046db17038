package io.blockdb.db;

import io.blockdb.base.RecordText;
import io.blockdb.base.TableName;
import io.blockdb.base.TimeText;
import java.time.Instant;
import java.util.regex.Pattern;

/**
 * A legal hold. Until it is released, no value under the keys that it covers can be erased, whether the value was
 * written before or after the hold. The prefix array is not copied, and {@code equals} compares it by identity.
 *
 * @param name the hold's name, unique among the active holds
 * @param table the table that the hold covers
 * @param prefix the prefix of the keys that the hold covers; empty for all keys
 * @param reason why the hold was placed
 * @param author who placed the hold, or an empty string
 * @param timestamp when the hold was placed, in microseconds since the Unix epoch
 * @param sequence the sequence of the hold's entry in {@code _holds}; with shards, in the ledger of shard 0
 */
public record Hold(
        String name, TableName table, byte[] prefix, String reason, String author, long timestamp, long sequence) {
    private static final Pattern NAME = Pattern.compile("[A-Za-z0-9_-]{1,64}");

    static void checkName(String name) {
        if (!NAME.matcher(name).matches()) {
            throw new IllegalArgumentException(
                    "the name of a hold must have 1 to 64 letters, digits, - and _, in ASCII");
        }
    }

    /** Returns the {@link #timestamp} as an {@link Instant}. */
    public Instant time() {
        return TimeText.instant(timestamp);
    }

    @Override
    public String toString() {
        return RecordText.of(this);
    }
}
