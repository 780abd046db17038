package io.blockdb.db.index;

import io.blockdb.base.ReaderCount;
import io.blockdb.compaction.CompactionPicker;
import io.blockdb.manifest.IndexVersion;
import java.util.concurrent.atomic.AtomicBoolean;

/**
 * A version of the set of SSTables with a reader count. Its files are kept while it is current or has readers.
 *
 * <p>Threading: any thread.
 */
public final class LiveSstables {
    private final IndexVersion version;
    private final Runnable whenUnused;
    private final ReaderCount readers = new ReaderCount();
    /** Whether {@link #whenUnused} was called. */
    private final AtomicBoolean letGo = new AtomicBoolean();

    /** Reads until a compaction pays. Concurrent reads may be counted as one. Nobody writes it once it is 0. */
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

    /** Whether the version is read so often that level 0 should be compacted before it is full. */
    boolean isReadOften() {
        return readOften;
    }

    /** Registers a reader. Returns false if a newer version has replaced this one. */
    public boolean acquire() {
        if (readers.enter()) {
            return true;
        }
        releaseIfUnused();
        return false;
    }

    /** Ends what {@link #acquire} began. */
    public void release() {
        readers.leave();
        releaseIfUnused();
    }

    /** Called once, when a newer version replaces this one. */
    void retire() {
        readers.shut();
        releaseIfUnused();
    }

    private void releaseIfUnused() {
        if (readers.isOver() && letGo.compareAndSet(false, true)) {
            whenUnused.run();
        }
    }
}
