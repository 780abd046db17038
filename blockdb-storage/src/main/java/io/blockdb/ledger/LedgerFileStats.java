package io.blockdb.ledger;

import io.blockdb.base.BlockPlace;
import io.blockdb.base.LedgerPoint;
import io.blockdb.io.FileSystem;
import io.blockdb.segments.PackingMark;
import io.blockdb.segments.SegmentFile;
import io.blockdb.segments.SegmentReplacement;
import java.io.IOException;
import java.nio.file.Path;
import java.util.Objects;
import java.util.function.Consumer;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * Computes statistics about the ledger's segment files and their growth. It reads only file sizes, headers and a sample
 * of the frames, and never scans the whole ledger.
 *
 * <p>Threading: thread-safe, and may run concurrently with appends.
 */
public final class LedgerFileStats {
    /** The approximate number of evenly spaced segments that {@link #valueShare} samples. */
    private static final int SAMPLED_SEGMENTS = 16;

    /** The number of bytes that {@link #valueShare} samples at the start of an uncompressed segment. */
    private static final long SAMPLED_BYTES = 1 << 20;

    /**
     * The number of bytes that {@link #valueShare} samples in a compressed segment. The sample is small, because it
     * must be decompressed and hashed.
     */
    private static final long SAMPLED_PACKED_BYTES = 64 << 10;

    private final FileSystem fileSystem;
    private final Path directory;
    private final SegmentPool pool;
    private final Supplier<@Nullable LedgerPoint> head;

    LedgerFileStats(FileSystem fileSystem, Path directory, SegmentPool pool, Supplier<@Nullable LedgerPoint> head) {
        this.fileSystem = fileSystem;
        this.directory = directory;
        this.pool = pool;
        this.head = head;
    }

    /** Returns the number of segments, which is also the number of the last one. */
    public long segments() {
        return pool.last();
    }

    /** Returns the total length of all segment files on disk, in bytes. */
    public long bytes() throws IOException {
        long size = 0;
        for (long number = 1; number <= pool.last(); number++) {
            size += fileSystem.size(path(number));
        }
        return size;
    }

    /**
     * Returns the total logical length of all segments in bytes, as if none were compressed or had its erased space
     * reclaimed.
     */
    public long bytesToRead() throws IOException {
        long size = 0;
        for (long number = 1; number <= pool.last(); number++) {
            size += SegmentFile.sizeOf(fileSystem, path(number));
        }
        return size;
    }

    /** Returns the path of the segment with this number. */
    public Path path(long number) {
        return directory.resolve(SegmentFormat.fileName(number));
    }

    /**
     * Replaces a segment that has erasable values by its prepared replacement, and closes the old file.
     *
     * @param undecided called if the rename could not be synced, as in {@link SegmentReplacement#install}
     */
    public void install(long number, SegmentReplacement replacement, Consumer<IOException> undecided)
            throws IOException {
        pool.install(number, replacement, true, undecided);
    }

    /**
     * Returns the sequence number of a segment's first entry, or {@link Long#MAX_VALUE} if {@code number} is beyond the
     * last segment.
     */
    public long firstSequence(long number) throws IOException {
        return number > pool.last() ? Long.MAX_VALUE : pool.header(number).firstSequence();
    }

    /**
     * Returns the fraction of the ledger's bytes that are stored values, from 0 to 1. The remainder is keys, digests,
     * headers and checksums. The result is exact for a ledger with one small segment, and otherwise an estimate.
     */
    public double valueShare() throws IOException {
        LedgerPoint end = head.get();
        if (end == null) {
            return 0;
        }
        long last = end.place().segment();
        long step = Math.max(1, last / SAMPLED_SEGMENTS);
        long all = 0;
        long values = 0;
        for (long number = last; number >= 1; number -= step) {
            try (Segment segment = pool.acquire(number)) {
                SegmentReader reader = new SegmentReader(segment, SegmentReader.SMALL_WINDOW);
                long sampled = segment.file().isPacked() ? SAMPLED_PACKED_BYTES : SAMPLED_BYTES;
                long stop = number == last ? end.place().offset() : Long.MAX_VALUE;
                long offset = SegmentFormat.HEADER_LENGTH;
                while (offset < Math.min(stop, sampled) && reader.kindAt(offset) == SegmentReader.Kind.BLOCK) {
                    FrameFormat.Head frame = reader.headAt(offset);
                    all += frame.frameLength();
                    values += frame.smallStoredLength() + (long) frame.valueAreaLength();
                    offset += frame.frameLength();
                }
            }
        }
        return all == 0 ? 0 : (double) values / all;
    }

