package io.blockdb.ledger;

import io.blockdb.base.CorruptionException;
import io.blockdb.base.LedgerPoint;
import io.blockdb.io.FileSystem;
import io.blockdb.io.WritableFile;
import io.blockdb.segments.ErasedSpace;
import io.blockdb.segments.PackingGate;
import io.blockdb.segments.SegmentFile;
import io.blockdb.segments.SegmentReplacement;
import java.io.Closeable;
import java.io.IOException;
import java.nio.file.Path;
import java.util.ArrayDeque;
import java.util.Deque;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.SortedSet;
import org.jspecify.annotations.Nullable;

/**
 * Overwrites values and their salts in the segments with frames in the erased state. Values that look erased are
 * overwritten again, because the write of an earlier attempt may not have reached the disk.
 *
 * <p>It uses its own file handles. That is safe, because appends only write after the last frame. Concurrent readers
 * may see a mixture of old and new bytes.
 *
 * <p>Threading: one thread at a time.
 */
final class ValueEraser implements Closeable {
    /** The blocks of values that are less than this many entries apart are read together. */
    private static final int NEAR = 128;

    private final FileSystem fileSystem;
    private final Path directory;
    private final ErasedSpace space;
    private final PackingGate gate;
    private long segment;
    private @Nullable WritableFile file;
    private @Nullable SegmentFile layout;
    private @Nullable Closeable packingKeptOut;

    /** As {@link Ledger#bodiesFrom}. */
    @FunctionalInterface
    interface Blocks {
        List<LedgerBlock> from(long sequence, long last) throws IOException;
    }

    /** Makes the writes to a segment durable. */
    @FunctionalInterface
    interface SegmentSyncer {
        void sync(WritableFile file) throws IOException;
    }

    ValueEraser(FileSystem fileSystem, Path directory, ErasedSpace space, PackingGate gate) {
        this.gate = gate;
        this.space = space;
        this.fileSystem = fileSystem;
        this.directory = directory;
    }

    /**
     * See {@link Ledger#eraseValues}. Each block is read once, and each segment synced once.
     *
     * @param head the end of the ledger
     */
    Map<Long, CorruptionException> erase(
            SortedSet<Long> sequences, @Nullable LedgerPoint head, Blocks blocks, SegmentSyncer syncer)
            throws IOException {
        Map<Long, CorruptionException> notFound = new HashMap<>();
        long entries = head == null ? 0 : head.entries();
        Deque<LedgerBlock> read = new ArrayDeque<>();
        for (long sequence : sequences) {
            try {
                if (sequence < 0 || sequence >= entries) {
                    throw new CorruptionException(
                            "ledger/",
                            0,
                            0,
                            "an entry of _erasures names sequence " + sequence + ", but the ledger has only "
                                    + entries);
                }
                while (!read.isEmpty() && !read.getFirst().holds(sequence)) {
                    read.removeFirst();
                }
                if (read.isEmpty()) {
                    read.addAll(blocks.from(
                            sequence, sequences.headSet(sequence + NEAR).last()));
                }
                LedgerBlock block = read.getFirst();
                int index = (int) (sequence - block.header().firstSequence());
                ValueLocation place = block.erasablePlace(index);
                byte[] erased = block.erasedFrame(index);
                WritableFile out = segment(place.segment(), syncer);
                Objects.requireNonNull(layout).overwrite(out, place.offset(), erased);
                space.add(place.segment(), erased.length);
            } catch (CorruptionException e) {
                notFound.put(sequence, e);
            }
        }
        finish(syncer);
        space.save();
        return notFound;
    }

    private WritableFile segment(long number, SegmentSyncer syncer) throws IOException {
        WritableFile current = file;
        if (current != null && segment == number) {
            return current;
        }
        finish(syncer);
        Path path = directory.resolve(SegmentFormat.fileName(number));
        packingKeptOut = gate.keepOut(number);
        // What an interrupted thinning or packing has left may have the value too.
        new SegmentReplacement(fileSystem, path).removeCopies();
        layout = SegmentFile.open(fileSystem, path);
        current = fileSystem.openForWriting(path);
        file = current;
        segment = number;
        return current;
    }

    private void finish(SegmentSyncer syncer) throws IOException {
        WritableFile written = file;
        if (written != null) {
            syncer.sync(written);
        }
        close();
    }

    @Override
    public void close() throws IOException {
        WritableFile written = file;
        SegmentFile read = layout;
        Closeable keptOut = packingKeptOut;
        try (keptOut;
                written;
                read) {
            packingKeptOut = null;
            file = null;
            layout = null;
        }
    }
}
