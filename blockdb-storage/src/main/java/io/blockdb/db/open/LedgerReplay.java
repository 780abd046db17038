package io.blockdb.db.open;

import io.blockdb.base.LedgerPoint;
import io.blockdb.base.TableName;
import io.blockdb.db.IndexBehindException;
import io.blockdb.db.Options;
import io.blockdb.db.format.DataDirectory;
import io.blockdb.db.format.SystemTables;
import io.blockdb.db.index.LsmIndex;
import io.blockdb.db.rules.FeatureVersionTable;
import io.blockdb.ledger.LedgerBlock;
import io.blockdb.ledger.LedgerCursor;
import io.blockdb.ledger.ValueLocation;
import io.blockdb.memtable.KeyedEntry;
import io.blockdb.proof.EntryLeaf;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.ArrayBlockingQueue;
import java.util.concurrent.BlockingQueue;
import org.jspecify.annotations.Nullable;

/**
 * Reads the ledger blocks that the index lacks, for WAL replay. It returns them in <i>parts</i> of bounded size, each
 * made of whole blocks in ledger order. If there are many blocks, a background thread reads and checks the next part
 * while the caller inserts the current one.
 *
 * <p>{@link #next} throws a read failure only after it has returned all blocks before that failure.
 *
 * <p>Threading: not thread-safe.
 */
final class LedgerReplay implements AutoCloseable {
    /** The minimum number of blocks for which a read-ahead thread is worth its cost. */
    private static final int BLOCKS_MIN_FOR_THREAD = 2000;

    /** The estimated heap bytes of a buffered entry, without its key and value. */
    private static final int ENTRY_OVERHEAD = 128;

    /** The cap on the heap size of one part of the replay. A part is also limited to an eighth of a memtable. */
    private static final long PART_BYTES_MAX = 8 << 20;

    private static final int PARTS_PER_MEMTABLE = 8;

    private static final byte[] NO_VALUE = {};

    private final LedgerCursor cursor;
    private final long partBytes;

    /** The read-ahead thread; null if the caller's thread does the reading. */
    private final @Nullable Thread reader;

    /** Hands parts from the read-ahead thread to the caller. One part waits here while the next is read. */
    private final BlockingQueue<Step> read = new ArrayBlockingQueue<>(1);

    /** The failure that ended the reading, or null. It is thrown after all parts before it have been returned. */
    private @Nullable Throwable failure;

    private TableName table = TableName.DEFAULT;

    /**
     * The result of reading one part. Both components are null at the end of the ledger.
     *
     * @param failure the reason why nothing could be read, or null
     */
    private record Step(@Nullable Part part, @Nullable Throwable failure) {}

    private record Entry(
            TableName table,
            byte[] key,
            long sequence,
            int kind,
            long expiresAt,
            byte[] value,
            @Nullable ValueLocation place)
            implements KeyedEntry {}

    /** The decoded entries of some consecutive, whole blocks, ready to be inserted into the index. */
    static final class Part {
        private final List<Entry> entries = new ArrayList<>();
        private @Nullable LedgerPoint end;
        private long blocks;
        private long frameBytes;

        /** Returns the ledger point after the part's last block. */
        LedgerPoint end() {
            LedgerPoint known = end;
            if (known == null) {
                throw new IllegalStateException("a part without a block");
            }
            return known;
        }

        long blocks() {
            return blocks;
        }

        /** Returns the total size of the part's blocks on disk. */
        long frameBytes() {
            return frameBytes;
        }

        void insertInto(LsmIndex index) {
            for (int i = 0; i < entries.size(); i++) {
                Entry entry = entries.get(i);
                index.prefetch(entries, i);
                index.insert(
                        entry.table,
                        entry.key,
                        0,
                        entry.key.length,
                        entry.sequence,
                        entry.kind,
                        entry.expiresAt,
                        entry.value,
                        entry.place);
            }
            if (index.deadRanges().inUse()) {
                for (Entry entry : entries) {
                    index.deadRanges().inserted(entry.table, entry.key);
                }
            }
        }
    }

