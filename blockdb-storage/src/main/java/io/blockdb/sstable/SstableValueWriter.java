package io.blockdb.sstable;

import static io.blockdb.sstable.SstableFormat.KIND_DICTIONARY;
import static io.blockdb.sstable.SstableFormat.MAX_DICTIONARIES;
import static io.blockdb.sstable.SstableFormat.VALUE_CODED;
import static io.blockdb.sstable.SstableFormat.VALUE_ESCAPED;

import io.blockdb.base.ByteWriter;
import java.io.IOException;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/**
 * Produces the stored values of one SSTable of version 2 ({@link SstableFormat}), and collects the dictionaries that
 * they need. The file takes a further dictionary only while its dictionaries are a small part of it. A value whose
 * dictionary it does not take is stored plain, and a later compaction codes it again.
 *
 * <p>Threading: not thread-safe.
 */
final class SstableValueWriter {
    /** The entries so far must be this many times as long as the dictionaries, before another one is added. */
    private static final int ENTRY_BYTES_PER_DICTIONARY_BYTE = 8;

    /** A dictionary of the file. */
    private static final class Used {
        final int number;
        final byte[] bytes;
        long largestSequence;

        Used(int number, byte[] bytes) {
            this.number = number;
            this.bytes = bytes;
        }
    }

    private final Map<DictionaryId, Used> used = new LinkedHashMap<>();
    private long dictionaryBytes;
    private final ByteWriter stored = new ByteWriter(1 << 10);

    /**
     * Returns whether the file has a dictionary, or has room for it.
     *
     * @param entryBytes the length of the keys and stored values that the file has so far
     */
    boolean accepts(DictionaryId id, long entryBytes) {
        return used.containsKey(id)
                || (used.size() < MAX_DICTIONARIES && dictionaryBytes * ENTRY_BYTES_PER_DICTIONARY_BYTE <= entryBytes);
    }

    /** Provides the stored form of a dictionary, when the file first needs it. */
    @FunctionalInterface
    interface DictionarySource {
        byte[] bytes() throws IOException;
    }

    /**
     * Returns the stored form of a coded value, which is valid until the next call. The file must {@link #accepts
     * accept} the value's dictionary.
     */
    ByteWriter coded(DictionaryId id, DictionarySource source, long sequence, byte[] bits, int offset, int length)
            throws IOException {
        Used dictionary = used.get(id);
        if (dictionary == null) {
            dictionary = new Used(used.size(), source.bytes());
            used.put(id, dictionary);
            dictionaryBytes += dictionary.bytes.length;
        }
        dictionary.largestSequence = Math.max(dictionary.largestSequence, sequence);
        return marked(VALUE_CODED + dictionary.number, bits, offset, length);
    }

    /** Returns the stored form of a plain value, which is valid until the next call; null if it is the value itself. */
    @Nullable
    ByteWriter escaped(byte[] value, int offset, int length) {
        return length > 0 && value[offset] < 0 ? marked(VALUE_ESCAPED, value, offset, length) : null;
    }

    private ByteWriter marked(int marker, byte[] bytes, int offset, int length) {
        stored.clear();
        return stored.u8(marker).bytes(bytes, offset, length);
    }

    /** Appends the frames of the dictionaries, and returns their list for the properties. */
    List<DictionaryRef> appendDictionaries(SstableFrameWriter frames) throws IOException {
        List<DictionaryRef> refs = new ArrayList<>();
        for (Map.Entry<DictionaryId, Used> entry : used.entrySet()) {
            Used dictionary = entry.getValue();
            FrameRef frame = frames.appendFrame(KIND_DICTIONARY, dictionary.bytes, dictionary.bytes.length, false);
            refs.add(new DictionaryRef(entry.getKey(), dictionary.largestSequence, frame));
        }
        return refs;
    }
}
