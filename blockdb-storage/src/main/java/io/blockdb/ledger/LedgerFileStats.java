package io.blockdb.ledger;

import io.blockdb.base.LedgerPoint;
import io.blockdb.io.FileSystem;
import io.blockdb.segments.SegmentFile;
import io.blockdb.segments.ThinFileWriter;
import java.io.IOException;
import java.nio.file.Path;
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

    /**
     * The growth of the ledger.
     *
     * @param sinceMicros start of the period: the time of its first block, in microseconds since the Unix epoch
     * @param bytes growth in bytes since then
     */
    public record Growth(long sinceMicros, long bytes) {}

    /** Number of segments. */
    public long segments() {
        return pool.last();
    }

    /** Total size of all segments in bytes. */
    public long bytes() throws IOException {
        return bytesFrom(1);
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

    /** Calls {@link ThinFileWriter#install}. Closes the segment first if an open file cannot be replaced. */
    public void install(long number, ThinFileWriter writer, Consumer<IOException> undecided) throws IOException {
        pool.install(number, writer, undecided);
    }

    /** The sequence with which a segment begins; {@link Long#MAX_VALUE} after the last one. */
    public long firstSequence(long number) throws IOException {
        return number > pool.last() ? Long.MAX_VALUE : pool.header(number).firstSequence();
    }

    private long bytesFrom(long first) throws IOException {
        long size = 0;
        for (long number = first; number <= pool.last(); number++) {
            size += fileSystem.size(path(number));
        }
        return size;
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
                long stop = number == last ? end.place().offset() : Long.MAX_VALUE;
                long offset = SegmentFormat.HEADER_LENGTH;
                while (offset < Math.min(stop, SAMPLED_BYTES) && reader.kindAt(offset) == SegmentReader.Kind.BLOCK) {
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
     * The growth of the ledger since about a given time. The period starts with the newest segment that existed then,
     * or with the first block.
     *
     * @param micros the time, in microseconds since the Unix epoch
     * @return null if there is no block
     */
    public @Nullable Growth growthSince(long micros) throws IOException {
        LedgerPoint end = head.get();
        if (end == null) {
            return null;
        }
        long first = SegmentPool.lastSegment(end.place().segment(), number -> begunAt(number, end) <= micros);
        // For the last segment only the written part counts, without the zeros ahead of it.
        long bytes = bytesFrom(first) - bytesFrom(end.place().segment());
        return new Growth(begunAt(first, end), bytes + end.place().offset());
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
