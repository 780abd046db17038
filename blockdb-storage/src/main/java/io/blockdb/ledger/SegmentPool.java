package io.blockdb.ledger;

import com.google.errorprone.annotations.concurrent.GuardedBy;
import io.blockdb.base.CorruptionException;
import io.blockdb.base.LedgerId;
import io.blockdb.base.LedgerPoint;
import io.blockdb.io.FileSystem;
import io.blockdb.io.MapPolicy;
import io.blockdb.memory.CacheGroup;
import io.blockdb.segments.SegmentReplacement;
import java.io.IOException;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/**
 * An LRU cache of the segments that are open for reading. Segments in use are never evicted, so the pool may
 * temporarily exceed its limit. The same limit applies to the cached frame indexes. The headers of all segments opened
 * so far stay in memory.
 *
 * <p>Threading: thread-safe. Acquiring a segment that is already open takes no lock.
 */
final class SegmentPool implements AutoCloseable {
    private final FileSystem fileSystem;
    private final Path directory;
    private final int openMax;
    private final MapPolicy mapPolicy;
    private final DiskPrefetcher prefetcher;
    private final Map<Long, Segment> open = new ConcurrentHashMap<>();
    private final Map<Long, SegmentFormat.Header> headers = new ConcurrentHashMap<>();
    private final FrameIndexes frames;

    /** The caches of the ledger and its database. They are closed with this pool. */
    final CacheGroup caches = new CacheGroup();

    /** Number of the last segment, 0 if there is none. */
    private volatile long last;

    /**
     * The number of times that a segment has been opened, which serves as the logical clock for LRU eviction. Written
     * under this pool's monitor.
     */
    private volatile long opened;

    private boolean closed;

    /**
     * The ledger's last segment, opened for direct I/O, which {@link #keepUncached} has saved for reuse. Null if none
     * is saved.
     */
    @GuardedBy("this")
    private @Nullable Segment uncached;

    SegmentPool(FileSystem fileSystem, Path directory, int openMax, long last) {
        this.fileSystem = fileSystem;
        this.directory = directory;
        this.openMax = Math.max(2, openMax);
        this.last = last;
        this.mapPolicy = new MapPolicy(fileSystem, directory.resolveSibling(""));
        this.prefetcher = new DiskPrefetcher(this, mapPolicy);
        this.frames = new FrameIndexes(fileSystem, directory, this, this.openMax);
    }

    /** Returns the sorted file names in a ledger directory, or an empty list if the directory does not exist. */
    static List<String> names(FileSystem fileSystem, Path directory) throws IOException {
        return fileSystem.exists(directory) ? fileSystem.list(directory) : List.of();
    }

    /** Returns the ledger id from the first valid segment header in a directory, or null if there is none. */
    static @Nullable LedgerId ledgerId(FileSystem fileSystem, Path directory) throws IOException {
        for (String name : names(fileSystem, directory)) {
            long number = SegmentFormat.fileNumber(name);
            if (number > 0) {
                try (SegmentPool pool = new SegmentPool(fileSystem, directory, 2, number)) {
                    return pool.header(number).ledgerId();
                } catch (CorruptionException e) {
                    // Try the next segment. Opening the ledger reports this corruption.
                }
            }
        }
        return null;
    }

    DiskPrefetcher prefetcher() {
        return prefetcher;
    }

    FrameIndexes frames() {
        return frames;
    }

    long last() {
        return last;
    }

    void setLast(long number) {
        last = number;
    }

    /**
     * Updates the number of the last segment in a read-only ledger. When the number changes, all open segments are
     * closed. The writing process may have replaced their files, and a replaced file occupies disk space for as long as
     * it is open.
     */
    void follow(long number) throws IOException {
        if (number != last) {
            last = number;
            for (long each : open.keySet()) {
                retire(each);
            }
        }
    }

    /** Registers a newly created segment as the last one. */
    void begun(SegmentFormat.Header header) {
        assert header.fileNumber() == last + 1 : "segment " + header.fileNumber() + " follows " + last;
        headers.put(header.fileNumber(), header);
        frames.begun(header);
        last = header.fileNumber();
    }

    /**
     * Returns a shared segment for reading, and opens it if necessary. The caller must release it with
     * {@link Segment#close}.
     */
    Segment acquire(long number) throws IOException {
        Segment segment = open.get(number);
        if (segment == null || !segment.acquire()) {
            segment = openAndAcquire(number);
        }
        segment.usedAt(opened);
        return segment;
    }

    /**
     * Opens a segment for the caller's exclusive use. Its reads bypass the page cache if the file system allows that.
     * The caller must close it, or pass it to {@link #keepUncached}.
     */
    Segment openUncached(long number) throws IOException {
        synchronized (this) {
            Segment kept = uncached;
            if (kept != null && kept.number() == number && number == last) {
                uncached = null;
                return kept;
            }
        }
        Segment segment = Segment.openUncached(fileSystem, directory, number);
        segment.retire();
        return segment;
    }

