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
 * Reads the segments of a ledger from the disk in order, bypassing caches. After damage it continues at the next frame
 * head of the same segment, or with the next segment. It checks only the heads of blocks ({@link RawBlock}), and not
 * the chain ({@link ChainAudit}). On the way it compares the stored frame indexes with the frames.
 *
 * <p>Threading: one thread at a time, concurrently with writers.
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
    private boolean over;

    /**
     * Starts at the location of a point.
     *
     * @param end the end of the ledger; null to read everything that exists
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
     * The point in the record of the last clean close, read from the disk; null if there is no record.
     *
     * @throws CorruptionException if the record is damaged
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

    /** The name of a location's segment in messages: its path in the data directory. */
    public static String fileName(BlockPlace place) {
        return Segment.displayName(place.segment());
    }

    /** Whether all reads so far went to the disk. False if the file system does not allow direct reads. */
    public boolean isDirect() {
        return direct;
    }

    /** What is wrong with the frame indexes of the part that was read. It is no damage of the ledger. */
    public List<CorruptionException> frameIndexDamage() {
        return frameIndexes.findings();
    }

    /** Reads the next step; null at the end. */
    public @Nullable LedgerScanStep next() throws IOException {
        if (over) {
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

    /** @param later the next existing segment, or null */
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
        long behind = offset + SegmentFormat.SEAL_LENGTH;
        LedgerScanStep step = LedgerScanStep.seal(segment, seal, offset);
        if (segments.higher(number) != null) {
            LedgerCursor.checkEndsAt(segment, behind);
        } else {
            frames.expectZeros(behind);
        }
        segment.file().checkSpareParts(segment.name());
        FrameIndex.Start ending =
                new FrameIndex.Start(seal.lastHeight() + 1, segment.header().firstSequence() + seal.entries(), behind);
        FrameIndex.Start named = segment.file().chunkAtHeight(ending.height());
        if (named != null && !named.equals(ending)) {
            throw wrongTable(segment, named);
        }
        frameIndexes.seal();
        toNextSegment();
        return step;
    }

    /**
     * Reads of single blocks trust the table of a packed file. A forged one could lead them to bytes that this walk
     * never sees.
     */
    private CorruptionException wrongTable(Segment segment, FrameIndex.Start named) {
        return new CorruptionException(
                segment.name(),
                offset,
                0,
                "the table of the packed file does not fit its blocks: it has height %s and sequence %s at offset %s"
                        .formatted(named.height(), named.sequence(), named.offset()));
    }

    /** Handles a segment that ends without a seal. That is the end of the ledger, unless the ledger must continue. */
    private @Nullable LedgerScanStep unsealed(Segment segment) throws IOException {
        boolean goesOn = segments.higher(number) != null || (end != null && !isAtEnd());
        if (!goesOn) {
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
        over = true;
        close();
    }

    /** Skips damage, to the next readable position. */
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
