package io.blockdb.segments;

import static org.junit.jupiter.api.Assertions.assertArrayEquals;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertNotNull;
import static org.junit.jupiter.api.Assertions.assertNull;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.blockdb.base.ByteWriter;
import io.blockdb.base.CorruptionException;
import io.blockdb.base.Hash;
import io.blockdb.io.MemoryFileSystem;
import io.blockdb.io.ReadableFile;
import io.blockdb.io.WritableFile;
import io.blockdb.ledger.ChainAudit;
import io.blockdb.ledger.Ledger;
import io.blockdb.ledger.LedgerScanStep;
import io.blockdb.ledger.LedgerScanner;
import io.blockdb.ledger.RawBlock;
import io.blockdb.testing.Sample;
import io.blockdb.testing.Seed;
import java.io.IOException;
import java.io.InputStream;
import java.nio.ByteBuffer;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Objects;
import java.util.Random;
import java.util.Set;
import java.util.TreeSet;
import java.util.zip.Inflater;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/**
 * Every release must read the golden file, which never changes. It has full and short frames, consensus positions, a large block, values
 * with and without a salt, and erased slots. Hostile files are made from it.
 */
class PackedFileTest {
    private static final Path FILE = Path.of("/0000000001.seg");

    private final Random random = Seed.random();
    private final MemoryFileSystem files = new MemoryFileSystem();

    private record Chunk(ChunkHead head, byte[] columns, byte[] slots) {}

    private static byte[] golden(String name) throws IOException {
        try (InputStream in = PackedFileTest.class.getResourceAsStream("/golden/packed-v4/" + name)) {
            return Objects.requireNonNull(in, name).readAllBytes();
        }
    }

    @Test
    void theGoldenFileReadsAsItsSegment() throws IOException {
        files.setContent(FILE, golden("packed.seg"));
        byte[] whole = golden("whole.seg");
        try (SegmentFile file = SegmentFile.open(files, FILE)) {
            assertTrue(file.isPacked());
            assertArrayEquals(
                    whole, ThinFormat.readPadded(file, 0, (int) file.size()).array());
        }
        assertFalse(SegmentFile.hasDamagedLayout(files, FILE));
    }

    /** Fills the two lists with the chunks of the golden file. */
    private PackedHeader readGolden(List<ChunkHead.Placed> places, List<Chunk> chunks) throws IOException {
        byte[] good = golden("packed.seg");
        files.setContent(FILE, good);
        try (ReadableFile file = files.openForReading(FILE)) {
            PackedHeader header = Objects.requireNonNull(PackedHeader.read(file));
            ChunkTable table = ChunkTable.read(file, header);
            for (int i = 0; i < table.count(); i++) {
                ChunkHead.Placed at = ChunkHead.read(file, table.position(i), header.nonce(), table.offset(i));
                places.add(at);
                chunks.add(new Chunk(
                        at.head(), range(good, at.columnsAt(), at.slotsAt()), range(good, at.slotsAt(), at.endsAt())));
            }
            return header;
        }
    }

    @Test
    void unpackingAheadFillsAPartOfTheCacheAndLeavesDamageToTheRead() throws IOException {
        List<ChunkHead.Placed> places = new ArrayList<>();
        PackedHeader header = readGolden(places, new ArrayList<>());
        ChunkHead.Placed first = places.get(0);
        files.corrupt(FILE, first.columnsAt(), 1);
        try (ReadableFile file = files.openForReading(FILE)) {
            PackedFile cramped = new PackedFile(file, header, new UnpackedChunks(64));
            assertEquals(places.get(1).offset(), cramped.unpackAhead(first.offset()));

            UnpackedChunks cache = new UnpackedChunks(64 << 20);
            PackedFile packed = new PackedFile(file, header, cache);
            long end = packed.unpackAhead(first.offset());
            for (int i = 0; i < places.size(); i++) {
                assertEquals(i > 0 && places.get(i).head().blocks() > 0, cache.get(packed, i) != null);
            }
            assertNotNull(packed.damageAt("", first.offset()));

            assertEquals(packed.size(), packed.unpackAhead(end));
            for (int i = 0; i < places.size(); i++) {
                assertNull(cache.get(packed, i));
            }
        }
    }

