package io.blockdb.sstable;

import io.blockdb.io.FileSystem;
import io.blockdb.io.MapPolicy;
import java.io.IOException;
import java.nio.file.Path;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.atomic.AtomicLong;
import org.jspecify.annotations.Nullable;

/**
 * An LRU cache of open SSTables by file number, like LevelDB's table cache. The first reader opens a file. It stays
 * open after its last reader until more than {@code maxOpen} files are open. Then the least recently used file without
 * readers is closed. Files in use are never closed, so the number of open files can exceed {@code maxOpen} temporarily.
 *
 * <p>The LRU clock advances when a file is opened, not on each read. So a hit normally writes no shared data except the
 * file's reader count.
 *
 * <p>Threading: thread-safe. A hit takes no lock, and opening a file takes only that file's lock.
 */
public final class SstableCache implements AutoCloseable {
    private final FileSystem fileSystem;
    private final Path dataDirectory;
    private final PageCache pages;
    private final int maxOpen;
    private final MapPolicy maps;

    private final ConcurrentHashMap<Long, SharedSstable> tables = new ConcurrentHashMap<>();
    private final AtomicInteger open = new AtomicInteger();
    private final AtomicLong opened = new AtomicLong();
    private final SharedSstable.Opener opener = this::open;
    private volatile boolean closed;

    /**
     * Creates a cache of the SSTables in {@code dataDirectory/index}.
     *
     * @param maxOpen maximum number of files kept open, at least 1
     */
    public SstableCache(FileSystem fileSystem, Path dataDirectory, PageCache pages, int maxOpen) {
        this(fileSystem, dataDirectory, pages, maxOpen, new MapPolicy(fileSystem, dataDirectory));
    }

    private SstableCache(FileSystem fileSystem, Path dataDirectory, PageCache pages, int maxOpen, MapPolicy maps) {
        if (maxOpen < 1) {
            throw new IllegalArgumentException("at least one file must stay open, not " + maxOpen);
        }
        this.fileSystem = fileSystem;
        this.dataDirectory = dataDirectory;
        this.pages = pages;
        this.maxOpen = maxOpen;
        this.maps = maps;
    }

    /**
     * Creates a cache for the SSTables in {@code directory/index}, which belong to a secondary index of the same
     * database. It shares this cache's page cache and policy for memory maps.
     */
    public SstableCache forAnotherIndex(Path directory, int itsMaxOpen) {
        return new SstableCache(fileSystem, directory, pages.forAnotherDatabase(), itsMaxOpen, maps);
    }

    /**
     * Returns the SSTable with a number, and opens it if necessary. The caller must release it with
     * {@link SharedSstable#close}.
     *
     * @throws IOException if {@link Sstable#open} fails
     * @throws IllegalStateException if the cache is closed
     */
    public SharedSstable acquire(long fileNumber) throws IOException {
        while (true) {
            if (closed) {
                throw new IllegalStateException("the cache of SSTables is closed");
            }
            SharedSstable shared = tables.get(fileNumber);
            if (shared == null) {
                shared = tables.computeIfAbsent(fileNumber, number -> new SharedSstable(this, number));
            }
            if (!shared.retain()) {
                shared.awaitClosed();
                // The closing thread may have counted this failed attempt as a reader and left the file open, so retry
                // the close.
                released(shared);
                continue;
            }
            boolean ready = false;
            try {
                shared.ensureOpen(opener, opened.get());
                ready = true;
                return shared;
            } finally {
                if (!ready) {
                    shared.close();
                }
            }
        }
    }

    private Sstable open(long fileNumber) throws IOException {
        Sstable table =
                Sstable.open(fileSystem, SstableFormat.path(dataDirectory, fileNumber), fileNumber, pages, maps);
        opened.incrementAndGet();
        if (open.incrementAndGet() > maxOpen) {
            closeLeastRecentlyUsed();
        }
        return table;
    }

    private void closeLeastRecentlyUsed() {
        SharedSstable oldest = null;
        for (SharedSstable shared : tables.values()) {
            if (shared.isOpen() && shared.readers() == 0 && (oldest == null || shared.lastUsed() < oldest.lastUsed())) {
                oldest = shared;
            }
        }
        if (oldest != null) {
            closeAndFinish(oldest);
        }
    }

    /**
     * Handles a reader's release of a file. If that was the last reader, closes the file when it was dropped or never
     * opened, or when the cache is closed or over its limit.
     */
    void released(SharedSstable shared) {
        if (shared.isDropped() || !shared.isOpen() || closed || open.get() > maxOpen) {
            closeAndFinish(shared);
        }
    }

    private void closeAndFinish(SharedSstable shared) {
        if (shared.closeIfUnused()) {
            Runnable action = shared.afterLastReader();
            if (action != null) {
                pages.evict(shared.fileNumber);
                action.run();
            }
        }
    }

    /** Removes the handle of a file that was just closed, so that the next acquire creates a new one. */
    void forget(SharedSstable shared, boolean wasOpen) {
        tables.remove(shared.fileNumber, shared);
        if (wasOpen) {
            open.decrementAndGet();
        }
    }

    /**
     * Removes a file that will never be acquired again. After its last reader has finished, its pages are evicted and
     * {@code afterLastReader} runs, which usually deletes the file. That happens in the thread of the last reader, or
     * in this thread if there is none.
     */
    public void drop(long fileNumber, Runnable afterLastReader) {
        while (true) {
            @Nullable SharedSstable shared = tables.get(fileNumber);
            if (shared == null) {
                pages.evict(fileNumber);
                afterLastReader.run();
                return;
            }
            if (shared.retain()) {
                shared.dropWith(afterLastReader);
                shared.close();
                return;
            }
            shared.awaitClosed();
        }
    }

    /** The cache for the pages of these files. */
    public PageCache pages() {
        return pages;
    }

    /** Number of open files: 0 after {@link #close}, unless a file is still in use. */
    public int openCount() {
        return open.get();
    }

    /** Returns the number of unreleased acquires, over all files. */
    public int readers() {
        return tables.values().stream().mapToInt(SharedSstable::readers).sum();
    }

    /** Closes the files that have no readers. Each other file is closed by its last reader. Idempotent. */
    @Override
    public void close() {
        closed = true;
        for (SharedSstable shared : tables.values()) {
            closeAndFinish(shared);
        }
        pages.close();
    }
}
