package io.blockdb.db.growth;

import static io.blockdb.db.fixtures.ProvedFixture.bytes;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.blockdb.base.TableName;
import io.blockdb.db.BlockDb;
import io.blockdb.db.Options;
import io.blockdb.db.Packing;
import io.blockdb.db.WriteBatch;
import io.blockdb.db.fixtures.EngineFixture;
import io.blockdb.db.fixtures.Quiet;
import io.blockdb.io.Environment;
import io.blockdb.io.FileTrees;
import io.blockdb.io.MemoryFileSystem;
import io.blockdb.testing.Sample;
import java.io.IOException;
import java.nio.file.Path;
import java.util.concurrent.atomic.AtomicLong;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** Indexes, proofs and retention of many tables read the ledger together, and quiet tables cost nothing. */
@Tag("gate")
class TenantsTest {
    private static final TableName OTHER = TableName.of("other");

    private final AtomicLong micros = new AtomicLong(EngineFixture.BEGIN);
    private final Tenants tenants = new Tenants(Sample.size(40, 200), 2000);
    private MemoryFileSystem files = new MemoryFileSystem();

    private Options options() {
        Options options = EngineFixture.options(files);
        return options.withSegmentSize(4 << 20)
                .withPacking(Packing.OFF)
                .withMemtableSizeLimit(4 << 20)
                .withRootPauseMillis(0)
                .withBackgroundErasure(false)
                .withEnvironment(new Environment(
                        files, micros::get, options.environment().randomness()));
    }

    private BlockDb open() throws IOException {
        return BlockDb.open(EngineFixture.ROOT, options());
    }

    /** It does not ask the database, whose statistics read samples of the ledger. */
    private long ledgerBytes() throws IOException {
        long bytes = 0;
        Path ledger = EngineFixture.ROOT.resolve("ledger");
        for (String name : files.list(ledger)) {
            bytes += name.endsWith(".seg") ? files.size(ledger.resolve(name)) : 0;
        }
        return bytes;
    }

    private void assertRead(String what, long since, int timesMax, long bytes) {
        long read = files.segmentBytesRead() - since;
        assertTrue(read <= timesMax * bytes, what + " read " + read + " bytes of the ledger, for " + bytes);
    }

    private static void writeOther(BlockDb db, int batches, int size) throws IOException {
        for (int number = 0; number < batches; number++) {
            WriteBatch batch = new WriteBatch();
            for (int key = 0; key < size; key++) {
                batch.put(OTHER, bytes(db.snapshot().sequence() + "/" + key), bytes("v"));
            }
            db.write(batch);
        }
    }

    /** The ledger is twice as large as the cache of its blocks, so only the order of the work can save reads. */
    @Test
    void allTablesTogetherReadTheLedgerAFewTimes() throws IOException {
        try (BlockDb db = open()) {
            tenants.create(db);
            long before = ledgerBytes();
            long read = files.segmentBytesRead();
            tenants.write(db, 20, 1);
            while (ledgerBytes() < 16 << 20) {
                tenants.write(db, 10, 50);
            }
            Tenants.awaitScans(db);
            assertRead("writing", read, 5, ledgerBytes() - before);
        }

        // A reader has no background work. Verify needs all entries in each unique index.
        for (String name : files.list(EngineFixture.ROOT.resolve("index"))) {
            if (name.matches("[0-9]+")) {
                FileTrees.delete(files, EngineFixture.ROOT.resolve("index").resolve(name));
            }
        }
        try (BlockDb reader = BlockDb.open(EngineFixture.ROOT, options().withReadOnly(true))) {
            long read = files.segmentBytesRead();
            assertTrue(reader.indexes().stream().allMatch(index -> index.indexed() == index.entries()));
            assertRead("listing", read, 5, ledgerBytes());
        }
        long beforeVerify = files.segmentBytesRead();
        assertTrue(BlockDb.verify(EngineFixture.ROOT, options(), (done, total, blocks) -> {})
                .valid());
        assertRead("verify", beforeVerify, 8, ledgerBytes());

        // As on a new member, each index and each proved table must read everything.
        FileTrees.delete(files, EngineFixture.ROOT.resolve("index"));
        try (BlockDb db = open()) {
            long read = files.segmentBytesRead();
            Tenants.awaitScans(db);
            assertRead("building", read, 5, ledgerBytes());
            tenants.assertAnswers(db);

            micros.addAndGet(Tenants.PERIOD.plusDays(1).toDays() * EngineFixture.DAY);
            long size = ledgerBytes();
            read = files.segmentBytesRead();
            assertEquals(tenants.records(), db.retention().eraseDue());
            assertRead("erasing", read, 10, size);
        }
    }

    @Test
    void quietTablesReadAndWriteNothing() throws IOException {
        try (BlockDb db = open()) {
            tenants.create(db);
            tenants.write(db, 3, 50);
            tenants.assertAnswers(db);
            assertEquals(0, db.retention().eraseDue());
        }
        try (BlockDb db = open()) {
            tenants.assertAnswers(db);
            AtomicLong operations = new AtomicLong();
            files.failWhen((operation, path, number) -> {
                if (path.toString().matches(".*/index/(state-[^/]*|[0-9]+)(/.*)?")) {
                    operations.incrementAndGet();
                }
                return false;
            });
            long before = ledgerBytes();
            long read = files.segmentBytesRead();
            writeOther(db, 100, 1000);
            Tenants.awaitScans(db);
            assertEquals(0, db.retention().eraseDue());
            // The signer reads the new blocks once.
            assertRead("the other table", read, 2, ledgerBytes() - before);
            assertEquals(0, operations.get());
        }
    }

    @Test
    void afterACrashAQuietIndexReadsOnlyItsOwnBlocks() throws IOException {
        long size;
        try (BlockDb db = open()) {
            tenants.create(db);
            tenants.write(db, 3, 50);
            writeOther(db, 200, 1000);
            new Quiet(db).await();
            size = ledgerBytes();
            files = files.processCrashClone();
        }
        try (BlockDb db = open()) {
            long read = files.segmentBytesReadHere();
            tenants.write(db, 1, 50);
            long bytes = files.segmentBytesReadHere() - read;
            assertTrue(bytes < size / 10, "the first writes read " + bytes + " bytes of " + size);
            tenants.assertAnswers(db);
        }
    }
}