    @Test
    void verifyFindsATableThatCountsOtherBlocksThanTheFileHas() throws IOException {
        List<Chunk> chunks = new ArrayList<>();
        PackedHeader header = readGolden(new ArrayList<>(), chunks);
        assertEquals(List.of(), findings());
        Chunk seal = chunks.get(chunks.size() - 1);
        ChunkHead lie = new ChunkHead(seal.head.length(), 1, 1, seal.head.bodiesCrc(), seal.head.columns(), List.of());
        write(header, chunks, chunks.size() - 1, new Chunk(lie, seal.columns, seal.slots));
        assertTrue(findings().toString().contains("does not fit its blocks"));
    }

    private List<String> findings() throws IOException {
        List<String> found = new ArrayList<>();
        ChainAudit chain = new ChainAudit(Ledger.GENESIS, new ChainAudit.Findings() {
            @Override
            public void damage(CorruptionException damage, long height) {
                found.add(damage.reason());
            }

            @Override
            public void block(long height, Hash hash) {}

            @Override
            public void missing(long from, long to) {}
        });
        try (LedgerScanner scanner = new LedgerScanner(files, Path.of("/"), Ledger.GENESIS, null)) {
            for (LedgerScanStep step; (step = scanner.next()) != null; ) {
                RawBlock block = step.block();
                if (block == null) {
                    chain.add(step);
                } else {
                    chain.add(block, block.decode());
                }
            }
        }
        return found;
    }

    @Test
    @Tag("gate")
    void hostileFilesWithRightChecksumsAreReadInASmallHeap(@TempDir Path temp) throws Exception {
        Path log = temp.resolve("log");
        Process fuzzer = new ProcessBuilder(
                        Path.of(System.getProperty("java.home"), "bin", "java").toString(),
                        "-Xmx32m",
                        "-XX:+ExitOnOutOfMemoryError",
                        "-Dblockdb.seed=" + Seed.value(),
                        "-cp",
                        System.getProperty("java.class.path"),
                        Fuzzer.class.getName(),
                        Integer.toString(Sample.size("blockdb.rounds", 2_000, 50_000)))
                .redirectErrorStream(true)
                .redirectOutput(log.toFile())
                .start();
        try {
            assertEquals(0, fuzzer.waitFor(), Files.readString(log));
        } finally {
            fuzzer.destroyForcibly().waitFor();
        }
    }

    /** Reads as many hostile files as its argument says. */
    static final class Fuzzer {
        private Fuzzer() {}

        public static void main(String[] arguments) throws IOException {
            new PackedFileTest().fuzz(Integer.parseInt(arguments[0]));
        }
    }

    private void fuzz(int rounds) throws IOException {
        List<ChunkHead.Placed> places = new ArrayList<>();
        List<Chunk> chunks = new ArrayList<>();
        PackedHeader header = readGolden(places, chunks);
        byte[] good = files.content(FILE);
        Set<String> reasons = new TreeSet<>();
        for (int round = 0; round < rounds; round++) {
            int victim = random.nextInt(chunks.size());
            switch (round % 5) {
                case 0 -> files.setContent(FILE, withHostileHeaderOrTable(good, header.fields()));
                case 1 -> files.setContent(FILE, withHostileHead(good, header, places.get(victim)));
                case 2 -> write(header, chunks, victim, withHostileSlots(chunks.get(victim)));
                default -> write(header, chunks, victim, withHostileColumn(chunks.get(victim)));
            }
            reasons.add(readInEveryWay(places.get(victim)).replaceAll("\\b[0-9a-f]+\\b", ""));
        }
        assertTrue(
                reasons.size() > 12, "the changes must get past the checksums, but were refused only with " + reasons);
    }

    /** Returns what is wrong with a chunk. */
    private String readInEveryWay(ChunkHead.Placed chunk) throws IOException {
        try (SegmentFile file = SegmentFile.open(files, FILE)) {
            if (random.nextInt(8) == 0) {
                file.unpackAhead(chunk.offset());
            }
            ThinFormat.readPadded(file, chunk.offset(), chunk.head().length());
            FrameIndex.Start start = file.chunkAtOffset(chunk.offset());
            if (start != null) {
                file.outline(start.sequence());
                try {
                    file.writeCompact(null, file.size(), bytes -> {});
                } catch (CorruptionException refused) {
                    assertEquals(FILE.toString(), refused.file());
                }
            }
            return file.explain(new CorruptionException("", chunk.offset(), 0, "nothing"))
                    .reason();
        }
    }

    private static byte[] range(byte[] bytes, long from, long to) {
        return Arrays.copyOfRange(bytes, (int) from, (int) to);
    }

