package io.blockdb.ledger;

import com.google.errorprone.annotations.concurrent.GuardedBy;
import io.blockdb.base.CorruptionException;
import io.blockdb.base.Hash;
import io.blockdb.io.FileSystem;
import io.blockdb.io.ReadableFile;
import io.blockdb.io.WritableFile;
import java.io.Closeable;
import java.io.IOException;
import java.nio.file.Path;
import java.util.concurrent.atomic.AtomicLong;
import org.jspecify.annotations.Nullable;

/**
 * The nodes of the ledger's Merkle tree at one height: an append-only array of hashes, stored in one file. The newest
 * hashes are buffered in memory until there are enough for a write.
 *
 * <p>Threading: one thread appends. Any thread may read the hashes appended so far without a lock, and may call
 * {@link #writeThrough} and {@link #sync}.
 */
final class TreeLevel implements Closeable {
    private static final int LENGTH = Hash.LENGTH;

    private final FileSystem fileSystem;
    private final Path path;
    private final int height;
    /** The number of hashes that are buffered for one write. */
    private final int capacity;

    /** The number of hashes in this level, including buffered ones. Written only by the appending thread. */
    private final AtomicLong count = new AtomicLong();

    private volatile Tail tail = new Tail(0, new byte[0]);

    @GuardedBy("this")
    private @Nullable WritableFile writer;

    /** Number of hashes written to the file. */
    @GuardedBy("this")
    private long written;

    @GuardedBy("this")
    private boolean dirty;

    private volatile @Nullable ReadableFile reader;

    /**
     * The in-memory buffer of the newest hashes. Each slot is written only once, before {@link #count} includes it, so
     * readers need no lock.
     *
     * @param first the index in the level of the buffer's first hash, a multiple of the group size
     */
    @SuppressWarnings("ArrayRecordComponent") // The array is shared on purpose, and never compared.
    private record Tail(long first, byte[] bytes) {}

    TreeLevel(FileSystem fileSystem, Path directory, int height, int capacity) {
        this.fileSystem = fileSystem;
        this.path = directory.resolve(TreeFormat.fileName(height));
        this.height = height;
        this.capacity = capacity;
    }

    int height() {
        return height;
    }

    /** Returns the file's path relative to the data directory, for messages. */
    String name() {
        return TreeFormat.displayName(height);
    }

    /** Returns the number of hashes in this level, including those not yet written to the file. */
    long count() {
        return count.get();
    }

    /**
     * Initialises the level with the hashes that its file is known to contain, and loads the last incomplete group into
     * memory.
     *
     * @param known the number of valid hashes in the file
     * @param bufferedMin the minimum number of further hashes that can be buffered before a write; a multiple of the
     *     group size
     * @throws CorruptionException if the file has fewer hashes
     */
    void startAt(long known, int bufferedMin) throws IOException {
        long first = known & -TreeFormat.GROUP;
        int rest = (int) (known - first);
        byte[] bytes = new byte[(TreeFormat.GROUP + Math.max(capacity, bufferedMin)) * LENGTH];
        if (known > 0) {
            readFile(first, rest, bytes);
            if (rest == 0) {
                readFile(known - 1, 1, bytes);
            }
        }
        tail = new Tail(first, bytes);
        count.set(known);
        synchronized (this) {
            written = known;
        }
    }

    /** Truncates the file after the hashes that are known to be valid. */
    void cut() throws IOException {
        synchronized (this) {
            if (fileSystem.exists(path) && fileSystem.size(path) > written * LENGTH) {
                openWriter().truncate(written * LENGTH);
                dirty = true;
            }
        }
    }

    /** Appends a hash to the buffer. If the buffer is full, first writes it to the file. */
    void append(Hash hash) throws IOException {
        long number = count.getPlain();
        Tail current = tail;
        int at = (int) (number - current.first) * LENGTH;
        if (at == current.bytes.length) {
            current = nextTail(current, number);
            at = 0;
        }
        hash.copyTo(current.bytes, at);
        count.lazySet(number + 1);
    }

    private Tail nextTail(Tail full, long first) throws IOException {
        synchronized (this) {
            write(full, first);
            Tail next = new Tail(first, new byte[capacity * LENGTH]);
            tail = next;
            return next;
        }
    }

    @GuardedBy("this")
    private void write(Tail from, long through) throws IOException {
        long start = Math.max(from.first, written);
        if (start < through) {
            int offset = (int) (start - from.first) * LENGTH;
            openWriter().write(start * LENGTH, from.bytes, offset, (int) (through - start) * LENGTH);
            written = through;
            dirty = true;
        }
    }

    @GuardedBy("this")
    private WritableFile openWriter() throws IOException {
        WritableFile file = writer;
        if (file == null) {
            file = fileSystem.exists(path) ? fileSystem.openForWriting(path) : fileSystem.create(path);
            writer = file;
        }
        return file;
    }

    /** Writes buffered hashes to the file, so that it contains at least the first {@code through}. Does not sync. */
    synchronized void writeThrough(long through) throws IOException {
        write(tail, through);
    }

    /** Returns the number of hashes that exist only in memory. */
    synchronized long unwritten() {
        return count() - written;
    }

    /** Makes the hashes that were written to the file before this call durable. Buffered hashes are not written. */
    void sync() throws IOException {
        WritableFile file;
        synchronized (this) {
            if (!dirty) {
                return;
            }
            dirty = false;
            file = writer;
        }
        if (file != null) {
            file.sync();
        }
    }

    /**
     * Copies {@code howMany} hashes, which must already be appended and lie within one group of 16, to the start of
     * {@code target}.
     *
     * @param from the index of the first hash in this level
     * @throws CorruptionException if the file has been truncated
     */
    void read(long from, int howMany, byte[] target) throws IOException {
        Tail current = tail;
        if (from >= current.first) {
            System.arraycopy(current.bytes, (int) (from - current.first) * LENGTH, target, 0, howMany * LENGTH);
        } else {
            readFile(from, howMany, target);
        }
    }

    private void readFile(long from, int howMany, byte[] target) throws IOException {
        int wanted = howMany * LENGTH;
        int found = openReader().read(from * LENGTH, target, 0, wanted);
        if (found < wanted) {
            throw new CorruptionException(
                    name(),
                    from * LENGTH,
                    wanted,
                    "the file ends after " + found + " bytes of these " + howMany + " hashes");
        }
    }

    private ReadableFile openReader() throws IOException {
        ReadableFile file = reader;
        if (file == null) {
            synchronized (this) {
                file = reader;
                if (file == null) {
                    file = fileSystem.openForReading(path);
                    reader = file;
                }
            }
        }
        return file;
    }

    @Override
    public synchronized void close() throws IOException {
        WritableFile openWriter = writer;
        ReadableFile openReader = reader;
        try (openWriter;
                openReader) {
            writer = null;
        }
    }
}
