package io.blockdb.ledger;

import static java.nio.charset.StandardCharsets.ISO_8859_1;
import static org.junit.jupiter.api.Assertions.assertArrayEquals;
import static org.junit.jupiter.api.Assertions.assertDoesNotThrow;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertNotNull;
import static org.junit.jupiter.api.Assertions.assertNull;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.blockdb.base.CorruptionException;
import io.blockdb.io.MemoryFileSystem;
import io.blockdb.proof.BlockHeader;
import io.blockdb.proof.EntryLeaf;
import io.blockdb.segments.BlockOutline;
import io.blockdb.segments.SegmentFile;
import io.blockdb.segments.SegmentReplacement;
import io.blockdb.testing.Sample;
import io.blockdb.testing.Seed;
import java.io.IOException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Random;
import java.util.function.LongConsumer;
import java.util.stream.IntStream;
import java.util.stream.LongStream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Assertions;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** A packed file reads as the segment that it was made from, and damage neither gets into it nor hides in it. */
class PackedSegmentsTest {
    private static final Path FIRST = LedgerFixture.segment(1);
    private static final Path FRESH = Path.of(FIRST + "-thin");

    private final Random random = Seed.random();
    private final LedgerFixture fixture = new LedgerFixture(random);
    private final MemoryFileSystem files = LedgerFixture.newFileSystem();
    private final Ledger ledger = fixture.open(files, 64 << 20);

    PackedSegmentsTest() throws IOException {}

    @AfterEach
    void closeLedger() throws IOException {
        ledger.close();
        files.assertNoOpenFiles();
    }

    private void fill(int blocks) throws IOException {
        for (int i = 0; i < blocks; i++) {
            fixture.appendFullOrShort(ledger);
        }
    }

    private List<BlockEntry> entries(int count, int length, boolean salted) {
        return IntStream.range(0, count)
                .mapToObj(i -> fixture.entry("key" + i, length, salted, i % 4 > 0))
                .toList();
    }

    /** Returns the bytes of the first segment. */
    private byte[] seal() throws IOException {
        ledger.rollSegment();
        fill(1);
        return files.content(FIRST);
    }

    private void pack(LongConsumer progress) throws IOException {
        try {
            ledger.packed().pack(1, progress, Assertions::fail);
        } finally {
            new SegmentReplacement(files, FIRST).removeCopies();
        }
    }

    private byte[] sealAndPack() throws IOException {
        byte[] whole = seal();
        pack(bytes -> {});
        assertTrue(ledger.packed().isPacked(1));
        return whole;
    }

    private byte[] unpacked() throws IOException {
        try (SegmentFile file = SegmentFile.open(files, FIRST)) {
            byte[] bytes = new byte[(int) file.size()];
            assertEquals(bytes.length, file.read(0, bytes, 0, bytes.length));
            return bytes;
        }
    }

    @Test
    void blocksOfEveryKindReadAsBefore() throws IOException {
        fill(100);
        fixture.append(ledger, entries(500, 80, false));
        fixture.append(ledger, entries(300, 200, true));
        fixture.append(ledger, entries(3, 50_000, false));
        for (int length = 0; length < 20; length++) {
            byte[] text = "~Any text, 0123 \177 {} more".substring(0, length).getBytes(ISO_8859_1);
            fixture.append(ledger, List.of(LedgerFixture.entry("text", text, new byte[16])));
        }
        for (int i = 0; i < 200; i++) {
            fixture.appendShort(ledger);
        }
        byte[] whole = sealAndPack();
        assertArrayEquals(whole, unpacked());
        fixture.check(ledger);
        try (SegmentFile file = SegmentFile.open(files, FIRST)) {
            for (int i = 0; i < 200; i++) {
                int from = random.nextInt(whole.length);
                byte[] piece = new byte[random.nextInt(3_000)];
                int length = file.read(from, piece, 0, piece.length);
                assertArrayEquals(
                        Arrays.copyOfRange(whole, from, Math.min(whole.length, from + piece.length)),
                        Arrays.copyOf(piece, length));
            }
        }
        for (int height = 99; height < 106; height++) {
            try (Ledger reader = fixture.open(files, LedgerFixture.readOnly(), ledger.pointAt(height))) {
                assertNull(reader.damage());
            }
        }
    }

    @Test
    @Tag("gate")
    void theLargestBodyAndTheLargestValueFit() throws IOException {
        fill(2);
        fixture.append(
                ledger,
                IntStream.range(0, 100)
                        .mapToObj(i -> fixture.entry("k".repeat(60_000) + i, 90, i == 7, true))
                        .toList());
        fixture.append(ledger, List.of(fixture.entry("k", EntryLeaf.KEY_PLUS_VALUE_MAX - 1, true, false)));
        fill(2);
        assertArrayEquals(sealAndPack(), unpacked());
        fixture.check(ledger);
    }

