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
 * Counts the versions of an {@link LsmIndex} that use each SSTable, and deletes a file after the last of them. Beside a
 * writer in another process it also keeps the files open.
 *
 * <p>The last user of a version may be any reader, or the committer while it looks up a key. Deleting the inputs of a
 * compaction can take hundreds of milliseconds. So they leave that to the background, if the index has one
 * ({@link #deleteInBackground}).
 *
 * <p>Threading: any thread.
 */
public final class SstableRefCounts {
    private static final Logger LOG = LoggerFactory.getLogger(SstableRefCounts.class);

    private final SstableCache cache;
    private final LongConsumer deleteFile;

    @GuardedBy("this")
    private final Map<Long, Integer> fileUsers = new HashMap<>();

    /** The SSTables that stay open because another process may delete them: those of every version in use. */
    @GuardedBy("this")
    private final Map<Long, PinnedSstable> held = new HashMap<>();

    /** An SSTable that stays open; its level does not matter. */
    private record PinnedSstable(SstableInfo file, SharedSstable open) {}

    @GuardedBy("this")
    private boolean closed;

    /** The files that wait for {@link #deleteUnused}. */
    private final Queue<Long> deletions = new ConcurrentLinkedQueue<>();

    /** Null if the last user of a file deletes it. */
    private volatile @Nullable Runnable wakeDeleter;

    SstableRefCounts(SstableCache cache, LongConsumer deleteFile) {
        this.cache = cache;
        this.deleteFile = deleteFile;
    }

    /**
     * From now on, only {@link #deleteUnused} deletes the files that no version has.
     *
     * @param wake called when there are such files
     */
    void deleteInBackground(Runnable wake) {
        wakeDeleter = wake;
    }

    /** Whether files wait for {@link #deleteUnused}. */
    public boolean hasUnused() {
        return !deletions.isEmpty();
    }

    /** Closes and deletes the files that no version has any more. One thread at a time may call this. */
    void deleteUnused() {
        while (hasUnused()) {
            try {
                drop(deletions.element());
            } finally {
                deletions.remove();
            }
        }
    }

    /** Counts a version as a user of its files until it is retired and has no readers. */
    synchronized LiveSstables live(IndexVersion version) {
        for (long file : files(version)) {
            fileUsers.merge(file, 1, Integer::sum);
        }
        return new LiveSstables(version, () -> unpin(version));
    }

    /**
     * Opens the SSTables of a version and keeps them open while it is in use, because another process may delete them.
     * Damage is left to the reads that meet it. If the version is not put in place, {@link #unpinUnused} closes them.
     *
     * @return false if one of them is gone
     */
    public boolean pin(IndexVersion version) throws IOException {
        for (SstableInfo file : version.files()) {
            long number = file.fileNumber();
            synchronized (this) {
                if (held.containsKey(number)) {
                    continue;
                }
            }
            try {
                SharedSstable opened = cache.acquire(number);
                synchronized (this) {
                    held.put(number, new PinnedSstable(file.movedTo(0), opened));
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
     * Whether a version belongs to an index that was rebuilt. Its files may have the numbers of others that are still
     * open here.
     */
    public boolean isAnother(IndexVersion version) {
        synchronized (this) {
            for (SstableInfo file : version.files()) {
                PinnedSstable known = held.get(file.fileNumber());
                if (known != null && !known.file.equals(file.movedTo(0))) {
                    return true;
                }
            }
            return false;
        }
    }

    /** Closes the SSTables that {@link #pin} has opened and that no version in use has. */
    public void unpinUnused() {
        List<SharedSstable> free = new ArrayList<>();
        synchronized (this) {
            Set<Long> unused = new HashSet<>(held.keySet());
            unused.removeAll(fileUsers.keySet());
            for (long file : unused) {
                PinnedSstable kept = held.remove(file);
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
                    PinnedSstable kept = held.remove(file);
                    if (kept != null) {
                        free.add(kept.open);
                    }
                }
            }
            if (closed) {
                // A cursor outlived its database. Another database may use the directory by now, with the same file
                // names.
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

    private void drop(long file) {
        cache.drop(file, () -> deleteFile.accept(file));
    }

    /** Deletes an SSTable that no reader has seen. */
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

    /** Closes the files that were kept open. No file is deleted any more. */
    void close() {
        List<SharedSstable> free;
        synchronized (this) {
            closed = true;
            free = held.values().stream().map(PinnedSstable::open).toList();
            held.clear();
        }
        free.forEach(SharedSstable::close);
    }
}
