package io.blockdb.ledger;

import io.blockdb.base.BlockPlace;
import io.blockdb.base.LedgerPoint;
import io.blockdb.io.WritableFile;
import java.io.IOException;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * Holds the segment to which a {@link Ledger} appends, and tracks how much of the ledger is synced. After a failed
 * write or fsync, it rejects all further syncs, because a retried fsync could succeed although data was lost.
 *
 * <p>Threading: only the committer (the holder of the commit lock) begins and seals segments. Any thread may sync.
 */
final class ActiveSegment {
    private final boolean readOnly;

    /** Held while the segment is synced, sealed, replaced or closed. */
    private final Object syncLock = new Object();

    private volatile long syncedBlocks;
    /**
     * The location up to which the ledger is known to be synced. It may still be in a segment before the active one.
     */
    private volatile BlockPlace syncedLocation;

    private volatile @Nullable IOException failure;
    private volatile boolean closed;

    /**
     * The writer of the active segment. Null if the ledger is read-only or closed, or has no unsealed segment. The
     * field is written under {@link #syncLock}, but the committer reads it without that lock.
     */
    private @Nullable SegmentWriter writer;

    ActiveSegment(LedgerRecovery.RecoveryResult recovered, @Nullable SegmentWriter writer, boolean readOnly) {
        this.readOnly = readOnly;
        this.syncedBlocks = recovered.durableBlocks();
        this.syncedLocation = Segment.beginOf(Math.max(1, recovered.lastSegment()));
        this.writer = writer;
    }

    @Nullable
    SegmentWriter writer() {
        return writer;
    }

    long syncedBlocks() {
        return syncedBlocks;
    }

    /** Records how many blocks the writing process has synced. A read-only ledger calls this when it refreshes. */
    void followed(long blocks) {
        syncedBlocks = blocks;
    }

    long unsyncedBytes(@Nullable LedgerPoint end) {
        if (end == null) {
            return 0;
        }
        BlockPlace synced = syncedLocation;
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

    /**
     * Seals, syncs and closes the active segment, which ends at {@code before}. Does nothing if there is no active
     * segment.
     */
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

    /**
     * Makes all appended blocks durable. {@code head} is read only after any concurrent sync has finished, so one fsync
     * also covers the blocks that were appended during that wait.
     */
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
            // Sealing syncs a segment, so all unsynced blocks are in the active segment.
            assert target.place().segment() == current.header().fileNumber() : target;
            try {
                current.sync(target.place().offset());
            } catch (IOException | RuntimeException | Error e) {
                fail(e);
                throw e;
            }
            syncedBlocks = target.blocks();
            syncedLocation = target.place();
        }
    }

    /** Marks the ledger as failed, so that all later appends and syncs are rejected. Only the first cause is kept. */
    void fail(Throwable cause) {
        synchronized (syncLock) {
            if (failure == null) {
                failure = cause instanceof IOException e ? e : new IOException(cause.toString(), cause);
            }
        }
    }

    /**
     * Syncs a segment file in which erased values were overwritten. This fsync is serialised with the ledger's other
     * fsyncs, and if it fails, all later ones are rejected. Otherwise a later fsync could succeed although the failed
     * one lost data.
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

    /** Truncates the preallocated zeros at the end of the active segment, unless a write has failed. */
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