    @Test
    void theOutlineOfALargeBlockNeedsNoneOfItsEntries() throws IOException {
        fill(3);
        List<BlockEntry> entries = new ArrayList<>(entries(1_000, 100, false));
        entries.set(500, LedgerFixture.delete("key"));
        BlockHeader header = fixture.append(ledger, entries).header();
        sealAndPack();
        assertNull(ledger.packed().outline(0));
        long before = files.segmentBytesRead();
        BlockOutline outline = ledger.packed().outline(header.firstSequence() + 999);
        assertTrue(files.segmentBytesRead() - before < 2_000);
        assertNotNull(outline);
        assertEquals(header, outline.header());
        assertEquals(
                List.of("", "someone", ""),
                LongStream.of(499, 500, 501)
                        .mapToObj(i -> outline.runOf(header.firstSequence() + i).author())
                        .toList());
    }

    @Test
    void aSegmentThatWouldNotShrinkStaysAndIsNotDueAgain() throws IOException {
        fixture.append(ledger, List.of(fixture.entry("noise", 50_000, true, false)));
        byte[] whole = seal();
        assertTrue(ledger.packed().isDue(1));
        pack(bytes -> {});
        assertArrayEquals(whole, files.content(FIRST));
        assertFalse(ledger.packed().isDue(1));
        assertFalse(files.exists(FRESH));
    }

    @Test
    void noFlippedByteOfASegmentIsPacked() throws IOException {
        fill(8);
        for (long at : Sample.places(0, seal().length - 1, 32)) {
            files.corrupt(FIRST, at, 4);
            byte[] damaged = files.content(FIRST);
            assertThrows(CorruptionException.class, () -> pack(bytes -> {}), "byte " + at);
            assertArrayEquals(damaged, files.content(FIRST));
            files.corrupt(FIRST, at, 4);
        }
    }

    @Test
    void aWrongValueUnderARightChecksumIsNotPacked() throws IOException {
        fill(8);
        BlockEntry entry = fixture.entry("key", 200, true, false);
        fixture.append(
                ledger,
                List.of(new BlockEntry(
                        entry.leaf(),
                        entry.leafHash(),
                        new StoredValue(new byte[200], entry.value().salt()))));
        seal();
        assertTrue(assertThrows(CorruptionException.class, () -> pack(bytes -> {}))
                .reason()
                .contains("does not match the entry"));
    }

    @Test
    void aNewFileThatTheDiskChangesIsNotInstalled() throws IOException {
        fill(30);
        byte[] whole = seal();
        for (int i = 0; i < Sample.size(20, 500); i++) {
            files.failWhen((operation, path, number) -> {
                if (operation == MemoryFileSystem.Operation.SYNC && path.equals(FRESH)) {
                    assertDoesNotThrow(() -> files.corrupt(FRESH, random.nextLong(files.size(FRESH)), 1));
                }
                return false;
            });
            assertThrows(CorruptionException.class, () -> pack(bytes -> {}));
            assertArrayEquals(whole, files.content(FIRST));
        }
    }

    @Test
    @Tag("gate")
    void aFlippedByteIsFoundAndCostsAtMostItsChunk() throws IOException {
        fill(150);
        byte[] whole = sealAndPack();
        long size = files.size(FIRST);
        LongStream ends = Arrays.stream(Sample.places(0, 199, 8)).flatMap(i -> LongStream.of(i, size - 1 - i));
        for (long at : LongStream.concat(ends, random.longs(Sample.size(100, 3_000), 0, size))
                .toArray()) {
            int bit = 1 << random.nextInt(8);
            files.corrupt(FIRST, at, bit);
            assertEquals(
                    "ledger/0000000001.seg",
                    assertThrows(CorruptionException.class, this::scan, "byte " + at)
                            .file());
            byte[] found = unpacked();
            int first = Arrays.mismatch(whole, found);
            int behindChunk = first < 0 ? 0 : Math.min(whole.length, first + (36 << 10));
            assertTrue(Arrays.equals(whole, behindChunk, whole.length, found, behindChunk, found.length), "byte " + at);
            files.corrupt(FIRST, at, bit);
        }
        scan();
    }

    /** Throws the first damage, as verify meets it. */
    private void scan() throws IOException {
        try (LedgerScanner scanner = new LedgerScanner(files, LedgerFixture.LEDGER, Ledger.GENESIS, ledger.head())) {
            for (LedgerScanStep step; (step = scanner.next()) != null; ) {
                if (step.damage() != null) {
                    throw step.damage();
                } else if (step.block() != null) {
                    step.block().decode().entries();
                }
            }
        }
    }

    @Test
    void aFileThatIsCutShortKeepsItsFirstChunks() throws IOException {
        fill(300);
        byte[] whole = sealAndPack();
        files.truncate(FIRST, files.size(FIRST) * 9 / 10);
        assertTrue(Arrays.mismatch(whole, unpacked()) > whole.length / 2);
        assertTrue(SegmentFile.hasDamagedLayout(files, FIRST));
        assertThrows(CorruptionException.class, this::scan);
    }

    @Test
    void theDictionaryHasOnlyValuesWithoutASalt() throws IOException {
        for (int i = 0; i < 100; i++) {
            fixture.append(
                    ledger,
                    List.of(
                            LedgerFixture.entry("a", "personal ".repeat(20).getBytes(ISO_8859_1), new byte[16]),
                            LedgerFixture.entry("b", "public ".repeat(20).getBytes(ISO_8859_1), new byte[0])));
        }
        sealAndPack();
        String stored = new String(files.content(FIRST), ISO_8859_1);
        assertTrue(stored.contains("public public"));
        assertFalse(stored.contains("personal"));
    }
}
