package io.blockdb.db.backup;

import io.blockdb.base.ByteReader;
import io.blockdb.base.ByteWriter;
import io.blockdb.base.CorruptionException;
import io.blockdb.base.Hash;
import io.blockdb.base.UnsupportedFormatException;
import io.blockdb.ledger.LedgerBlock;
import io.blockdb.ledger.StoredValue;
import io.blockdb.proof.BlockHeader;
import io.blockdb.proof.Checkpoint;
import io.blockdb.proof.EntryLeaf;
import io.blockdb.proof.MalformedException;
import io.blockdb.proof.ShardLayout;
import io.blockdb.segments.Lz4;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.stream.IntStream;
import java.util.zip.CRC32C;
import org.jspecify.annotations.Nullable;

/**
 * Encodes and decodes the objects of a continuous backup: steps, their erasable values, and restore points.
 * docs/internals/formats.md specifies the format.
 */
public final class BucketFormat {
    /**
     * The maximum size of an object in bytes. An object ends with the block that reaches its target size, and a block
     * has at most 64 MiB.
     */
    public static final int LENGTH_MAX = 96 << 20;

    /**
     * The format version of pack files, and of the restore points of a backup that may contain pack files. Releases
     * without pack files reject this version.
     */
    static final int PACKED = 2;

    static final int PLAIN = 1;

    private static final int STEP = 'S';
    private static final int VALUES = 'V';
    private static final int POINT = 'P';
    private static final int HEAD_LENGTH = 7;

    private BucketFormat() {}

    /**
     * The end of a prefix of a ledger.
     *
     * @param blocks the number of blocks in the prefix
     * @param entries the number of entries in the prefix
     * @param lastHash the hash of the last block
     * @param time the timestamp of the last block, in microseconds since the epoch
     */
    public record End(long blocks, long entries, Hash lastHash, long time) {
        public static final End NONE = new End(0, 0, Hash.ZERO, 0);

        public static End after(LedgerBlock block) {
            BlockHeader header = block.header();
            return new End(
                    header.height() + 1,
                    header.firstSequence() + header.entryCount(),
                    block.hash(),
                    header.timestamp());
        }

        static long blocks(List<End> ends) {
            return ends.stream().mapToLong(End::blocks).sum();
        }

        /** Returns the timestamp of the newest block of any shard, in microseconds since the epoch. */
        public static long time(List<End> ends) {
            return ends.stream().mapToLong(End::time).max().orElse(0);
        }

        /**
         * Returns whether both lists have the same shards, and no shard has more blocks in {@code ends} than in
         * {@code limits}.
         */
        public static boolean isWithin(List<End> ends, List<End> limits) {
            return ends.size() == limits.size()
                    && IntStream.range(0, ends.size()).allMatch(i -> ends.get(i).blocks <= limits.get(i).blocks);
        }

        boolean isFollowedBy(BlockHeader header) {
            return header.height() == blocks
                    && header.firstSequence() == entries
                    && header.previousHash().equals(lastHash)
                    && header.timestamp() >= time;
        }
    }

    /**
     * A backup step, which is one incremental upload: the next blocks of each shard, without their erasable values. The
     * chunks of a pack file have the same form.
     *
     * @param bytes the step's approximate size in memory
     */
    record Step(long number, List<List<LedgerBlock>> shards, int bytes) {
        /**
         * Returns where each ledger ends after this step, or null if the step's blocks do not continue the ledgers that
         * end at {@code before}.
         */
        @Nullable
        List<End> endsAfter(List<End> before) {
            if (before.size() != shards.size()) {
                return null;
            }
            List<End> after = new ArrayList<>(before);
            for (int shard = 0; shard < shards.size(); shard++) {
                for (LedgerBlock block : shards.get(shard)) {
                    if (!after.get(shard).isFollowedBy(block.header())) {
                        return null;
                    }
                    after.set(shard, End.after(block));
                }
            }
            return after;
        }

        boolean hasErasable(int shard) {
            return shards.get(shard).stream().anyMatch(LedgerBlock::hasSaltedValues);
        }

