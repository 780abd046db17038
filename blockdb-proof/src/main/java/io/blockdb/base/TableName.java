package io.blockdb.base;

import java.nio.charset.StandardCharsets;
import java.util.Arrays;
import org.jspecify.annotations.Nullable;

/**
 * The name of a table: 1 to 255 bytes of UTF-8 without control characters (LEDGER.md, section Entry). Names that begin
 * with {@code _} belong to system tables. Ordered and compared by bytes, unsigned. Immutable.
 *
 * <p>An index key consists of the name, a zero byte, which no name can contain, and the user's key. So the byte order
 * of index keys is the order by table and then key.
 */
public final class TableName implements Comparable<TableName> {
    /** The longest name, in bytes of UTF-8. */
    public static final int MAX_LENGTH = 255;

    /** Requests and proposals name the same table again and again. A race is harmless, because a name never changes. */
    private static @Nullable TableName last;

    /** The table that is used if a client names none. */
    public static final TableName DEFAULT = of("default");

    /** The table of password hashes and token digests. */
    private static final String CREDENTIALS = "_credentials";

    /** The table of what transactions have prepared, and may never commit. */
    private static final String PARTS = "_parts";

    private final String name;
    /** UTF-8 of the name and a zero byte: the prefix of the table's index keys. */
    private final byte[] indexPrefix;

    private TableName(String name, byte[] utf8) {
        this.name = name;
        this.indexPrefix = Arrays.copyOf(utf8, utf8.length + 1);
    }

    /**
     * Creates a table name.
     *
     * @throws IllegalArgumentException if the name is empty, longer than 255 bytes, has control characters or lone
     *     surrogates
     */
    public static TableName of(String name) {
        TableName known = last;
        if (known == null || !known.name.equals(name)) {
            known = checked(name);
            last = known;
        }
        return known;
    }

    private static TableName checked(String name) {
        byte[] utf8 = name.getBytes(StandardCharsets.UTF_8);
        // The encoder writes a question mark for a lone surrogate.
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
     * Extracts the table from an index key.
     *
     * @throws IllegalArgumentException if it contains no zero byte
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

    /** Whether this is a system table, to which clients cannot write. */
    public boolean isSystem() {
        return indexPrefix[0] == '_';
    }

    /**
     * Whether the values of this table are shown to nobody. They are only copied to backups and to members of the
     * cluster.
     */
    public boolean isWithheld() {
        return isSystem() && (name.equals(CREDENTIALS) || name.equals(PARTS));
    }

    /** Length of the name in bytes of UTF-8. */
    public int utf8Length() {
        return indexPrefix.length - 1;
    }

    /** Copies the name's UTF-8 to {@code target} at {@code offset}. */
    public void copyUtf8To(byte[] target, int offset) {
        System.arraycopy(indexPrefix, 0, target, offset, indexPrefix.length - 1);
    }

    /** Whether {@code array[offset, offset + length)} is the name's UTF-8. */
    public boolean isUtf8(byte[] array, int offset, int length) {
        return length == utf8Length() && Arrays.equals(indexPrefix, 0, length, array, offset, offset + length);
    }

    /** Length of {@link #indexKey}'s prefix: the name and its zero byte. */
    public int indexPrefixLength() {
        return indexPrefix.length;
    }

    /** Whether {@code indexKey[offset, offset + length)} is an index key of this table. */
    public boolean isPrefixOf(byte[] indexKey, int offset, int length) {
        return length >= indexPrefix.length
                && Arrays.equals(indexPrefix, 0, indexPrefix.length, indexKey, offset, offset + indexPrefix.length);
    }

    /** Creates an index key: the name, a zero byte, the key. */
    public byte[] indexKey(byte[] key) {
        return indexKey(key, 0, key.length);
    }

    /** Creates an index key: the name, a zero byte, {@code key[offset, offset + length)}. */
    public byte[] indexKey(byte[] key, int offset, int length) {
        byte[] indexKey = Arrays.copyOf(indexPrefix, indexPrefix.length + length);
        System.arraycopy(key, offset, indexKey, indexPrefix.length, length);
        return indexKey;
    }

    /**
     * Returns a new byte string that is greater than every index key of this table, and less than those of the
     * following tables.
     */
    public byte[] indexKeyBehindAll() {
        byte[] behind = indexPrefix.clone();
        behind[behind.length - 1] = 1;
        return behind;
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
