package io.blockdb.db.signing;

import static io.blockdb.db.EngineAccess.stateOf;
import static io.blockdb.db.fixtures.ProvedFixture.bytes;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertNotNull;
import static org.junit.jupiter.api.Assertions.assertNull;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.blockdb.base.TableName;
import io.blockdb.db.BlockDb;
import io.blockdb.db.Options;
import io.blockdb.db.TablePolicy;
import io.blockdb.db.WriteBatch;
import io.blockdb.db.fixtures.EngineFixture;
import io.blockdb.db.fixtures.PackedScene;
import io.blockdb.db.fixtures.ProvedFixture;
import io.blockdb.db.index.IndexValue;
import io.blockdb.db.state.BlockInfoCache;
import io.blockdb.db.state.LedgerState;
import io.blockdb.io.MemoryFileSystem;
import io.blockdb.io.MemoryFileSystem.Operation;
import io.blockdb.ledger.ValueLocation;
import io.blockdb.proof.Checkpoint;
import io.blockdb.proof.MerkleTree;
import io.blockdb.proof.Receipt;
import io.blockdb.proof.StateProof;
import io.blockdb.proof.StateQuestion;
import io.blockdb.testing.Seed;
import java.io.IOException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Collections;
import java.util.HexFormat;
import java.util.List;
import java.util.Random;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** A proof that is made from the index and the cached hashes equals the one from its block, whatever state the cache is in. */
class ProofsFromIndexTest {
    private static final TableName PLAIN = TableName.of("plain");
    private static final TableName ERASABLE = TableName.of("erasable");
    private static final Path INDEX = PackedScene.ROOT.resolve("index");
    private static final Path FILE = INDEX.resolve(EntryHashFile.NAME);

    private final Random random = Seed.random();
    private final MemoryFileSystem files = new MemoryFileSystem();
    private final Options options = PackedScene.options(files).withCheckpointIntervalMillis(0);

    /** The receipts of puts in large blocks, as made from those blocks. */
    private final List<Receipt> puts = new ArrayList<>();

    private BlockDb db;
    private LedgerState state;
    private BlockInfoCache summaries;
    private EntryHashFile hashes;
    private Checkpoint signed;

    @BeforeEach
    void fill() throws IOException {
        db = BlockDb.open(PackedScene.ROOT, options);
        db.createTable(PLAIN, TablePolicy.VERSIONED, false);
        db.createTable(ERASABLE, TablePolicy.VERSIONED, true);
        state = stateOf(db.engine());
        long first = state.entries();
        for (int size : new int[] {32, 33, 65, 32 + random.nextInt(100)}) {
            WriteBatch batch = new WriteBatch().author(size == 33 ? "" : "zoë " + size);
            for (int i = 0; i < size; i++) {
                byte[] noise = new byte[random.nextInt(600)];
                random.nextBytes(noise);
                byte[] value = bytes(HexFormat.of().formatHex(noise));
                batch.put(
                        i % 2 == 0 ? PLAIN : ERASABLE, bytes("k" + i), value, i % 3 == 0 ? 2 * EngineFixture.BEGIN : 0);
            }
            db.write(batch);
        }
        long end = state.entries();
        db.write(new WriteBatch().put(PLAIN, bytes("last"), new byte[0]));
        signed = db.checkpoint();
        summaries = new BlockInfoCache(state);
        hashes = new EntryHashFile(INDEX, options.withReadOnly(true), () -> 0, EntryHashFile.CAPACITY);
        ReceiptFactory fromBlocks = factory();
        for (long sequence = first; sequence < end; sequence++) {
            puts.add(fromBlocks.of(sequence, signed));
        }
        assertFalse(files.exists(FILE), "a read-only database writes no cache");
        useCapacity(EntryHashFile.CAPACITY);
    }

    @AfterEach
    void close() throws IOException {
        files.clearFaults();
        hashes.close();
        db.close();
        files.assertNoOpenFiles();
    }

    private void useCapacity(int entries) {
        hashes.close();
        hashes = new EntryHashFile(INDEX, options, () -> 0, entries);
    }

    /** A factory that has no block in its heap. */
    private ReceiptFactory factory() {
        return new ReceiptFactory(state, summaries, hashes);
    }

    /** Makes some receipts again by key, compares them byte for byte, and returns how many needed their block. */
    private int blocksReadFor(List<Receipt> receipts) throws IOException {
        int read = 0;
        for (Receipt expected : receipts) {
            ReceiptFactory factory = factory();
            Receipt found = factory.of(TableName.of(expected.table()), expected.key(), expected.sequence(), signed);
            assertEquals(expected.toJson(), found.toJson());
            read += factory.blocks.find(expected.sequence()) == null ? 0 : 1;
        }
        return read;
    }

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void onlyTheFirstReceiptOfABlockReadsIt(boolean packed) throws IOException {
        if (packed) {
            db.pack();
            assertTrue(PackedScene.isPacked(files, PackedScene.ROOT, 1));
        }
        assertEquals(4, blocksReadFor(puts));
        useCapacity(EntryHashFile.CAPACITY);
        assertEquals(0, blocksReadFor(puts), "the file outlives its process");
    }

    @Test
    void deletesSystemEntriesAndWrongHintsReadTheBlock() throws IOException {
        WriteBatch batch = new WriteBatch().requestId("request");
        for (int i = 0; i < 64; i += 2) {
            batch.delete(PLAIN, bytes("k" + i));
        }
        long first = state.entries();
        db.write(batch);
        signed = db.checkpoint();
        List<Receipt> others = new ArrayList<>();
        for (long sequence = first; sequence < state.entries(); sequence++) {
            others.add(factory().of(sequence, signed));
        }
        assertTrue(others.stream().anyMatch(receipt -> receipt.table().startsWith("_")));
        assertEquals(others.size(), blocksReadFor(others));
        long sequence = puts.get(4).sequence();
        for (String key : List.of("k4", "k2", "absent")) {
            assertEquals(
                    factory().of(sequence, signed).toJson(),
                    factory().of(PLAIN, bytes(key), sequence, signed).toJson());
        }
    }

