package io.blockdb.ledger;

import io.blockdb.base.BlockPlace;
import io.blockdb.base.LedgerPoint;
import io.blockdb.io.WritableFile;
import java.io.IOException;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * The segment to which a {@link Ledger} appends, and how far the ledger is synced. After a failed write or sync it
 * syncs nothing more, because a second sync would succeed although data was lost.
 *
 * <p>Threading: the committer begins and seals segments; any thread syncs.
 */
final class ActiveSegment {
    private final boolean readOnly;

    /** Held while the segment is synced or replaced. */
    private final Object syncLock = new Object();

    private volatile long syncedBlocks;
    /** The last segment is synced at least up to here. */
    private volatile BlockPlace syncedPlace;

    private volatile @Nullable IOException failure;
    private volatile boolean closed;

    /**
     * Used by the committer, replaced under the lock. Null after the last segment was sealed, until the next
     * append.
     */
    private @Nullable SegmentWriter writer;

    ActiveSegment(LedgerRecovery.RecoveryResult found, @Nullable SegmentWriter writer, boolean readOnly) {
        this.readOnly = readOnly;
        this.syncedBlocks = found.durableBlocks();
        this.syncedPlace = Segment.beginOf(Math.max(1, found.lastSegment()));
        this.writer = writer;
    }

    @Nullable
    SegmentWriter writer() {
        return writer;
    }

    long syncedBlocks() {
        return syncedBlocks;
    }

    /** Records how many blocks another process has synced. */
    void followed(long blocks) {
        syncedBlocks = blocks;
    }

    long unsyncedBytes(@Nullable LedgerPoint end) {
        if (end == null) {
            return 0;
        }
        BlockPlace synced = syncedPlace;
        long offset = end.place().offset();
        return end.place().segment() == synced.segment() ? offset - synced.offset() : offset;
    }

    @Nullable
    IOException failure() {
        return failure;
    }

    boolean isClosed() {
        return closed;
    }

    void begin(SegmentWriter created) {
        synchronized (syncLock) {
            assert writer == null : "a segment is sealed before the next one begins";
            writer = created;
        }
    }

    void checkAppendable() throws IOException {
        if (closed || readOnly) {
            throw new IllegalStateException(closed ? "the ledger is closed" : "the ledger is open for reading only");
        }
        IOException failed = failure;
        if (failed != null) {
            throw new IOException(
                    "the ledger accepts no more writes because one failed: " + failed.getMessage(), failed);
        }
    }

    /** Seals, syncs and closes the segment, unless that was done. */
    void sealSegment(LedgerPoint before) throws IOException {
        SegmentWriter full = writer;
        if (full == null) {
            return;
        }
        synchronized (syncLock) {
            assert syncedBlocks <= before.blocks() : syncedBlocks + " blocks are synced at " + before;
            full.seal(before);
            full.close();
            writer = null;
            syncedBlocks = before.blocks();
        }
    }

    /** Syncs up to the head, which is read only when no other sync runs. */
    void sync(Supplier<@Nullable LedgerPoint> head) throws IOException {
        synchronized (syncLock) {
            IOException failed = failure;
            if (failed != null) {
                throw new IOException(
                        "the ledger was not synced because a write failed: " + failed.getMessage(), failed);
            }
            LedgerPoint target = head.get();
            if (target == null || target.blocks() <= syncedBlocks || readOnly) {
                return;
            }
            SegmentWriter current = writer;
            if (current == null) {
                throw new IllegalStateException("the ledger is closed");
            }
            // Sealing syncs a segment, so all blocks that are not synced lie in this one.
            assert target.place().segment() == current.header().fileNumber() : target;
            try {
                current.sync(target.place().offset());
            } catch (IOException | RuntimeException | Error e) {
                fail(e);
                throw e;
            }
            syncedBlocks = target.blocks();
            syncedPlace = target.place();
        }
    }

    /** Stops all writes. Keeps the first cause. */
    void fail(Throwable cause) {
        synchronized (syncLock) {
            if (failure == null) {
                failure = cause instanceof IOException e ? e : new IOException(cause.toString(), cause);
            }
        }
    }

    /**
     * Uses the same lock as other syncs, because data lost in a failed sync must not count as written after the next
     * one.
     */
    void syncErased(WritableFile file) throws IOException {
        synchronized (syncLock) {
            checkAppendable();
            try {
                file.sync();
            } catch (IOException | RuntimeException | Error e) {
                fail(e);
                throw e;
            }
        }
    }

    /** Removes the zeros that were written ahead. */
    void cutAhead() throws IOException {
        synchronized (syncLock) {
            SegmentWriter current = writer;
            if (current != null && failure == null) {
                current.cutAhead();
            }
        }
    }

    void close() throws IOException {
        synchronized (syncLock) {
            closed = true;
            SegmentWriter current = writer;
            writer = null;
            if (current != null) {
                current.close();
            }
        }
    }
}
