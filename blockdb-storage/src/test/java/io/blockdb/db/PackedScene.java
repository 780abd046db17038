package io.blockdb.db;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.junit.jupiter.api.Assertions.assertArrayEquals;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.blockdb.base.TableName;
import io.blockdb.io.FileSystem;
import io.blockdb.io.MemoryFileSystem;
import io.blockdb.segments.SegmentFile;
import java.io.Closeable;
import java.io.IOException;
import java.lang.reflect.InvocationTargetException;
import java.lang.reflect.Proxy;
import java.nio.file.Path;
import java.util.HashSet;
import java.util.List;
import java.util.Set;

/** A database in memory with records that are worth packing. It packs only when the test says so. */
final class PackedScene implements Closeable {
    static final Path ROOT = Workload.ROOT;
    static final Path BACKUP = Path.of("/backup");
    static final BackupOptions COPY = new BackupOptions(false, false);
    static final TableName TABLE = TableName.of("events");

    final MemoryFileSystem files = new MemoryFileSystem();
    final BlockDb db;
    final Set<Integer> erased = new HashSet<>();
    int records;

    @SuppressWarnings("ThreadLocalUsage") // Only the thread that packs takes the steps, and it removes them.
    private final ThreadLocal<Step> beforeEachChange = new ThreadLocal<>();

    interface Step {
        void run() throws IOException;
    }

    PackedScene(boolean erasable) throws IOException {
        FileSystem watched = (FileSystem) Proxy.newProxyInstance(
                FileSystem.class.getClassLoader(), new Class<?>[] {FileSystem.class}, (proxy, method, arguments) -> {
                    Step step = beforeEachChange.get();
                    if (step != null
                            && Set.of("create", "link", "rename", "openForWriting", "delete")
                                    .contains(method.getName())) {
                        beforeEachChange.remove();
                        step.run();
                        beforeEachChange.set(step);
                    }
                    try {
                        return method.invoke(files, arguments);
                    } catch (InvocationTargetException e) {
                        throw e.getTargetException();
                    }
                });
        Options options = options(files);
        db = BlockDb.open(ROOT, options.withEnvironment(options.environment().withFileSystem(watched)));
        db.createTable(TABLE, TablePolicy.VERSIONED, erasable);
    }

    static Options options(MemoryFileSystem files) {
        return Workload.options(files, 1).withSegmentSize(64 << 10).withInlineValueLimit(512);
    }

    static byte[] key(int number) {
        return ("event-" + number).getBytes(UTF_8);
    }

    static byte[] value(int number) {
        return ("{\"invoice\":" + 7919 * number + ",\"status\":\"approved\"}" + " ".repeat(number % 17 == 0 ? 900 : 0))
                .getBytes(UTF_8);
    }

    static Path segment(Path root, int number) {
        return root.resolve("ledger/%010d.seg".formatted(number));
    }

    static boolean isPacked(MemoryFileSystem files, Path root, int number) throws IOException {
        try (SegmentFile file = SegmentFile.open(files, segment(root, number))) {
            return file.isPacked();
        }
    }

    /** Writes single records and batches until a segment has its first blocks. */
    void writeInto(int segment) throws IOException {
        do {
            for (int size : new int[] {1, 1, 1, 1, 10}) {
                WriteBatch batch = new WriteBatch().author("ann").requestId("request-" + records);
                for (int end = records + size; records < end; records++) {
                    batch.put(TABLE, key(records), value(records));
                }
                db.write(batch);
            }
        } while (!files.exists(segment(ROOT, segment)));
    }

    void erase(int number) throws IOException {
        db.awaitErased(db.erase(TABLE, key(number), db.find(TABLE, key(number)).sequence(), "asked", ""));
        erased.add(number);
    }

    /** Packs, and takes a step before each file is created, linked, renamed, overwritten or deleted. */
    void packWith(Step step) throws IOException {
        beforeEachChange.set(step);
        db.pack();
        beforeEachChange.remove();
        assertTrue(isPacked(files, ROOT, 1));
    }

    /** Demands that a database verifies, and has the first records. */
    void assertHas(MemoryFileSystem in, Path root, int count) throws IOException {
        try (BlockDb copy = BlockDb.open(root, options(in).withReadOnly(true))) {
            assertEquals(List.of(), copy.verify((done, total, blocks) -> {}).failures());
            for (int i = 0; i < count; i++) {
                if (!erased.contains(i)) {
                    assertArrayEquals(value(i), copy.get(TABLE, key(i)));
                }
            }
        }
    }

    /** Restores the backup on a copy of the disk, and returns that disk. */
    MemoryFileSystem assertRestores(MemoryFileSystem from, Path backup, int count) throws IOException {
        MemoryFileSystem disk = from.processCrashClone();
        Restore.restore(backup, BackupScene.RESTORED, options(disk).withPacking(Packing.AUTO), null, BackupScene.QUIET);
        assertHas(disk, BackupScene.RESTORED, count);
        return disk;
    }

    @Override
    public void close() throws IOException {
        db.close();
    }
}
