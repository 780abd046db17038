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
 * Statistics about the ledger's files and their growth. They are based on file sizes, headers and a sample of the
 * frames, so the time does not depend on the size of the ledger.
 *
 * <p>Threading: any thread, concurrently with the committer.
 */
public final class LedgerFileStats {
    /** Number of segments that are sampled, evenly distributed. */
    private static final int SAMPLED_SEGMENTS = 16;

    /** Number of bytes that are sampled at the start of each of them. */
    private static final long SAMPLED_BYTES = 1 << 20;

    /** Fewer of a packed one, because they must be unpacked and hashed. */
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

    /** Number of segments. */
    public long segments() {
        return pool.last();
    }

    /** Total size of all segments in bytes. */
    public long bytes() throws IOException {
        long size = 0;
        for (long number = 1; number <= pool.last(); number++) {
            size += fileSystem.size(path(number));
        }
        return size;
    }

    /** How many bytes a reader of all segments gets, with the zeros that thin files leave out. */
    public long bytesToRead() throws IOException {
        long size = 0;
        for (long number = 1; number <= pool.last(); number++) {
            size += SegmentFile.sizeOf(fileSystem, path(number));
        }
        return size;
    }

    /** The file of a segment. */
    public Path path(long number) {
        return directory.resolve(SegmentFormat.fileName(number));
    }

    /** Calls {@link SegmentReplacement#install} for a segment with erasable values, and closes its old file. */
    public void install(long number, SegmentReplacement replacement, Consumer<IOException> undecided)
            throws IOException {
        pool.install(number, replacement, true, undecided);
    }

    /** The sequence with which a segment begins; {@link Long#MAX_VALUE} after the last one. */
    public long firstSequence(long number) throws IOException {
        return number > pool.last() ? Long.MAX_VALUE : pool.header(number).firstSequence();
    }

    /**
     * The fraction of the ledger that consists of stored values, from 0 to 1. The rest is keys, digests, headers and
     * checksums. The result is exact for a ledger with one small segment, otherwise an estimate.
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

    /** The time of the first block, in microseconds since the Unix epoch; {@link Long#MAX_VALUE} if there is none. */
    public long begunAt() throws IOException {
        LedgerPoint end = head.get();
        return end == null ? Long.MAX_VALUE : begunAt(1, end);
    }

    /**
     * How many bytes the blocks take that were written from one time to the next. A thin file counts evenly for all its
     * blocks. The ledger must have a block.
     *
     * @param times in ascending order, in microseconds since the Unix epoch
     * @return one number fewer than there are times
     */
    public long[] bytesBetween(long[] times) throws IOException {
        LedgerPoint end = Objects.requireNonNull(head.get());
        long[] bytes = new long[times.length - 1];
        BlockPlace from = placeAt(times[0], end);
        for (int i = 0; i < bytes.length; i++) {
            BlockPlace to = placeAt(times[i + 1], end);
            bytes[i] = storedBefore(to, end) - storedBefore(from, end);
            for (long number = from.segment(); number < to.segment(); number++) {
                bytes[i] += fileSystem.size(path(number));
            }
            from = to;
        }
        return bytes;
    }

    /** The place of the first block that is not older than a time, or the end. */
    private BlockPlace placeAt(long micros, LedgerPoint end) throws IOException {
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

    /** The part of a segment's file that stands for the blocks before a place. */
    private long storedBefore(BlockPlace place, LedgerPoint end) throws IOException {
        if (place.segment() == end.place().segment()) {
            return Math.round(place.offset() * expectedShare(place.segment()));
        }
        try (Segment segment = pool.acquire(place.segment())) {
            return Math.round((double) place.offset() / segment.size() * fileSystem.size(segment.path()));
        }
    }

    /** What is left of {@link #bytes} once the last segment is packed. {@link #bytesBetween} expects that too. */
    public long settledBytes(long bytes) throws IOException {
        long last = pool.last();
        return last < 2 ? bytes : bytes - Math.round(fileSystem.size(path(last)) * (1 - expectedShare(last)));
    }

    /** The part of its size that a segment will keep, judged by the one before it. */
    private double expectedShare(long number) throws IOException {
        if (number < 2 || !PackingMark.PACKING.isIn(fileSystem, directory)) {
            return 1;
        }
        try (Segment before = pool.acquire(number - 1)) {
            return before.file().isPacked() ? (double) fileSystem.size(before.path()) / before.size() : 1;
        }
    }

    /** Time of a segment's first block. */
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