        /**
         * Returns the end of the step's last block in a shard, or {@link End#NONE} if the step has no block of that
         * shard.
         */
        End end(int shard) {
            List<LedgerBlock> blocks = shards.get(shard);
            return blocks.isEmpty() ? End.NONE : End.after(blocks.get(blocks.size() - 1));
        }
    }

    /**
     * The erasable values of one shard in a step or a pack file.
     *
     * @param first the sequence of the shard's first entry in that step or pack file
     * @param present the values that are not erased, by sequence
     */
    public record Values(long first, SortedMap<Long, StoredValue> present) {
        public Values(long first) {
            this(first, new TreeMap<>());
        }

        int bytes() {
            return present.values().stream()
                    .mapToInt(value -> value.value().length + EntryLeaf.SALT_LENGTH)
                    .sum();
        }
    }

    /**
     * A restore point: a consistent cross-shard snapshot, stored in the backup's first steps. If those steps lack a
     * value, they also contain the entry that erases it.
     *
     * @param steps the number of steps that the point covers
     * @param erasedSteps the number of leading steps whose erasures have been carried out in the backup
     */
    public record Point(int version, long number, long steps, long erasedSteps, List<Shard> shards) {
        public List<End> ends() {
            return shards.stream().map(Shard::end).toList();
        }

        /** Returns the timestamp of the restore point's newest block, in microseconds since the epoch. */
        long time() {
            return End.time(ends());
        }

        boolean isSigned() {
            return shards.stream().allMatch(Shard::isSigned);
        }
    }

    /**
     * The state of one ledger at a restore point.
     *
     * @param erasedBelow the ledger's entry count after the point's {@code erasedSteps}: erasure entries with a lower
     *     sequence have been carried out in the backup
     * @param checkpoint covers exactly the blocks up to {@code end}; if none could be signed, the previous point's
     *     checkpoint, or null
     */
    public record Shard(End end, long erasedBelow, @Nullable Checkpoint checkpoint) {
        boolean isSigned() {
            return checkpoint != null && checkpoint.treeSize() == end.blocks;
        }
    }

    static byte[] encode(Step step) {
        ByteWriter out = new ByteWriter(step.bytes + 1024).varint(step.number).varint(step.shards.size());
        for (List<LedgerBlock> blocks : step.shards) {
            out.varint(blocks.size());
            blocks.forEach(block -> out.sized(block.array()));
        }
        return seal(STEP, PLAIN, out);
    }

    static Step step(String name, byte[] object, long number, int limit) throws IOException {
        ByteReader in = open(name, STEP, object, limit);
        int bytes = in.remaining();
        expect(in, number);
        List<List<LedgerBlock>> shards = new ArrayList<>();
        for (int left = in.varint(ShardLayout.SHARDS_MAX, "shards"); left > 0; left--) {
            List<LedgerBlock> blocks = new ArrayList<>();
            for (int count = in.varint(bytes, "blocks"); count > 0; count--) {
                blocks.add(LedgerBlock.received(name, in.sized()));
            }
            shards.add(blocks);
        }
        in.expectEnd("step");
        return new Step(number, shards, bytes);
    }

    static byte[] encode(Values values) {
        ByteWriter out = new ByteWriter(values.bytes() + 1024).varint(values.first);
        values.present.forEach(
                (sequence, value) -> out.varint(sequence).bytes(value.salt()).sized(value.value()));
        return seal(VALUES, PLAIN, out);
    }

    static Values values(String name, byte[] object, int limit) throws IOException {
        ByteReader in = open(name, VALUES, object, limit);
        Values values = new Values(in.varint());
        while (in.remaining() > 0) {
            long sequence = in.varint();
            byte[] salt = in.bytes(EntryLeaf.SALT_LENGTH);
            values.present.put(sequence, new StoredValue(in.sized(), salt));
        }
        return values;
    }

