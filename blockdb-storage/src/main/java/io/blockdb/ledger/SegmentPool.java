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
 * The segments that are open for reading. Their number is limited, but exceeds the limit while more are in use. The
 * same limit holds for their frame indexes. The headers of all segments opened so far stay in memory.
 *
 * <p>Threading: any thread; acquiring an open segment needs no lock.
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
     * Number of segments opened so far. It serves as the pool's logical time for choosing which segment to close.
     * Written under the lock.
     */
    private volatile long opened;

    private boolean closed;

    /** The segment that {@link #keepUncached} has kept open, or null. */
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

    /** Names in a ledger's directory, sorted; empty if the directory does not exist. */
    static List<String> names(FileSystem fileSystem, Path directory) throws IOException {
        return fileSystem.exists(directory) ? fileSystem.list(directory) : List.of();
    }

    /** See {@link Ledger#idOf}. */
    static @Nullable LedgerId ledgerId(FileSystem fileSystem, Path directory) throws IOException {
        for (String name : names(fileSystem, directory)) {
            long number = SegmentFormat.fileNumber(name);
            if (number > 0) {
                try (SegmentPool pool = new SegmentPool(fileSystem, directory, 2, number)) {
                    return pool.header(number).ledgerId();
                } catch (CorruptionException e) {
                    // Try the next one. Opening the ledger will report this damage.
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
     * Takes the last segment of another process. At each new one it closes all files, because a replaced one keeps its
     * space till then.
     */
    void follow(long number) throws IOException {
        if (number != last) {
            last = number;
            for (long each : open.keySet()) {
                retire(each);
            }
        }
    }

    /** Adds a new last segment. */
    void begun(SegmentFormat.Header header) {
        assert header.fileNumber() == last + 1 : "segment " + header.fileNumber() + " follows " + last;
        headers.put(header.fileNumber(), header);
        frames.begun(header);
        last = header.fileNumber();
    }

    /** Acquires a segment for reading. The caller must close it, which releases it. */
    Segment acquire(long number) throws IOException {
        Segment segment = open.get(number);
        if (segment == null || !segment.acquire()) {
            segment = openAndAcquire(number);
        }
        segment.usedAt(opened);
        return segment;
    }

    /**
     * Opens a segment for use by the caller only. Its reads go to the disk if the file system allows it. The caller
     * must close it, or give it to {@link #keepUncached}.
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
     * Keeps the last segment open for the next {@link #openUncached}, which saves a read from the disk. Closes any
     * other.
     */
    void keepUncached(Segment segment) throws IOException {
        // A sealed segment is closed without the lock, because install may hold it and wait for this file.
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
            // Close idle segments until there is room.
        }
        Segment taken = Segment.open(fileSystem, directory, number, mapPolicy);
        headers.putIfAbsent(number, taken.header());
        open.put(number, taken);
        opened++;
        return taken;
    }

    /**
     * Calls {@link SegmentReplacement#install}, and closes the old file: before that if an open file cannot be
     * replaced.
     */
    void install(long number, SegmentReplacement replacement, boolean erasable, Consumer<IOException> undecided)
            throws IOException {
        closeUncached();
        if (!fileSystem.protectsOpenFiles()) {
            replacement.install(erasable, undecided);
            retire(number);
            return;
        }
        // The last running read closes the file, and the rename waits for that. New reads wait for this lock.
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

    /** Closes the least recently used segment that nobody is reading. Returns false if there is none. */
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

    /** Header of a segment. */
    SegmentFormat.Header header(long number) throws IOException {
        SegmentFormat.Header known = headers.get(number);
        if (known != null) {
            return known;
        }
        try (Segment segment = acquire(number)) {
            return segment.header();
        }
    }

    /** Number of the segment that contains a height. */
    long segmentOfHeight(long height) throws IOException {
        return lastSegment(last, number -> header(number).firstHeight() <= height);
    }

    /** Number of the segment that contains a sequence number. */
    long segmentOfSequence(long sequence) throws IOException {
        return lastSegment(last, number -> header(number).firstSequence() <= sequence);
    }

    /** A condition that is true for the segments up to some number, and false for all later ones. */
    interface Condition {
        boolean holds(long number) throws IOException;
    }

    /** The last segment from 1 to {@code high} for which a condition is true, or 1 if there is none. */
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

    /** Checks the header of a segment against the previous header and the point where the previous segment ends. */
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
