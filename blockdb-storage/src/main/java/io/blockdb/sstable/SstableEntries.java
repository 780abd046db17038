package io.blockdb.sstable;

import io.blockdb.base.CorruptionException;
import io.blockdb.base.EntryCursor;
import io.blockdb.base.TableName;

/**
 * Creates exceptions, with file and offset, for entries whose key or value is invalid although their page is
 * well-formed. Only the code that interprets an entry can detect that, and it has just a cursor, not the file.
 */
public final class SstableEntries {
    private SstableEntries() {}

    /**
     * Creates the exception for a cursor's current entry, with its file and the offset of its page.
     *
     * @param at any cursor of the index. For an entry of a memtable, the file is given as {@code memory}
     */
    public static CorruptionException corrupt(EntryCursor at, String reason) {
        String described = "entry of sequence " + at.sequence() + ": " + reason;
        return at.source() instanceof SstableCursor source
                ? source.corrupt(described)
                : new CorruptionException("memory", 0, 0, described);
    }

    /** Parses the table name from a cursor's current key, which must be a full index key. */
    public static TableName table(EntryCursor at) throws CorruptionException {
        try {
            return table(at.keyArray(), at.keyOffset(), at.keyLength());
        } catch (IllegalArgumentException e) {
            throw corrupt(at, String.valueOf(e.getMessage()));
        }
    }

    /**
     * Parses the table name from an index key that an {@link SstableSink} has received. The file and the page offset
     * are for the error message.
     */
    public static TableName table(byte[] indexKey, String file, long pageOffset) throws CorruptionException {
        try {
            return table(indexKey, 0, indexKey.length);
        } catch (IllegalArgumentException e) {
            throw new CorruptionException(file, pageOffset, 0, String.valueOf(e.getMessage()), e);
        }
    }

    private static TableName table(byte[] indexKey, int offset, int length) {
        TableName table = TableName.ofIndexKey(indexKey, offset, length);
        if (!table.isPrefixOf(indexKey, offset, length)) {
            throw new IllegalArgumentException("the table name in an index key is not UTF-8");
        }
        return table;
    }
}