    static byte[] encode(Point point) {
        ByteWriter out = new ByteWriter(1024).varint(point.number).varint(point.steps);
        out.varint(point.erasedSteps).varint(point.shards.size());
        for (Shard shard : point.shards) {
            write(shard.end, out).varint(shard.erasedBelow);
            out.text(shard.checkpoint == null ? "" : shard.checkpoint.note());
        }
        return seal(POINT, point.version, out);
    }

    static Point point(String name, byte[] object, long number, int limit) throws IOException {
        ByteReader in = open(name, POINT, object, limit);
        expect(in, number);
        Point point = new Point(object[1], number, in.varint(), in.varint(), new ArrayList<>());
        for (int left = in.varint(ShardLayout.SHARDS_MAX, "shards"); left > 0; left--) {
            End end = end(in);
            long erasedBelow = in.varint();
            String note = in.text();
            try {
                point.shards.add(new Shard(end, erasedBelow, note.isEmpty() ? null : Checkpoint.parse(note)));
            } catch (MalformedException e) {
                throw in.corrupt(0, "checkpoint: " + e.getMessage());
            }
        }
        in.expectEnd("point");
        if (point.shards.isEmpty() || point.ends().stream().anyMatch(end -> end.blocks == 0)) {
            throw in.corrupt(0, "the restore point has no blocks");
        }
        return point;
    }

    static ByteWriter write(End end, ByteWriter out) {
        return out.varint(end.blocks)
                .varint(end.entries)
                .bytes(end.lastHash.toBytes())
                .varint(end.time);
    }

    static End end(ByteReader in) throws CorruptionException {
        return new End(in.varint(), in.varint(), Hash.of(in.bytes(Hash.LENGTH)), in.varint());
    }

    private static void expect(ByteReader in, long number) throws CorruptionException {
        long found = in.varint();
        if (found != number) {
            throw in.corrupt(0, "expected the object with number " + number + ", found " + found);
        }
    }

    static byte[] seal(int kind, int version, ByteWriter body) {
        ByteWriter out = new ByteWriter(HEAD_LENGTH + Lz4.bound(body.size()) + Integer.BYTES);
        out.u8(kind).u8(version).u8(0).i32(body.size()).grow(Lz4.bound(body.size()));
        int compressed = Lz4.compress(body.array(), 0, body.size(), out.array(), HEAD_LENGTH);
        out.truncate(HEAD_LENGTH + compressed);
        if (compressed == 0) {
            out.bytes(body.array(), 0, body.size());
        } else {
            out.array()[2] = 1;
        }
        return out.i32(crc(out.array(), out.size())).toBytes();
    }

    static void checkSum(String name, byte[] object) throws CorruptionException {
        int end = object.length - Integer.BYTES;
        if (end < HEAD_LENGTH || new ByteReader(name, end, object, end, Integer.BYTES).i32() != crc(object, end)) {
            throw new CorruptionException(name, 0, object.length, "checksum mismatch");
        }
    }

    static ByteReader open(String name, int kind, byte[] object, int limit) throws IOException {
        checkSum(name, object);
        int end = object.length - Integer.BYTES;
        ByteReader head = new ByteReader(name, 0, object, 0, end);
        if (head.u8() != kind) {
            throw head.corrupt(1, "expected an object of kind " + (char) kind);
        }
        checkVersion(name, head.u8());
        boolean compressed = head.u8() != 0;
        int length = head.length32("content");
        if (length > limit) {
            throw head.corrupt(Integer.BYTES, "expected at most " + limit + " bytes of content, found " + length);
        }
        return compressed
                ? new ByteReader(
                        name, 0, Lz4.decompress(name, 0, object, HEAD_LENGTH, end - HEAD_LENGTH, length), 0, length)
                : head;
    }

    /** Throws unless this release can read a plaintext object with the given format version. */
    static void checkVersion(String name, int version) throws UnsupportedFormatException {
        if (version != PLAIN && version != PACKED) {
            throw new UnsupportedFormatException(name + " has format " + version + " of a newer version of BlockDB");
        }
    }

    static int crc(byte[] bytes, int length) {
        CRC32C crc = new CRC32C();
        crc.update(bytes, 0, length);
        return (int) crc.getValue();
    }
}
