package io.blockdb.db.open;

import static org.junit.jupiter.api.Assertions.assertArrayEquals;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.blockdb.db.BlockDb;
import io.blockdb.db.Cursor;
import io.blockdb.db.ErasedException;
import io.blockdb.db.KeyRange;
import io.blockdb.db.LedgerEntries;
import io.blockdb.db.Options;
import io.blockdb.db.Packing;
import io.blockdb.db.Revision;
import io.blockdb.db.Snapshot;
import io.blockdb.db.Stats;
import io.blockdb.db.TablePolicy;
import io.blockdb.db.VerifyReport;
import io.blockdb.io.Environment;
import io.blockdb.io.FileSystem;
import io.blockdb.io.MappedFile;
import io.blockdb.io.MemoryFileSystem;
import io.blockdb.io.ReadableFile;
import io.blockdb.io.UncachedFile;
import io.blockdb.testing.Seed;
import java.io.IOException;
import java.lang.reflect.InvocationTargetException;
import java.lang.reflect.Proxy;
import java.nio.file.Path;
import java.util.List;
import java.util.Random;
import java.util.concurrent.FutureTask;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

/**
 * Between two file operations of a reader, a writer flushes, compacts, begins a segment, erases a value and signs. This
 * is tried at random places, and with the tag {@code soak} at every place.
 */
@Timeout(1800)
@Tag("posix") // The reader stands still with a file open that the writer must replace.
@Tag("gate")
class InterleavedReaderTest {
    /** The writer begins a new database after this many segments, so that the readers have no more to do each time. */
    private static final int SEGMENTS_MAX = 12;

    private final MemoryFileSystem disk = new MemoryFileSystem();
    private final Random random = Seed.random();
    private final Options options = Options.defaults()
            .withDiskReserve(0)
            .withMemtableSizeLimit(8 << 10)
            .withSegmentSize(8 << 10)
            .withPacking(Packing.OFF)
            .withSstableSize(8 << 10)
            .withCompactionThreshold(2)
            .withInlineValueLimit(64)
            .withEnvironment(environment(disk));

    private final FileSystem watched = watched(FileSystem.class, disk);
    private final Options reading = options.withReadOnly(true).withEnvironment(environment(watched));

    private Path directory;
    private BlockDb writer;
    private int databases;
    private int answered;
    private long operations;
    private long interruptAt = -1;

    private static Environment environment(FileSystem files) {
        return new Environment(files, () -> 1_000_000, new Random(1)::nextBytes);
    }

    /** Something that a reader does. */
    private interface Reading {
        void run(BlockDb reader) throws Exception;
    }

    /** Calls {@link #operation} before each call of a method, also of the files that it returns. */
    private <T> T watched(Class<T> type, Object target) {
        return type.cast(Proxy.newProxyInstance(type.getClassLoader(), new Class<?>[] {type}, (self, method, given) -> {
            operation();
            try {
                Object result = method.invoke(target, given);
                for (Class<?> file : List.of(UncachedFile.class, ReadableFile.class, MappedFile.class)) {
                    if (method.getReturnType() == file) {
                        return watched(file, result);
                    }
                }
                return result;
            } catch (InvocationTargetException e) {
                throw e.getCause();
            }
        }));
    }

    /** The writer gets a thread of its own, because it must not share the reader's thread-local buffers. */
    private void operation() throws Exception {
        if (operations++ == interruptAt) {
            FutureTask<?> writing = new FutureTask<>(() -> {
                change();
                return null;
            });
            new Thread(writing, "writer").start();
            writing.get();
        }
    }

    @BeforeEach
    void begin() throws IOException {
        answered = -1;
        directory = Path.of("/data" + databases++);
        writer = BlockDb.open(directory, options);
        writer.createTable(BusyWriter.TABLE, TablePolicy.WRITE_ONCE, true);
        change();
    }

    @AfterEach
    void close() throws IOException {
        writer.close();
        disk.assertNoOpenFiles();
    }

