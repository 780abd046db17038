package io.blockdb.sstable;

import static io.blockdb.sstable.SstableFormat.FILTER_BLOCKS_PER_CHUNK;
import static io.blockdb.sstable.SstableFormat.FRAME_HEAD_LENGTH;
import static io.blockdb.sstable.SstableFormat.HEADER_LENGTH;
import static io.blockdb.sstable.SstableFormat.KIND_DATA;
import static io.blockdb.sstable.SstableFormat.KIND_FILTER;
import static io.blockdb.sstable.SstableFormat.KIND_INDEX;
import static io.blockdb.sstable.SstableFormat.MAX_KEY_LENGTH;
import static io.blockdb.sstable.SstableFormat.MAX_SEQUENCE;
import static io.blockdb.sstable.SstableFormat.MAX_VALUE_LENGTH;

import io.blockdb.base.ByteReader;
import io.blockdb.base.CorruptionException;
import io.blockdb.codec.Dictionary;
import io.blockdb.io.UncachedFile;
import java.io.IOException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import org.jspecify.annotations.Nullable;

/**
 * Reads a whole SSTable with positional reads, and checks its structure as well as its checksums. It traverses the page
 * tree in post-order, children before their parent. That is the order in which the pages were written, so each frame
 * must begin where the previous one ended. The sink receives decoded values, for which the dictionaries are read from
 * the file and not from a cache.
 *
 * <p>Threading: not thread-safe. An instance verifies one file.
 */
final class SstableVerifier {
    private final String file;
    private final SstableMetadata metadata;
    private final SstableFrameReader frames;
    private final byte[][] filter;
    private final SstableSink sink;
    private final SstableValueReader values;

    /** The file offset at which the next page must begin. */
    private long expectedOffset = HEADER_LENGTH;

    private long entries;
    private long keys;
    private long rawBytes;
    private long smallestSequence = Long.MAX_VALUE;
    private long largestSequence = -1;
    private @Nullable Entry last;

    /**
     * The separator of the last subtree that was verified, or null before the first. All later entries must sort after
     * it.
     */
    private @Nullable Entry bound;

    /** An entry of a page. Only entries of index pages have a child. */
    private record Entry(
            byte[] key,
            long sequence,
            int valueOffset,
            int valueLength,
            @Nullable FrameRef child) {
        boolean isBefore(Entry other) {
            int order = Arrays.compareUnsigned(key, other.key);
            return order < 0 || (order == 0 && sequence > other.sequence);
        }
    }

    private SstableVerifier(ByteSource source, String file, long fileNumber, long size, SstableSink sink)
            throws IOException {
        this.file = file;
        this.sink = sink;
        this.metadata = SstableMetadata.read(source, file, fileNumber, size);
        this.frames = new SstableFrameReader(
                source,
                file,
                metadata.version(),
                fileNumber,
                metadata.properties().offset());
        this.filter = readFilter();
        Map<DictionaryRef, Dictionary> dictionaries = new HashMap<>();
        for (DictionaryRef ref : metadata.dictionaries()) {
            dictionaries.put(ref, frames.readDictionary(ref));
        }
        this.values = new SstableValueReader(file, metadata, ref -> Objects.requireNonNull(dictionaries.get(ref)));
    }

    static SstableSummary verify(UncachedFile file, Path path, long fileNumber, SstableSink sink) throws IOException {
        String name = SstableFormat.displayName(path);
        try (UncachedFile opened = file) {
            sink.opened(opened.isDirect());
            ByteSource source = (position, target, offset, length) -> {
                int count = opened.read(position, target, offset, length);
                if (count < length) {
                    throw new CorruptionException(
                            name, position, length, "the file ends after " + count + " of these bytes");
                }
            };
            SstableVerifier verifier = new SstableVerifier(source, name, fileNumber, opened.size(), sink);
            verifier.verify();
            return verifier.metadata.summary();
        }
    }