    /** Writes a random byte, zeros, or a large number. */
    private void mutate(byte[] bytes, int from, int to) {
        if (from < to) {
            int at = from + random.nextInt(random.nextBoolean() ? to - from : Math.min(64, to - from));
            int kind = random.nextInt(3);
            int end = Math.min(to, at + 1 + (kind == 0 ? 0 : random.nextInt(9)));
            Arrays.fill(bytes, at, end, (byte) (kind == 0 ? random.nextInt() : kind == 1 ? 0 : 0xff));
        }
    }

    private byte[] withHostileHeaderOrTable(byte[] good, PackedHeader.Fields fields) {
        ByteBuffer file = ByteBuffer.wrap(good.clone());
        switch (random.nextInt(3)) {
            case 0 -> mutate(file.array(), 20, 48);
            case 1 -> mutate(file.array(), PackedHeader.LENGTH, (int) fields.chunksAt());
            default -> mutate(file.array(), (int) fields.tableAt(), (int) fields.copyAt());
        }
        file.putInt(40, ThinFormat.crc(file, (int) fields.tableAt(), (int) fields.copyAt()));
        file.putInt(48, ThinFormat.crc(file, PackedHeader.LENGTH, (int) fields.chunksAt()));
        return file.putInt(8, ThinFormat.crc(file, 12, PackedHeader.LENGTH)).array();
    }

    /** Half of the files also lose their table, which would contradict the head. */
    private byte[] withHostileHead(byte[] good, PackedHeader header, ChunkHead.Placed chunk) {
        ByteBuffer file = ByteBuffer.wrap(range(
                good, 0, random.nextBoolean() ? good.length : header.fields().tableAt()));
        int end = (int) chunk.columnsAt();
        int start = end - chunk.head().encode(0, chunk.offset()).length;
        mutate(file.array(), start + 6, end);
        return file.putInt(start, ThinFormat.crc(file, start + 4, end) ^ (int) (header.nonce() + chunk.offset()))
                .array();
    }

    private Chunk withHostileSlots(Chunk chunk) {
        ByteBuffer slots = ByteBuffer.wrap(chunk.slots.clone());
        for (ValueSlot slot : chunk.head.slots()) {
            int end = slot.at() + slot.storedLength();
            if (slot.storedLength() > 0) {
                mutate(slots.array(), slot.at() + 4, end);
                slots.putInt(slot.at(), ThinFormat.crc(slots, slot.at() + 4, end) ^ (int) slot.offset());
            }
        }
        return new Chunk(chunk.head, chunk.columns, slots.array());
    }

    /** Changes a Deflate stream, or more often what it holds. */
    private Chunk withHostileColumn(Chunk chunk) {
        ChunkHead head = chunk.head;
        List<ChunkHead.Column> columns = new ArrayList<>();
        ByteWriter stored = new ByteWriter(1 << 10);
        int victim = random.nextInt(random.nextBoolean() ? 2 : ColumnWriter.COLUMNS);
        int at = 0;
        for (ChunkHead.Column column : head.columns()) {
            byte[] bytes = Arrays.copyOfRange(chunk.columns, at, at + column.storedLength());
            at += bytes.length;
            if (columns.size() == victim) {
                bytes = bytes.length < column.length() && random.nextInt(4) > 0
                        ? expanded(bytes, column.length())
                        : bytes;
                mutate(bytes, 0, bytes.length);
            }
            columns.add(new ChunkHead.Column(column.length(), bytes.length, Frames.crc(bytes, 0, bytes.length)));
            stored.bytes(bytes);
        }
        return new Chunk(
                new ChunkHead(head.length(), head.blocks(), head.entries(), head.bodiesCrc(), columns, head.slots()),
                stored.toBytes(),
                chunk.slots);
    }

    private static byte[] expanded(byte[] stream, int length) {
        byte[] bytes = new byte[length];
        Inflater inflater = new Inflater(true);
        assertEquals(length, Deflate.expand(inflater, Deflate.NO_DICTIONARY, ByteBuffer.wrap(stream), bytes, 0));
        inflater.end();
        return bytes;
    }

    private void write(PackedHeader header, List<Chunk> chunks, int victim, Chunk hostile) throws IOException {
        files.setContent(FILE, new byte[0]);
        try (WritableFile out = files.openForWriting(FILE)) {
            ChunkWriter writer = new ChunkWriter(out, header.preface());
            for (int i = 0; i < chunks.size(); i++) {
                Chunk chunk = i == victim ? hostile : chunks.get(i);
                writer.add(chunk.head, chunk.columns, chunk.slots);
            }
            writer.finish();
        }
    }
}
