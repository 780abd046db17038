package io.blockdb.sstable;

import io.blockdb.base.ByteReader;
import io.blockdb.base.ByteWriter;
import io.blockdb.base.CorruptionException;
import io.blockdb.base.TableName;
import java.nio.ByteBuffer;
import java.security.MessageDigest;
import java.security.NoSuchAlgorithmException;

/**
 * Identifies a dictionary by its content. Each SSTable has its own copy of the dictionaries that it uses, and equal ids
 * let the copies share one decoder in memory, and merge in a compaction. The digest is cryptographic, because clients
 * choose the values from which a dictionary is trained.
 *
 * @param table the table on whose values the dictionary was trained. It codes no others
 * @param digestHigh the first 8 bytes of the SHA-256 of the dictionary's stored form
 * @param digestLow the next 8 bytes
 * @param permille the stored size of that table's values when the dictionary was new, in thousandths of their length
 */
record DictionaryId(TableName table, long digestHigh, long digestLow, int permille) {
    static DictionaryId of(TableName table, byte[] dictionary, int permille) {
        try {
            ByteBuffer digest =
                    ByteBuffer.wrap(MessageDigest.getInstance("SHA-256").digest(dictionary));
            return new DictionaryId(table, digest.getLong(), digest.getLong(), permille);
        } catch (NoSuchAlgorithmException e) {
            throw new AssertionError("every JDK has SHA-256", e);
        }
    }

    static DictionaryId decode(ByteReader in) throws CorruptionException {
        long offset = in.fileOffset();
        String name = in.text();
        try {
            return new DictionaryId(TableName.of(name), in.i64(), in.i64(), in.u16());
        } catch (IllegalArgumentException e) {
            throw in.corrupt(in.fileOffset() - offset, "the table of a dictionary is invalid: " + e.getMessage());
        }
    }

    void encode(ByteWriter out) {
        out.text(table.toString()).i64(digestHigh).i64(digestLow).u16(permille);
    }

    @Override
    public boolean equals(Object other) {
        return other instanceof DictionaryId id
                && digestHigh == id.digestHigh
                && digestLow == id.digestLow
                && permille == id.permille
                && table.equals(id.table);
    }

    @Override
    public int hashCode() {
        return (int) digestLow;
    }
}
