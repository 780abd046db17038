package io.blockdb.sstable;

import static io.blockdb.sstable.SstableFormat.KIND_DATA;
import static io.blockdb.sstable.SstableFormat.KIND_FILTER;
import static io.blockdb.sstable.SstableFormat.KIND_INDEX;
import static io.blockdb.sstable.SstableFormat.KIND_PROPERTIES;
import static io.blockdb.sstable.SstableFormat.MAX_KEY_LENGTH;
import static io.blockdb.sstable.SstableFormat.MAX_SEQUENCE;
import static io.blockdb.sstable.SstableFormat.MAX_VALUE_LENGTH;

import io.blockdb.base.ByteWriter;
import io.blockdb.base.CorruptionException;
import io.blockdb.base.EntryCursor;
import io.blockdb.io.FileSystem;
import io.blockdb.io.WritableFile;
import java.io.Closeable;
import java.io.IOException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * Writes an SSTable from sorted entries, and builds its tree of index pages bottom-up. Apart from a write buffer, it
 * needs memory for one page per tree level, and 8 bytes per distinct key for the Bloom filter.
 *
 * <ol>
 *   <li>A data page is ended only when the next entry does not fit, because that entry's key is needed to compute the
 *       separator between the two pages.
 *   <li>The separator is added to the lowest index page. When an index page is full, its own separator is added to the
 *       level above.
 *   <li>{@link #finish} ends the open pages from the lowest level up. The single page at the top is the root. It then
 *       writes the Bloom filter, any dictionaries, the properties and the footer, and syncs the file
 *       ({@link IncrementalSyncFile}).
 * </ol>
 *
 * <p>With a {@link SstableCoder} it writes version 2, in which small values are coded and hexadecimal keys packed.
 *
 * <p>If the writer was not finished, {@link #close} deletes the file. After an {@link IOException} only {@link #close}
 * may be called.
 *
 * <p>Threading: not thread-safe.
 */
public final class SstableWriter implements Closeable {
    /**
     * Minimum number of children of an index page, so that the tree gets narrower towards the root even with long
     * separators.
     */
    private static final int LEAST_CHILDREN = 4;

    /**
     * The target size of data pages with coded values or packed keys, if the options allow more. Longer ones would not
     * compress better, and a get that misses the page cache unpacks all entries of its page.
     */
    private static final int DENSE_PAGE_SIZE = 4096;

    private final FileSystem fileSystem;
    private final Path path;
    private final long fileNumber;
    private final SstableOptions options;
    private final WritableFile file;
    private final SstableFrameWriter frames;

    /** The coder of a file of version 2; null for version 1. */
    private final @Nullable SstableCoder coder;

    private final SstableValueWriter values = new SstableValueWriter();

    /** The target size of the open data page in bytes. */
    private int dataPageSize;

    private final PageBuilder data;
    /**
     * The open index pages. Element i collects the separators of the pages at height i, where the data pages have
     * height 0.
     */
    private final List<PageBuilder> index = new ArrayList<>();

    /** The location of the data or index page that was written last. */
    private FrameRef lastPage = new FrameRef(0, 0);

    private final BloomFilter.Builder filter = new BloomFilter.Builder();
    private final ByteWriter pointer = new ByteWriter(16);

    private byte @Nullable [] smallestKey;
    private long entries;
    private long rawBytes;
    private long smallestSequence = Long.MAX_VALUE;
    private long largestSequence = -1;

    private boolean finished;
    private boolean closed;

    /**
     * Creates a file of version 1, which must not exist.
     *
     * @param fileNumber at least 1, never used before in this database
     */
    public SstableWriter(FileSystem fileSystem, Path path, long fileNumber, SstableOptions options) throws IOException {
        this(fileSystem, path, fileNumber, options, null);
    }

    /**
     * Creates the file, which must not exist.
     *
     * @param fileNumber at least 1, never used before in this database
     * @param coder the coder of the flush or compaction, for version 2; null for version 1
     */
    public SstableWriter(
            FileSystem fileSystem, Path path, long fileNumber, SstableOptions options, @Nullable SstableCoder coder)
            throws IOException {
        if (fileNumber < 1) {
            throw new IllegalArgumentException("file number must be at least 1, but is " + fileNumber);
        }
        this.fileSystem = fileSystem;
        this.path = path;
        this.fileNumber = fileNumber;
        this.options = options;
        this.coder = coder;
        this.dataPageSize = options.pageSize();
        this.data = new PageBuilder(options.pageSize(), options.restartInterval());
        this.file = new IncrementalSyncFile(fileSystem.create(path));
        this.frames = new SstableFrameWriter(file, fileNumber);
    }

    /**
     * Adds an entry. Its key must be greater than the previous one, or equal with a lower sequence number. The arrays
     * are copied.
     *
     * @throws IllegalArgumentException if the entry is out of order, or a length or the sequence out of range
     */
    public void add(
            byte[] key, int keyOffset, int keyLength, long sequence, byte[] value, int valueOffset, int valueLength)
            throws IOException {
        requireOpen();
        ByteWriter stored = coder == null
                ? null
                : store(coder, key, keyOffset, keyLength, sequence, value, valueOffset, valueLength);
        if (stored == null) {
            addStored(key, keyOffset, keyLength, sequence, value, valueOffset, valueLength);
        } else {
            addStored(key, keyOffset, keyLength, sequence, stored.array(), 0, stored.size());
        }
    }

    /** Returns the stored form of a value in version 2, or null if that is the value itself. */
    private @Nullable ByteWriter store(
            SstableCoder with,
            byte[] key,
            int keyOffset,
            int keyLength,
            long sequence,
            byte[] value,
            int offset,
            int length)
            throws IOException {
        DictionarySelector.Choice choice = with.code(key, keyOffset, keyLength, value, offset, length);
        if (choice == null || !values.accepts(choice.id(), rawBytes)) {
            return values.escaped(value, offset, length);
        }
        shortenDataPage();
        return values.coded(
                choice.id(),
                () -> choice.encoder().dictionary().toBytes(),
                sequence,
                with.coded(),
                0,
                with.codedLength());
    }

    private void shortenDataPage() {
        dataPageSize = Math.min(dataPageSize, DENSE_PAGE_SIZE);
    }

    private void addStored(
            byte[] key, int keyOffset, int keyLength, long sequence, byte[] value, int valueOffset, int valueLength)
            throws IOException {
        requireLimits(keyLength, sequence, valueLength);
        int shared = 0;
        boolean newKey = true;
        if (entries == 0) {
            smallestKey = Arrays.copyOfRange(key, keyOffset, keyOffset + keyLength);
            frames.append(SstableMetadata.header(version(), fileNumber));
        } else {
            shared = mismatch(key, keyOffset, keyLength);
            newKey = shared >= 0;
            shared = newKey ? shared : keyLength;
            requireOrder(key, keyOffset, keyLength, shared, newKey, sequence);
            if (data.fill() + data.growth(keyLength, shared, valueLength) > dataPageSize) {
                endDataPage(key, keyOffset, newKey ? shared : -1);
            }
        }
        if (newKey) {
            filter.add(BloomFilter.hash(key, keyOffset, keyLength));
        }
        data.add(key, keyOffset, keyLength, shared, sequence, value, valueOffset, valueLength);
        entries++;
        rawBytes += keyLength + (long) valueLength;
        smallestSequence = Math.min(smallestSequence, sequence);
        largestSequence = Math.max(largestSequence, sequence);
    }

    private int version() {
        return coder == null ? SstableFormat.OLDEST_VERSION : SstableFormat.CODED_VERSION;
    }

    /** Number of entries added so far. */
    public long entries() {
        return entries;
    }

    /**
     * Adds the current entry of a cursor over other SSTables. The cursor must return full index keys. A coded
     * value keeps its bits, if this file takes its dictionary.
     *
     * @throws CorruptionException if {@link #add} rejects the entry, for example because two of those SSTables contain
     *     it
     */
    public void copy(EntryCursor at) throws IOException {
        try {
            if (at.source() instanceof SstableCursor source) {
                if (copyCoded(source)) {
                    return;
                }
                source.readValue();
            }
            add(
                    at.keyArray(),
                    at.keyOffset(),
                    at.keyLength(),
                    at.sequence(),
                    at.valueArray(),
                    at.valueOffset(),
                    at.valueLength());
        } catch (IllegalArgumentException e) {
            throw SstableEntries.corrupt(at, String.valueOf(e.getMessage()));
        }
    }

    /** Adds a cursor's entry without decoding its value. Returns false, and adds nothing, if that is not possible. */
    private boolean copyCoded(SstableCursor source) throws IOException {
        DictionaryRef dictionary = coder == null ? null : source.codedWith();
        if (dictionary == null || !values.accepts(dictionary.id(), rawBytes)) {
            return false;
        }
        requireOpen();
        shortenDataPage();
        SstablePageCursor entry = source.storedEntry();
        long sequence = entry.sequence();
        ByteWriter stored = values.coded(
                dictionary.id(),
                () -> source.file().dictionary(dictionary).toBytes(),
                sequence,
                entry.bytes(),
                entry.valueAt() + 1,
                entry.valueLength() - 1);
        addStored(entry.key(), 0, entry.keyLength(), sequence, stored.array(), 0, stored.size());
        return true;
    }

    private static void requireLimits(int keyLength, long sequence, int valueLength) {
        if (keyLength > MAX_KEY_LENGTH || valueLength > MAX_VALUE_LENGTH) {
            throw new IllegalArgumentException("index key of " + keyLength + " bytes, index value of " + valueLength
                    + " bytes: the limits are " + MAX_KEY_LENGTH + " and " + MAX_VALUE_LENGTH);
        }
        if (sequence < 0 || sequence > MAX_SEQUENCE) {
            throw new IllegalArgumentException("sequence " + sequence + " is not between 0 and " + MAX_SEQUENCE);
        }
    }

    /** Returns the length of the common prefix of a key and the previous key, or -1 if they are equal. */
    private int mismatch(byte[] key, int keyOffset, int keyLength) {
        return Arrays.mismatch(data.lastKey(), 0, data.lastKeyLength(), key, keyOffset, keyOffset + keyLength);
    }

    private void requireOrder(byte[] key, int keyOffset, int keyLength, int shared, boolean newKey, long sequence) {
        boolean ordered;
        if (newKey) {
            ordered = shared == data.lastKeyLength()
                    || (shared < keyLength && (data.lastKey()[shared] & 0xff) < (key[keyOffset + shared] & 0xff));
        } else {
            ordered = sequence < data.lastSequence();
        }
        if (!ordered) {
            throw new IllegalArgumentException("entry " + entries + " of " + SstableFormat.displayName(path)
                    + " is out of order: sequence " + sequence + " after " + data.lastSequence()
                    + (newKey ? ", with a smaller key" : " of the same key"));
        }
    }

    /**
     * Approximate size of the file if it were finished now. Data that is not compressed yet counts with its full size,
     * and dictionaries do not count.
     */
    public long fileSizeEstimate() {
        long open = data.fill();
        for (PageBuilder level : index) {
            open += level.fill();
        }
        return frames.offset() + open + filter.estimatedLength(options.filterBitsPerKey());
    }

    /**
     * Writes the current data page, and adds its separator to the index.
     *
     * @param shared the length of the common prefix of the page's last key and the next key; -1 if they are equal
     */
    private void endDataPage(byte[] nextKey, int nextKeyOffset, int shared) throws IOException {
        writePage(KIND_DATA, data);
        FrameRef page = lastPage;
        int length = data.lastKeyLength();
        if (shared < 0 || shared == length) {
            // The next key equals the page's last key or has it as a prefix, so there is no shorter separator.
            addSeparator(0, data.lastKey(), length, shared < 0 ? data.lastSequence() : 0, page);
            return;
        }
        addShortened(data.lastKey(), length, nextKey[nextKeyOffset + shared] & 0xff, shared, page);
    }

    /**
     * Adds the shortest separator between a page's last key and the next key. It is a prefix of the last key, with its
     * final byte incremented. That byte is the first in which the keys differ, if they differ there by more than one,
     * and otherwise the next byte that is not 0xff.
     *
     * @param nextByte the first differing byte of the next key; 0x100 if there is no next key
     * @param shared the length of the keys' common prefix
     */
    private void addShortened(byte[] last, int length, int nextByte, int shared, FrameRef page) throws IOException {
        int raised = shared;
        if (raised < length && (last[raised] & 0xff) + 1 >= nextByte) {
            raised++;
            while (raised < length && last[raised] == (byte) 0xff) {
                raised++;
            }
        }
        if (raised >= length) {
            addSeparator(0, last, length, 0, page);
            return;
        }
        byte[] separator = Arrays.copyOf(last, raised + 1);
        separator[raised]++;
        addSeparator(0, separator, raised + 1, 0, page);
    }

    private void addSeparator(int level, byte[] key, int length, long sequence, FrameRef page) throws IOException {
        if (level == index.size()) {
            index.add(new PageBuilder(options.pageSize(), options.restartInterval()));
        }
        PageBuilder builder = index.get(level);
        int shared =
                builder.isEmpty() ? 0 : Arrays.mismatch(builder.lastKey(), 0, builder.lastKeyLength(), key, 0, length);
        pointer.clear();
        pointer.varint(page.offset()).varint(page.length());
        builder.add(key, 0, length, shared < 0 ? length : shared, sequence, pointer.array(), 0, pointer.size());
        if (builder.fill() >= options.pageSize() && builder.entries() >= LEAST_CHILDREN) {
            endIndexPage(level);
        }
    }

    private void endIndexPage(int level) throws IOException {
        PageBuilder builder = index.get(level);
        writePage(KIND_INDEX, builder);
        addSeparator(level + 1, builder.lastKey(), builder.lastKeyLength(), builder.lastSequence(), lastPage);
    }

    private void writePage(int kind, PageBuilder builder) throws IOException {
        ByteWriter raw = builder.finish();
        if (kind == KIND_DATA && coder != null && options.compress()) {
            lastPage = frames.appendDataPage(raw.array(), raw.size(), builder.prefixLength(), coder);
            dataPageSize = options.pageSize();
            if (frames.isLastPagePacked()) {
                shortenDataPage();
            }
        } else {
            lastPage = frames.appendFrame(kind, raw.array(), raw.size(), options.compress());
        }
        builder.reset();
    }

    /**
     * Completes, syncs and closes the file. The caller must sync the directory to make its name durable.
     *
     * @throws IllegalStateException if there is no entry
     */
    public SstableSummary finish() throws IOException {
        requireOpen();
        byte[] smallest = smallestKey;
        if (smallest == null) {
            throw new IllegalStateException(path + ": an SSTable has at least one entry");
        }
        byte[] largest = Arrays.copyOf(data.lastKey(), data.lastKeyLength());
        writePage(KIND_DATA, data);
        int height = 0;
        if (!index.isEmpty()) {
            addShortened(largest, largest.length, 0x100, 0, lastPage);
            height = endIndex();
        }
        FrameRef root = lastPage;
        long filterOffset = frames.offset();
        for (byte[] chunk : filter.build(options.filterBitsPerKey())) {
            frames.appendFrame(KIND_FILTER, chunk, chunk.length, false);
        }
        SstableMetadata metadata = new SstableMetadata(
                version(),
                new SstableSummary(fileNumber, 0, entries, smallest, largest, smallestSequence, largestSequence),
                filter.keys(),
                rawBytes,
                root,
                height,
                filterOffset,
                BloomFilter.blocks(filter.keys(), options.filterBitsPerKey()),
                values.appendDictionaries(frames),
                new FrameRef(0, 0));
        ByteWriter properties = metadata.encode();
        FrameRef at = frames.appendFrame(KIND_PROPERTIES, properties.array(), properties.size(), false);
        frames.append(SstableMetadata.footer(version(), fileNumber, at));
        frames.flush();
        file.sync();
        file.close();
        finished = true;
        return new SstableSummary(
                fileNumber, frames.offset(), entries, smallest, largest, smallestSequence, largestSequence);
    }

    /**
     * Ends the open index pages from the lowest level up, until a level has only a single page. That page is the root,
     * and the last page written. Returns the root's height.
     */
    private int endIndex() throws IOException {
        int level = 0;
        while (level + 1 < index.size() || index.get(level).entries() > 1) {
            if (!index.get(level).isEmpty()) {
                endIndexPage(level);
            }
            level++;
        }
        return level;
    }

    private void requireOpen() {
        if (finished || closed) {
            throw new IllegalStateException(path + " is finished or closed");
        }
    }

    /** Deletes the file, unless {@link #finish} has completed it. Idempotent. */
    @Override
    public void close() throws IOException {
        if (finished || closed) {
            return;
        }
        closed = true;
        try {
            file.close();
        } finally {
            fileSystem.delete(path);
        }
    }
}
