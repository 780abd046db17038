package io.blockdb.db;

import io.blockdb.base.RecordText;
import io.blockdb.base.TableName;
import io.blockdb.base.TimeText;
import java.time.Instant;
import java.util.regex.Pattern;

/**
 * A legal hold. While it stands, no value that it covers is erased, whenever that was written. {@code equals} compares
 * the prefix by identity. The array is not copied.
 *
 * @param name its name, which no other standing hold has
 * @param table the table that it covers
 * @param prefix it covers the keys that begin with these bytes; empty for all keys
 * @param reason why it was placed
 * @param author who placed it, or an empty string
 * @param timestamp when it was placed, in microseconds since the Unix epoch
 * @param sequence sequence of its entry in {@code _holds}; with shards, in the first ledger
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

    /** The {@link #timestamp} as an instant. */
    public Instant time() {
        return TimeText.instant(timestamp);
    }

    @Override
    public String toString() {
        return RecordText.of(this);
    }
}
