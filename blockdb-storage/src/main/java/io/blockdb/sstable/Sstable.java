package io.blockdb.sstable;

import static io.blockdb.sstable.SstableFormat.FILTER_BLOCKS_PER_CHUNK;
import static io.blockdb.sstable.SstableFormat.HEADER_LENGTH;
import static io.blockdb.sstable.SstableFormat.KIND_DATA;
import static io.blockdb.sstable.SstableFormat.KIND_FILTER;
import static io.blockdb.sstable.SstableFormat.KIND_INDEX;
import static io.blockdb.sstable.SstableFormat.MAX_SEQUENCE;

import io.blockdb.base.CorruptionException;
import io.blockdb.base.EntryCursor;
import io.blockdb.base.IndexHit;
import io.blockdb.base.TableName;
import io.blockdb.base.UnsupportedFormatException;
import io.blockdb.codec.Dictionary;
import io.blockdb.io.FileSystem;
import io.blockdb.io.MapPolicy;
import io.blockdb.io.MappedFile;
import io.blockdb.io.UncachedFile;
import java.io.Closeable;
import java.io.IOException;
import java.nio.file.Path;
import java.util.Arrays;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * An open SSTable, for point reads, cursors and verification. All methods except {@link #verify} read through a memory
 * map, unless the {@link MapPolicy} selects positional reads. A page is copied to the heap, verified and decompressed,
 * and is never parsed in mapped memory. A page with a wrong checksum causes a {@link CorruptionException} at every
 * access, and never a missing entry. So does a malformed page with a matching checksum, as far as a read decodes it.
 * Only {@link #verify} checks that the separators and the Bloom filter agree with the entries.
 *
 * <p>Threading: thread-safe without locks, but each cursor is confined to one thread. The owner must close the file
 * only after its last reader has finished, which {@link SstableCache} ensures. A later read throws an
 * {@link IllegalStateException}, unless the page is cached.
 */
public final class Sstable implements Closeable {
    /**
     * After this many sampled keys in a row have passed the Bloom filter, lookups stop probing the filter, because it
     * excludes nothing. They resume when a lookup finds no entry.
     */
    private static final int PASSES_BEFORE_SKIPPING = 32;

    /** One in this many keys is sampled for {@link #passes}, so that threads rarely write to shared memory. */
    private static final int KEYS_PER_SAMPLE = 32;

    /** Per-thread buffers for the pages that a point read needs and the page cache does not admit. */
    private static final ThreadLocal<PageBuffer> BUFFERS = ThreadLocal.withInitial(PageBuffer::new);

    private final String name;
    private final MappedFile map;
    private final PageCache cache;
    private final SstableFrameReader frames;
    private final SstableMetadata metadata;
    /** The root page. It stays in memory outside the page cache, because every read starts there. */
    private final SstablePage root;

    /**
     * Direct references to the Bloom filter's chunks that are cached; null for the others. Only the cache changes this
     * array.
     */
    private final @Nullable SstablePage[] filter;

    /**
     * The number of sampled keys in a row that have passed the Bloom filter. It is only a hint, so races are harmless.
     */
    private int passes;

    private Sstable(Path path, long fileNumber, MappedFile map, PageCache cache) throws IOException {
        this.map = map;
        this.cache = cache;
        this.name = SstableFormat.displayName(path);
        this.metadata = SstableMetadata.read(map::get, name, fileNumber, map.size());
        this.frames = new SstableFrameReader(
                map::get,
                name,
                metadata.version(),
                fileNumber,
                metadata.properties().offset());
        this.root =
                page(kind(metadata.height()), metadata.root(), frames.read(kind(metadata.height()), metadata.root()));
        this.filter = new SstablePage[BloomFilter.chunks(metadata.filterBlocks())];
    }

    /**
     * Opens an SSTable, and reads its header, footer, properties and root page.
     *
     * @param fileNumber the number that the file's header must have
     * @throws CorruptionException if one of those parts is corrupt, the file is truncated, or it has another file
     *     number
     * @throws UnsupportedFormatException if the file has an unsupported version, or is not an SSTable
     */
    public static Sstable open(FileSystem fileSystem, Path path, long fileNumber, PageCache cache) throws IOException {
        return open(fileSystem, path, fileNumber, cache, null);
    }

    /**
     * Opens an SSTable whose reads follow a policy for memory maps.
     *
     * @param maps the policy; null to always read through the memory map, however large the database is
     */
    static Sstable open(FileSystem fileSystem, Path path, long fileNumber, PageCache cache, @Nullable MapPolicy maps)
            throws IOException {
        long size = fileSystem.size(path);
        if (size == 0) {
            // An empty file cannot be mapped.
            throw new CorruptionException(SstableFormat.displayName(path), 0, 0, "the file is empty");
        }
        MappedFile map = MappedFile.open(fileSystem, path, maps);
        boolean opened = false;
        try {
            Sstable table = readMapped(map, () -> new Sstable(path, fileNumber, map, cache));
            opened = true;
            return table;
        } finally {
            if (!opened) {
                map.close();
            }
        }
    }

    @FunctionalInterface
    private interface MappedRead<T> {
        T run() throws IOException;
    }

    /** Runs a read of checksummed bytes, and reports a fault in mapped memory as {@link #load} does. */
    private static <T> T readMapped(MappedFile map, MappedRead<T> read) throws IOException {
        try {
            try {
                return read.run();
            } catch (CorruptionException e) {
                enterRuntime();
                throw e;
            }
        } catch (InternalError e) {
            // JDK 17 reports a fault in mapped memory as an InternalError, which enterRuntime has forced to be thrown
            // by now.
            throw map.damaged(e);
        }
    }

    /** Returns the file's size, entry count, and ranges of keys and sequences. */
    public SstableSummary summary() {
        return metadata.summary();
    }

    public long fileNumber() {
        return metadata.summary().fileNumber();
    }

    /**
     * The newest entry of an index key at or below a sequence number, or null if there is none. Reads at most one data
     * page.
     *
     * @param indexKey table name, zero byte, key
     * @param maxSequence the highest sequence number to return; {@code Long.MAX_VALUE} for the newest entry
     */
    public @Nullable IndexHit get(byte[] indexKey, long maxSequence) throws IOException {
        if (passes < PASSES_BEFORE_SKIPPING && !mayContain(indexKey)) {
            return null;
        }
        long sequence = clamp(maxSequence);
        SstablePage page = root;
        for (int height = metadata.height(); page instanceof IndexPage parent; height--) {
            int child = parent.childFor(indexKey, indexKey.length, sequence);
            page = childIfAdmitted(parent, height, child);
            if (page == null) {
                return getUncached(parent.frameOf(child), height - 1, indexKey, sequence);
            }
        }
        return find(page, indexKey, sequence);
    }

    /**
     * Continues a get from a page at {@code height} (0 for a data page), reading the remaining pages without the page
     * cache.
     */
    @SuppressWarnings("ReferenceEquality") // Tests whether the hit points into this very page.
    private @Nullable IndexHit getUncached(FrameRef frame, int height, byte[] indexKey, long sequence)
            throws IOException {
        SstablePage page = readOnce(kind(height), frame, BUFFERS.get());
        if (height > 0) {
            SstablePageCursor separators = new SstablePageCursor(false);
            separators.reset(page);
            if (!separators.seek(indexKey, indexKey.length, sequence)) {
                separators.last();
            }
            return getUncached(separators.child(), height - 1, indexKey, sequence);
        }
        IndexHit hit = find(page, indexKey, sequence);
        if (hit == null || hit.array() != page.bytes()) {
            return hit; // A decoded value already has its own array.
        }
        byte[] value = Arrays.copyOfRange(hit.array(), hit.offset(), hit.offset() + hit.length());
        return new IndexHit(hit.sequence(), value, 0, value.length);
    }

    private @Nullable IndexHit find(SstablePage page, byte[] indexKey, long sequence) throws IOException {
        SstablePageCursor cursor = new SstablePageCursor(false);
        cursor.reset(page);
        if (!cursor.seek(indexKey, indexKey.length, sequence) || !cursor.isExact()) {
            countPasses(0);
            return null;
        }
        if (!SstableValueReader.isMarked(metadata, cursor.bytes(), cursor.valueAt(), cursor.valueLength())) {
            return new IndexHit(cursor.sequence(), cursor.bytes(), cursor.valueAt(), cursor.valueLength());
        }
        SstableValueReader value = newValueReader();
        value.read(page.offset, cursor.bytes(), cursor.valueAt(), cursor.valueLength());
        return new IndexHit(cursor.sequence(), value.array(), value.offset(), value.length());
    }

    SstableValueReader newValueReader() {
        return new SstableValueReader(name, metadata, this::dictionary);
    }

    List<DictionaryRef> dictionaries() {
        return metadata.dictionaries();
    }

    /** Returns one of the file's {@link #dictionaries}, and reads it unless this or another file has cached it. */
    Dictionary dictionary(DictionaryRef ref) throws IOException {
        Dictionary dictionary = cache.dictionaries().get(ref.id());
        if (dictionary == null) {
            dictionary = readMapped(map, () -> frames.readDictionary(ref));
            cache.dictionaries().put(ref.id(), dictionary, dictionary.memoryBytes());
        }
        return dictionary;
    }

    /**
     * Estimates the fraction of the file's entries before an index key, from 0 to 1. The estimate uses the position of
     * the key's data page, without reading it.
     */
    public double shareBefore(byte[] indexKey) throws IOException {
        if (Arrays.compareUnsigned(indexKey, summary().largestKey()) > 0) {
            return 1;
        }
        SstablePage page = root;
        for (int height = metadata.height(); page instanceof IndexPage parent; height--) {
            int child = parent.childFor(indexKey, indexKey.length, MAX_SEQUENCE);
            if (height == 1) {
                double pages = metadata.filterOffset() - HEADER_LENGTH;
                return (parent.frameOf(child).offset() - HEADER_LENGTH) / pages;
            }
            page = child(parent, height, child);
        }
        return 0; // The root is the only data page.
    }

    /** Probes the Bloom filter for an index key. False means that the file certainly has no entry for it. */
    public boolean mayContain(byte[] indexKey) throws IOException {
        long hash = filterHash(indexKey);
        int block = BloomFilter.block(hash, metadata.filterBlocks());
        boolean passed = BloomFilter.mayContain(filterChunk(block), block, hash);
        if (hash % KEYS_PER_SAMPLE == 0) {
            countPasses(passed ? passes + 1 : 0);
        }
        return passed;
    }

    /** Returns the Bloom filter hash of an index key, which is the same for all SSTables. */
    public static long filterHash(byte[] indexKey) {
        return BloomFilter.hash(indexKey, 0, indexKey.length);
    }

    /**
     * Probes the Bloom filter for many keys, and sets {@code possible[i]} for each key {@code i} that passes. Each step
     * is taken for all keys before the next step, so that their CPU cache misses overlap.
     *
     * @param hashes the {@link #filterHash} of each key
     * @param numbers the positions in {@code hashes} of the keys to test
     */
    public void markPossible(long[] hashes, int[] numbers, boolean[] possible) throws IOException {
        int blocks = metadata.filterBlocks();
        int[] chunkNumbers = new int[numbers.length];
        int[] firstBits = new int[numbers.length];
        for (int i = 0; i < numbers.length; i++) {
            long hash = hashes[numbers[i]];
            int block = BloomFilter.block(hash, blocks);
            chunkNumbers[i] = block / FILTER_BLOCKS_PER_CHUNK;
            firstBits[i] = BloomFilter.firstBits(block, hash);
        }
        byte[][] chunks = cache.bytesOf(filter, chunkNumbers);
        // The CPU cache misses happen in this loop. The fewer instructions it has, the more of them overlap.
        byte[] passed = new byte[numbers.length];
        for (int i = 0; i < numbers.length; i++) {
            passed[i] = (byte) (chunks[i] == null ? 1 : BloomFilter.areSet(chunks[i], firstBits[i]));
        }
        for (int i = 0; i < numbers.length; i++) {
            if (passed[i] != 0) {
                long hash = hashes[numbers[i]];
                int block = BloomFilter.block(hash, blocks);
                possible[numbers[i]] |=
                        BloomFilter.mayContain(chunks[i] == null ? filterChunk(block) : chunks[i], block, hash);
            }
        }
    }

    /**
     * Returns the Bloom filter chunk that contains a filter block. The array is valid until this thread reads another
     * page.
     */
    private byte[] filterChunk(int block) throws IOException {
        int chunk = block / FILTER_BLOCKS_PER_CHUNK;
        SstablePage page = cache.get(filter, chunk);
        if (page == null) {
            page = admit(KIND_FILTER, metadata.filterChunk(chunk), filter, chunk);
        }
        return page != null ? page.bytes() : load(KIND_FILTER, metadata.filterChunk(chunk), BUFFERS.get());
    }

    private void countPasses(int count) {
        if (passes != count) {
            passes = count;
        }
    }

    /** Caps the sequence of a search target at the highest one that an SSTable can contain. */
    static long clamp(long sequence) {
        return Math.min(sequence, MAX_SEQUENCE);
    }

    /**
     * Creates a cursor over all entries, with complete index keys. It is meant for merging and checking, so it does not
     * add pages to the page cache, where they would evict pages that are read more often.
     */
    public EntryCursor cursor() {
        return new SstableCursor(this, null, true);
    }

    /**
     * Creates a cursor like {@link #cursor()} that does not decode values. Only {@link SstableWriter#copy} may read
     * them.
     */
    public EntryCursor cursorForCopying() {
        return new SstableCursor(this, null, false);
    }

    /** Creates a cursor over the entries of one table, with the user's keys, without the table's name. */
    public EntryCursor cursor(TableName table) {
        return new SstableCursor(this, table, true);
    }

    /**
     * Reads every byte of a file, bypassing the page cache, and closes it. Checks every checksum, that there are no
     * gaps between frames, the order, the separators and the counts, and that the Bloom filter contains each key. Holds
     * the whole filter in memory.
     *
     * @param path the file's path, for error messages
     * @param sink receives the entries, including those before any corruption
     * @throws CorruptionException if the file is corrupt or truncated, or has another file number
     * @throws UnsupportedFormatException if the file has an unsupported version, or is not an SSTable
     */
    public static SstableSummary verify(UncachedFile file, Path path, long fileNumber, SstableSink sink)
            throws IOException {
        return SstableVerifier.verify(file, path, fileNumber, sink);
    }

    int height() {
        return metadata.height();
    }

    SstablePage root() {
        return root;
    }

    /**
     * Returns a child of an index page, and adds it to the page cache regardless of the admission policy.
     *
     * @param height the height of the parent above the data pages
     */
    SstablePage child(IndexPage parent, int height, int child) throws IOException {
        SstablePage cached = childIfAdmitted(parent, height, child);
        return cached != null ? cached : cache.put(readChild(parent, height, child), parent.children, child);
    }

    /**
     * Returns a child of an index page through the page cache, or null if the cache neither has the page nor admits it.
     */
    @Nullable
    SstablePage childIfAdmitted(IndexPage parent, int height, int child) throws IOException {
        SstablePage cached = cache.get(parent.children, child);
        if (cached == null) {
            cached = admit(kind(height - 1), parent.frameOf(child), parent.children, child);
        }
        // The cache is keyed by file and offset only, so a corrupt pointer can find a cached page of the wrong kind.
        if (cached != null && (cached instanceof IndexPage) != (height > 1)) {
            throw parent.corrupt("child " + child + " is not a page of height " + (height - 1));
        }
        return cached;
    }

    /** Reads a child of an index page from the file, bypassing the page cache. */
    SstablePage readChild(IndexPage parent, int height, int child) throws IOException {
        return read(kind(height - 1), parent.frameOf(child));
    }

    /**
     * Looks up a page whose shortcut slot is empty, reads it on a miss, and stores it in that slot. Returns null if the
     * page is not cached and the cache does not admit it.
     */
    private @Nullable SstablePage admit(int kind, FrameRef frame, @Nullable SstablePage[] shortcuts, int shortcut)
            throws IOException {
        SstablePage page = cache.get(fileNumber(), frame.offset());
        if (page == null && cache.admits(fileNumber(), frame.offset())) {
            page = read(kind, frame);
        }
        return page == null ? null : cache.put(page, shortcuts, shortcut);
    }

    /**
     * Reads a data or index page for one use, bypassing the page cache. If {@code buffer} is not null, the page is
     * valid only until the next read into that buffer.
     */
    SstablePage readOnce(int kind, FrameRef frame, @Nullable PageBuffer buffer) throws IOException {
        byte[] raw = load(kind, frame, buffer);
        return SstablePage.withoutSamples(
                name, fileNumber(), frame.offset(), raw, buffer == null ? raw.length : buffer.rawLength());
    }

    private SstablePage read(int kind, FrameRef frame) throws IOException {
        return page(kind, frame, load(kind, frame, null));
    }

    private SstablePage page(int kind, FrameRef frame, byte[] raw) throws CorruptionException {
        long number = cache.numberOf(fileNumber());
        if (kind == KIND_FILTER) {
            return SstablePage.ofFilter(number, frame.offset(), raw);
        }
        SstablePage page = SstablePage.ofEntries(name, number, frame.offset(), raw);
        return kind == KIND_INDEX ? new IndexPage(page) : page;
    }

    /**
     * Reads and verifies a frame from the memory map. JDK 17 reports a fault in mapped memory as an
     * {@link InternalError}, but late: at the next return from its runtime to Java code, which may be far up in the
     * caller. Until then the fault shows only as a wrong checksum. So after a wrong checksum, this method forces any
     * pending error to be thrown here.
     */
    private byte[] load(int kind, FrameRef frame, @Nullable PageBuffer buffer) throws IOException {
        try {
            try {
                return frames.read(kind, frame, buffer);
            } catch (CorruptionException e) {
                enterRuntime();
                throw e;
            }
        } catch (InternalError e) {
            // Report a fault in mapped memory as an I/O failure. The error may also arrive while the inner catch block
            // is being entered.
            throw map.damaged(e);
        }
    }

    /**
     * Forces a call into the JVM's runtime, on whose return a pending {@link InternalError} is thrown. Both interpreted
     * and compiled code call the runtime to allocate a nested array of this size.
     */
    private static byte[][] enterRuntime() {
        return new byte[8][8];
    }

    private static int kind(int height) {
        return height == 0 ? KIND_DATA : KIND_INDEX;
    }

    /** Unmaps the file. Its pages stay in the cache until {@link PageCache#evict}. Closing twice is legal. */
    @Override
    public void close() {
        map.close();
    }
}
