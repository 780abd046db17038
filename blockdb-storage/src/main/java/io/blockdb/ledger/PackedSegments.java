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
 * Compresses ("packs") the sealed segments of a ledger, when the caller requests it. A compressed file reads as the
 * same bytes as the file that it replaces, so the value locations in the index stay valid.
 *
 * <p>The old file is replaced only after three checks: its blocks match their hashes and digests, they chain to the
 * next segment's header, and both files return the same bytes when read from disk.
 *
 * <p>Threading: thread-safe. The caller of {@link #pack} must have entered the {@link #gate} for that segment.
 */
public final class PackedSegments {
    /**
     * A segment is compressed only if that saves at least 1/8 of its size, because reads from compressed segments are
     * slower.
     */
    private static final int MIN_SAVING_DIVISOR = 8;

    private static final int SAMPLES = 8;
    private static final int DICTIONARY_LENGTH = 8 << 10;

    /**
     * The Deflate dictionary may take at most 1/64 of the segment's size. That matters for small segments, because the
     * file stores the dictionary twice.
     */
    private static final int DICTIONARY_SIZE_DIVISOR = 64;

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

    /**
     * Returns the header and authors of the block that contains {@code sequence}, without decompressing the block's
     * entries. Returns null unless the block is in a compressed segment that can supply both without the entries. The
     * sequence must be in the ledger.
     */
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

    /** Returns whether a segment still needs compressing: it is neither compressed, nor marked as incompressible. */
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
     * Replaces a segment that has a successor by a compressed file, or marks the segment as incompressible if that
     * saves too little. Afterwards, even after a failure, the caller must call {@link SegmentReplacement#removeCopies},
     * unless {@code undecided} was called.
     *
     * @param progress receives each increment of bytes read, before they are written. It may throw to cancel the
     *     compression
     * @param undecided called if the rename could not be synced, as in {@link SegmentReplacement#install}
     * @throws CorruptionException if the segment is corrupt, contains a partly erased value, or differs from the new
     *     file
     */
    public void pack(long number, LongConsumer progress, Consumer<IOException> undecided) throws IOException {
        long size = fileSystem.size(path(number));
        SegmentReplacement replacement = new SegmentReplacement(fileSystem, path(number));
        Packing packing = new Packing(number, dictionary(number, size), progress);
        if (replacement.prepare(packing, size - size / MIN_SAVING_DIVISOR, progress)) {
            pool.install(number, replacement, packing.erasable, cause -> {
                gate.shut(cause);
                undecided.accept(cause);
            });
        } else {
            // The marker is not synced. If a crash loses it, compression is merely attempted again.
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
     * Builds a Deflate dictionary from the stored value frames of evenly spaced blocks in a segment. Salted values are
     * excluded, so the dictionary never contains erasable data.
     */
    private byte[] dictionary(long number, long size) throws IOException {
        long first = pool.header(number).firstHeight();
        long blocks = pool.header(number + 1).firstHeight() - first;
        int length = (int) Math.min(DICTIONARY_LENGTH, size / DICTIONARY_SIZE_DIVISOR);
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
            ValueLocation location = block.valuePlace(i);
            if (location != null && location.saltLength() == 0) {
                int at = (int) (location.offset() - block.place().offset());
                dictionary.bytes(block.array(), at, Math.min(block.valueFrameLength(i), upTo - dictionary.size()));
            }
        }
    }
}
