package io.blockdb.ledger;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.junit.jupiter.api.Assertions.assertArrayEquals;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.blockdb.base.ByteWriter;
import io.blockdb.base.CorruptionException;
import io.blockdb.base.Hash;
import io.blockdb.base.LedgerId;
import io.blockdb.base.TableName;
import io.blockdb.io.MemoryFileSystem;
import io.blockdb.proof.BlockHeader;
import io.blockdb.proof.EntryLeaf;
import io.blockdb.proof.MerkleTree;
import io.blockdb.testing.Seed;
import java.io.IOException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.HexFormat;
import java.util.List;
import java.util.Random;
import java.util.stream.Stream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** Short frames hold the same blocks as full ones, and tell a torn write from damage as they do. */
class ShortFrameTest {

    private static final Path FIRST = LedgerFixture.segment(1);
    private static final byte[] NONE = {};

    private final Random random = Seed.random();
    private final LedgerFixture fixture = new LedgerFixture(random);
    private final MemoryFileSystem fileSystem;
    private final List<Integer> offsets = new ArrayList<>();

    ShortFrameTest() throws IOException {
        fileSystem = LedgerFixture.newFileSystem();
    }

    private static BlockEntry entry(String author, String table, String key, String value, long expiresAt) {
        byte[] bytes = value.getBytes(UTF_8);
        byte[] leaf = EntryLeaf.encode(
                EntryLeaf.KIND_PUT,
                author.getBytes(UTF_8),
                TableName.of(table),
                key.getBytes(UTF_8),
                bytes,
                NONE,
                expiresAt,
                false);
        return new BlockEntry(leaf, MerkleTree.leafHash(leaf).toBytes(), new StoredValue(bytes, NONE));
    }

    /** Syncs each block, and leaves no record of a clean close. */
    private byte[] write(int blocks) throws IOException {
        Ledger ledger = fixture.open(fileSystem, 1 << 20);
        for (int i = 0; i < blocks; i++) {
            offsets.add((int) fixture.appendShort(ledger).place().offset());
            ledger.sync();
        }
        ledger.abandon();
        return fileSystem.content(FIRST);
    }

    /** The expected bytes were computed from the description of the format, by another program. */
    @Test
    void hasTheDocumentedBytes() throws IOException {
        byte[] golden = HexFormat.of()
                .parseHex("b103050352b1ad21456789abcdef0500000700012c00000206379da05b6000aaaaaaaaaaaaaaaaaa"
                        + "aaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaa6164617461626c656b657976616c756500");
        LedgerId id = LedgerId.parse("00112233445566778899aabbccddeeff");
        SegmentFormat.Header segment = new SegmentFormat.Header(2, 5, 0x0123_4567_89ab_cdefL, 100, 1000, Hash.ZERO, id);
        BlockEntry entry = entry("ada", "table", "key", "value", 0);
        BlockHeader header = new BlockHeader(
                1, 107, 1300, 1_750_000_000_000_000L, id, Hash.parse("aa".repeat(32)), Hash.of(entry.leafHash()));

        ByteWriter out = new ByteWriter(16);
        ShortFrameFormat.encode(segment, 4096, header, entry, 105, out);
        assertArrayEquals(golden, out.toBytes());

        LedgerBlock block = ShortFrameFormat.expand(
                "file", segment, ShortFrameFormat.parseHead("file", golden, 0, segment, 4096), golden);
        assertEquals(header, block.header());
        assertEquals(105, block.durableBlocks());
        assertTrue(ShortFrameFormat.isFrame(golden, 0, golden.length, segment.nonce(), 4096));
        assertFalse(ShortFrameFormat.isFrame(golden, 0, golden.length, segment.nonce(), 4104), "at another offset");
        assertFalse(
                ShortFrameFormat.isFrame(golden, 0, golden.length, segment.nonce() + 1, 4096), "in another segment");
    }

