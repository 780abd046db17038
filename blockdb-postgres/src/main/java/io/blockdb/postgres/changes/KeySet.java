package io.blockdb.postgres.changes;

import io.blockdb.postgres.records.RowKey;
import io.blockdb.proof.Sha256;
import io.blockdb.text.FileFailure;
import io.blockdb.text.Sizes;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.ByteOrder;
import java.nio.LongBuffer;
import java.nio.channels.FileChannel;
import java.nio.file.Files;
import java.nio.file.StandardOpenOption;
import java.security.MessageDigest;
import java.util.ArrayList;
import java.util.List;

/**
 * A set of one table's keys, which may be larger than the heap. It is a hash table with linear probing that stores 128
 * bits of each key's SHA-256. A large set is memory-mapped from an unlinked temporary file, so a killed process leaves
 * nothing behind.
 *
 * <p>Threading: not thread-safe.
 */
public final class KeySet {

    private static final int SLOT_BYTES = 2 * Long.BYTES;
    private static final long SLOTS_IN_HEAP_MAX = 1 << 12;

    /** The number of slots in one memory mapping, which must be smaller than 2 GB. */
    private static final long SLOTS_OF_SEGMENT = 1 << 26;

    private final MessageDigest sha256 = Sha256.create();
    private List<LongBuffer> segments = List.of(LongBuffer.allocate(2 * 16));
    private long slots = 16;
    private long size;

    /** Adds a key, and returns whether it was absent. */
    public boolean add(RowKey key) throws IOException {
        if (4 * size >= 3 * slots) {
            grow();
        }
        ByteBuffer hash = ByteBuffer.wrap(sha256.digest(key.bytes()));
        boolean added = !find(hash.getLong(), hash.getLong() | 1, true);
        size += added ? 1 : 0;
        return added;
    }

    public boolean contains(RowKey key) {
        ByteBuffer hash = ByteBuffer.wrap(sha256.digest(key.bytes()));
        return find(hash.getLong(), hash.getLong() | 1, false);
    }

    /**
     * Looks up a 128-bit hash, inserts it if requested, and returns whether it was already present. The top bits choose
     * the slot, so that rehashing writes the new file sequentially.
     *
     * @param low the hash's low 64 bits; never 0, which denotes a free slot
     */
    private boolean find(long high, long low, boolean insert) {
        for (long slot = high >>> (Long.numberOfLeadingZeros(slots) + 1); ; slot = (slot + 1) & (slots - 1)) {
            LongBuffer segment = segments.get((int) (slot / SLOTS_OF_SEGMENT));
            int at = 2 * (int) (slot % SLOTS_OF_SEGMENT);
            if (segment.get(at + 1) == 0) {
                if (insert) {
                    segment.put(at, high).put(at + 1, low);
                }
                return false;
            } else if (segment.get(at) == high && segment.get(at + 1) == low) {
                return true;
            }
        }
    }

    private void grow() throws IOException {
        List<LongBuffer> old = segments;
        long more = 2 * slots;
        segments = more <= SLOTS_IN_HEAP_MAX ? List.of(LongBuffer.allocate(2 * (int) more)) : map(more);
        slots = more;
        for (LongBuffer segment : old) {
            for (int at = 0; at < segment.capacity(); at += 2) {
                if (segment.get(at + 1) != 0) {
                    find(segment.get(at), segment.get(at + 1), true);
                }
            }
        }
    }

    /**
     * Maps a zero-filled temporary file for this many slots. Its disk space is freed when the mappings are
     * garbage-collected.
     */
    private static List<LongBuffer> map(long slots) throws IOException {
        long bytes = slots * SLOT_BYTES;
        try (FileChannel file = FileChannel.open(
                Files.createTempFile("blockdb-follow", ".keys"),
                StandardOpenOption.READ,
                StandardOpenOption.WRITE,
                StandardOpenOption.DELETE_ON_CLOSE)) {
            // Write zeros, so that a full disk fails here. With a sparse file, it would crash a later write to the
            // mapping.
            ByteBuffer zeros = ByteBuffer.allocate(64 << 10);
            while (file.position() < bytes) {
                file.write(zeros.clear());
            }
            List<LongBuffer> mapped = new ArrayList<>();
            long length = Math.min(bytes, SLOTS_OF_SEGMENT * SLOT_BYTES);
            for (long from = 0; from < bytes; from += length) {
                mapped.add(file.map(FileChannel.MapMode.READ_WRITE, from, length)
                        .order(ByteOrder.nativeOrder())
                        .asLongBuffer());
            }
            return mapped;
        } catch (IOException e) {
            throw new IOException(
                    "a comparison needs a temporary file of " + Sizes.format(bytes) + " in "
                            + System.getProperty("java.io.tmpdir") + ": " + FileFailure.text(e)
                            + ". Free space there, or set -Djava.io.tmpdir in BLOCKDB_JAVA_OPTS",
                    e);
        }
    }
}
