package io.blockdb.sstable;

import static io.blockdb.sstable.SstableFormat.VALUE_CODED;
import static io.blockdb.sstable.SstableFormat.VALUE_ESCAPED;

import io.blockdb.base.CorruptionException;
import io.blockdb.codec.Dictionary;
import java.io.IOException;
import org.jspecify.annotations.Nullable;

/**
 * Turns the stored values of one SSTable into index values ({@link SstableFormat}). A plain value stays in its page.
 * Coded values are decoded one behind the other into an array, which is replaced when it is full. So a result stays
 * valid after the next call, as it would in a cached page.
 *
 * <p>Threading: not thread-safe.
 */
final class SstableValueReader {
    /** The length of the first array for decoded values. Each further one is twice as long, up to the maximum. */
    private static final int DECODED_LENGTH_MIN = 320;

    private static final int DECODED_LENGTH_MAX = 8 << 10;

    private static final byte[] NO_BYTES = {};

    /** Provides the dictionaries of a file. */
    @FunctionalInterface
    interface Dictionaries {
        Dictionary dictionary(DictionaryRef ref) throws IOException;
    }

    private final String file;
    private final SstableMetadata metadata;
    private final Dictionaries dictionaries;

    /** The dictionary that was used last, and its number. The reader holds no other, so that it pins little memory. */
    private @Nullable Dictionary dictionary;

    private int dictionaryNumber;

    private byte[] decoded = NO_BYTES;
    private int decodedEnd;

    private byte[] array = NO_BYTES;
    private int offset;
    private int length;

    SstableValueReader(String file, SstableMetadata metadata, Dictionaries dictionaries) {
        this.file = file;
        this.metadata = metadata;
        this.dictionaries = dictionaries;
    }

    /** Returns whether a stored value begins with a marker. Otherwise it is the index value itself. */
    static boolean isMarked(SstableMetadata metadata, byte[] page, int at, int storedLength) {
        return storedLength > 0 && page[at] < 0 && metadata.version() >= SstableFormat.CODED_VERSION;
    }

    /**
     * Returns the dictionary with which a stored value is coded, or null if it is plain.
     *
     * @param pageOffset the file offset of the value's page, for error messages
     */
    @Nullable
    DictionaryRef codedWith(long pageOffset, byte[] page, int at, int storedLength) throws CorruptionException {
        return isMarked(metadata, page, at, storedLength) && (page[at] & 0xff) != VALUE_ESCAPED
                ? ref(pageOffset, (page[at] & 0xff) - VALUE_CODED)
                : null;
    }

    private DictionaryRef ref(long pageOffset, int number) throws CorruptionException {
        int count = metadata.dictionaries().size();
        if (number >= count) {
            throw new CorruptionException(
                    file, pageOffset, 0, "a value names dictionary " + number + ", but the file has " + count);
        }
        return metadata.dictionaries().get(number);
    }

    /**
     * Reads the stored value at an offset of a data page. {@link #array}, {@link #offset} and {@link #length} then
     * locate the index value.
     *
     * @param pageOffset the file offset of the page, for error messages
     */
    void read(long pageOffset, byte[] page, int at, int storedLength) throws IOException {
        if (!isMarked(metadata, page, at, storedLength)) {
            locate(page, at, storedLength);
        } else if ((page[at] & 0xff) == VALUE_ESCAPED) {
            locate(page, at + 1, storedLength - 1);
        } else {
            int number = (page[at] & 0xff) - VALUE_CODED;
            if (dictionary == null || number != dictionaryNumber) {
                dictionary = dictionaries.dictionary(ref(pageOffset, number));
                dictionaryNumber = number;
            }
            try {
                decode(dictionary, page, at + 1, at + storedLength);
            } catch (CorruptionException e) {
                throw new CorruptionException(file, pageOffset, 0, e.reason(), e);
            }
        }
    }

    private void decode(Dictionary with, byte[] page, int from, int end) throws CorruptionException {
        int valueEnd;
        while ((valueEnd = with.decode(page, from, end, decoded, decodedEnd)) < 0) {
            decoded = new byte[Math.max(DECODED_LENGTH_MIN, Math.min(2 * decoded.length, DECODED_LENGTH_MAX))];
            decodedEnd = 0;
        }
        locate(decoded, decodedEnd, valueEnd - decodedEnd);
        decodedEnd = valueEnd;
    }

    @SuppressWarnings("ReferenceEquality") // Tests whether the buffer was replaced.
    private void locate(byte[] newArray, int newOffset, int newLength) {
        if (array != newArray) {
            array = newArray; // Mostly unchanged in a scan, which then avoids the garbage collector's write barrier.
        }
        offset = newOffset;
        length = newLength;
    }

    byte[] array() {
        return array;
    }

    int offset() {
        return offset;
    }

    int length() {
        return length;
    }
}