    @Test
    void numbersThatDoNotFitNeedAFullFrame() {
        LedgerId id = LedgerId.of(new byte[LedgerId.LENGTH]);
        BlockEntry entry = entry("", "t", "k", "v", 0);
        long height = 1 << 24;
        BlockHeader block = new BlockHeader(1, height, 2 * height, 0, id, Hash.ZERO, Hash.of(entry.leafHash()));
        SegmentFormat.Header near = new SegmentFormat.Header(2, 2, 0, 1, height + 1, Hash.ZERO, id);
        SegmentFormat.Header far = new SegmentFormat.Header(2, 2, 0, 1, height, Hash.ZERO, id);

        assertTrue(ShortFrameFormat.holds(near, block, entry, 1));
        assertFalse(ShortFrameFormat.holds(near, block, entry, 0));
        assertFalse(ShortFrameFormat.holds(far, block, entry, 1));
    }

    @Test
    void entriesAtTheLimitsComeBackAndTravelAsFullFrames() throws IOException {
        String longest = "x".repeat(255);
        List<BlockEntry> fitting = List.of(
                entry("", "t", "k", "", 0), entry(longest, longest, longest, longest, 0), LedgerFixture.delete("k"));
        List<BlockEntry> others = List.of(
                entry("", "t", longest + "x", "", 0),
                entry("", "t", "k", longest + "x", 0),
                entry("", "t", "k", "v", 1),
                fixture.entry("salted", 1, true, false));
        try (Ledger ledger = fixture.open(fileSystem, new LedgerOptions(1 << 20, 512, 2, 0, false), null)) {
            fixture.append(ledger, 1);
            for (BlockEntry entry :
                    Stream.concat(fitting.stream(), others.stream()).toList()) {
                Ledger.AppendResult appended = fixture.appendEmbedded(ledger, entry);
                LedgerBlock block = ledger.blockAtHeight(appended.header().height());
                assertEquals(fitting.contains(entry), block.frameLength() < block.array().length);

                LedgerBlock received = LedgerBlock.received("member", block.array());
                assertEquals(appended.hash(), received.hash());
                assertArrayEquals(entry.leaf(), received.leafBytes(0));
                LedgerFixture.assertSame(entry.value(), received.value(0));
            }
        }
    }

    @Test
    @Tag("gate")
    void mixesWithFullFramesOverSegmentsAndReopenings() throws IOException {
        for (int round = 0; round < 4; round++) {
            try (Ledger ledger = fixture.open(fileSystem, 150_000)) {
                for (int i = 0; i < 600; i++) {
                    if (random.nextInt(10) == 0) {
                        fixture.append(ledger, 1);
                    } else {
                        fixture.appendShort(ledger);
                    }
                }
                fixture.check(ledger);
            }
            fileSystem.delete(LedgerFixture.TREE.resolve("STATE"));
            if (round % 2 == 0) {
                fileSystem.delete(LedgerFixture.LEDGER.resolve(HeadFormat.FILE_NAME));
            }
        }
    }

    @Test
    void lastFrameCutAnywhereIsTorn() throws IOException {
        byte[] content = write(4);
        fixture.blocks.remove(3);
        for (int length = offsets.get(3) + 1; length < content.length; length++) {
            MemoryFileSystem cut = LedgerFixture.newFileSystem();
            cut.setContent(FIRST, Arrays.copyOf(content, length));
            try (Ledger ledger = fixture.open(cut, 1 << 20)) {
                fixture.check(ledger);
            }
            assertTrue(cut.exists(LedgerFixture.QUARANTINE));
        }
    }

    @Test
    void laterFrameProvesThatEachFlippedByteIsDamage() throws IOException {
        byte[] content = write(4);
        for (int at = offsets.get(2); at < offsets.get(3); at++) {
            fileSystem.corrupt(FIRST, at, 1 + random.nextInt(255));
            CorruptionException e = assertThrows(CorruptionException.class, () -> fixture.open(fileSystem, 1 << 20));
            assertEquals((long) offsets.get(2), e.offset());
            assertTrue(e.reason().contains("this is damage"), e.reason());
            fileSystem.setContent(FIRST, content);
        }
    }

    @Test
    void segmentThatLostItsBeginningIsNotTakenForEmpty() throws IOException {
        byte[] content = write(4);
        Arrays.fill(content, 0, offsets.get(2), (byte) 0);
        fileSystem.setContent(FIRST, content);

        assertThrows(CorruptionException.class, () -> fixture.open(fileSystem, 1 << 20));
        assertArrayEquals(content, fileSystem.content(FIRST));
    }
}
