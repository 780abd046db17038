package io.blockdb.db.stateproofs;

import io.blockdb.base.ByteReader;
import io.blockdb.base.ByteWriter;
import io.blockdb.base.CorruptionException;
import io.blockdb.base.Hash;
import io.blockdb.io.FileSystem;
import io.blockdb.io.ReadableFile;
import io.blockdb.memory.HeapBudget;
import io.blockdb.proof.StateTree.Span;
import java.io.IOException;
import java.nio.file.Path;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.atomic.AtomicLong;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * An immutable sorted run of a proved table, stored in memory or in a file. It is reference-counted: releasing the last
 * reference deletes its file, unless {@link #keep} was called.
 *
 * <p>Threading: thread-safe.
 */
final class SortedRun {
    private static final Logger LOG = LoggerFactory.getLogger(SortedRun.class);

    private static final AtomicLong IDS = new AtomicLong();

    /**
     * A run of up to this many bytes may stay in memory even if the heap budget is used up. A file and its fsync would
     * cost more than they save.
     */
    private static final long SMALL_BYTES = 16 << 10;

    /** The total size of all in-memory runs in this JVM. */
    private static final AtomicLong BYTES_IN_MEMORY = new AtomicLong();

    private final long id = IDS.incrementAndGet();
    private final Head head;
    private final byte[] memory;
    private final @Nullable BackingFile stored;
    private final AtomicInteger referenceCount = new AtomicInteger(1);
    private volatile boolean keepFile;
    private volatile boolean hasCachedItems;

    /**
     * The metadata of a run.
     *
     * @param span the range of the table's entries that the run contains
     * @param hash the run's Merkle root
     * @param sum the order-independent checksum of its records ({@link GroupHashes#sum})
     * @param top the offset of its last frame, which is the root
     * @param bytes its length in bytes
     */
    record Head(Span span, Hash hash, long sum, long top, long bytes) {
        void encode(ByteWriter out) {
            out.i64(span.first())
                    .i64(span.end())
                    .bytes(hash.toBytes())
                    .i64(sum)
                    .i64(top)
                    .i64(bytes);
        }

        static Head decode(ByteReader in) throws CorruptionException {
            return new Head(new Span(in.i64(), in.i64()), Hash.of(in.bytes(Hash.LENGTH)), in.i64(), in.i64(), in.i64());
        }
    }

    private record BackingFile(FileSystem files, Path path, ReadableFile file) {}

    private SortedRun(Head head, byte[] memory, @Nullable BackingFile stored) {
        this.head = head;
        this.memory = memory;
        this.stored = stored;
    }

    /**
     * Returns whether the process's heap budget allows an in-memory run of this many bytes. A run may take at most half
     * of what is free, so that large runs leave space for the small ones, which are merged often.
     */
    static boolean fitsInMemory(long bytes) {
        return bytes <= Math.max(SMALL_BYTES, (HeapBudget.PROCESS.proofRuns() - BYTES_IN_MEMORY.get()) / 2);
    }

    /** Creates an in-memory run. The caller holds its only reference. */
    static SortedRun inMemory(Head head, byte[] bytes) {
        BYTES_IN_MEMORY.addAndGet(bytes.length);
        return new SortedRun(head, bytes, null);
    }

    /** Opens a run that is stored in a file. The caller holds its only reference. */
    static SortedRun inFile(Head head, FileSystem files, Path path) throws IOException {
        return new SortedRun(head, new byte[0], new BackingFile(files, path, files.openForReading(path)));
    }

    Head head() {
        return head;
    }

    Span span() {
        return head.span();
    }

    /** Returns the bytes of an in-memory run; empty for a run in a file. */
    byte[] memory() {
        return memory;
    }

    /** Returns the name of the run's file; empty for an in-memory run. */
    String fileName() {
        return stored == null ? "" : String.valueOf(stored.path.getFileName());
    }

    /** Reads from {@code offset} until the target is full or the run ends, and returns the number of bytes read. */
    int read(long offset, byte[] target) throws IOException {
        int length = (int) Math.min(target.length, head.bytes() - offset);
        if (offset < 0 || length <= 0) {
            return 0;
        }
        if (stored != null) {
            return stored.file.read(offset, target, 0, length);
        }
        System.arraycopy(memory, (int) offset, target, 0, length);
        return length;
    }

    /** Returns the {@link SubtreeCache} item for the frame at an offset, or null on a cache miss. */
    SubtreeCache.@Nullable Item cached(long offset) {
        return SubtreeCache.SHARED.get(id, offset);
    }

    void cache(long offset, boolean isFork, byte[] bytes) {
        hasCachedItems = true;
        SubtreeCache.SHARED.put(new SubtreeCache.Item(id, offset, isFork, bytes));
    }

    /** Returns whether the length of the run's file differs from that in its metadata. */
    boolean hasWrongLength() throws IOException {
        return stored != null && stored.file.size() != head.bytes();
    }

    /** Adds a reference. The caller must hold one already, or hold the lock that guards one. */
    SortedRun retain() {
        int before = referenceCount.getAndIncrement();
        assert before > 0 : this + " is used after its last release";
        return this;
    }

    /** Prevents the run's file from being deleted when the last reference is released. */
    void keep() {
        keepFile = true;
    }

    void release() {
        int left = referenceCount.decrementAndGet();
        assert left >= 0 : this + " is released too often";
        if (left == 0) {
            BYTES_IN_MEMORY.addAndGet(-memory.length);
        }
        if (left == 0 && hasCachedItems) {
            SubtreeCache.SHARED.forget(id);
        }
        if (left == 0 && stored != null) {
            try {
                stored.file.close();
                if (!keepFile) {
                    stored.files.delete(stored.path);
                }
            } catch (IOException e) {
                LOG.debug("{} is left for the next open to delete: {}", stored.path, e.toString());
            }
        }
    }

    @Override
    public String toString() {
        return stored == null ? "the run of entries " + span().first() + " to " + (span().end() - 1) : fileName();
    }
}
