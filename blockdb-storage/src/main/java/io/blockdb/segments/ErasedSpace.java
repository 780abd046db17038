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
 * How many bytes of erased values each segment still stores, at most. The file {@code ledger/ERASED} keeps this hint:
 * magic, CRC32C of the rest, and pairs of segment and bytes. If it is missing or damaged, all segments are measured
 * again.
 *
 * <p>Threading: any thread.
 */
public final class ErasedSpace {
    /** Stands for a segment that was not measured. It is more than any segment has, also after additions. */
    public static final long UNKNOWN = Long.MAX_VALUE / 2;

    /** "BDBE", with version 1 in the second half. Stored on disk, never change. */
    private static final long MAGIC = 0x4244424500000001L;

    private static final String NAME = "ERASED";
    private static final int PAIRS_AT = 12;
    private static final int PAIR_LENGTH = 16;

    /** Enough for a million segments with erased values. */
    private static final int LENGTH_MAX = PAIRS_AT + (PAIR_LENGTH << 20);

    private final FileSystem fileSystem;
    private final Path directory;
    private final LongSupplier segments;
    private @Nullable SortedMap<Long, Long> bytes;
    private boolean changed;

    /** Reads nothing yet. */
    public ErasedSpace(FileSystem fileSystem, Path directory, LongSupplier segments) {
        this.fileSystem = fileSystem;
        this.directory = directory;
        this.segments = segments;
    }

    /** Whether the file exists in a ledger's directory, and has a wrong magic or checksum. */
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

    /** A copy of the numbers that are not zero. */
    public synchronized SortedMap<Long, Long> bySegment() throws IOException {
        return new TreeMap<>(loaded());
    }

    /** The number of one segment. */
    public synchronized long of(long segment) throws IOException {
        return loaded().getOrDefault(segment, 0L);
    }

    /** Changes the number of a segment, in memory. */
    public synchronized void add(long segment, long difference) throws IOException {
        // Two threads may take the same bytes off.
        long sum = Math.max(0, of(segment) + difference);
        changed |= sum < UNKNOWN;
        loaded().put(segment, sum);
        loaded().remove(segment, 0L);
    }

    /** Makes the changes durable. */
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

    /** The pairs, without any check. They are valid if encoding them gives the same bytes. */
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
