package io.blockdb.ledger;

import io.blockdb.base.BlockPlace;
import io.blockdb.base.CorruptionException;
import io.blockdb.base.LedgerPoint;
import io.blockdb.io.FileSystem;
import io.blockdb.io.UncachedFile;
import io.blockdb.segments.FrameIndex;
import io.blockdb.segments.FrameIndexAudit;
import java.io.Closeable;
import java.io.IOException;
import java.nio.file.Path;
import java.util.List;
import java.util.TreeSet;
import org.jspecify.annotations.Nullable;

/**
 * Reads a ledger's segments sequentially for verification, bypassing the page cache. After corruption it resumes at the
 * next frame head in the same segment, or at the next segment. It checks only frame heads: {@link RawBlock#decode}
 * checks the rest of a block, and {@link ChainAudit} the chain. It also compares the stored frame indexes with the
 * frames that it finds.
 *
 * <p>Threading: not thread-safe. Blocks may be appended concurrently.
 */
public final class LedgerScanner implements Closeable {
    private static final int WINDOW = 256 << 10;

    private final FileSystem fileSystem;
    private final Path directory;
    private final @Nullable BlockPlace end;
    private final TreeSet<Long> segments = new TreeSet<>();
    private final FrameIndexAudit frameIndexes;

    private long number;
    private long offset;
    private @Nullable SegmentReader reader;
    private boolean direct = true;
    private boolean finished;

    /**
     * Creates a scanner that starts at {@code start}.
     *
     * @param end the point at which to stop, or null to read all existing segments to their end
     */
    public LedgerScanner(FileSystem fileSystem, Path directory, LedgerPoint start, @Nullable LedgerPoint end)
            throws IOException {
        this.fileSystem = fileSystem;
        this.directory = directory;
        this.end = end == null ? null : end.place();
        this.number = start.place().segment();
        this.offset = start.place().offset();
        this.frameIndexes = new FrameIndexAudit(fileSystem, directory);
        for (String name : SegmentPool.names(fileSystem, directory)) {
            long found = SegmentFormat.fileNumber(name);
            if (found > 0) {
                segments.add(found);
            }
        }
    }

    /**
     * Returns the point in a ledger directory's {@code HEAD} file, read without the page cache, or null if there is no
     * such file.
     *
     * @throws CorruptionException if the file is corrupt
     */
    public static @Nullable LedgerPoint recordedHead(FileSystem fileSystem, Path directory) throws IOException {
        Path path = directory.resolve(HeadFormat.FILE_NAME);
        if (!fileSystem.exists(path)) {
            return null;
        }
        try (UncachedFile file = fileSystem.openUncached(path)) {
            return HeadFormat.read(file);
        }
    }

    /** Returns the path of a location's segment relative to the data directory, for messages. */
    public static String fileName(BlockPlace place) {
        return Segment.displayName(place.segment());
    }

    /**
     * Returns whether all reads so far bypassed the page cache. False if the file system does not support direct I/O.
     */
    public boolean isDirect() {
        return direct;
    }

    /**
     * Returns the errors found so far in the stored frame indexes. Those files are only hints, so the ledger itself may
     * be intact.
     */
    public List<CorruptionException> frameIndexDamage() {
        return frameIndexes.findings();
    }

    /** Returns the next block, segment start, seal or corruption, or null at the end of the scan. */
    public @Nullable LedgerScanStep next() throws IOException {
        if (finished) {
            return null;
        }
        SegmentReader frames = reader;
        try {
            if (frames == null) {
                return openSegment();
            }
            if (isAtEnd()) {
                finish();
                return null;
            }
            return switch (frames.kindAt(offset)) {
                case BLOCK -> block(frames);
                case SEAL -> seal(frames);
                default -> unsealed(frames.segment());
            };
        } catch (CorruptionException e) {
            frameIndexes.skipSegment();
            if (frames != null && frames == reader) {
                skip(frames.segment());
            }
            return LedgerScanStep.damage(e);
        }
    }

    private boolean isAtEnd() {
        return end != null && number == end.segment() && offset >= end.offset();
    }

    private @Nullable LedgerScanStep openSegment() throws IOException {
        if (end != null && number > end.segment()) {
            finish();
            return null;
        }
        Long found = segments.ceiling(number);
        if (found == null || found > number) {
            return missing(found);
        }
        Segment segment;
        try {
            segment = Segment.openUncached(fileSystem, directory, number);
        } catch (CorruptionException e) {
            toNextSegment();
            throw e;
        }
        direct &= segment.isDirect();
        reader = new SegmentReader(segment, WINDOW);
        frameIndexes.begin(number, segment.header().nonce(), segment.header().firstFrame(), offset);
        return LedgerScanStep.begin(segment);
    }