    /**
     * Creates a replay, and starts the read-ahead thread if there are enough blocks.
     *
     * @param cursor the source of the blocks, which {@link #close} closes
     * @param blocks the approximate number of blocks to read
     * @param partBytes the approximate heap size of one part; up to three parts exist at a time
     */
    LedgerReplay(LedgerCursor cursor, long blocks, long partBytes) {
        this.cursor = cursor;
        this.partBytes = partBytes;
        this.reader = blocks < BLOCKS_MIN_FOR_THREAD ? null : new Thread(this::readAll, "blockdb-open");
        if (reader != null) {
            reader.setDaemon(true);
            reader.start();
        }
    }

    /** Returns the target heap size of one part of the replay, in bytes. */
    static long partBytes(Options options) {
        return Math.min(PART_BYTES_MAX, options.memtableSizeLimit() / PARTS_PER_MEMTABLE);
    }

    /** Creates the exception for a read-only database whose unindexed entries do not fit into its memory. */
    static IndexBehindException behind(DataDirectory directory) {
        String writer = directory.writer();
        return new IndexBehindException("the index is missing or too far behind the ledger for a read-only open; "
                + (writer == null
                        ? "open the database once for writing to update it"
                        : "give Java a larger heap (-Xmx), or wait until " + writer + " has updated it"));
    }

    /** Returns the next part of the replay, or null at the end of the ledger. */
    @Nullable
    Part next() throws IOException {
        Step step = reader == null ? read() : take();
        Throwable cause = step.failure();
        if (cause instanceof IOException e) {
            throw e;
        }
        if (cause instanceof RuntimeException e) {
            throw e;
        }
        if (cause instanceof Error e) {
            throw e;
        }
        return step.part();
    }

    private Step take() {
        boolean interrupted = false;
        try {
            for (; ; ) {
                try {
                    return read.take();
                } catch (InterruptedException e) {
                    interrupted = true;
                }
            }
        } finally {
            if (interrupted) {
                Thread.currentThread().interrupt();
            }
        }
    }

    private void readAll() {
        try {
            for (Step step = read(); ; step = read()) {
                read.put(step);
                if (step.part() == null) {
                    return;
                }
            }
        } catch (InterruptedException closed) {
            Thread.currentThread().interrupt(); // The interrupt came from close, so the thread just ends.
        }
    }

    private Step read() {
        Part part = new Part();
        long bytes = 0;
        int whole = 0;
        try {
            for (LedgerBlock block; failure == null && bytes < partBytes && (block = cursor.next()) != null; ) {
                bytes += add(part, block);
                whole = part.entries.size();
                part.end = cursor.point();
                part.blocks++;
                part.frameBytes += block.frameLength();
            }
        } catch (IOException | RuntimeException | Error e) {
            failure = e;
            part.entries.subList(whole, part.entries.size()).clear();
        }
        return part.blocks > 0 ? new Step(part, null) : new Step(null, failure);
    }

    private long add(Part part, LedgerBlock block) throws IOException {
        long sequence = block.header().firstSequence();
        long bytes = 0;
        for (int i = 0; i < block.entryCount(); i++) {
            EntryLeaf leaf = block.leaf(i);
            if (!leaf.isOf(table)) {
                table = leaf.table();
            }
            ValueLocation place = block.valuePlace(i);
            byte[] value = place == null ? block.value(i).value() : NO_VALUE;
            if (place == null && table.equals(SystemTables.FORMAT)) {
                FeatureVersionTable.requireKnown(FeatureVersionTable.parse(value));
            }
            byte[] key = leaf.key();
            part.entries.add(new Entry(table, key, sequence + i, leaf.kind(), leaf.expiresAt(), value, place));
            bytes += key.length + value.length + ENTRY_OVERHEAD;
        }
        return bytes;
    }

    /** Stops the read-ahead thread, waits for it, and closes the cursor. */
    @Override
    public void close() throws IOException {
        boolean interrupted = false;
        if (reader != null) {
            reader.interrupt();
            while (reader.isAlive()) {
                try {
                    reader.join();
                } catch (InterruptedException e) {
                    interrupted = true;
                }
            }
        }
        try {
            cursor.close();
        } finally {
            if (interrupted) {
                Thread.currentThread().interrupt();
            }
        }
    }
}
