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
 * Erases values in place, by overwriting their frames and salts in the segments. Values that already look erased are
 * overwritten again, because an earlier attempt's write may not have reached the disk.
 *
 * <p>The eraser opens its own file handles. That is safe, because appends write only after the last frame. Concurrent
 * readers may see a mixture of old and new bytes.
 *
 * <p>Threading: not thread-safe.
 */
final class ValueEraser implements Closeable {
    /** If the sequence numbers of values to be erased differ by less than this, their blocks are read in one call. */
    private static final int NEAR = 128;

    private final FileSystem fileSystem;
    private final Path directory;
    private final ErasedSpace space;
    private final PackingGate gate;
    private long segment;
    private @Nullable WritableFile file;
    private @Nullable SegmentFile layout;
    private @Nullable Closeable compressionExclusion;

    /**
     * Reads the block that contains {@code sequence}, and possibly further blocks up to the one that contains
     * {@code last}, as {@link Ledger#bodiesFrom} does.
     */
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
     * Overwrites the values with these sequence numbers, reading each block once and syncing each segment once. Returns
     * the values that could not be located, each with the reason. {@link Ledger#eraseValues} has the full contract.
     *
     * @param head the end of the ledger, or null if the ledger is empty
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
                ValueLocation location = block.erasablePlace(index);
                byte[] erased = block.erasedFrame(index);
                WritableFile out = segment(location.segment(), syncer);
                Objects.requireNonNull(layout).overwrite(out, location.offset(), erased);
                space.add(location.segment(), erased.length);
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
        compressionExclusion = gate.keepOut(number);
        // Files left by an interrupted space reclamation or compression may contain the value too.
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
        Closeable keptOut = compressionExclusion;
        try (keptOut;
                written;
                read) {
            compressionExclusion = null;
            file = null;
            layout = null;
        }
    }
}
