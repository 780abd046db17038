package io.blockdb.base;

import java.nio.charset.StandardCharsets;
import java.util.Arrays;
import org.jspecify.annotations.Nullable;

/**
 * The name of a table: 1 to 255 bytes of UTF-8 without control characters (LEDGER.md, section Entry). Names that begin
 * with {@code _} are reserved for system tables. Instances are immutable, and ordered by their unsigned UTF-8 bytes.
 *
 * <p>The engine stores all tables in one index. An <i>index key</i> consists of the table's name, a zero byte, which no
 * name can contain, and the user's key. Index keys therefore sort by table, and then by key.
 */
public final class TableName implements Comparable<TableName> {
    /** The maximum length of a table name, in bytes of UTF-8. */
    public static final int MAX_LENGTH = 255;

    /**
     * A one-element cache for {@link #of}, because requests and proposals name the same table repeatedly. A race is
     * harmless, because instances are immutable.
     */
    private static @Nullable TableName lastParsed;

    /** The write-once table {@code default}, which is used if a caller names no table. */
    public static final TableName DEFAULT = of("default");

    /** The name of the system table that stores password hashes and token digests. */
    private static final String CREDENTIALS = "_credentials";

    /**
     * The name of the system table that stores the prepared writes of cross-shard transactions, which may never commit.
     */
    private static final String PARTS = "_parts";

    private final String name;
    /** The name in UTF-8, followed by a zero byte: the prefix of all of this table's index keys. */
    private final byte[] indexPrefix;

    private TableName(String name, byte[] utf8) {
        this.name = name;
        this.indexPrefix = Arrays.copyOf(utf8, utf8.length + 1);
    }

    /**
     * Returns the table name for a string. This does not create a table.
     *
     * @throws IllegalArgumentException if the name is empty, exceeds 255 bytes of UTF-8, or contains control characters
     *     or lone surrogates
     */
    public static TableName of(String name) {
        TableName known = lastParsed;
        if (known == null || !known.name.equals(name)) {
            known = checked(name);
            lastParsed = known;
        }
        return known;
    }

    private static TableName checked(String name) {
        byte[] utf8 = name.getBytes(StandardCharsets.UTF_8);
        // Detect lone surrogates by a round trip: the encoder replaces them with a question mark.
        if (!new String(utf8, StandardCharsets.UTF_8).equals(name)) {
            throw new IllegalArgumentException("table name is not valid Unicode: it has a lone surrogate");
        }
        if (utf8.length == 0 || utf8.length > MAX_LENGTH) {
            throw new IllegalArgumentException(
                    "table name must have 1 to " + MAX_LENGTH + " bytes, but has " + utf8.length);
        }
        for (int i = 0; i < name.length(); i++) {
            if (Character.isISOControl(name.charAt(i))) {
                throw new IllegalArgumentException("table name has the control character U+%04X at position %s"
                        .formatted((int) name.charAt(i), i));
            }
        }
        return new TableName(name, utf8);
    }

    /**
     * Returns the table of the index key in {@code indexKey[offset, offset + length)}.
     *
     * @throws IllegalArgumentException if the index key contains no zero byte
     */
    public static TableName ofIndexKey(byte[] indexKey, int offset, int length) {
        int end = offset;
        while (end < offset + length && indexKey[end] != 0) {
            end++;
        }
        if (end == offset + length) {
            throw new IllegalArgumentException("an index key without a table");
        }
        return of(new String(indexKey, offset, end - offset, StandardCharsets.UTF_8));
    }

    /**
     * Returns whether this names a system table, which clients cannot write to. Such names begin with an underscore.
     */
    public boolean isSystem() {
        return indexPrefix[0] == '_';
    }

    /**
     * Returns whether this table's values are withheld from all readers, which is the case for {@code _credentials} and
     * {@code _parts}. Those values are copied only to backups and cluster members.
     */
    public boolean isWithheld() {
        return isSystem() && (name.equals(CREDENTIALS) || name.equals(PARTS));
    }

    /** Returns the length of the name, in bytes of UTF-8. */
    public int utf8Length() {
        return indexPrefix.length - 1;
    }

    /** Copies the name's UTF-8 bytes to {@code target} at {@code offset}. */
    public void copyUtf8To(byte[] target, int offset) {
        System.arraycopy(indexPrefix, 0, target, offset, indexPrefix.length - 1);
    }

    /** Returns whether {@code array[offset, offset + length)} equals the name's UTF-8 bytes. */
    public boolean isUtf8(byte[] array, int offset, int length) {
        return length == utf8Length() && Arrays.equals(indexPrefix, 0, length, array, offset, offset + length);
    }

    /** Returns the length in bytes of the prefix of this table's index keys: the name and the zero byte. */
    public int indexPrefixLength() {
        return indexPrefix.length;
    }

    /** Returns whether {@code indexKey[offset, offset + length)} is an index key of this table. */
    public boolean isPrefixOf(byte[] indexKey, int offset, int length) {
        return length >= indexPrefix.length
                && Arrays.equals(indexPrefix, 0, indexPrefix.length, indexKey, offset, offset + indexPrefix.length);
    }

    /** Returns the index key for a key of this table: the name, a zero byte, and the key. */
    public byte[] indexKey(byte[] key) {
        return indexKey(key, 0, key.length);
    }

    /**
     * Returns the index key for the key in {@code key[offset, offset + length)}: the name, a zero byte, and the key.
     */
    public byte[] indexKey(byte[] key, int offset, int length) {
        byte[] indexKey = Arrays.copyOf(indexPrefix, indexPrefix.length + length);
        System.arraycopy(key, offset, indexKey, indexPrefix.length, length);
        return indexKey;
    }

    /**
     * Returns an exclusive upper bound for this table's index keys, in a new array. It sorts after all of them, and
     * before those of any later table.
     */
    public byte[] indexKeyBehindAll() {
        byte[] upperBound = indexPrefix.clone();
        upperBound[upperBound.length - 1] = 1;
        return upperBound;
    }

    @Override
    public int compareTo(TableName other) {
        return Arrays.compareUnsigned(indexPrefix, other.indexPrefix);
    }

    @Override
    public boolean equals(Object other) {
        return other instanceof TableName table && table.name.equals(name);
    }

    @Override
    public int hashCode() {
        return name.hashCode();
    }

    @Override
    public String toString() {
        return name;
    }
}
