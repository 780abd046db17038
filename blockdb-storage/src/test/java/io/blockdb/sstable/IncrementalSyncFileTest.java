package io.blockdb.sstable;

import static io.blockdb.sstable.IncrementalSyncFile.SYNC_BYTES;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertSame;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.blockdb.io.MemoryFileSystem;
import io.blockdb.io.WritableFile;
import java.io.Closeable;
import java.io.IOException;
import java.nio.file.Path;
import java.util.ArrayDeque;
import java.util.List;
import java.util.Queue;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.FutureTask;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** The syncs that run beside a writer. The test runs them itself, so it decides when they end. */
final class IncrementalSyncFileTest {
    private static final byte[] HALF = new byte[SYNC_BYTES / 2];

    private final List<String> calls = new CopyOnWriteArrayList<>();
    private final Queue<Runnable> begun = new ArrayDeque<>();
    private final WritableFile file = new IncrementalSyncFile(new RecordingFile(), begun::add);
    private @Nullable IOException nextFailure;

    /** Like a disk, it reports a failed sync only once. */
    private final class RecordingFile implements WritableFile {
        @Override
        public void write(long position, byte[] source, int offset, int length) {}

        @Override
        public void truncate(long size) {}

        @Override
        public void sync() throws IOException {
            calls.add("sync");
            IOException failure = nextFailure;
            nextFailure = null;
            if (failure != null) {
                throw failure;
            }
        }

        @Override
        public long size() {
            return 0;
        }

        @Override
        public void close() {
            calls.add("close");
        }
    }

    private void write(int halves) throws IOException {
        for (int i = 0; i < halves; i++) {
            file.write(0, HALF, 0, HALF.length);
        }
    }

    @Test
    void oneSyncRunsAtATimeAndWritesDoNotWaitForIt() throws IOException {
        write(1);
        assertEquals(0, begun.size());
        write(7);
        assertEquals(1, begun.size());
        begun.remove().run();
        write(1);
        begun.remove().run();
        write(1);
        assertEquals(0, begun.size());

        file.sync();

        assertEquals(List.of("sync", "sync", "sync"), calls);
    }

    @Test
    void aFailedSyncIsThrownAndNeverRepeated() throws IOException {
        IOException failure = new IOException("the disk is gone");
        nextFailure = failure;
        write(2);
        begun.remove().run();

        assertSame(failure, assertThrows(IOException.class, file::sync));
        assertSame(failure, assertThrows(IOException.class, () -> write(2)));
        file.close();

        assertEquals(0, begun.size());
        assertEquals(List.of("sync", "close"), calls);
    }

    @Test
    void theLastSyncWaitsForTheRunningOne() throws Exception {
        assertWaits(file::sync);
        assertEquals(List.of("sync", "sync"), calls);
    }

    @Test
    void closingWaitsForTheRunningSync() throws Exception {
        assertWaits(file);
        assertEquals(List.of("sync", "close"), calls);
    }

    /** The caller is interrupted, and must keep its flag. */
    private void assertWaits(Closeable call) throws Exception {
        write(2);
        FutureTask<Boolean> result = new FutureTask<>(() -> {
            Thread.currentThread().interrupt();
            call.close();
            return Thread.interrupted();
        });
        Thread caller = new Thread(result);
        caller.start();
        while (caller.isAlive() && caller.getState() != Thread.State.WAITING) {
            Thread.onSpinWait();
        }
        assertEquals(List.of(), calls);
        begun.remove().run();
        assertTrue(result.get());
    }

    @Test
    @Tag("gate")
    void anSstableWhoseEarlySyncFailsIsDeleted() throws IOException {
        MemoryFileSystem files = new MemoryFileSystem();
        Path path = Path.of("/1.sst");
        Thread writing = Thread.currentThread();
        files.failWhen((operation, name, number) -> !Thread.currentThread().equals(writing));

        IOException failure = assertThrows(IOException.class, () -> {
            try (SstableWriter writer = new SstableWriter(files, path, 1, new SstableOptions(4096, 16, 12, false))) {
                for (byte key = 0; key < 100; key++) {
                    writer.add(new byte[] {key}, 0, 1, key, HALF, 0, SYNC_BYTES / 64);
                }
                writer.finish();
            }
        });

        assertTrue(String.valueOf(failure.getMessage()).contains("injected SYNC"), failure::toString);
        assertFalse(files.exists(path));
        files.assertNoOpenFiles();
    }
}
