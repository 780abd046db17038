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
 * The frame indexes of a ledger's segments. That of the last segment stays in memory, and the others are cached. One
 * that is not in memory is read from its file, or begins empty and fills as the segment is walked.
 *
 * <p>A file only says where a search starts. The frame there must pass its checksum, and must have the segment's nonce
 * and the height and sequence that the file names. Otherwise the index is discarded, and the search starts at the first
 * frame. So a wrong file costs time, and changes no answer. A packed segment has a table of its own, and needs no
 * index.
 *
 * <p>Only {@link #storeSome} and {@link #storeKnown} change files. A reader never calls them.
 *
 * <p>Threading: any thread, but one at a time stores. An index that is in memory is used without a lock.
 */
public final class FrameIndexes {
    private static final Logger LOG = LoggerFactory.getLogger(FrameIndexes.class);

    /** A walk over this many intervals is as quick as reading a file, so nothing is stored for less. */
    private static final int FRAMES_MIN = 8;

    /** While the last segment grows, its file is written again after this many new frames: 16 MiB or more. */
    private static final int FRAMES_BETWEEN_WRITES = 256;

    /** Frames that are further apart may have others between them that the index lacks. */
    private static final int GAP_MAX = 4 * FrameIndex.INTERVAL;

    private final FileSystem fileSystem;
    private final Path directory;
    private final SegmentPool pool;

    /** By the number of the segment. */
    private final Cache<Long, Cached> cache;

    /** The index of the last segment, which is never evicted; null until it is first used. */
    private volatile @Nullable Cached ofLast;

    /** The index whose gaps are being filled, or null. After an eviction, that work would begin again. */
    private volatile @Nullable Cached beingCompleted;

    /** The sealed segments whose files are missing or wrong, and {@link FrameIndexFile#LAST} if that file is wrong. */
    private final NavigableSet<Long> unstored = new ConcurrentSkipListSet<>();

    /** Whether {@link #unstored} has the segments that had no file at the open. Used by the thread that stores. */
    private boolean listed;

    /** The offset in the last segment from which a frame is worth adding to its index. Used by the committer. */
    private long nextIndexed;

    private static final class Cached {
        final long segment;
        final FrameIndex index;

        /** The file that its first frames came from, as in {@link #unstored}; null if all came from the segment. */
        final @Nullable Long source;

        /** The bytes that the cache is charged for it. An index that outgrows them is put again. */
        volatile long charged;

        /** Whether the index is known to have no gaps. Appends keep it so. */
        volatile boolean complete;

        /** How many of its frames a file has. */
        volatile int storedFrames;

        Cached(long segment, List<Start> frames, @Nullable Long source) {
            this.segment = segment;
            this.index = new FrameIndex(frames);
            this.source = source;
            this.storedFrames = source == null ? 0 : frames.size();
        }
    }

    /** @param cachedMax the most indexes in memory, including that of the last segment; at least 2 */
    FrameIndexes(FileSystem fileSystem, Path directory, SegmentPool pool, int cachedMax) {
        this.fileSystem = fileSystem;
        this.directory = directory;
        this.pool = pool;
        this.cache = pool.caches.newCacheOfEntries(cachedMax - 1);
    }

    // ---- Reading

    /**
     * The index of the reader's segment, for {@link SegmentReader#find} with the same height and sequence. The frame at
     * which that search starts is known to be right.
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

    /** Adds a block that was read from a segment. */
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
        Cached last = ofLast;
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

    /** Returns the index that counts: another thread may have added one for the same segment. */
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
        // An index grows as its segment is read. The margin lets it grow a while before it is put again.
        kept.charged = kept.index.memoryBytes() * 5 / 4;
        Cached before = ofLast;
        boolean replacesLast = before != null && before.segment == kept.segment;
        if (kept.segment < pool.last() && !replacesLast) {
            cache.put(kept.segment, kept, kept.charged);
            return;
        }
        ofLast = kept;
        if (before != null && !replacesLast) {
            cache.put(before.segment, before, before.charged);
        }
    }

    // ---- Appending

    /** Takes a new last segment. Only the committer calls it. */
    void begun(SegmentFormat.Header header) {
        Cached empty = new Cached(header.fileNumber(), List.of(header.firstFrame()), null);
        empty.complete = true;
        add(empty);
        nextIndexed = 0;
        if (header.fileNumber() > 1) {
            unstored.add(header.fileNumber() - 1);
        }
    }

    /** Takes a block of the last segment. Only the committer calls it. */
    void appended(SegmentFormat.Header segment, BlockHeader block, BlockPlace place) {
        if (place.offset() >= nextIndexed) {
            cached(segment).index.note(block.height(), block.firstSequence(), place.offset());
            nextIndexed = place.offset() + FrameIndex.INTERVAL;
        }
    }

    // ---- Storing

    /**
     * Writes the files that are missing or wrong, the newest first. Ends after one sealed segment that had to be read.
     *
     * @param syncedBlocks no file names a later block, because a crash may put another one in its place
     * @param reserve number of bytes to keep free
     * @return the length of that segment's file; 0 if nothing is left to do
     * @throws DiskFullException if a file is due, and no more than the reserve is free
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

    /** Like {@link #storeSome}, for a close: writes what the memory has, and reads no frame. */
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

    /** Number of files that are known to be missing or wrong. */
    public long unstored() {
        return unstored.size();
    }

    /** Returns the length of the segment's file, or 0 if it is too short to get an index. */
    private long storeSealed(long number, long reserve) throws IOException {
        long size = fileSystem.size(directory.resolve(SegmentFormat.fileName(number)));
        if (size < FRAMES_MIN * FrameIndex.INTERVAL) {
            file(number).delete();
            unstored.remove(number);
            return 0;
        }
        checkRoom(reserve);
        try {
            SegmentFormat.Header header = pool.header(number);
            long end = pool.header(number + 1).firstHeight();
            write(number, header, completed(header, end).index.below(end));
        } catch (CorruptionException e) {
            // Another attempt would fail too. A file that exists stays, because the damage may be all that is wrong.
            LOG.warn("a damaged segment gets no frame index. Run 'verify': {}", e.getMessage());
        }
        unstored.remove(number);
        return size;
    }

    /** @param inBackground whether gaps are filled, and the file waits for more new frames */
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
            cached(header).complete = true; // Another attempt would fail too.
            return;
        }
        List<Start> frames = cached.index.below(syncedBlocks);
        if (frames.size() - cached.storedFrames >= (inBackground ? FRAMES_BETWEEN_WRITES : FRAMES_MIN)) {
            checkRoom(reserve);
            write(FrameIndexFile.LAST, header, frames);
            cached.storedFrames = frames.size();
        }
    }

    /** The index of a segment without gaps below a height. Reads past the system's cache, which has better uses. */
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

    /** Returns false if the index was discarded on the way. */
    private boolean fillGaps(SegmentReader reader, FrameIndex index, long end) throws IOException {
        List<Start> frames = index.below(end);
        for (int i = 0; i < frames.size(); i++) {
            Start from = frames.get(i);
            Start next = i + 1 < frames.size() ? frames.get(i + 1) : new Start(end, 0, Long.MAX_VALUE);
            if (next.offset() - from.offset() > GAP_MAX && next.height() - from.height() > 1) {
                // The walk includes the next frame, so one that a wrong file names is found before it is relied on.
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

    private void checkRoom(long reserve) throws IOException {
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
