package io.blockdb.compaction;

import io.blockdb.base.EntryCursor;
import io.blockdb.base.MergingCursor;
import io.blockdb.io.FileSystem;
import io.blockdb.manifest.SstableInfo;
import io.blockdb.sstable.SstableCoder;
import io.blockdb.sstable.SstableFormat;
import io.blockdb.sstable.SstableOptions;
import io.blockdb.sstable.SstableSummary;
import io.blockdb.sstable.SstableWriter;
import java.io.IOException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Objects;
import java.util.concurrent.CancellationException;
import java.util.function.BooleanSupplier;
import java.util.function.IntFunction;
import java.util.function.LongSupplier;
import org.jspecify.annotations.Nullable;

/**
 * Runs compactions that are not trivial moves: a k-way merge of the inputs into new SSTables, which it syncs together
 * with their directory. The outputs are unused until the caller adds them to the manifest.
 *
 * <p>{@link OutputSplitter} decides where an output ends, but all revisions of a key stay in one file.
 *
 * <p>Threading: not thread-safe, but other threads may change the result of {@code cancelled}.
 */
public final class CompactionJob {
    /** The number of entries written between two checks for cancellation. */
    private static final int ENTRIES_PER_CANCEL_CHECK = 256;

    private final FileSystem fileSystem;
    private final Path dataDirectory;
    private final CompactionOptions options;
    private final IntFunction<SstableOptions> sstableOptions;
    private final LongSupplier fileNumbers;
    private final BooleanSupplier cancelled;

    /**
     * The number of entries in the inputs of the current or last compaction. It starts at 1, because {@link #progress}
     * divides by it.
     */
    private long inputEntries = 1;

    private long writtenEntries;

    /**
     * Creates a job that can run any number of compactions, one after the other.
     *
     * @param sstableOptions returns the options for the files of a level
     * @param fileNumbers returns unique numbers for new files
     * @param cancelled polled during a compaction, and returns true to abort it
     */
    public CompactionJob(
            FileSystem fileSystem,
            Path dataDirectory,
            CompactionOptions options,
            IntFunction<SstableOptions> sstableOptions,
            LongSupplier fileNumbers,
            BooleanSupplier cancelled) {
        this.fileSystem = fileSystem;
        this.dataDirectory = dataDirectory;
        this.options = options;
        this.sstableOptions = sstableOptions;
        this.fileNumbers = fileNumbers;
        this.cancelled = cancelled;
    }

    /** Creates the manifest's description of a newly written SSTable in a level. */
    public static SstableInfo info(SstableSummary summary, int level) {
        return new SstableInfo(
                summary.fileNumber(),
                level,
                summary.fileSize(),
                summary.entries(),
                summary.smallestKey(),
                summary.largestKey(),
                summary.smallestSequence(),
                summary.largestSequence());
    }

    /**
     * Runs a compaction. If it fails, all of its output files are deleted.
     *
     * @param cursors one cursor for each of {@link Compaction#inputs}, with complete index keys; always closed
     * @param coder the coder for outputs of version 2; null for version 1
     * @return the outputs in {@link Compaction#outputLevel}, sorted by key, with exactly the entries of the inputs
     * @throws CancellationException if {@code cancelled} returned true
     * @throws IllegalStateException if the number of entries differs from the manifest
     */
    public List<SstableInfo> run(Compaction compaction, List<EntryCursor> cursors, @Nullable SstableCoder coder)
            throws IOException {
        inputEntries = compaction.inputEntries();
        writtenEntries = 0;
        Outputs outputs = new Outputs(compaction, coder);
        try (MergingCursor merged = new MergingCursor(cursors)) {
            return outputs.write(merged);
        } catch (IOException | RuntimeException | Error e) {
            outputs.delete(e);
            throw e;
        }
    }

    /**
     * Returns the finished fraction of the current compaction, from 0 to 1. The {@code cancelled} callback may call
     * this.
     */
    public double progress() {
        return (double) writtenEntries / inputEntries;
    }

    /** Writes the output files of one compaction, and deletes them after a failure. */
    private final class Outputs {
        private final Compaction compaction;
        private final @Nullable SstableCoder coder;
        private final List<SstableInfo> finished = new ArrayList<>();
        private final OutputSplitter splitter;

        private byte[] lastKey = new byte[64];
        private int lastKeyLength;

        Outputs(Compaction compaction, @Nullable SstableCoder coder) {
            this.coder = coder;
            this.compaction = compaction;
            this.splitter = new OutputSplitter(options, compaction.grandparents());
        }

        List<SstableInfo> write(EntryCursor merged) throws IOException {
            boolean more = merged.first();
            while (more) {
                more = writeOne(merged);
            }
            long found = Compaction.entries(finished);
            if (inputEntries != found) {
                throw new IllegalStateException(
                        "a compaction of " + inputEntries + " entries read " + found + ": " + compaction);
            }
            Path directory = SstableFormat.path(dataDirectory, 1).getParent();
            fileSystem.syncDirectory(Objects.requireNonNull(directory));
            return List.copyOf(finished);
        }

        /** Writes one file, starting with the current entry of the cursor. Returns whether there are more entries. */
        private boolean writeOne(EntryCursor merged) throws IOException {
            long number = fileNumbers.getAsLong();
            try (SstableWriter writer = new SstableWriter(
                    fileSystem,
                    SstableFormat.path(dataDirectory, number),
                    number,
                    sstableOptions.apply(compaction.outputLevel()),
                    coder)) {
                boolean more = true;
                for (long count = 0; more && !isComplete(writer, merged, count); count++) {
                    if (count % ENTRIES_PER_CANCEL_CHECK == 0 && cancelled.getAsBoolean()) {
                        throw new CancellationException("the compaction was cancelled");
                    }
                    writer.copy(merged);
                    writtenEntries++;
                    more = merged.next();
                }
                finished.add(info(writer.finish(), compaction.outputLevel()));
                return more;
            }
        }

        /**
         * Returns whether the current output, which has {@code count} entries, must end before the cursor's current
         * entry.
         */
        private boolean isComplete(SstableWriter writer, EntryCursor merged, long count) {
            byte[] key = merged.keyArray();
            int offset = merged.keyOffset();
            int length = merged.keyLength();
            if (count > 0 && Arrays.equals(lastKey, 0, lastKeyLength, key, offset, offset + length)) {
                return false;
            }
            if (length > lastKey.length) {
                lastKey = new byte[Math.max(length, 2 * lastKey.length)];
            }
            System.arraycopy(key, offset, lastKey, 0, length);
            lastKeyLength = length;
            return splitter.splitsBefore(lastKey, length, count == 0 ? 0 : writer.fileSizeEstimate());
        }

        void delete(Throwable cause) {
            for (SstableInfo file : finished) {
                try {
                    fileSystem.delete(SstableFormat.path(dataDirectory, file.fileNumber()));
                } catch (IOException e) {
                    cause.addSuppressed(e);
                }
            }
        }
    }
}
