package io.blockdb.db.index;

import io.blockdb.base.LedgerPoint;
import io.blockdb.db.find.IndexKeys;
import io.blockdb.db.find.SortField;
import io.blockdb.ledger.ErasedValues;
import io.blockdb.proof.EntryLeaf;
import java.io.Closeable;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import java.util.concurrent.Executor;
import java.util.function.IntConsumer;

/**
 * One update of a secondary index, which indexes a run of ledger blocks in bounded memory. A block with JSON arrays can
 * yield a thousand times its size in index entries. So entries are collected in a buffer, and a full buffer is written
 * as an SSTable at once, even in the middle of a block. {@link #finish} adds those files to the index atomically. A
 * small update goes into the memtable instead.
 *
 * <p>Threading: confined to one thread, and an index has one update at a time. A helper thread writes one buffer while
 * the next is filled.
 */
public final class FieldIndexUpdate implements Closeable {
    /**
     * The buffer size above which an update is large, and must reserve its buffers in the {@link FieldIndexMemory}. No
     * reserved buffer is smaller.
     */
    private static final long SMALL_BYTES_MAX = 128 << 10;

    /**
     * The number of ledger bytes after which an update should end, so that other indexes get their turn. An update
     * should also end when its third buffer is nearly full.
     */
    private static final long LEDGER_BYTES_MAX = 32 << 20;

    /** The ledger bytes whose reading is charged as one unit of work, the cost of adding one index entry. */
    private static final long LEDGER_BYTES_PER_WORK = 1 << 10;

    /**
     * Starts a thread for each buffer write. The common pool is avoided, because the application's writers may occupy
     * it while they wait for a unique index.
     */
    private static final Executor THREADS = task -> new Thread(task, "blockdb-find-part").start();

    private final FieldIndex index;
    private final FieldIndexMemory memory;
    private final long bufferBytesMax;
    private final boolean unique;
    private final IndexKeys keys;
    private final IntConsumer work;

    private List<FieldEntry> buffer = new ArrayList<>();
    private long bufferBytes;
    private long writtenBytes;
    private long ledgerBytes;
    private boolean large;
    private CompletableFuture<Void> writing = CompletableFuture.allOf();

    /**
     * Begins an update of an index on these fields.
     *
     * @param work receives the amount of work done, in index entries; an exception that it throws aborts the update
     */
    public FieldIndexUpdate(FieldIndex index, List<SortField> fields, boolean unique, IntConsumer work) {
        this.index = index;
        this.memory = index.memory();
        this.bufferBytesMax = memory.bufferBytes();
        this.unique = unique;
        this.keys = new IndexKeys(fields, unique, work);
        this.work = work;
    }

    /**
     * Indexes the puts in the next portion of a scan of the table's ledger entries. Returns false if the index is being
     * closed, or is read-only and has used up its memory.
     */
    public boolean add(TableScanner.Part part, ErasedValues erased) throws IOException {
        ledgerBytes += part.bytes();
        work.accept(1 + (int) (part.bytes() / LEDGER_BYTES_PER_WORK));
        for (TableEntry entry : part.entries()) {
            EntryLeaf leaf = entry.leaf();
            if (leaf.kind() == EntryLeaf.KIND_PUT && entry.sequence() >= index.inserted()) {
                if (!index.takesMore()) {
                    return false;
                }
                byte[] value = entry.value(erased);
                if (value != null) {
                    add(leaf, entry.sequence(), value);
                }
            }
        }
        return true;
    }

    private void add(EntryLeaf leaf, long sequence, byte[] value) throws IOException {
        if (leaf.saltLength() > 0) {
            index.getsErasable();
        }
        List<IndexKeys.Pair> pairs = keys.of(leaf.key(), sequence, value);
        for (int i = 0; i < pairs.size(); i++) {
            FieldEntry entry = new FieldEntry(pairs.get(i), sequence);
            buffer.add(entry);
            bufferBytes += entry.bytes();
        }
        work.accept(1 + pairs.size());
        if (!large && bufferBytes > SMALL_BYTES_MAX) {
            memory.takeBuffers(unique, bufferBytesMax, work);
            large = true;
        }
        if (bufferBytes > bufferBytesMax) {
            spillBuffer(sequence + 1);
        }
    }

    /**
     * Writes the buffer to an SSTable in the background, or into the memtable if the index is read-only. The buffer
     * covers the sequences below {@code end}.
     */
    private void spillBuffer(long end) throws IOException {
        List<FieldEntry> full = buffer;
        buffer = new ArrayList<>();
        writtenBytes += bufferBytes;
        bufferBytes = 0;
        if (index.isReadOnly()) {
            index.insert(full, end);
            return;
        }
        awaitWritten();
        writing = CompletableFuture.runAsync(
                () -> {
                    try {
                        index.writeAhead(full);
                    } catch (IOException e) {
                        throw new UncheckedIOException(e);
                    }
                },
                THREADS);
    }

    private void awaitWritten() throws IOException {
        CompletableFuture<Void> begun = writing;
        writing = CompletableFuture.allOf();
        try {
            begun.join();
        } catch (CompletionException e) {
            if (e.getCause() instanceof UncheckedIOException unchecked) {
                throw unchecked.getCause();
            }
            throw e;
        }
    }

    /**
     * Returns whether the update has done enough, so that the caller should finish it instead of calling {@link #add}
     * again.
     */
    public boolean isLong() {
        return ledgerBytes > LEDGER_BYTES_MAX || writtenBytes + bufferBytes > bufferBytesMax * 11 / 4;
    }

    /**
     * Adds the collected entries to the index, and advances its watermark to {@code end}, the ledger point up to which
     * the table was scanned.
     */
    public void finish(LedgerPoint end) throws IOException {
        if (index.isReadOnly() || !large || (writtenBytes == 0 && bufferBytes <= memory.share())) {
            if (index.mustFlush()) {
                index.flushFull(); // Frozen memtables remain only if an earlier flush has failed.
            }
            index.insert(buffer, end.entries());
            index.reach(end);
        } else {
            awaitWritten();
            index.writeAhead(buffer);
            index.commitAhead(end);
        }
    }

    /** Releases the buffers, and deletes the SSTables of an update that was not finished. */
    @Override
    public void close() throws IOException {
        try {
            awaitWritten();
        } finally {
            if (large) {
                index.dropAhead();
                memory.returnBuffers(unique, bufferBytesMax);
            }
        }
    }
}
