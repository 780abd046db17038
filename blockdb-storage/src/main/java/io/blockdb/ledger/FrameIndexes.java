package io.blockdb.ledger;

import io.blockdb.base.BlockPlace;
import io.blockdb.base.CorruptionException;
import io.blockdb.io.FileSystem;
import io.blockdb.memory.Cache;
import io.blockdb.proof.BlockHeader;
import io.blockdb.segments.FrameIndex;
import io.blockdb.segments.FrameIndex.Start;
import io.blockdb.segments.FrameIndexFile;
import io.blockdb.segments.SegmentFile;
import java.io.IOException;
import java.nio.file.Path;
import java.util.List;
import java.util.NavigableSet;
import java.util.Set;
import java.util.concurrent.ConcurrentSkipListSet;
import java.util.stream.Collectors;
import java.util.stream.LongStream;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Loads, caches and stores the sparse indexes ({@link FrameIndex}) that locate blocks within a ledger's segments. The
 * last segment's index stays in memory, and the others are cached. On a cache miss, an index is loaded from its file,
 * or starts empty and is filled as the segment is read.
 *
 * <p>An index file is only a hint of where to start a search. The frame at that offset must pass its checksum, and must
 * have the segment's nonce and the height and sequence that the file states. Otherwise the index is discarded, and the
 * search starts at the first frame. So a wrong file costs time, but changes no result. A compressed segment has its own
 * chunk table, and needs no index.
 *
 * <p>Only {@link #storeSome} and {@link #storeKnown} modify files. A read-only database never calls them.
 *
 * <p>Threading: thread-safe, but only one thread at a time may store indexes. Using an index that is in memory takes no
 * lock.
 */
public final class FrameIndexes {
    private static final Logger LOG = LoggerFactory.getLogger(FrameIndexes.class);

    /**
     * The minimum number of index entries that is worth writing to a file. With fewer entries, scanning the segment is
     * as fast as reading the file.
     */
    private static final int FRAMES_MIN = 8;

    /**
     * The number of new index entries after which the last segment's index file is rewritten. They cover at least 16
     * MiB of the segment.
     */
    private static final int FRAMES_BETWEEN_WRITES = 256;

    /**
     * Adjacent index entries that are more than this many bytes apart leave a gap. The segment is scanned to fill such
     * gaps before the background task stores the index.
     */
    private static final int GAP_MAX = 4 * FrameIndex.INTERVAL;

    private final FileSystem fileSystem;
    private final Path directory;
    private final SegmentPool pool;

    /** The cached indexes of sealed segments, by segment number. */
    private final Cache<Long, Cached> cache;

    /** The index of the last segment, which is never evicted; null until it is first used. */
    private volatile @Nullable Cached lastSegmentIndex;

    /**
     * The index whose gaps are being filled, or null. This reference keeps it in memory, because an eviction from the
     * cache would restart that work.
     */
    private volatile @Nullable Cached beingCompleted;

    /**
     * The numbers of the sealed segments whose index files are missing or wrong. Also contains
     * {@link FrameIndexFile#LAST} if the last segment's index file is wrong.
     */
    private final NavigableSet<Long> unstored = new ConcurrentSkipListSet<>();

    /**
     * Whether the index directory has been listed, to add the segments without an index file to {@link #unstored}.
     * Confined to the thread that stores indexes.
     */
    private boolean listed;

    /**
     * The next appended frame that begins at or after this offset of the last segment gets an index entry. Confined to
     * the committer.
     */
    private long nextIndexed;

    private static final class Cached {
        final long segment;
        final FrameIndex index;

        /**
         * The index file from which this index was loaded: a segment number or {@link FrameIndexFile#LAST}. Null if all
         * entries come from the segment itself, and so need no validation.
         */
        final @Nullable Long source;

        /**
         * The number of bytes charged to the cache for this index. An index that outgrows them is inserted again with a
         * higher charge.
         */
        volatile long charged;

        /** Whether the index is known to have no gaps. Appending to the segment creates none. */
        volatile boolean complete;

        /** The number of this index's entries that its index file already contains. */
        volatile int storedFrames;

        Cached(long segment, List<Start> frames, @Nullable Long source) {
            this.segment = segment;
            this.index = new FrameIndex(frames);
            this.source = source;
            this.storedFrames = source == null ? 0 : frames.size();
        }
    }

    /**
     * Creates an empty cache of frame indexes for the segments in {@code directory}.
     *
     * @param cachedMax the maximum number of indexes in memory, including the last segment's; at least 2
     */
    FrameIndexes(FileSystem fileSystem, Path directory, SegmentPool pool, int cachedMax) {
        this.fileSystem = fileSystem;
        this.directory = directory;
        this.pool = pool;
        this.cache = pool.caches.newCacheOfEntries(cachedMax - 1);
    }

    // ---- Reading

    /**
     * Returns the frame index to pass to {@link SegmentReader#find} with the same height and sequence, one of which is
     * {@link Long#MAX_VALUE}. If the index was loaded from a file, first validates the frame at which that search
     * starts, and discards the index if the frame is wrong.
     */
    FrameIndex checked(SegmentReader reader, long height, long sequence) throws IOException {
        SegmentFile file = reader.segment().file();
        Start chunk = height == Long.MAX_VALUE ? file.chunkAtSequence(sequence) : file.chunkAtHeight(height);
        if (chunk != null) {
            return new FrameIndex(List.of(chunk));
        }
        SegmentFormat.Header header = reader.segment().header();
        Cached cached = cached(header);
        Long source = cached.source;
        if (source == null) {
            return cached.index;
        }
        Start start = SegmentReader.startOf(cached.index, height, sequence);
        if (reader.hasFrame(start)) {
            return cached.index;
        }
        LOG.warn(
                "{} has no frame {}, so its frame index is discarded",
                reader.segment().name(),
                start);
        Cached empty = new Cached(header.fileNumber(), List.of(header.firstFrame()), null);
        replace(cached, empty);
        unstored.add(source);
        return empty.index;
    }

    /** Adds a block that was just read at {@code offset} to its segment's index, unless an indexed frame is nearby. */
    void note(Segment segment, BlockHeader block, long offset) {
        cached(segment.header()).index.note(block.height(), block.firstSequence(), offset);
    }

    private Cached cached(SegmentFormat.Header header) {
        Cached cached = inMemory(header.fileNumber());
        if (cached == null) {
            return add(load(header));
        }
        if (cached.index.memoryBytes() > cached.charged) {
            replace(cached, cached);
        }
        return cached;
    }

    private @Nullable Cached inMemory(long number) {
        Cached last = lastSegmentIndex;
        if (last != null && last.segment == number) {
            return last;
        }
        Cached pinned = beingCompleted;
        return pinned != null && pinned.segment == number ? pinned : cache.get(number);
    }

    private Cached load(SegmentFormat.Header header) {
        for (long number : new long[] {header.fileNumber(), FrameIndexFile.LAST}) {
            FrameIndexFile file = file(number);
            try {
                FrameIndexFile.Content content = file.read(false);
                if (content != null && content.segment() == header.fileNumber()) {
                    file.checkOwner(content, header.nonce(), header.firstFrame());
                    return new Cached(header.fileNumber(), content.frames(), number);
                }
            } catch (IOException e) {
                LOG.warn("a frame index cannot be used, so its segment is read instead: {}", e.toString());
                unstored.add(number);
            }
        }
        return new Cached(header.fileNumber(), List.of(header.firstFrame()), null);
    }

    /**
     * Adds an index to the cache and returns it. If another thread has already added one for the same segment, returns
     * that index instead.
     */
    private synchronized Cached add(Cached fresh) {
        Cached known = inMemory(fresh.segment);
        if (known != null) {
            return known;
        }
        keep(fresh);
        return fresh;
    }

    private synchronized void replace(Cached old, Cached fresh) {
        if (old.equals(inMemory(old.segment))) {
            if (old.equals(beingCompleted)) {
                beingCompleted = fresh;
            }
            keep(fresh);
        }
    }

    private synchronized void keep(Cached kept) {
        // An index grows as its segment is read. Charging 25% extra avoids reinserting it after every new entry.
        kept.charged = kept.index.memoryBytes() * 5 / 4;
        Cached before = lastSegmentIndex;
        boolean replacesLast = before != null && before.segment == kept.segment;
        if (kept.segment < pool.last() && !replacesLast) {
            cache.put(kept.segment, kept, kept.charged);
            return;
        }
        lastSegmentIndex = kept;
        if (before != null && !replacesLast) {
            cache.put(before.segment, before, before.charged);
        }
    }

    // ---- Appending

    /**
     * Creates the index of a newly created last segment, and queues the previous segment's index for storing. Only the
     * committer calls this.
     */
    void begun(SegmentFormat.Header header) {
        Cached empty = new Cached(header.fileNumber(), List.of(header.firstFrame()), null);
        empty.complete = true;
        add(empty);
        nextIndexed = 0;
        if (header.fileNumber() > 1) {
            unstored.add(header.fileNumber() - 1);
        }
    }

    /**
     * Adds a newly appended block to the last segment's index, unless an indexed frame is nearby. Only the committer
     * calls this.
     */
    void appended(SegmentFormat.Header segment, BlockHeader block, BlockPlace place) {
        if (place.offset() >= nextIndexed) {
            cached(segment).index.note(block.height(), block.firstSequence(), place.offset());
            nextIndexed = place.offset() + FrameIndex.INTERVAL;
        }
    }

    // ---- Storing

    /**
     * Writes the index files that are missing or wrong, newest first. Returns after the first sealed segment that had
     * to be read to complete its index, so that the caller can pace the work.
     *
     * @param syncedBlocks the number of synced blocks. Later blocks are left out, because after a crash other blocks
     *     may take their offsets
     * @param reserve the number of bytes to keep free
     * @return the file length in bytes of the segment that was read, or 0 if no work remains
     * @throws DiskFullException if a file must be written, but no more than the reserve is free
     */
    public long storeSome(long syncedBlocks, long reserve) throws IOException {
        long last = pool.last();
        if (!listed && last > 1) {
            Set<Long> stored =
                    FrameIndexFile.segments(fileSystem, directory).boxed().collect(Collectors.toSet());
            LongStream.range(1, last).filter(number -> !stored.contains(number)).forEach(unstored::add);
        }
        listed = true;
        storeLast(syncedBlocks, reserve, true);
        for (long number : unstored.subSet(1L, true, Math.max(1, last), false).descendingSet()) {
            boolean inMemory = isComplete(number);
            long size = storeSealed(number, reserve);
            if (size > 0 && !inMemory) {
                return size;
            }
        }
        return 0;
    }

    /**
     * Writes the pending index files whose content is already in memory, without reading any frame. Called when the
     * database closes. The parameters are those of {@link #storeSome}.
     */
    public void storeKnown(long syncedBlocks, long reserve) throws IOException {
        for (long number : unstored.headSet(pool.last())) {
            if (isComplete(number)) {
                storeSealed(number, reserve);
            }
        }
        storeLast(syncedBlocks, reserve, false);
    }

    private boolean isComplete(long number) {
        Cached cached = inMemory(number);
        return cached != null && cached.complete;
    }

    /** Returns the number of index files that are known to be missing or wrong. */
    public long unstored() {
        return unstored.size();
    }

    /**
     * Writes the index file of a sealed segment. Returns the length of the segment file in bytes, or 0 if the segment
     * is too short to need an index.
     */
    private long storeSealed(long number, long reserve) throws IOException {
        long size = fileSystem.size(directory.resolve(SegmentFormat.fileName(number)));
        if (size < FRAMES_MIN * FrameIndex.INTERVAL) {
            file(number).delete();
            unstored.remove(number);
            return 0;
        }
        checkFreeSpace(reserve);
        try {
            SegmentFormat.Header header = pool.header(number);
            long end = pool.header(number + 1).firstHeight();
            write(number, header, completed(header, end).index.below(end));
        } catch (CorruptionException e) {
            // A retry would fail too. An existing index file is kept, because only the segment may be wrong.
            LOG.warn("a damaged segment gets no frame index. Run 'verify': {}", e.getMessage());
        }
        unstored.remove(number);
        return size;
    }

    /**
     * Writes the index file of the last segment, if the index has enough new entries.
     *
     * @param inBackground true in the background task, which first fills the index's gaps, and requires
     *     {@link #FRAMES_BETWEEN_WRITES} new entries. False when the database closes, which requires only
     *     {@link #FRAMES_MIN}
     */
    private void storeLast(long syncedBlocks, long reserve, boolean inBackground) throws IOException {
        if (unstored.contains(FrameIndexFile.LAST)) {
            file(FrameIndexFile.LAST).delete();
            unstored.remove(FrameIndexFile.LAST);
        }
        long last = pool.last();
        if (last == 0 || (!inBackground && inMemory(last) == null)) {
            return;
        }
        SegmentFormat.Header header = pool.header(last);
        Cached cached;
        try {
            cached = inBackground ? completed(header, syncedBlocks) : cached(header);
        } catch (CorruptionException e) {
            LOG.warn("the last segment is damaged, so its frame index has gaps. Run 'verify': {}", e.getMessage());
            cached(header).complete = true; // Prevents a retry, which would fail too.
            return;
        }
        List<Start> frames = cached.index.below(syncedBlocks);
        if (frames.size() - cached.storedFrames >= (inBackground ? FRAMES_BETWEEN_WRITES : FRAMES_MIN)) {
            checkFreeSpace(reserve);
            write(FrameIndexFile.LAST, header, frames);
            cached.storedFrames = frames.size();
        }
    }

    /**
     * Returns a segment's index after filling its gaps below height {@code end}. Bypasses the page cache, so as not to
     * evict more useful data.
     */
    private Cached completed(SegmentFormat.Header header, long end) throws IOException {
        Cached cached = cached(header);
        while (!cached.complete) {
            beingCompleted = cached;
            try (Segment segment = pool.openUncached(header.fileNumber())) {
                cached.complete = segment.file().isPacked()
                        || fillGaps(new SegmentReader(segment, SegmentReader.WINDOW), cached.index, end);
            } finally {
                beingCompleted = null;
            }
            cached = cached.complete ? cached : cached(header);
        }
        return cached;
    }

    /**
     * Scans the frames between index entries that are too far apart, up to height {@code end}, to add entries for them.
     * Returns false if the index turned out to be wrong and was discarded.
     */
    private boolean fillGaps(SegmentReader reader, FrameIndex index, long end) throws IOException {
        List<Start> frames = index.below(end);
        for (int i = 0; i < frames.size(); i++) {
            Start from = frames.get(i);
            Start next = i + 1 < frames.size() ? frames.get(i + 1) : new Start(end, 0, Long.MAX_VALUE);
            if (next.offset() - from.offset() > GAP_MAX && next.height() - from.height() > 1) {
                // Also validate the entry after the gap, because a wrong index file may have supplied it.
                long through = Math.min(next.height(), end - 1);
                if (checked(reader, through, Long.MAX_VALUE) != index
                        || checked(reader, next.height() - 1, Long.MAX_VALUE) != index) {
                    return false;
                }
                reader.find(index, next.height() - 1, Long.MAX_VALUE);
            }
        }
        return true;
    }

    private void checkFreeSpace(long reserve) throws IOException {
        Path index = directory.resolveSibling("index");
        long usable = fileSystem.usableSpace(index);
        if (usable <= reserve) {
            throw new DiskFullException(index.toString(), usable, reserve);
        }
    }

    private void write(long number, SegmentFormat.Header header, List<Start> frames) throws IOException {
        file(number).write(new FrameIndexFile.Content(header.fileNumber(), header.nonce(), frames));
    }

    private FrameIndexFile file(long number) {
        return new FrameIndexFile(fileSystem, directory, number);
    }
}
