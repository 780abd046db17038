package io.blockdb.db.backup;

import static io.blockdb.db.backup.BucketFormat.LENGTH_MAX;

import io.blockdb.base.CorruptionException;
import io.blockdb.db.backup.BucketFormat.Step;
import io.blockdb.db.backup.PackFormat.PackHeader;
import io.blockdb.db.backup.PackFormat.PackValues;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * Reads one object of a pack file, part by part. It uses ranged reads, so its memory does not depend on the size of the
 * object.
 *
 * <p>Not thread-safe.
 */
final class PackReader {
    private static final int RANGE_BYTES = 2 << 20;

    private final BucketObjects objects;
    private final String name;
    private final @Nullable String version;
    private ByteBuffer fetched = ByteBuffer.allocate(0);
    private long offset;
    private long partsRead;

    /** The number of parts that follow the header, as the header states it. */
    private long parts;

    interface Action<T> {
        T apply(PackReader reader) throws IOException;
    }

    /**
     * Creates a reader at the start of an object.
     *
     * @param version the version id, or null for the current version
     */
    PackReader(BucketObjects objects, String name, @Nullable String version) {
        this.objects = objects;
        this.name = name;
        this.version = version;
    }

    /** Reads the header, which is the first part, and checks that it matches {@code range}. */
    PackHeader header(PackRange range) throws IOException {
        byte[] part = nextPart();
        parts = PackFormat.partsAfter(name, part);
        return PackFormat.header(name, range, part);
    }

    /** Returns whether parts remain to be read, according to the header. */
    boolean hasNext() {
        return partsRead <= parts;
    }

    Step nextChunk() throws IOException {
        long number = partsRead - 1;
        return BucketFormat.step(name, nextPart(), number, LENGTH_MAX);
    }

    /** Reads the whole object, which must be the one with the pack file's erasable values. */
    PackValues values(PackRange range) throws IOException {
        PackValues values = new PackValues(header(range), new ArrayList<>());
        while (hasNext()) {
            values.shards().add(BucketFormat.values(name, nextPart(), LENGTH_MAX));
        }
        return values;
    }

    /** Verifies the checksums of all parts, and returns a new reader at the start of the same object version. */
    PackReader checkAndRewind(PackRange range) throws IOException {
        header(range);
        while (hasNext()) {
            BucketFormat.checkSum(name, nextPart());
        }
        return new PackReader(objects, name, version);
    }

    private byte[] nextPart() throws IOException {
        byte[] part = decrypt(nextStored());
        if (partsRead > 1 && !hasNext() && fetched.hasRemaining()) {
            throw new CorruptionException(name, 0, 0, "the object goes on after its last part");
        }
        return part;
    }

    /** Decrypts the part that {@link #nextStored} has just returned. */
    byte[] decrypt(byte[] stored) throws IOException {
        return objects.cipher().decrypt(name, partsRead - 1, stored);
    }

    /**
     * Returns the next part as stored, without decrypting it or verifying its checksum. After an exception, the
     * following parts cannot be located.
     */
    byte[] nextStored() throws IOException {
        int length = ByteBuffer.wrap(readBytes(Integer.BYTES)).getInt();
        if (length <= 0 || length > LENGTH_MAX) {
            throw endsEarly();
        }
        byte[] part = readBytes(length);
        partsRead++;
        return part;
    }

    /**
     * Reads the next {@code length} bytes. The length may be corrupt, so the result is allocated only after that many
     * bytes have arrived.
     */
    private byte[] readBytes(int length) throws IOException {
        List<ByteBuffer> pieces = new ArrayList<>();
        for (int left = length; left > 0; ) {
            if (!fetched.hasRemaining()) {
                fetched = ByteBuffer.wrap(objects.readRange(name, version, offset, RANGE_BYTES));
                offset += fetched.remaining();
            }
            int count = Math.min(left, fetched.remaining());
            if (count == 0) {
                throw endsEarly();
            }
            pieces.add(fetched.slice(fetched.position(), count));
            fetched.position(fetched.position() + count);
            left -= count;
        }
        byte[] bytes = new byte[length];
        pieces.forEach(ByteBuffer.wrap(bytes)::put);
        return bytes;
    }

    private CorruptionException endsEarly() {
        return new CorruptionException(name, 0, 0, "the object ends after " + partsRead + " parts");
    }
}
