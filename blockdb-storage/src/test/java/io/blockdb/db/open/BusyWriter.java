package io.blockdb.db.open;

import static io.blockdb.testing.Await.await;
import static java.nio.charset.StandardCharsets.UTF_8;

import io.blockdb.base.TableName;
import io.blockdb.db.BlockDb;
import io.blockdb.db.Options;
import io.blockdb.db.Stats;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Path;
import java.util.concurrent.CompletableFuture;

/**
 * Writes to a database in a thread of its own until it is closed. Key number n is written by the n-th batch, and its value
 * follows from n. Segments and SSTables are small, so that they change all the time.
 */
final class BusyWriter implements AutoCloseable {
    static final TableName TABLE = TableName.of("numbers");

    private final BlockDb db;
    private final CompletableFuture<Void> end;
    private volatile int answered = -1;
    private volatile boolean stopped;

    private BusyWriter(BlockDb db) {
        this.db = db;
        this.end = CompletableFuture.runAsync(this::run, task -> new Thread(task, "busy-writer").start());
    }

    static Options options() {
        return Options.defaults()
                .withDiskReserve(0)
                .withMemtableSizeLimit(16 << 10)
                .withSegmentSize(32 << 10)
                .withSstableSize(16 << 10)
                .withCompactionThreshold(2)
                .withInlineValueLimit(64)
                .withWalSyncIntervalMillis(10);
    }

    static BusyWriter start(Path directory, Options options) throws IOException {
        return new BusyWriter(BlockDb.open(directory, options));
    }

    static byte[] key(int number) {
        return Integer.toString(number).getBytes(UTF_8);
    }

    static byte[] value(int number) {
        return (number + "=").repeat(1 + number % 40).getBytes(UTF_8);
    }

    private void run() {
        try {
            for (int number = 0; !stopped; number++) {
                db.put(TABLE, key(number), value(number));
                answered = number;
            }
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }

    /** The last number whose write was answered, or -1. */
    int answered() {
        return answered;
    }

    /** Waits until a number is answered. Returns the last one. */
    int awaitAnswered(int number) {
        await("answer " + number, () -> answered >= number || end.isDone());
        return answered;
    }

    BlockDb db() {
        return db;
    }

    /** Whether there were at least so many segments, flushes and compactions. */
    boolean hasChanged(int times) throws IOException {
        if (end.isDone()) {
            end.join(); // throws what ended the writer
        }
        Stats stats = db.stats();
        return stats.ledgerSegments() >= times && stats.flushes() >= times && stats.compactions() >= times;
    }

    @Override
    public void close() throws IOException {
        stopped = true;
        try (db) {
            end.join();
        }
    }
}
