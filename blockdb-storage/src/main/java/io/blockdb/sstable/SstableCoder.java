package io.blockdb.sstable;

import io.blockdb.base.CorruptionException;
import io.blockdb.base.TableName;
import io.blockdb.codec.Dictionary;
import io.blockdb.codec.DictionaryEncoder;
import io.blockdb.codec.HexKeys;
import java.util.Arrays;
import org.jspecify.annotations.Nullable;

/**
 * Codes the values and packs the pages of one flush or compaction, which may write several SSTables. A checksum would
 * not reveal a fault of an encoder, so every result is decoded and compared with its original. If they differ, or an
 * encoder throws, the original is stored and the failure is counted ({@link IndexCoding#failures}).
 *
 * <p>Threading: not thread-safe.
 */
public final class SstableCoder {
    /** The length of the shortest value that is coded. Tombstones and ledger offsets are shorter. */
    private static final int VALUE_LENGTH_MIN = 24;

    private final IndexCoding coding;
    private final long entries;
    private final IndexCoding.NewestFiles files;

    /** The selector for the table of the last value that could be coded; null before the first. */
    private @Nullable DictionarySelector selector;

    private final byte[] coded = new byte[DictionaryEncoder.OUTPUT_LENGTH];
    private int codedLength;
    private byte[] packed = {};
    private byte[] restored = new byte[Dictionary.VALUE_LENGTH_MAX + Dictionary.SLACK];

    SstableCoder(IndexCoding coding, long entries, IndexCoding.NewestFiles files) {
        this.coding = coding;
        this.entries = entries;
        this.files = files;
    }

    /**
     * Returns whether coding a value has gained enough. LZ4 about halves plain values, but not coded ones.
     */
    static boolean pays(int length, int codedLength) {
        return codedLength < length / 2;
    }

    /**
     * Tries to code the next plain value. Values must be offered in the order of their index keys.
     *
     * @return the dictionary with which the value is now in {@link #coded}, or null if the value is to stay plain
     * @throws IllegalArgumentException if the index key has no valid table name
     */
    DictionarySelector.@Nullable Choice code(
            byte[] key, int keyOffset, int keyLength, byte[] value, int offset, int length) {
        if (length < VALUE_LENGTH_MIN || length > Dictionary.VALUE_LENGTH_MAX) {
            return null;
        }
        if (selector == null || !selector.table().isPrefixOf(key, keyOffset, keyLength)) {
            selector = new DictionarySelector(coding, TableName.ofIndexKey(key, keyOffset, keyLength), entries, files);
        }
        DictionarySelector.Choice choice = selector.offer(value, offset, length);
        return choice != null && code(choice.encoder(), value, offset, length) ? choice : null;
    }

    private boolean code(DictionaryEncoder encoder, byte[] value, int offset, int length) {
        try {
            codedLength = coding.encoders.encode(encoder, value, offset, offset + length, coded);
            if (!pays(length, codedLength)) {
                return false;
            }
            if (encoder.dictionary().decode(coded, 0, codedLength, restored, 0) == length
                    && Arrays.equals(restored, 0, length, value, offset, offset + length)) {
                return true;
            }
            coding.failed("a coded value of the index differs from its original, which is stored instead", null);
        } catch (CorruptionException | RuntimeException e) {
            coding.failed("a value of the index could not be coded, and is stored plain", e);
        }
        return false;
    }

    /** Returns the array that begins with the last coded value. */
    byte[] coded() {
        return coded;
    }

    int codedLength() {
        return codedLength;
    }

    /**
     * Tries to pack a data page with {@link HexKeys}.
     *
     * @param prefixLength the length of the prefix that all its keys share
     * @param lengthMax the length in bytes above which the result is of no use
     * @return the length of the result in {@link #packed}, or -1 if the page is not to be packed
     */
    int pack(byte[] page, int length, int prefixLength, int lengthMax) {
        if (packed.length < length + HexKeys.EXTRA_LENGTH) {
            packed = new byte[length + length / 4 + HexKeys.EXTRA_LENGTH];
        }
        try {
            int packedLength = coding.encoders.pack(page, length, prefixLength, packed);
            if (packedLength < 0 || packedLength > lengthMax) {
                return -1;
            }
            if (restored.length < length) {
                restored = new byte[packed.length];
            }
            HexKeys.unpack(packed, 0, packedLength, restored, length);
            if (Arrays.equals(restored, 0, length, page, 0, length)) {
                return packedLength;
            }
            coding.failed("a packed page of the index differs from its original, which is stored instead", null);
        } catch (CorruptionException | RuntimeException e) {
            coding.failed("a page of the index could not be packed, and is stored without that", e);
        }
        return -1;
    }

    /** Returns the array that begins with the last packed page. */
    byte[] packed() {
        return packed;
    }
}
