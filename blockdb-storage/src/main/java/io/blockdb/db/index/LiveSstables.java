package io.blockdb.db.index;

import io.blockdb.base.ReaderCount;
import io.blockdb.compaction.CompactionPicker;
import io.blockdb.manifest.IndexVersion;
import java.util.concurrent.atomic.AtomicBoolean;

/**
 * A reference-counted version of the set of SSTables. Its files are not deleted while it is the current version or has
 * readers.
 *
 * <p>Threading: thread-safe.
 */
public final class LiveSstables {
    private final IndexVersion version;
    private final Runnable whenUnused;
    private final ReaderCount readers = new ReaderCount();
    /** Whether {@link #whenUnused} has been run. */
    private final AtomicBoolean released = new AtomicBoolean();

    /**
     * The number of reads that remain until compacting level 0 early pays off. It is updated without synchronisation,
     * so concurrent reads may count as one. It is not written once it is 0.
     */
    private long readsLeft;

    private volatile boolean readOften;

    LiveSstables(IndexVersion version, Runnable whenUnused) {
        this.readsLeft = CompactionPicker.readsWorthCompacting(version);
        this.version = version;
        this.whenUnused = whenUnused;
    }

    public IndexVersion version() {
        return version;
    }

    /** Counts a get or a cursor. Returns whether {@link #isReadOften} has just become true. */
    boolean countRead() {
        long left = readsLeft;
        if (left == 0) {
            return false;
        }
        readsLeft = left - 1;
        if (left == 1) {
            readOften = true;
        }
        return left == 1;
    }

    /** Returns whether this version has been read so often that level 0 should be compacted before it is full. */
    boolean isReadOften() {
        return readOften;
    }

    /**
     * Registers a reader, which must later call {@link #release}. Returns false, and registers nothing, if a newer
     * version has replaced this one.
     */
    public boolean acquire() {
        if (readers.enter()) {
            return true;
        }
        releaseIfUnused();
        return false;
    }

    /** Unregisters a reader that {@link #acquire} has registered. */
    public void release() {
        readers.leave();
        releaseIfUnused();
    }

    /** Marks this version as replaced, so that its files are released after its last reader. Called once. */
    void retire() {
        readers.shut();
        releaseIfUnused();
    }

    private void releaseIfUnused() {
        if (readers.isOver() && released.compareAndSet(false, true)) {
            whenUnused.run();
        }
    }
}