    /**
     * Reports the current segment as missing, and skips to the next existing one. Returns null instead if no later
     * segment exists and the scan has no fixed end.
     *
     * @param later the number of the next existing segment, or null if there is none
     */
    private @Nullable LedgerScanStep missing(@Nullable Long later) throws IOException {
        String name = Segment.displayName(number);
        if (later != null) {
            number = later;
            return LedgerScanStep.damage(new CorruptionException(
                    name, 0, 0, "this segment is missing, but a later one exists: " + SegmentFormat.fileName(later)));
        }
        finish();
        return end == null
                ? null
                : LedgerScanStep.damage(
                        new CorruptionException(name, 0, 0, "this segment is missing, but the ledger continues in it"));
    }

    private LedgerScanStep block(SegmentReader frames) throws IOException {
        RawBlock block = frames.rawBlockAt(offset);
        FrameIndex.Start chunk = frames.segment().file().chunkAtHeight(block.height());
        if (chunk != null && chunk.height() == block.height() && !(chunk.offset() == offset && block.mayBe(chunk))) {
            throw wrongTable(frames.segment(), chunk);
        }
        frameIndexes.frame(offset, block::mayBe);
        offset += block.frameLength();
        return LedgerScanStep.block(block);
    }

    private LedgerScanStep seal(SegmentReader frames) throws IOException {
        Segment segment = frames.segment();
        SegmentFormat.Seal seal = frames.sealAt(offset);
        long afterSeal = offset + SegmentFormat.SEAL_LENGTH;
        LedgerScanStep step = LedgerScanStep.seal(segment, seal, offset);
        if (segments.higher(number) != null) {
            LedgerCursor.checkEndsAt(segment, afterSeal);
        } else {
            frames.expectZeros(afterSeal);
        }
        segment.file().checkSpareParts(segment.name());
        FrameIndex.Start ending = new FrameIndex.Start(
                seal.lastHeight() + 1, segment.header().firstSequence() + seal.entries(), afterSeal);
        FrameIndex.Start named = segment.file().chunkAtHeight(ending.height());
        if (named != null && !named.equals(ending)) {
            throw wrongTable(segment, named);
        }
        frameIndexes.seal();
        toNextSegment();
        return step;
    }

    /**
     * Creates the exception for a compressed segment whose chunk table does not match its blocks. Point lookups trust
     * that table, so a forged table could make them return bytes that this scan never verifies.
     */
    private CorruptionException wrongTable(Segment segment, FrameIndex.Start named) {
        return new CorruptionException(
                segment.name(),
                offset,
                0,
                "the table of the packed file does not fit its blocks: it has height %s and sequence %s at offset %s"
                        .formatted(named.height(), named.sequence(), named.offset()));
    }

    /**
     * Handles a segment that ends without a seal. Reports corruption if a later segment exists or the scan's end was
     * not reached, and otherwise ends the scan.
     */
    private @Nullable LedgerScanStep unsealed(Segment segment) throws IOException {
        boolean continues = segments.higher(number) != null || (end != null && !isAtEnd());
        if (!continues) {
            finish();
            return null;
        }
        long at = offset;
        toNextSegment();
        return LedgerScanStep.damage(new CorruptionException(
                segment.name(), at, 0, "the segment ends here without a seal, but the ledger continues"));
    }

    private void toNextSegment() throws IOException {
        close();
        number++;
        offset = SegmentFormat.HEADER_LENGTH;
    }

    private void finish() throws IOException {
        finished = true;
        close();
    }

    /**
     * Resynchronises after corruption: moves to the segment's next intact frame head or seal, or else to the next
     * segment.
     */
    private void skip(Segment segment) throws IOException {
        long found = FrameHeadSearch.framesAndSeal(
                        segment::read, segment.header().nonce(), offset + 8)
                .next();
        if (found >= 0) {
            offset = found;
        } else if (segments.higher(number) != null) {
            toNextSegment();
        } else {
            finish();
        }
    }

    @Override
    public void close() throws IOException {
        SegmentReader current = reader;
        reader = null;
        if (current != null) {
            current.segment().retire();
            current.segment().close();
        }
    }
}
