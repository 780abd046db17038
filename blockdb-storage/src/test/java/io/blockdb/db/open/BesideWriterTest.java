package io.blockdb.db.open;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.junit.jupiter.api.Assertions.assertArrayEquals;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.blockdb.db.BlockDb;
import io.blockdb.db.Cursor;
import io.blockdb.db.KeyRange;
import io.blockdb.db.Options;
import io.blockdb.db.Snapshot;
import io.blockdb.db.VerifyReport;
import io.blockdb.proof.Checkpoint;
import io.blockdb.proof.ConsistencyProof;
import io.blockdb.proof.Receipt;
import io.blockdb.proof.ReceiptVerifier;
import io.blockdb.proof.Signer;
import io.blockdb.testing.Seed;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Path;
import java.util.List;
import java.util.Objects;
import java.util.Random;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicInteger;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/** Reads a database while a {@link BusyWriter} flushes, compacts and begins segments. */
@Timeout(1800)
@Tag("full")
class BesideWriterTest {
    /** How many segments, flushes and compactions happen at least while others read. */
    private static final int CHANGES = 8;

    /** How often a test reads at least, however fast the writer is. */
    private static final int ROUNDS = 2;

    /** How many writers and how many readers open the database at least. */
    private static final int OPENS = 15;

    private final Random random = Seed.random();

    @TempDir
    Path directory;

    /** The writer syncs rarely, so most of what a reader sees is not on the disk yet. */
    @Test
    void readersSeeEveryAnsweredWrite() throws Exception {
        Options unsynced = BusyWriter.options().withWalSyncIntervalMillis(60_000);
        try (BusyWriter writer = BusyWriter.start(directory, unsynced)) {
            for (int opens = 0; opens < ROUNDS || !writer.hasChanged(CHANGES); opens++) {
                int answered = writer.answered();
                try (BlockDb reader =
                        BlockDb.open(directory, BusyWriter.options().withReadOnly(true))) {
                    check(reader, answered);
                    assertEquals(List.of(), reader.recoveryNotes(), "open " + opens);
                }
            }
        }
    }

    @Test
    void refreshMovesToThePresentAndKeepsSnapshotsAndCursors() throws Exception {
        try (BusyWriter writer = BusyWriter.start(directory, BusyWriter.options());
                BlockDb reader = BlockDb.open(directory, BusyWriter.options().withReadOnly(true))) {
            for (int round = 0; round < ROUNDS || !writer.hasChanged(CHANGES); round++) {
                Snapshot before = reader.snapshot();
                try (Cursor cursor = before.cursor(BusyWriter.TABLE, KeyRange.all())) {
                    int expected = count(reader.snapshot());
                    int found = cursor.next() ? 1 : 0;
                    for (int i = 0; i < 5; i++) {
                        int answered = writer.answered();
                        reader.refresh();
                        check(reader, answered);
                        for (int j = 0; j < expected / 5 && cursor.next(); j++) {
                            assertArrayEquals(valueOf(cursor), cursor.value());
                            found++;
                        }
                    }
                    while (cursor.next()) {
                        found++;
                    }
                    assertEquals(expected, found);
                    assertEquals(expected, count(before));
                }
            }
        }
    }

    @Test
    void receiptsProveWhatTheWriterHasSigned() throws Exception {
        try (BusyWriter writer = BusyWriter.start(directory, BusyWriter.options());
                BlockDb reader = BlockDb.open(directory, BusyWriter.options().withReadOnly(true))) {
            for (int i = 0; i < 20; i++) {
                int answered = writer.awaitAnswered(writer.answered() + 1);
                Checkpoint signed = writer.db().checkpoint();
                assertTrue(reader.checkpoint().treeSize() >= signed.treeSize());
                Receipt receipt = Objects.requireNonNull(reader.receipt(BusyWriter.TABLE, BusyWriter.key(answered)));
                ReceiptVerifier.verify(
                        receipt, List.of(Signer.of(reader.keys().get(0).key())), 1);
                ConsistencyProof growth = reader.consistency(1, signed.treeSize());
                assertTrue(growth.proves(writer.db().engine().rootAt(1), signed.root()));
                assertTrue(reader.stats().signedBlocks() <= reader.stats().blocks());
            }
        }
    }

    @Test
    void verifyFindsNoDamageWhereThereIsNone() throws Exception {
        try (BusyWriter writer = BusyWriter.start(directory, BusyWriter.options());
                BlockDb reader = BlockDb.open(directory, BusyWriter.options().withReadOnly(true))) {
            for (int round = 0; round < ROUNDS || !writer.hasChanged(CHANGES); round++) {
                int answered = writer.answered();
                VerifyReport report = BlockDb.verify(directory, BusyWriter.options(), (done, total, blocks) -> {});
                assertTrue(report.valid(), report::toString);
                assertTrue(report.entries() > answered, report::toString);
                report = reader.verify((done, total, blocks) -> {});
                assertTrue(report.valid(), report::toString);
            }
        }
    }

    /** The writers go on until enough readers have seen one of their writes, and the readers until enough writers came. */
    @Test
    void writersOpenAndCloseWhileOthersRead() throws Exception {
        AtomicInteger answered = new AtomicInteger(-1);
        AtomicBoolean enough = new AtomicBoolean();
        BlockDb.open(directory, BusyWriter.options()).close();
        CompletableFuture<Void> writers = CompletableFuture.runAsync(() -> {
            for (int number = 0; !enough.get(); number++) {
                try (BlockDb db = BlockDb.open(directory, BusyWriter.options())) {
                    db.put(BusyWriter.TABLE, BusyWriter.key(number), BusyWriter.value(number));
                    answered.set(number);
                } catch (IOException e) {
                    throw new UncheckedIOException(e);
                }
            }
        });
        try {
            for (int reads = 0; reads < OPENS || answered.get() < OPENS; ) {
                assertFalse(writers.isDone(), "the writers have failed");
                int expected = answered.get();
                try (BlockDb reader =
                        BlockDb.open(directory, BusyWriter.options().withReadOnly(true))) {
                    check(reader, expected);
                }
                reads += expected < 0 ? 0 : 1;
            }
        } finally {
            enough.set(true);
            writers.join();
        }
    }

    private static byte[] valueOf(Cursor cursor) {
        return BusyWriter.value(Integer.parseInt(new String(cursor.key(), UTF_8)));
    }

    private static int count(Snapshot snapshot) throws IOException {
        int found = 0;
        try (Cursor cursor = snapshot.cursor(BusyWriter.TABLE, KeyRange.all())) {
            while (cursor.next()) {
                found++;
            }
        }
        return found;
    }

    private void check(BlockDb reader, int answered) throws IOException {
        Snapshot snapshot = reader.snapshot();
        for (int i = 0; i < 20 && answered >= 0; i++) {
            int number = i == 0 ? answered : random.nextInt(answered + 1);
            assertArrayEquals(BusyWriter.value(number), snapshot.get(BusyWriter.TABLE, BusyWriter.key(number)));
        }
        int found = 0;
        try (Cursor cursor = snapshot.cursor(BusyWriter.TABLE, KeyRange.all())) {
            while (cursor.next()) {
                assertArrayEquals(valueOf(cursor), cursor.value());
                found++;
            }
        }
        assertTrue(found > answered, found + " keys, " + answered + " answered");
    }
}
