package io.blockdb.db.index;

import com.google.errorprone.annotations.concurrent.GuardedBy;
import io.blockdb.base.CorruptionException;
import io.blockdb.base.UnsupportedFormatException;
import io.blockdb.manifest.IndexVersion;
import io.blockdb.manifest.SstableInfo;
import io.blockdb.sstable.SharedSstable;
import io.blockdb.sstable.SstableCache;
import java.io.IOException;
import java.nio.file.NoSuchFileException;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Queue;
import java.util.Set;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.function.LongConsumer;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Counts the versions of an {@link LsmIndex} that use each SSTable, and deletes a file when its count reaches zero. In
 * a read-only database it also keeps the files open, because a writer in another process may delete them.
 *
 * <p>The last user of a version may be any reader, or the committer while it looks up a key. These threads should not
 * spend hundreds of milliseconds on deleting the inputs of a compaction. So a background task deletes the files, if the
 * index has such a task ({@link #deleteInBackground}).
 *
 * <p>Threading: thread-safe.
 */
public final class SstableRefCounts {
    private static final Logger LOG = LoggerFactory.getLogger(SstableRefCounts.class);

    private final SstableCache cache;
    private final LongConsumer deleteFile;

    @GuardedBy("this")
    private final Map<Long, Integer> fileUsers = new HashMap<>();

    /** The SSTables that {@link #pin} keeps open because another process may delete them, by file number. */
    @GuardedBy("this")
    private final Map<Long, PinnedSstable> pinned = new HashMap<>();

    /**
     * An SSTable that is kept open. Its level is normalised to 0, so that a move to another level does not affect
     * comparisons.
     */
    private record PinnedSstable(SstableInfo file, SharedSstable open) {}

    @GuardedBy("this")
    private boolean closed;

    /** The numbers of the unreferenced SSTables that wait for {@link #deleteUnused}. */
    private final Queue<Long> deletions = new ConcurrentLinkedQueue<>();

    /** Wakes the background task that deletes unreferenced SSTables; null if the last user of a file deletes it. */
    private volatile @Nullable Runnable wakeDeleter;

    SstableRefCounts(SstableCache cache, LongConsumer deleteFile) {
        this.cache = cache;
        this.deleteFile = deleteFile;
    }

    /**
     * Defers all later deletions of unreferenced SSTables to {@link #deleteUnused}.
     *
     * @param wake called when there are such files
     */
    void deleteInBackground(Runnable wake) {
        wakeDeleter = wake;
    }

    /** Returns whether unreferenced SSTables wait for {@link #deleteUnused}. */
    public boolean hasUnused() {
        return !deletions.isEmpty();
    }

    /** Closes and deletes the SSTables that no version references any more. Only one thread at a time may call this. */
    void deleteUnused() {
        while (hasUnused()) {
            assert !isReferenced(deletions.element()) : "SSTable " + deletions.element() + " is still in use";
            try {
                drop(deletions.element());
            } finally {
                deletions.remove();
            }
        }
    }

    /**
     * Adds a reference to each SSTable of a version. The references last until the returned object is retired and has
     * no readers.
     */
    synchronized LiveSstables live(IndexVersion version) {
        for (long file : files(version)) {
            fileUsers.merge(file, 1, Integer::sum);
        }
        return new LiveSstables(version, () -> unpin(version));
    }

    /**
     * Opens the SSTables of a version and keeps them open while it is in use, because another process may delete them.
     * A corrupt file is skipped, and fails the reads that reach it. If the version is never made current,
     * {@link #unpinUnused} closes the files.
     *
     * @return false if one of the files has already been deleted
     */
    public boolean pin(IndexVersion version) throws IOException {
        for (SstableInfo file : version.files()) {
            long number = file.fileNumber();
            synchronized (this) {
                if (pinned.containsKey(number)) {
                    continue;
                }
            }
            try {
                SharedSstable opened = cache.acquire(number);
                synchronized (this) {
                    pinned.put(number, new PinnedSstable(file.movedTo(0), opened));
                }
            } catch (NoSuchFileException e) {
                return false;
            } catch (CorruptionException | UnsupportedFormatException e) {
                LOG.debug("SSTable {} is not kept open: {}", number, e.toString());
            }
        }
        return true;
    }

    /**
     * Returns whether a version belongs to a rebuilt index, which reuses the number of a pinned SSTable for a different
     * file.
     */
    public boolean isAnother(IndexVersion version) {
        synchronized (this) {
            for (SstableInfo file : version.files()) {
                PinnedSstable known = pinned.get(file.fileNumber());
                if (known != null && !known.file.equals(file.movedTo(0))) {
                    return true;
                }
            }
            return false;
        }
    }

    /** Closes the SSTables that {@link #pin} has opened and that no version in use references. */
    public void unpinUnused() {
        List<SharedSstable> free = new ArrayList<>();
        synchronized (this) {
            Set<Long> unused = new HashSet<>(pinned.keySet());
            unused.removeAll(fileUsers.keySet());
            for (long file : unused) {
                PinnedSstable kept = pinned.remove(file);
                if (kept != null) {
                    free.add(kept.open);
                }
            }
        }
        free.forEach(SharedSstable::close);
    }

    private void unpin(IndexVersion version) {
        List<Long> unused = new ArrayList<>();
        List<SharedSstable> free = new ArrayList<>();
        synchronized (this) {
            for (long file : files(version)) {
                assert fileUsers.containsKey(file) : "SSTable " + file + " has no user";
                if (fileUsers.merge(file, -1, Integer::sum) == 0) {
                    fileUsers.remove(file);
                    unused.add(file);
                    PinnedSstable kept = pinned.remove(file);
                    if (kept != null) {
                        free.add(kept.open);
                    }
                }
            }
            if (closed) {
                // A cursor has outlived its database. Delete nothing, because another database may now use the same
                // directory and file names.
                unused.clear();
            }
        }
        free.forEach(SharedSstable::close);
        Runnable wake = wakeDeleter;
        if (wake == null) {
            unused.forEach(this::drop);
        } else if (deletions.addAll(unused)) {
            wake.run();
        }
    }

    private synchronized boolean isReferenced(long file) {
        return fileUsers.containsKey(file);
    }

    private void drop(long file) {
        cache.drop(file, () -> deleteFile.accept(file));
    }

    /** Deletes an SSTable at once. It must never have been visible to readers. */
    void deleteFile(long number) {
        deleteFile.accept(number);
    }

    private static Set<Long> files(IndexVersion version) {
        Set<Long> files = new HashSet<>();
        for (SstableInfo file : version.files()) {
            files.add(file.fileNumber());
        }
        return files;
    }

    /** Closes the pinned SSTables. Files that become unreferenced after this call are not deleted. */
    void close() {
        List<SharedSstable> free;
        synchronized (this) {
            closed = true;
            free = pinned.values().stream().map(PinnedSstable::open).toList();
            pinned.clear();
        }
        free.forEach(SharedSstable::close);
    }
}
