package io.blockdb.ledger;

import io.blockdb.base.ByteWriter;
import io.blockdb.base.CorruptionException;
import io.blockdb.base.LedgerPoint;
import io.blockdb.io.FileSystem;
import io.blockdb.io.WritableFile;
import io.blockdb.segments.BlockOutline;
import io.blockdb.segments.PackedFileWriter;
import io.blockdb.segments.PackingGate;
import io.blockdb.segments.SegmentFile;
import io.blockdb.segments.SegmentReplacement;
import java.io.IOException;
import java.nio.file.Path;
import java.util.function.Consumer;
import java.util.function.LongConsumer;
import org.jspecify.annotations.Nullable;

/**
 * Packs the sealed segments of a ledger. The caller decides when. A packed file reads as the same bytes as the file
 * that it replaces, so no place in the index changes.
 *
 * <p>The old file goes only after three checks: its blocks match their hashes and digests, they lead to the header of
 * the next segment, and the new file gives the same bytes when both are read from the disk.
 *
 * <p>Threading: any thread; {@link #pack} only with the segment taken at the {@link #gate}.
 */
public final class PackedSegments {
    /** Packed reads are slower, so a segment stays as it is unless it shrinks by this part. */
    private static final int GAIN_PART = 8;

    private static final int SAMPLES = 8;
    private static final int DICTIONARY_LENGTH = 8 << 10;

    /** The dictionary is stored twice, so it may be only this part of a small segment. */
    private static final int DICTIONARY_PART = 64;

    private final FileSystem fileSystem;
    private final Path directory;
    private final SegmentPool pool;
    private final PackingGate gate = new PackingGate();

    PackedSegments(FileSystem fileSystem, Path directory, SegmentPool pool) {
        this.fileSystem = fileSystem;
        this.directory = directory;
        this.pool = pool;
    }

    public PackingGate gate() {
        return gate;
    }

    /** As {@link SegmentFile#outline}. The ledger must have the sequence. */
    public @Nullable BlockOutline outline(long sequence) throws IOException {
        try (Segment segment = pool.acquire(pool.segmentOfSequence(sequence))) {
            return segment.file().outline(sequence);
        }
    }

    public boolean isPacked(long number) throws IOException {
        try (SegmentFile file = SegmentFile.open(fileSystem, path(number))) {
            return file.isPacked();
        }
    }

    /** Whether a segment is neither packed, nor known not to shrink. */
    public boolean isDue(long number) throws IOException {
        return !fileSystem.exists(marker(number)) && !isPacked(number);
    }

    private Path path(long number) {
        return directory.resolve(SegmentFormat.fileName(number));
    }

    private Path marker(long number) {
        return directory.resolve(SegmentFormat.fileName(number).replace(".seg", ".unpacked"));
    }

    /**
     * Replaces a segment that has a successor by a packed file, or marks it as one that does not shrink. Whatever
     * happens, the caller must then call {@link SegmentReplacement#removeCopies}, unless {@code undecided} was called.
     *
     * @param progress receives the numbers of bytes that were read, before they are written. It may throw to give up
     * @param undecided as for {@link SegmentReplacement#install}
     * @throws CorruptionException if the segment is damaged, an erasure in it is half done, or the new file differs
     */
    public void pack(long number, LongConsumer progress, Consumer<IOException> undecided) throws IOException {
        long size = fileSystem.size(path(number));
        SegmentReplacement replacement = new SegmentReplacement(fileSystem, path(number));
        Packing packing = new Packing(number, dictionary(number, size), progress);
        if (replacement.prepare(packing, size - size / GAIN_PART, progress)) {
            pool.install(number, replacement, packing.erasable, cause -> {
                gate.shut(cause);
                undecided.accept(cause);
            });
        } else {
            // If a crash loses the marker, the segment is only measured again.
            fileSystem.create(marker(number)).close();
        }
    }

    private final class Packing implements SegmentReplacement.Content {
        private final long number;
        private final byte[] dictionary;
        private final LongConsumer progress;
        private boolean erasable;

        Packing(long number, byte[] dictionary, LongConsumer progress) {
            this.number = number;
            this.dictionary = dictionary;
            this.progress = progress;
        }

        @Override
        public long write(WritableFile out) throws IOException {
            try (Segment segment = pool.openUncached(number);
                    Segment next = pool.acquire(number + 1);
                    PackedFileWriter writer =
                            new PackedFileWriter(out, SegmentFormat.encode(segment.header()), dictionary)) {
                SegmentFormat.Header header = segment.header();
                SegmentReader reader = new SegmentReader(segment, SegmentReader.WINDOW);
                LedgerPoint point = header.start(0);
                while (reader.kindAt(point.place().offset()) == SegmentReader.Kind.BLOCK) {
                    RawBlock raw = reader.rawBlockAt(point.place().offset());
                    LedgerBlock block = raw.decode();
                    point = block.follow(point);
                    block.checkLedger(header.ledgerId());
                    block.checkEntriesRoot();
                    block.checkValues();
                    erasable |= block.hasSaltedValues();
                    progress.accept(block.frameLength());
                    writer.add(block.header(), block.array(), raw.bytes());
                }
                long end = point.place().offset();
                SegmentFormat.Seal seal = reader.sealAt(end);
                LedgerCursor.checkSeal(segment, seal, end, point);
                LedgerCursor.checkEndsAt(segment, end + SegmentFormat.SEAL_LENGTH);
                SegmentPool.checkFollows(next, header, point);
                return writer.finish(SegmentFormat.encode(seal, header.nonce(), end));
            }
        }
    }

    /**
     * Samples of the large values of a segment, as they are stored. It takes none that has a salt, so nothing in it is
     * ever erased.
     */
    private byte[] dictionary(long number, long size) throws IOException {
        long first = pool.header(number).firstHeight();
        long blocks = pool.header(number + 1).firstHeight() - first;
        int length = (int) Math.min(DICTIONARY_LENGTH, size / DICTIONARY_PART);
        ByteWriter dictionary = new ByteWriter(length);
        try (Segment segment = pool.acquire(number)) {
            SegmentReader reader = new SegmentReader(segment, SegmentReader.SMALL_WINDOW);
            long samples = Math.min(SAMPLES, blocks);
            for (int i = 0; i < samples; i++) {
                long height = first + blocks * i / samples;
                LedgerBlock block = reader.blockAt(
                        reader.find(pool.frames().checked(reader, height, Long.MAX_VALUE), height, Long.MAX_VALUE));
                addSamples(block, dictionary, (int) (length * (i + 1L) / samples));
            }
        }
        return dictionary.toBytes();
    }

    private static void addSamples(LedgerBlock block, ByteWriter dictionary, int upTo) {
        for (int i = 0; i < block.entryCount() && dictionary.size() < upTo; i++) {
            ValueLocation place = block.valuePlace(i);
            if (place != null && place.saltLength() == 0) {
                int at = (int) (place.offset() - block.place().offset());
                dictionary.bytes(block.array(), at, Math.min(block.valueFrameLength(i), upTo - dictionary.size()));
            }
        }
    }
}