    /** Writes until there is a new segment, a flush and a compaction. Then erases an old value and signs. */
    private void change() throws IOException {
        Stats before = writer.stats();
        Stats now = before;
        while (now.ledgerSegments() == before.ledgerSegments()
                || now.flushes() == before.flushes()
                || now.compactions() == before.compactions()) {
            answered++;
            writer.put(BusyWriter.TABLE, BusyWriter.key(answered), BusyWriter.value(answered));
            now = writer.stats();
        }
        byte[] key = BusyWriter.key(random.nextInt(answered));
        Revision found = writer.find(BusyWriter.TABLE, key);
        writer.awaitErased(writer.erase(BusyWriter.TABLE, key, found.sequence(), "test", ""));
        writer.checkpoint();
    }

    private void check(BlockDb reader, int expected) throws IOException {
        Snapshot snapshot = reader.snapshot();
        for (int i = 0; i < 10; i++) {
            int number = i == 0 ? expected : random.nextInt(expected + 1);
            try {
                assertArrayEquals(BusyWriter.value(number), snapshot.get(BusyWriter.TABLE, BusyWriter.key(number)));
            } catch (ErasedException e) {
                assertEquals(
                        Revision.State.ERASED,
                        writer.find(BusyWriter.TABLE, BusyWriter.key(number)).state());
            }
        }
        int found = 0;
        try (Cursor cursor = snapshot.cursor(BusyWriter.TABLE, KeyRange.all())) {
            while (cursor.next()) {
                found++;
            }
        }
        assertTrue(found > expected, found + " keys, " + expected + " answered");
    }

    /** Opens the database and does something, again and again. Each time the writer interferes at a later place. */
    private void everywhere(int strideMax, Reading reading) throws Exception {
        for (long place = random.nextInt(strideMax); ; place += 1 + random.nextInt(strideMax)) {
            interruptAt = -1;
            if (writer.stats().ledgerSegments() > SEGMENTS_MAX) {
                writer.close();
                begin();
            }
            operations = 0;
            interruptAt = place;
            int expected = answered;
            try (BlockDb reader = BlockDb.open(directory, this.reading)) {
                assertEquals(List.of(), reader.recoveryNotes());
                reading.run(reader);
                if (operations <= place) {
                    return;
                }
                check(reader, expected);
            } catch (Exception | AssertionError e) {
                throw new AssertionError("interrupted at operation " + place, e);
            }
        }
    }

    private void refresh(BlockDb reader) throws IOException {
        change();
        int expected = answered;
        reader.refresh();
        check(reader, expected);
    }

    private static void verify(BlockDb reader) throws IOException {
        VerifyReport report = reader.verify((done, total, blocks) -> {});
        assertTrue(report.valid(), report::toString);
    }

    private void prove(BlockDb reader) throws IOException {
        int number = random.nextInt(answered);
        assertTrue(reader.checkpoint().treeSize() > 0);
        assertTrue(reader.receipt(BusyWriter.TABLE, BusyWriter.key(number)) != null);
    }

    private static void export(BlockDb reader) throws IOException {
        try (LedgerEntries entries = reader.ledgerEntries(Long.MAX_VALUE)) {
            while (entries.next()) {
                entries.value();
            }
        }
    }

    @Test
    void open() throws Exception {
        everywhere(25, reader -> {});
    }

    @Test
    void refresh() throws Exception {
        everywhere(40, this::refresh);
    }

    @Test
    void verify() throws Exception {
        everywhere(80, InterleavedReaderTest::verify);
    }

    @Test
    void proveAndExport() throws Exception {
        everywhere(60, reader -> {
            prove(reader);
            export(reader);
        });
    }

    @Test
    @Tag("soak")
    void everyPlace() throws Exception {
        everywhere(1, reader -> {
            refresh(reader);
            prove(reader);
            export(reader);
            verify(reader);
        });
    }
}
