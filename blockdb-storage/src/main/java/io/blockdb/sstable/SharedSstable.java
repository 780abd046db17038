package io.blockdb.sstable;

import com.google.errorprone.annotations.concurrent.GuardedBy;
import io.blockdb.base.ReaderCount;
import java.io.IOException;
import org.jspecify.annotations.Nullable;

/**
 * A reference-counted handle on an SSTable in the {@link SstableCache}. Each {@link SstableCache#acquire} must be
 * followed by exactly one {@link #close}. All readers of a file share one handle, so that reads allocate nothing. So a
 * double close cannot be detected, except as a wrong count in {@link SstableCache#readers}.
 *
 * <p>States: not opened → open → closed, which is final. A thread that wants to close the file holds this object's
 * monitor, and first bars new readers. If there still are readers, it admits new ones again and leaves the file open.
 *
 * <p>Threading: thread-safe.
 */
public final class SharedSstable implements AutoCloseable {
    /** Opens the file of a handle, when its first reader needs it. */
    @FunctionalInterface
    interface Opener {
        Sstable open(long fileNumber) throws IOException;
    }

    final long fileNumber;
    private final SstableCache owner;
    private final ReaderCount readers = new ReaderCount();

    @GuardedBy("this")
    private boolean closed;

    /** The open SSTable; null until the first reader has opened it, and after it was closed. */
    private volatile @Nullable Sstable table;

    /**
     * The logical time of the last acquire, for LRU eviction: the number of files that the cache had opened by then.
     */
    private volatile long lastUsed;

    /**
     * The action to run once the file is closed, set by {@link SstableCache#drop}; null if the file was not dropped.
     */
    private volatile @Nullable Runnable afterLastReader;

    SharedSstable(SstableCache owner, long fileNumber) {
        this.owner = owner;
        this.fileNumber = fileNumber;
    }

    /** Returns the open SSTable, which may be used only between acquiring and closing this handle. */
    public Sstable table() {
        Sstable open = table;
        if (open == null) {
            throw new IllegalStateException("SSTable " + fileNumber + " was not acquired");
        }
        return open;
    }

    /**
     * Releases the caller's reference. The last reader also closes the file if it was dropped, or if the cache is
     * closed or over its limit.
     */
    @Override
    public void close() {
        readers.leave();
        owner.released(this);
    }

    /** Tries to register a reader. Returns false if the handle is closed or being closed. */
    boolean retain() {
        return readers.enter();
    }

    /** Opens the file if necessary, and records the use. The caller must have registered with {@link #retain}. */
    void ensureOpen(Opener opener, long now) throws IOException {
        if (lastUsed != now) {
            lastUsed = now;
        }
        if (table == null) {
            open(opener);
        }
    }

    private synchronized void open(Opener opener) throws IOException {
        if (table == null) {
            table = opener.open(fileNumber);
        }
    }

    int readers() {
        return Math.toIntExact(readers.readers());
    }

    boolean isOpen() {
        return table != null;
    }

    long lastUsed() {
        return lastUsed;
    }

    void dropWith(Runnable action) {
        afterLastReader = action;
    }

    boolean isDropped() {
        return afterLastReader != null;
    }

    @Nullable
    Runnable afterLastReader() {
        return afterLastReader;
    }

    /**
     * Closes the file if it has no readers, and removes it from the cache. Threads in {@link #awaitClosed} continue
     * after that.
     *
     * @return whether this call closed it
     */
    synchronized boolean closeIfUnused() {
        if (closed) {
            return false;
        }
        readers.shut();
        if (!readers.isOver()) {
            readers.reopen();
            return false;
        }
        closed = true;
        closeTable();
        return true;
    }

    @GuardedBy("this")
    private void closeTable() {
        Sstable open = table;
        if (open != null) {
            open.close();
            table = null;
        }
        owner.forget(this, open != null);
    }

    /** Waits for a concurrent {@link #closeIfUnused} to finish, by acquiring this object's monitor. */
    synchronized void awaitClosed() {
        assert closed || !readers.isOver();
    }
}
