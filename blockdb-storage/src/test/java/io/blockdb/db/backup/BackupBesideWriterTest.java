package io.blockdb.db.backup;

import static io.blockdb.db.EngineAccess.stateOf;
import static java.nio.charset.StandardCharsets.UTF_8;
import static org.junit.jupiter.api.Assertions.assertArrayEquals;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.blockdb.base.TableName;
import io.blockdb.db.BackupOptions;
import io.blockdb.db.BackupRefusedException;
import io.blockdb.db.BackupReport;
import io.blockdb.db.BlockDb;
import io.blockdb.db.Commit;
import io.blockdb.db.CopyProgress;
import io.blockdb.db.ErasedException;
import io.blockdb.db.Options;
import io.blockdb.db.Restore;
import io.blockdb.db.RestoreResult;
import io.blockdb.db.TablePolicy;
import io.blockdb.db.VerifyReport;
import io.blockdb.db.fixtures.Quiet;
import io.blockdb.db.fixtures.Workload;
import io.blockdb.io.MemoryFileSystem;
import io.blockdb.proof.CheckpointVerifier;
import io.blockdb.proof.Signer;
import io.blockdb.testing.Seed;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Random;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicBoolean;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

/** Backups by a read-only database, while the writer appends, rolls segments, compacts and erases. */
@Timeout(120)
class BackupBesideWriterTest {
    private static final TableName PEOPLE = TableName.of("people");
    private static final Path BACKUP = Path.of("/mnt/backup");
    private static final CopyProgress QUIET = (done, total) -> {};

    private final Random random = Seed.random();
    private final MemoryFileSystem files = new MemoryFileSystem();
    private final Options options = Workload.options(files, random.nextLong()).withCheckpointIntervalMillis(0);
    private final Options readOnly = options.withReadOnly(true).withCreateIfMissing(false);
    private final List<Commit> puts = new ArrayList<>();

    /** By the number of a key, the height of the block that erased its value. */
    private final Map<Integer, Long> erasures = new HashMap<>();

    private BlockDb writer;

    @FunctionalInterface
    private interface Step {
        void run() throws IOException;
    }

    @BeforeEach
    void open() throws IOException {
        writer = BlockDb.open(Workload.ROOT, options);
        writer.createTable(PEOPLE, TablePolicy.WRITE_ONCE, true);
        write(12);
        flush();
        writer.checkpoint();
        write(12);
    }

    @AfterEach
    void close() throws IOException {
        writer.close();
        files.assertNoOpenFiles();
    }

    private static byte[] key(int number) {
        return ("key" + number).getBytes(UTF_8);
    }

    /** A segment holds about five of them. */
    private static byte[] value(int number) {
        return ("value of " + number + ". ").repeat(40).getBytes(UTF_8);
    }

    private void write(int count) throws IOException {
        for (int i = 0; i < count; i++) {
            puts.add(writer.put(PEOPLE, key(puts.size()), value(puts.size())));
        }
    }

    private void erase(int number) throws IOException {
        Commit erasure = writer.erase(PEOPLE, key(number), puts.get(number).sequence(), "asked for", "dpo");
        writer.awaitErased(erasure);
        erasures.put(number, erasure.height());
    }

    private void flush() {
        stateOf(writer.engine())
                .index()
                .freeze(Objects.requireNonNull(writer.engine().head()));
        new Quiet(writer).await();
    }

    private BackupReport backup(Path target, CopyProgress progress) throws IOException {
        try (BlockDb reader = BlockDb.open(Workload.ROOT, readOnly)) {
            return reader.backup(target, BackupOptions.DEFAULT, progress);
        }
    }