    /**
     * Returns the timestamp of the first block in microseconds since the Unix epoch, or {@link Long#MAX_VALUE} if the
     * ledger is empty.
     */
    public long begunAt() throws IOException {
        LedgerPoint end = head.get();
        return end == null ? Long.MAX_VALUE : begunAt(1, end);
    }

    /**
     * Estimates the disk space of the blocks written in each interval between consecutive {@code times}. Savings from
     * compression and space reclamation are spread evenly over a segment's blocks. The ledger must not be empty.
     *
     * @param times the interval boundaries in ascending order, in microseconds since the Unix epoch
     * @return the bytes for each interval, so one element fewer than {@code times}
     */
    public long[] bytesBetween(long[] times) throws IOException {
        LedgerPoint end = Objects.requireNonNull(head.get());
        long[] bytes = new long[times.length - 1];
        BlockPlace from = locationAt(times[0], end);
        for (int i = 0; i < bytes.length; i++) {
            BlockPlace to = locationAt(times[i + 1], end);
            bytes[i] = storedBefore(to, end) - storedBefore(from, end);
            for (long number = from.segment(); number < to.segment(); number++) {
                bytes[i] += fileSystem.size(path(number));
            }
            from = to;
        }
        return bytes;
    }

    /**
     * Returns the location of the first block whose timestamp is at least {@code micros}, or that of {@code end} if
     * there is none. Uses binary search.
     */
    private BlockPlace locationAt(long micros, LedgerPoint end) throws IOException {
        if (end.timestamp() < micros) {
            return end.place();
        }
        long number = SegmentPool.lastSegment(end.place().segment(), each -> begunAt(each, end) < micros);
        long low = pool.header(number).firstHeight();
        long high = number == end.place().segment()
                ? end.blocks() - 1
                : Math.min(end.blocks() - 1, pool.header(number + 1).firstHeight());
        while (low < high) {
            long middle = (low + high) >>> 1;
            if (body(middle, end).header().timestamp() < micros) {
                low = middle + 1;
            } else {
                high = middle;
            }
        }
        return body(low, end).place();
    }

    private LedgerBlock body(long height, LedgerPoint end) throws IOException {
        return new BlockLookup(pool, null).atHeight(end, height, SegmentReader::bodyAt);
    }

    /**
     * Estimates how many bytes of a segment's file store the blocks before {@code location}. For the last segment,
     * assumes the compression that it will get.
     */
    private long storedBefore(BlockPlace location, LedgerPoint end) throws IOException {
        if (location.segment() == end.place().segment()) {
            return Math.round(location.offset() * expectedShare(location.segment()));
        }
        try (Segment segment = pool.acquire(location.segment())) {
            return Math.round((double) location.offset() / segment.size() * fileSystem.size(segment.path()));
        }
    }

    /**
     * Estimates the ledger's size once its last segment is compressed, given {@code bytes}, the current result of
     * {@link #bytes()}. {@link #bytesBetween} makes the same assumption.
     */
    public long settledBytes(long bytes) throws IOException {
        long last = pool.last();
        return last < 2 ? bytes : bytes - Math.round(fileSystem.size(path(last)) * (1 - expectedShare(last)));
    }

    /**
     * Estimates the fraction of its size that a segment will keep after compression, from the previous segment's ratio.
     * Returns 1 if compression is off, or there is no compressed previous segment.
     */
    private double expectedShare(long number) throws IOException {
        if (number < 2 || !PackingMark.PACKING.isIn(fileSystem, directory)) {
            return 1;
        }
        try (Segment before = pool.acquire(number - 1)) {
            return before.file().isPacked() ? (double) fileSystem.size(before.path()) / before.size() : 1;
        }
    }

    /**
     * Returns the timestamp of a segment's first block in microseconds since the Unix epoch, or that of {@code end} if
     * the segment is still empty.
     */
    private long begunAt(long number, LedgerPoint end) throws IOException {
        try (Segment segment = pool.acquire(number)) {
            if (number == end.place().segment() && end.place().offset() <= SegmentFormat.HEADER_LENGTH) {
                return end.timestamp();
            }
            return new SegmentReader(segment, SegmentReader.SMALL_WINDOW)
                    .bodyAt(SegmentFormat.HEADER_LENGTH)
                    .header()
                    .timestamp();
        }
    }
}
