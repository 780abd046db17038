package io.blockdb.client;

import io.blockdb.base.TableName;
import java.util.Arrays;
import java.util.HexFormat;

/**
 * Identifies a record by its table and its key. Two instances are equal if their tables and bytes are equal.
 *
 * <p>The byte array is not copied, and must not be modified.
 *
 * @param table the name of the table: 1 to 255 bytes of UTF-8 without control characters
 * @param bytes the key: 1 to 64,000 bytes
 */
public record Key(String table, byte[] bytes) {
    /** The name of the table that is used if a key is created without one. */
    public static final String DEFAULT_TABLE = "default";

    /** The maximum length of a key, in bytes. */
    public static final int LENGTH_MAX = 64_000;

    /**
     * Validates the table's name and the key's length.
     *
     * @throws IllegalArgumentException if the name is invalid, or the key is empty or too long
     */
    public Key {
        TableName.of(table);
        if (bytes.length == 0 || bytes.length > LENGTH_MAX) {
            throw new IllegalArgumentException("a key has 1 to " + LENGTH_MAX + " bytes, not " + bytes.length);
        }
    }

    /** Returns a key in the table {@code default}, from a string encoded as UTF-8. */
    public static Key of(String key) {
        return new Key(DEFAULT_TABLE, StrictText.utf8(key));
    }

    /** Returns a key in the given table, from a string encoded as UTF-8. */
    public static Key of(String table, String key) {
        return new Key(table, StrictText.utf8(key));
    }

    /** Returns a binary key in the table {@code default}. */
    public static Key of(byte[] key) {
        return new Key(DEFAULT_TABLE, key);
    }

    /**
     * Returns the key's bytes decoded as UTF-8, without the table's name.
     *
     * @throws IllegalStateException if the bytes are not valid UTF-8
     */
    public String text() {
        return StrictText.text(bytes, "the key");
    }

    @Override
    public boolean equals(Object other) {
        return other instanceof Key key && key.table.equals(table) && Arrays.equals(key.bytes, bytes);
    }

    @Override
    public int hashCode() {
        return 31 * table.hashCode() + Arrays.hashCode(bytes);
    }

    @Override
    public String toString() {
        try {
            return table + "/" + text();
        } catch (IllegalStateException notText) {
            return table + "/0x" + HexFormat.of().formatHex(bytes);
        }
    }

    TableName tableName() {
        return TableName.of(table);
    }
}