    private byte[][] readFilter() throws IOException {
        byte[][] chunks = new byte[BloomFilter.chunks(metadata.filterBlocks())][];
        for (int i = 0; i < chunks.length; i++) {
            chunks[i] = frames.read(KIND_FILTER, metadata.filterChunk(i));
        }
        return chunks;
    }

    private void verify() throws IOException {
        verifyPage(metadata.root(), metadata.height(), null);
        SstableSummary summary = metadata.summary();
        expect("entries", summary.entries(), entries);
        expect("keys", metadata.keys(), keys);
        expect("raw bytes", metadata.rawBytes(), rawBytes);
        expect("smallest sequence", summary.smallestSequence(), smallestSequence);
        expect("largest sequence", summary.largestSequence(), largestSequence);
        if (last == null || !Arrays.equals(summary.largestKey(), last.key)) {
            throw corrupt(metadata.properties(), "the largest key is not the last entry's");
        }
    }

    private void expect(String what, long stated, long counted) throws CorruptionException {
        if (stated != counted) {
            throw corrupt(metadata.properties(), what + ": expected " + stated + ", found " + counted);
        }
    }

    /** Verifies a page and all pages below it. No entry may be after {@code separator}. */
    private void verifyPage(FrameRef page, int height, @Nullable Entry separator) throws IOException {
        byte[] raw = frames.read(height == 0 ? KIND_DATA : KIND_INDEX, page);
        List<Entry> found = decode(page, raw, height > 0);
        for (Entry entry : found) {
            if (height == 0) {
                verifyEntry(page, entry);
                values.read(page.offset(), raw, entry.valueOffset, entry.valueLength);
                sink.entry(page.offset(), entry.key, entry.sequence, values.array(), values.offset(), values.length());
            } else {
                verifyChild(page, height, entry);
            }
        }
        if (page.offset() != expectedOffset) {
            throw corrupt(page, "expected the page at offset " + expectedOffset);
        }
        expectedOffset = page.end();
        Entry end = found.get(found.size() - 1);
        if (separator != null && separator.isBefore(end)) {
            throw corrupt(page, "the last entry is after the page's separator");
        }
    }

    private void verifyChild(FrameRef page, int height, Entry entry) throws IOException {
        FrameRef child = entry.child;
        // A child must lie before its parent, so that corruption cannot cause an endless loop.
        if (child == null || child.offset() < HEADER_LENGTH || child.end() > page.offset()) {
            throw corrupt(page, "points to a page at " + child);
        }
        verifyPage(child, height - 1, entry);
        bound = entry;
    }

    private void verifyEntry(FrameRef page, Entry entry) throws CorruptionException {
        Entry before = last;
        if (before == null) {
            if (!Arrays.equals(metadata.summary().smallestKey(), entry.key)) {
                throw corrupt(metadata.properties(), "the smallest key is not the first entry's");
            }
        } else if (!before.isBefore(entry)) {
            throw corrupt(page, "entry of sequence " + entry.sequence + " is out of order");
        }
        if (bound != null && !bound.isBefore(entry)) {
            throw corrupt(
                    page, "entry of sequence " + entry.sequence + " is not after the separator of the previous page");
        }
        if (before == null || !Arrays.equals(before.key, entry.key)) {
            keys++;
            long hash = BloomFilter.hash(entry.key, 0, entry.key.length);
            int block = BloomFilter.block(hash, metadata.filterBlocks());
            if (!BloomFilter.mayContain(filter[block / FILTER_BLOCKS_PER_CHUNK], block, hash)) {
                throw corrupt(page, "the filter does not contain the key of sequence " + entry.sequence);
            }
        }
        entries++;
        rawBytes += entry.key.length + (long) entry.valueLength;
        smallestSequence = Math.min(smallestSequence, entry.sequence);
        largestSequence = Math.max(largestSequence, entry.sequence);
        last = entry;
    }

