package io.blockdb.db.state;

import com.google.errorprone.annotations.concurrent.GuardedBy;
import io.blockdb.base.LedgerPoint;
import io.blockdb.db.format.DataDirectory;
import io.blockdb.db.format.FileCopies;
import io.blockdb.io.FileSystem;
import io.blockdb.io.ReadableFile;
import io.blockdb.ledger.ErasedValues;
import io.blockdb.ledger.LedgerBlock;
import io.blockdb.ledger.LedgerCursor;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.file.Path;
import java.util.Objects;

/**
 * Keeps copied blocks invisible across restarts, from the first block that lacks an erased value until the copy is
 * finished.
 *
 * <p>The marker file {@code index/COPYING} holds that block's height, as a big-endian 64-bit integer. It is durable
 * before the block is appended, and is deleted only after the erasures are durable. Nothing is published meanwhile. A
 * copy therefore needs a constant number of fsyncs, and derives no data from blocks that a restart hides again.
 *
 * <p>The marker does not list the missing values, so startup reads no blocks for it. After a restart, {@link #finish}
 * finds them by reading the hidden blocks once.
 *
 * <p>Threading: thread-safe.
 */
public final class UnfinishedCopy {
    private static final String MARKER_FILE = "COPYING";

    private final LedgerState state;
    private final FileSystem fileSystem;
    private final DataDirectory directory;

    /** The number of blocks at startup. The erasure queue knows the missing values of all later blocks. */
    private final long blocksAtOpen;

    /** The height of the first block from before startup that may still lack a value without its erasure. */
    @GuardedBy("this")
    private long unchecked;

    public UnfinishedCopy(LedgerState state, FileSystem fileSystem, DataDirectory directory) {
        this.state = state;
        this.fileSystem = fileSystem;
        this.directory = directory;
        this.blocksAtOpen = blocks(state);
        this.unchecked = state.isCopying() ? state.published().blocks() : blocksAtOpen;
    }

    /**
     * Hides the blocks of an interrupted copy in a cluster member's database that has just been recovered. Deletes a
     * marker that is malformed, or whose block did not survive the crash.
     */
    public static void resume(LedgerState state, FileSystem fileSystem, DataDirectory directory) throws IOException {
        if (!fileSystem.exists(marker(directory))) {
            return;
        }
        byte[] bytes = new byte[Long.BYTES];
        long height;
        try (ReadableFile in = fileSystem.openForReading(marker(directory))) {
            boolean whole = in.size() == bytes.length && in.read(0, bytes, 0, bytes.length) == bytes.length;
            height = whole ? ByteBuffer.wrap(bytes).getLong() : -1;
        }
        if (height >= 0 && height < blocks(state)) {
            state.publication().holdAt(state.ledger().pointAt(height));
        } else {
            deleteMarker(fileSystem, directory);
        }
    }

    /** Writes the marker and suspends publication, if the block that is appended next is the first to lack a value. */
    public synchronized void beforeAppending(LedgerBlock block) throws IOException {
        if (state.isCopying() || !lacksValue(block)) {
            return;
        }
        state.checkWritable();
        byte[] height = ByteBuffer.allocate(Long.BYTES).putLong(blocks(state)).array();
        new FileCopies(fileSystem).write(height, marker(directory));
        fileSystem.syncDirectory(directory.index());
        state.publication().setHeld(true);
    }

    private static boolean lacksValue(LedgerBlock block) {
        for (int i = 0; i < block.entryCount(); i++) {
            if (block.isOverwritten(i)) {
                return true;
            }
        }
        return false;
    }

    /**
     * Publishes the copied blocks if every missing value has its erasure, and returns -1. Otherwise returns the
     * sequence of the first value that has none.
     */
    public synchronized long finish() throws IOException {
        if (!state.isCopying()) {
            return -1;
        }
        long missing = firstMissingBeforeOpen();
        if (missing < 0) {
            missing = state.index().erasures().firstUnexplained();
        }
        if (missing < 0) {
            publish();
        }
        return missing;
    }

    @GuardedBy("this")
    private long firstMissingBeforeOpen() throws IOException {
        if (unchecked == blocksAtOpen) {
            return -1;
        }
        ErasedValues erased = state.erasedValues();
        try (LedgerCursor cursor = state.ledger().blocksFrom(state.ledger().pointAt(unchecked))) {
            for (; unchecked < blocksAtOpen; unchecked++) {
                state.checkWritable(); // Ends a long scan when the database is closed.
                LedgerBlock block = Objects.requireNonNull(cursor.next());
                for (int i = 0; i < block.entryCount(); i++) {
                    long sequence = block.header().firstSequence() + i;
                    if (block.isOverwritten(i) && !erased.isErased(sequence)) {
                        return sequence;
                    }
                }
            }
        }
        return -1;
    }

    /** Publishes the copied blocks without waiting for erasures, so that a value without one counts as corrupt. */
    public synchronized void abandon() throws IOException {
        if (state.isCopying()) {
            publish();
        }
    }

    @GuardedBy("this")
    private void publish() throws IOException {
        state.sync();
        deleteMarker(fileSystem, directory);
        unchecked = blocksAtOpen;
        state.index().erasures().forgetUnexplained();
        state.publication().setHeld(false);
        state.publishAll();
    }

    private static void deleteMarker(FileSystem fileSystem, DataDirectory directory) throws IOException {
        if (fileSystem.exists(marker(directory))) {
            fileSystem.delete(marker(directory));
        }
        fileSystem.syncDirectory(directory.index());
    }

    private static Path marker(DataDirectory directory) {
        return directory.index().resolve(MARKER_FILE);
    }

    private static long blocks(LedgerState state) {
        LedgerPoint head = state.head();
        return head == null ? 0 : head.blocks();
    }
}