    private static void unchecked(Step step) {
        try {
            step.run();
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }

    /** Runs a step when the backup has copied its first bytes. */
    private static CopyProgress once(Step step) {
        AtomicBoolean first = new AtomicBoolean(true);
        return (done, total) -> {
            if (first.getAndSet(false)) {
                unchecked(step);
            }
        };
    }

    /** The backup, and a restore of it, must verify and hold what the writer held after as many blocks. */
    private void check(Path backup, BackupReport report) throws IOException {
        Path restored = Path.of(backup + "-restored-" + report.blocks());
        Restore.restore(backup, restored, options, null, QUIET);
        for (Path directory : List.of(backup, restored)) {
            VerifyReport verified = BlockDb.verify(directory, readOnly, (done, total, blocks) -> {});
            assertTrue(verified.valid(), verified::toString);
            try (BlockDb copy = BlockDb.open(directory, readOnly)) {
                assertEquals(List.of(), copy.recoveryNotes());
                assertEquals(report.blocks() - 1, copy.snapshot().height());
                for (int i = 0; i < puts.size(); i++) {
                    byte[] key = key(i);
                    if (erasures.getOrDefault(i, Long.MAX_VALUE) < report.blocks()) {
                        assertThrows(ErasedException.class, () -> copy.get(PEOPLE, key));
                    } else {
                        assertArrayEquals(
                                puts.get(i).height() < report.blocks() ? value(i) : null, copy.get(PEOPLE, key));
                    }
                }
            }
        }
    }

    @Test
    void hasEveryAnsweredWriteAndChangesNoByteOfTheDatabase() throws IOException {
        new Quiet(writer).await();
        Map<String, String> before = files.snapshot().subMap(Workload.ROOT + "/", Workload.ROOT + "0");

        BackupReport report = backup(BACKUP, QUIET);

        assertEquals(before, files.snapshot().subMap(Workload.ROOT + "/", Workload.ROOT + "0"));
        assertEquals(writer.snapshot().height() + 1, report.blocks());
        assertEquals(report.blocks() - 12, report.checkpointSize());
        assertFalse(report.notSigned().isEmpty());
        assertFalse(report.recorded());
        check(BACKUP, report);
    }

    @Test
    @Tag("posix")
    void hasTheSstablesThatACompactionDeletesMeanwhile() throws IOException {
        Path index = Workload.ROOT.resolve("index");
        List<String> sstables =
                files.list(index).stream().filter(name -> name.endsWith(".sst")).toList();

        BackupReport report = backup(BACKUP, once(() -> {
            while (files.list(index).containsAll(sstables)) {
                write(3);
                flush();
            }
        }));

        assertTrue(files.list(BACKUP.resolve("index")).containsAll(sstables));
        check(BACKUP, report);
    }

    @Test
    void goesOnToTheEntryThatErasesAValueMeanwhile() throws IOException {
        BackupReport report = backup(BACKUP, once(() -> {
            write(12);
            erase(20);
        }));

        assertEquals(writer.snapshot().height() + 1, report.blocks());
        assertEquals(0, report.filesKept());
        check(BACKUP, report);
    }

    @Test
    void endsAlthoughTheWriterErasesAllTheTime() throws IOException {
        write(200);
        int old = puts.size();

        BackupReport report = backup(BACKUP, (done, total) -> unchecked(() -> erase(old - 1 - erasures.size())));

        assertTrue(erasures.size() < old / 2, erasures.size() + " erasures");
        check(BACKUP, report);
    }

    @Test
    void readerAndWriterUpdateTheSameBackup() throws IOException {
        check(BACKUP, backup(BACKUP, QUIET));
        write(7);
        erase(3);
        check(BACKUP, writer.backup(BACKUP, BackupOptions.DEFAULT, QUIET));
        write(7);
        BackupReport report = backup(BACKUP, once(() -> erase(puts.size() - 1)));

        assertTrue(report.filesKept() > 0, report::toString);
        check(BACKUP, report);
    }

    private CheckpointVerifier trusted() throws IOException {
        return new CheckpointVerifier(List.of(Signer.of(writer.keys().get(0).key())), 1);
    }

    @Test
    void aRestoreWithKeysRefusesOrDropsTheUnsignedBlocks() throws IOException {
        erase(0);
        BackupReport report = backup(BACKUP, QUIET);
        Path restored = Path.of("/mnt/signed");
        String refusal = assertThrows(
                        BackupRefusedException.class,
                        () -> Restore.restore(BACKUP, restored, options, trusted(), QUIET))
                .getMessage();
        assertTrue(refusal.contains("blocks " + report.checkpointSize() + " to " + (report.blocks() - 1)), refusal);

        RestoreResult result = Restore.restoreSigned(BACKUP, restored, options, trusted(), QUIET);

        assertEquals(report.checkpointSize(), result.report().ledgers().get(0).blocks());
        assertEquals(13, result.lostEntries());
        assertEquals(
                13,
                new String(files.content(restored.resolve(RestoreResult.LOST)), UTF_8)
                        .lines()
                        .count());
        assertTrue(files.exists(restored.resolve("PAST")));
        assertTrue(
                BlockDb.verify(restored, readOnly, (done, total, blocks) -> {}).valid());
        try (BlockDb db = BlockDb.open(restored, readOnly)) {
            assertThrows(ErasedException.class, () -> db.get(PEOPLE, key(0)));
            for (int i = 1; i < puts.size(); i++) {
                assertArrayEquals(
                        puts.get(i).height() < report.checkpointSize() ? value(i) : null, db.get(PEOPLE, key(i)));
            }
        }
    }

    @Test
    void aRestoreOfAllBlocksFollowsOneThatFailedToDropSome() throws IOException {
        BackupReport report = backup(BACKUP, QUIET);
        Path restored = Path.of("/mnt/signed");
        try (BlockDb other = BlockDb.open(Path.of("/mnt/other"), options)) {
            CheckpointVerifier wrong =
                    new CheckpointVerifier(List.of(Signer.of(other.keys().get(0).key())), 1);
            assertThrows(
                    BackupRefusedException.class, () -> Restore.restoreSigned(BACKUP, restored, options, wrong, QUIET));
        }
        assertEquals(
                report.blocks(),
                Restore.restore(BACKUP, restored, options, null, QUIET).blocks());
        assertFalse(files.exists(restored.resolve(RestoreResult.LOST)));
    }

    @Test
    void writerSignsTheBlocksThatAnErasureAddsToItsBackup() throws IOException {
        BackupReport report = writer.backup(BACKUP, BackupOptions.DEFAULT, (done, total) -> {
            if (erasures.isEmpty()) {
                unchecked(() -> erase(puts.size() - 1));
            }
        });
        assertEquals(writer.snapshot().height() + 1, report.blocks());
        assertEquals(
                report.blocks(),
                Restore.restore(BACKUP, Path.of("/mnt/signed"), options, trusted(), QUIET)
                        .checkpointSize());
    }

    @Test
    void writerThatCannotSignBacksUpItsUnsignedBlocks() throws IOException {
        writer.close();
        Path keys = Workload.ROOT.resolve("keys");
        for (String name : files.list(keys)) {
            if (name.endsWith(".pem")) {
                files.delete(keys.resolve(name));
            }
        }
        writer = BlockDb.open(Workload.ROOT, options);
        write(3);

        BackupReport report = writer.backup(BACKUP, BackupOptions.DEFAULT, QUIET);

        assertFalse(report.notSigned().isEmpty());
        assertEquals(writer.snapshot().height() + 1, report.blocks());
    }

    @Test
    @Tag("full")
    void everyBackupBesideABusyWriterIsWhole() throws IOException {
        CompletableFuture<Void> writing = CompletableFuture.runAsync(() -> unchecked(() -> {
            for (int round = 0; round < 60; round++) {
                write(3);
                erase(round * 3 + random.nextInt(3));
                flush();
                writer.checkpoint();
            }
        }));
        List<BackupReport> reports = new ArrayList<>();
        do {
            reports.add(backup(Path.of("/mnt/" + reports.size()), QUIET));
        } while (!writing.isDone() && reports.size() < 20);
        writing.join();

        for (int i = 0; i < reports.size(); i++) {
            check(Path.of("/mnt/" + i), reports.get(i));
        }
    }
}