    /**
     * Takes back a segment from {@link #openUncached}. The ledger's last segment stays open for the next
     * {@code openUncached}, which saves a disk read. Any other segment is closed.
     */
    void keepUncached(Segment segment) throws IOException {
        // Close a sealed segment without taking this pool's monitor. install() may be holding the monitor while it
        // waits for this file to be closed.
        if (segment.number() != last || !segment.isDirect()) {
            segment.close();
            return;
        }
        synchronized (this) {
            closeUncached();
            uncached = segment;
            segment.file().dropWindow();
            if (closed || segment.number() != last) {
                closeUncached();
            }
        }
    }

    private synchronized void closeUncached() throws IOException {
        Segment kept = uncached;
        uncached = null;
        if (kept != null) {
            kept.close();
        }
    }

    private synchronized Segment openAndAcquire(long number) throws IOException {
        if (closed) {
            throw new IOException("the ledger is closed");
        }
        Segment segment = open.get(number);
        if (segment != null && segment.acquire()) {
            return segment;
        }
        if (number < 1 || number > last) {
            throw new CorruptionException(Segment.displayName(number), 0, 0, "there is no such segment");
        }
        while (open.size() >= openMax && evictIdle()) {
            // Evict idle segments until the pool is below its limit.
        }
        Segment newlyOpened = Segment.open(fileSystem, directory, number, mapPolicy);
        headers.putIfAbsent(number, newlyOpened.header());
        open.put(number, newlyOpened);
        opened++;
        return newlyOpened;
    }

    /**
     * Replaces a segment's file with {@link SegmentReplacement#install}, and closes the old file. Where open files
     * cannot be replaced (Windows), closes it first.
     */
    void install(long number, SegmentReplacement replacement, boolean erasable, Consumer<IOException> undecided)
            throws IOException {
        closeUncached();
        if (!fileSystem.protectsOpenFiles()) {
            replacement.install(erasable, undecided);
            retire(number);
            return;
        }
        // The file is closed when its last reader finishes, and the rename retries until then. The monitor keeps new
        // readers from reopening the file.
        synchronized (this) {
            retire(number);
            replacement.install(erasable, undecided);
        }
    }

    private synchronized void retire(long number) throws IOException {
        Segment segment = open.remove(number);
        if (segment != null) {
            segment.retire();
        }
    }

    /** Closes the least recently used idle segment, other than the ledger's last. Returns false if there is none. */
    private boolean evictIdle() throws IOException {
        Segment oldest = null;
        for (Segment candidate : open.values()) {
            boolean older = oldest == null || candidate.lastUsed() < oldest.lastUsed();
            if (older && candidate.number() != last && candidate.isIdle()) {
                oldest = candidate;
            }
        }
        if (oldest == null) {
            return false;
        }
        open.remove(oldest.number(), oldest);
        oldest.retire();
        return true;
    }

    /** Returns a segment's header, and opens the segment only if the header is not cached. */
    SegmentFormat.Header header(long number) throws IOException {
        SegmentFormat.Header known = headers.get(number);
        if (known != null) {
            return known;
        }
        try (Segment segment = acquire(number)) {
            return segment.header();
        }
    }

    /** Returns the number of the segment that contains the block at {@code height}. */
    long segmentOfHeight(long height) throws IOException {
        return lastSegment(last, number -> header(number).firstHeight() <= height);
    }

    /** Returns the number of the segment that contains the entry with this sequence number. */
    long segmentOfSequence(long sequence) throws IOException {
        return lastSegment(last, number -> header(number).firstSequence() <= sequence);
    }

    /**
     * A predicate for a binary search over segment numbers. It must be true up to some number, and false for all later
     * ones.
     */
    interface Condition {
        boolean holds(long number) throws IOException;
    }

    /**
     * Returns the highest segment number from 1 to {@code high} that satisfies {@code condition}, or 1 if none does.
     * Uses binary search.
     */
    static long lastSegment(long high, Condition condition) throws IOException {
        long low = 1;
        long top = high;
        while (low < top) {
            long middle = (low + top + 1) >>> 1;
            if (condition.holds(middle)) {
                low = middle;
            } else {
                top = middle - 1;
            }
        }
        return low;
    }

    /**
     * Checks that a segment continues the chain where the previous segment ends, and that both belong to the same
     * ledger.
     *
     * @param before the previous segment's header
     * @param end the point at which the previous segment ends
     */
    static void checkFollows(Segment segment, SegmentFormat.Header before, LedgerPoint end) throws CorruptionException {
        SegmentFormat.Header header = segment.header();
        if (!header.follows(end) || !header.ledgerId().equals(before.ledgerId())) {
            throw new CorruptionException(
                    segment.name(),
                    0,
                    SegmentFormat.HEADER_LENGTH,
                    "segment does not follow the previous one: expected height %s, sequence %s, hash %s, ledger %s,"
                                    .formatted(end.blocks(), end.entries(), end.lastHash(), before.ledgerId())
                            + " found %s, %s, %s, %s"
                                    .formatted(
                                            header.firstHeight(),
                                            header.firstSequence(),
                                            header.previousHash(),
                                            header.ledgerId()));
        }
    }

    @Override
    public synchronized void close() throws IOException {
        closed = true;
        caches.close();
        for (Segment segment : open.values()) {
            segment.retire();
        }
        open.clear();
        closeUncached();
    }
}