    @Test
    void aCorruptTruncatedOrDeletedFileIsRefilled() throws IOException {
        assertEquals(4, blocksReadFor(puts));
        for (int round = 0; round < 8; round++) {
            switch (round) {
                case 0 -> files.truncate(FILE, random.nextLong(files.size(FILE)));
                case 1 -> {
                    useCapacity(EntryHashFile.CAPACITY); // Windows deletes no open file.
                    files.delete(FILE);
                }
                default -> {
                    for (int flips = 0; flips < 5; flips++) {
                        files.corrupt(FILE, random.nextLong(files.size(FILE)), 1 + random.nextInt(255));
                    }
                }
            }
            assertTrue(blocksReadFor(puts) <= 4);
            assertEquals(0, blocksReadFor(puts));
        }
        assertEquals(List.of(), ProvedFixture.failures(db));
    }

    @Test
    void blocksOverwriteEachOtherInsteadOfGrowingTheFile() throws IOException {
        useCapacity(16);
        assertEquals(4, blocksReadFor(puts));
        assertEquals(4, blocksReadFor(puts), "each block finds the stale hashes of another");
        assertTrue(files.size(FILE) <= (16 + 132) * EntryHashFile.BYTES_PER_ENTRY);
    }

    @Test
    void everyCacheableTreeFitsBesideItsLeaves() {
        for (int entries = EntryHashFile.BLOCK_ENTRIES_MIN; entries < 10_000; entries++) {
            assertTrue(EntryTree.bytesFor(entries) + 32 * entries <= EntryHashFile.BYTES_PER_ENTRY * entries);
        }
    }

    @Test
    void aFullOrFailingDiskCostsOnlySpeed() throws IOException {
        List<Receipt> some = puts.subList(0, 5);
        files.setUsableSpace(100 << 20);
        assertEquals(5, blocksReadFor(some));
        assertFalse(files.exists(FILE), "the last free space is left to the ledger");
        files.setUsableSpace(1L << 40);
        for (Operation failing : List.of(Operation.CREATE, Operation.WRITE, Operation.READ)) {
            files.clearFaults();
            useCapacity(EntryHashFile.CAPACITY);
            files.failWhen((operation, path, number) -> operation == failing && path.equals(FILE));
            assertEquals(5, blocksReadFor(some));
        }
        files.clearFaults();
        assertEquals(0, blocksReadFor(some));
    }

    @Test
    void afterAFailedWriteSomeBlocksAreNotHashedForTheFile() throws IOException {
        List<Receipt> one = puts.subList(0, 1);
        files.failWhen((operation, path, number) -> operation == Operation.CREATE && path.equals(FILE));
        blocksReadFor(one);
        files.clearFaults();
        blocksReadFor(Collections.nCopies(EntryHashFile.BLOCKS_SKIPPED_AFTER_FAILURE, one.get(0)));
        assertFalse(files.exists(FILE));
        assertEquals(1, blocksReadFor(one));
        assertEquals(0, blocksReadFor(one));
    }

    @Test
    void anErasedValueIsWithheldBeforeItIsOverwritten() throws IOException {
        Receipt put = puts.get(1);
        db.pack();
        assertEquals(4, blocksReadFor(puts));
        assertNotNull(stateEntry(put).value());
        ValueLocation place = IndexValue.decode(state.index().get(ERASABLE, put.key(), put.sequence()))
                .place();
        Path segment = PackedScene.segment(PackedScene.ROOT, (int) place.segment());
        files.failWhen((operation, path, number) -> operation == Operation.OPEN_WRITE && path.equals(segment));
        db.erase(ERASABLE, put.key(), put.sequence(), "asked", "");

        assertEquals(
                put.withheld().toJson(),
                factory().of(ERASABLE, put.key(), put.sequence(), signed).toJson());
        assertNull(stateEntry(put).value());
        assertNull(stateEntry(put).salt());
        assertFalse(state.ledger().value(place).isErased(), "the overwriting was paused");
        assertFalse(HexFormat.of()
                .formatHex(files.content(FILE))
                .contains(HexFormat.of().formatHex(put.salt())));
    }

    private StateProof.Entry stateEntry(Receipt put) throws IOException {
        return factory().new Entries().at(ERASABLE, put.key(), put.sequence(), MerkleTree.leafHash(put.entry()));
    }

    @Test
    void aProvedListOfScatteredKeysReadsNoBlock() throws IOException {
        ProvedFixture.createProved(db);
        for (byte[] key : List.of(
                new byte[] {'a', 0},
                new byte[] {'a', 0, 0, -1},
                bytes("a".repeat(198)),
                bytes("ab"),
                bytes("b".repeat(199)))) {
            db.write(new WriteBatch().author("ann").put(ProvedFixture.TITLES, key, bytes("v")));
        }
        StateQuestion list = StateQuestion.prefix(ProvedFixture.TITLES, bytes("a"));
        String first = db.provedTables().prove(list, 10).toJson();
        long before = files.segmentBytesReadHere();
        assertEquals(first, db.provedTables().prove(list, 10).toJson());
        assertEquals(before, files.segmentBytesReadHere());
        assertEquals(5, ProvedFixture.count(db), "the label of a long key does not give the key, so its block is read");
    }
}
