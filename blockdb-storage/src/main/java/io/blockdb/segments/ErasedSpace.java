package io.blockdb.segments;

import io.blockdb.io.AtomicFileWriter;
import io.blockdb.io.FileSystem;
import io.blockdb.io.ReadableFile;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.file.Path;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.function.LongSupplier;
import java.util.stream.LongStream;
import org.jspecify.annotations.Nullable;

/**
 * Tracks an upper bound on the bytes that erased values still occupy in each segment, as a hint for space reclamation.
 * The counts are persisted in {@code ledger/ERASED}: a magic, the CRC32C of the rest, and pairs of segment number and
 * byte count. If that file is missing or corrupt, all segments count as {@link #UNKNOWN} and are measured again.
 *
 * <p>Threading: thread-safe.
 */
public final class ErasedSpace {
    /**
     * The byte count of a segment that has not been measured. It exceeds any real count, and additions to it do not
     * overflow.
     */
    public static final long UNKNOWN = Long.MAX_VALUE / 2;

    /** The first eight bytes of the file: "BDBE" and version 1. Part of the file format, so it must never change. */
    private static final long MAGIC = 0x4244424500000001L;

    private static final String NAME = "ERASED";
    private static final int PAIRS_AT = 12;
    private static final int PAIR_LENGTH = 16;

    /**
     * The maximum number of bytes that {@link #isCorrupt} reads, which is enough for a million segments with erased
     * values.
     */
    private static final int LENGTH_MAX = PAIRS_AT + (PAIR_LENGTH << 20);

    private final FileSystem fileSystem;
    private final Path directory;
    private final LongSupplier segments;
    private @Nullable SortedMap<Long, Long> bytes;
    private boolean changed;

    /**
     * Creates a tracker that loads its file on first use.
     *
     * @param segments supplies the number of the ledger's last segment
     */
    public ErasedSpace(FileSystem fileSystem, Path directory, LongSupplier segments) {
        this.fileSystem = fileSystem;
        this.directory = directory;
        this.segments = segments;
    }

    /** Returns whether a ledger directory has an {@code ERASED} file with a wrong magic, checksum or length. */
    public static boolean isCorrupt(FileSystem fileSystem, Path directory) throws IOException {
        Path file = directory.resolve(NAME);
        if (!fileSystem.exists(file)) {
            return false;
        }
        try (ReadableFile in = fileSystem.openForReading(file)) {
            ByteBuffer stored = ThinFormat.readPadded(in, 0, (int) Math.min(in.size(), LENGTH_MAX));
            return !encode(decode(stored)).equals(stored);
        }
    }

    /** Returns a copy of the non-zero counts of erased bytes, by segment number. */
    public synchronized SortedMap<Long, Long> bySegment() throws IOException {
        return new TreeMap<>(loaded());
    }

    /**
     * Returns an upper bound on the erased bytes in a segment, which is at least {@link #UNKNOWN} if the segment has
     * not been measured.
     */
    public synchronized long of(long segment) throws IOException {
        return loaded().getOrDefault(segment, 0L);
    }

    /**
     * Adds {@code difference}, which may be negative, to a segment's count of erased bytes. {@link #save} persists the
     * change.
     */
    public synchronized void add(long segment, long difference) throws IOException {
        // Clamp at 0, because two threads may subtract the same bytes.
        long sum = Math.max(0, of(segment) + difference);
        changed |= sum < UNKNOWN;
        loaded().put(segment, sum);
        loaded().remove(segment, 0L);
    }

    /** Atomically rewrites the {@code ERASED} file, if any count has changed. */
    public synchronized void save() throws IOException {
        if (changed) {
            byte[] content = encode(loaded()).array();
            AtomicFileWriter.write(fileSystem, directory, NAME, NAME + ".tmp", content, content.length);
            changed = false;
        }
    }

    private static ByteBuffer encode(SortedMap<Long, Long> numbers) {
        ByteBuffer out = ByteBuffer.allocate(PAIRS_AT + PAIR_LENGTH * numbers.size())
                .putLong(MAGIC)
                .putInt(0);
        numbers.forEach((segment, count) -> out.putLong(segment).putLong(count));
        return out.putInt(8, ThinFormat.crc(out, PAIRS_AT, out.capacity())).rewind();
    }

    /**
     * Parses the pairs of segment number and byte count without validating them. The file is valid if encoding the
     * result reproduces it.
     */
    private static SortedMap<Long, Long> decode(ByteBuffer stored) {
        SortedMap<Long, Long> found = new TreeMap<>();
        for (int at = PAIRS_AT; at + PAIR_LENGTH <= stored.capacity(); at += PAIR_LENGTH) {
            found.put(stored.getLong(at), stored.getLong(at + Long.BYTES));
        }
        return found;
    }

    private SortedMap<Long, Long> loaded() throws IOException {
        if (bytes == null) {
            Path file = directory.resolve(NAME);
            long last = segments.getAsLong();
            ByteBuffer stored = ByteBuffer.allocate(0);
            if (fileSystem.exists(file)) {
                try (ReadableFile in = fileSystem.openForReading(file)) {
                    stored = ThinFormat.readPadded(in, 0, (int) Math.min(in.size(), PAIRS_AT + PAIR_LENGTH * last));
                }
            }
            SortedMap<Long, Long> found = decode(stored);
            found.keySet().removeIf(segment -> segment < 1 || segment > last);
            if (!encode(found).equals(stored)) {
                LongStream.rangeClosed(1, last).forEach(segment -> found.put(segment, UNKNOWN));
            }
            bytes = found;
        }
        return bytes;
    }
}
