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
 * Adds some blocks of the ledger to an index, in bounded memory. A block of arrays can give a thousand times its size.
 * So the entries are collected in a buffer, and a full buffer becomes a file at once, also in the middle of a block.
 * These files join the index together, in {@link #finish}. A step that never fills its buffer goes into the memtable.
 *
 * <p>Threading: one thread, and one step of an index at a time. A second thread writes one buffer while the next fills.
 */
public final class FieldIndexUpdate implements Closeable {
    /** A step with more bytes needs its turn at the {@link FieldIndexMemory}. No buffer is smaller. */
    private static final long SMALL_BYTES_MAX = 128 << 10;

    /** Others get their turn after this many bytes of the ledger, or when the third buffer is nearly full. */
    private static final long LEDGER_BYTES_MAX = 32 << 20;

    /** Reading so much of the ledger is about as much work as adding one entry. */
    private static final long LEDGER_BYTES_PER_WORK = 1 << 10;

    /** Not the common pool: the program's writers may fill that, and they wait for unique indexes. */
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

    /** @param work counts the work, in entries of an index; an exception that it throws ends the step */
    public FieldIndexUpdate(FieldIndex index, List<SortField> fields, boolean unique, IntConsumer work) {
        this.index = index;
        this.memory = index.memory();
        this.bufferBytesMax = memory.bufferBytes();
        this.unique = unique;
        this.keys = new IndexKeys(fields, unique, work);
        this.work = work;
    }

    /**
     * Adds the next entries of the table. Returns false if the index is being closed, or if a reader has no more
     * memory.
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
            empty(sequence + 1);
        }
    }

    /** Hands on the buffer, which has the entries below a sequence. */
    private void empty(long end) throws IOException {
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

    /** Whether the step should end with the last part. */
    public boolean isLong() {
        return ledgerBytes > LEDGER_BYTES_MAX || writtenBytes + bufferBytes > bufferBytesMax * 11 / 4;
    }

    /** Makes the entries a part of the index, which then reaches the end of the last part. */
    public void finish(LedgerPoint end) throws IOException {
        if (index.isReadOnly() || !large || (writtenBytes == 0 && bufferBytes <= memory.share())) {
            if (index.mustFlush()) {
                index.flushFull(); // An earlier flush has failed.
            }
            index.insert(buffer, end.entries());
            index.reach(end);
        } else {
            awaitWritten();
            index.writeAhead(buffer);
            index.commitAhead(end);
        }
    }

    /** Deletes the files of a step that was not finished. */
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
