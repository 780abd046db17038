package io.blockdb.db.backup;

import static io.blockdb.db.backup.BucketFormat.LENGTH_MAX;

import io.blockdb.base.ByteReader;
import io.blockdb.base.ByteWriter;
import io.blockdb.base.CorruptionException;
import io.blockdb.db.backup.BucketFormat.End;
import io.blockdb.db.backup.BucketFormat.Point;
import io.blockdb.db.backup.BucketFormat.Values;
import io.blockdb.proof.ShardLayout;
import java.io.IOException;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;

/**
 * Encodes and decodes the two objects of a pack file: one with blocks, and one with erasable values.
 * docs/internals/formats.md specifies the format.
 */
final class PackFormat {
    private static final int HEADER = 'H';

    private PackFormat() {}

    /**
     * A position between two steps of a continuous backup.
     *
     * @param steps the number of steps before this position
     * @param points the number of restore points before this position
     * @param ends where each shard's ledger ends at this position
     */
    record Boundary(long steps, long points, List<End> ends) {
        static Boundary first(int shards) {
            return new Boundary(0, 0, Collections.nCopies(shards, End.NONE));
        }

        static Boundary after(Point point) {
            return new Boundary(point.steps(), point.number() + 1, point.ends());
        }

        long entries(int shard) {
            return ends.get(shard).entries();
        }
    }

    /**
     * A pack file's range of steps, and the restore points that the pack file keeps. Both objects of the pack file
     * begin with this header, so either object suffices to rebuild the other from the ledgers.
     */
    record PackHeader(Boundary start, Boundary end, List<Point> points) {}

    /** The header of a pack file, and its erasable values by shard. */
    record PackValues(PackHeader header, List<Values> shards) {}

    /**
     * Returns the parts of one object of a pack file: the encoded header, followed by {@code parts}. Each part has its
     * own checksum.
     */
    static List<byte[]> encode(PackHeader header, List<byte[]> parts) {
        ByteWriter body = new ByteWriter(1024).varint(parts.size());
        for (Boundary boundary : List.of(header.start, header.end)) {
            body.varint(boundary.steps).varint(boundary.points).varint(boundary.ends.size());
            boundary.ends.forEach(end -> BucketFormat.write(end, body));
        }
        header.points.forEach(point -> body.varint(point.number()).sized(BucketFormat.encode(point)));
        List<byte[]> all = new ArrayList<>(parts);
        all.add(0, BucketFormat.seal(HEADER, BucketFormat.PACKED, body));
        return all;
    }

    static List<byte[]> encode(PackValues values) {
        return encode(
                values.header, values.shards.stream().map(BucketFormat::encode).toList());
    }

    /** Returns the number of parts that follow an encoded header. */
    static long partsAfter(String name, byte[] header) throws IOException {
        return BucketFormat.open(name, HEADER, header, LENGTH_MAX).varint();
    }

    static PackHeader header(String name, PackRange range, byte[] part) throws IOException {
        ByteReader in = BucketFormat.open(name, HEADER, part, LENGTH_MAX);
        in.varint(); // Skip the number of parts.
        PackHeader header = new PackHeader(boundary(in), boundary(in), new ArrayList<>());
        while (in.remaining() > 0) {
            long number = in.varint();
            header.points.add(BucketFormat.point(name, in.sized(), number, LENGTH_MAX));
        }
        if (header.start.steps != range.from() || header.end.steps != range.to()) {
            throw in.corrupt(
                    0, "expected the steps in its name, found " + header.start.steps + " to " + header.end.steps);
        }
        return header;
    }

    private static Boundary boundary(ByteReader in) throws CorruptionException {
        Boundary boundary = new Boundary(in.varint(), in.varint(), new ArrayList<>());
        for (int left = in.varint(ShardLayout.SHARDS_MAX, "shards"); left > 0; left--) {
            boundary.ends.add(BucketFormat.end(in));
        }
        return boundary;
    }
}