    /** Decodes all entries of a page, and checks their bounds and the restart points. */
    private List<Entry> decode(FrameRef page, byte[] raw, boolean isIndex) throws CorruptionException {
        if (raw.length < 8) {
            throw corrupt(page, "page of " + raw.length + " bytes");
        }
        int restartCount = new ByteReader(file, page.offset(), raw, raw.length - 4, 4).i32();
        if (restartCount < 1 || restartCount > (raw.length - 4) / 5) {
            throw corrupt(page, restartCount + " restarts in a page of " + raw.length + " bytes");
        }
        int entriesEnd = raw.length - 4 - 4 * restartCount;
        ByteReader restarts = new ByteReader(file, page.offset(), raw, entriesEnd, 4 * restartCount);
        // The stored bytes may be compressed, so exceptions report the offset in the decompressed page, added to the
        // file offset of the frame's content.
        ByteReader in = new ByteReader(file, page.offset() + FRAME_HEAD_LENGTH, raw, 0, entriesEnd);
        List<Entry> found = new ArrayList<>();
        byte[] key = new byte[0];
        int nextRestart = restarts.i32();
        while (in.remaining() > 0) {
            boolean atRestart = in.position() == nextRestart;
            if (atRestart) {
                nextRestart = restarts.remaining() > 0 ? restarts.i32() : -1;
            }
            int begin = in.position();
            int shared = in.varint(atRestart ? 0 : key.length, "shared key length");
            int unshared = in.varint(MAX_KEY_LENGTH - shared, "key length");
            int valueLength = in.varint(MAX_VALUE_LENGTH, "value length");
            long sequence = in.varint();
            if (sequence > MAX_SEQUENCE) {
                throw in.corrupt(0, "sequence " + sequence + " is over the limit of " + MAX_SEQUENCE);
            }
            // Reject varints that are padded with zeros, because the page cursor accepts only a limited number of bytes
            // for each.
            if (in.position() - begin
                    != bytesOf(shared) + bytesOf(unshared) + bytesOf(valueLength) + bytesOf(sequence)) {
                throw in.corrupt(0, "a number of the entry of sequence " + sequence + " is not in its shortest form");
            }
            byte[] previous = key;
            key = Arrays.copyOf(key, shared + unshared);
            System.arraycopy(raw, in.skip(unshared), key, shared, unshared);
            if (!atRestart && (found.isEmpty() || shared < commonLength(previous, key))) {
                throw in.corrupt(
                        0, "an entry shares fewer bytes with the previous one than it could, but is not at a restart");
            }
            FrameRef child = isIndex ? pointer(in, valueLength) : null;
            int valueOffset = isIndex ? 0 : in.skip(valueLength);
            found.add(new Entry(key, sequence, valueOffset, valueLength, child));
        }
        if (nextRestart != -1 || found.isEmpty()) {
            throw corrupt(page, "restart " + nextRestart + " is not at an entry");
        }
        return found;
    }

    private FrameRef pointer(ByteReader in, int valueLength) throws CorruptionException {
        int begin = in.position();
        FrameRef child = new FrameRef(in.varint(), in.varint(Integer.MAX_VALUE, "frame length"));
        if (in.position() - begin != valueLength || valueLength != bytesOf(child.offset()) + bytesOf(child.length())) {
            throw in.corrupt(0, "pointer of " + (in.position() - begin) + " bytes, expected " + valueLength);
        }
        return child;
    }

    /** Returns the length in bytes of the shortest varint for a non-negative number. */
    private static int bytesOf(long number) {
        return (Long.SIZE - 1 - Long.numberOfLeadingZeros(number | 1)) / 7 + 1;
    }

    private static int commonLength(byte[] a, byte[] b) {
        int mismatch = Arrays.mismatch(a, b);
        return mismatch < 0 ? a.length : mismatch;
    }

    private CorruptionException corrupt(FrameRef frame, String reason) {
        return new CorruptionException(file, frame.offset(), frame.length(), reason);
    }
}
