package io.blockdb.cli.doctor;

import static java.nio.charset.StandardCharsets.US_ASCII;

import io.blockdb.base.TableName;
import io.blockdb.cli.output.Cancellation;
import io.blockdb.cli.output.ErrorReport;
import io.blockdb.db.BlockDb;
import io.blockdb.db.Options;
import io.blockdb.db.WriteBatch;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.channels.FileChannel;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.security.MessageDigest;
import java.security.NoSuchAlgorithmException;
import java.util.ArrayList;
import java.util.List;
import java.util.SplittableRandom;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;

/**
 * The short benchmarks of the {@code bench} command: SHA-256, fsync, puts, gets and batches in one directory. Each ends
 * after its share of the time, or after a maximum number of operations, which limits how much it writes. Keys have 16
 * bytes. Values have 100 bytes, and compress to about half.
 */
final class Bench {
    /** An upper bound on the bytes that all benchmarks together write to the directory. */
    static final long BYTES_MAX = 512L << 20;

    private static final int PUTS_MAX = 500_000;
    private static final int BATCHES_MAX = 500;
    private static final int BATCH_SIZE = 1000;
    private static final int SYNCS_MAX = 50_000;
    private static final int CLIENTS = 8;
    private static final int VALUE_BYTES = 100;

    /**
     * The result of one benchmark.
     *
     * @param operations the number of operations
     * @param nanos the total elapsed time in nanoseconds
     * @param latencies the latencies of the individual operations
     */
    record Measurement(String name, long operations, long nanos, LatencyHistogram latencies) {
        double perSecond() {
            return operations * 1e9 / Math.max(1, nanos);
        }
    }

    /** One benchmarked operation. {@code number} is its index, from which its key and value are derived. */
    private interface Operation {
        void run(long number) throws IOException;
    }

    private final Path directory;
    private final long nanos;
    private final Cancellation cancellation;
    private final List<Measurement> measurements = new ArrayList<>();
    private final byte[] values = new byte[1 << 20];

    /**
     * Prepares the benchmarks.
     *
     * @param directory an empty directory for their files
     * @param nanos the approximate total duration in nanoseconds
     */
    Bench(Path directory, long nanos, Cancellation cancellation) {
        this.directory = directory;
        this.nanos = nanos;
        this.cancellation = cancellation;
        SplittableRandom random = new SplittableRandom(17);
        for (int i = 0; i < values.length; i++) {
            values[i] = i % VALUE_BYTES < VALUE_BYTES / 2 ? (byte) random.nextInt() : (byte) 'v';
        }
    }

    /** Runs all measurements. Calls {@code listener} with the name of each one before it begins. */
    List<Measurement> run(java.util.function.Consumer<String> listener) throws IOException {
        listener.accept("SHA-256");
        sha256();
        listener.accept("append and sync");
        appendAndSync();
        listener.accept("put");
        try (BlockDb db =
                BlockDb.open(directory.resolve("unsynced"), Options.defaults().withWalSyncIntervalMillis(1000))) {
            long puts = measure("put, not synced", 0.16, PUTS_MAX, number -> db.put(key(number), value(number)));
            listener.accept("get");
            measure("get", 0.12, Integer.MAX_VALUE, number -> {
                long chosen = Math.floorMod(number * 0x9E3779B97F4A7C15L, puts);
                if (db.get(key(chosen)) == null) {
                    throw new IOException("a stored key is missing");
                }
            });
        }
        try (BlockDb db = BlockDb.open(directory.resolve("synced"), Options.defaults())) {
            listener.accept("put, synced");
            measure("put, synced", 0.2, SYNCS_MAX, number -> db.put(key(number), value(number)));
            listener.accept("put, synced, 8 clients");
            clients(db);
            listener.accept("batch");
            measure("batch of 1,000, synced", 0.14, BATCHES_MAX, number -> db.write(batch(number)));
        }
        return measurements;
    }

    private void sha256() throws IOException {
        try {
            MessageDigest digest = MessageDigest.getInstance("SHA-256");
            byte[] block = new byte[64 << 10];
            measure("SHA-256 of 64 KB", 0.06, Integer.MAX_VALUE, number -> digest.update(block));
        } catch (NoSuchAlgorithmException e) {
            throw new AssertionError(e);
        }
    }

    /** Measures a small append followed by an fsync, which is the lower bound for the latency of a durable commit. */
    private void appendAndSync() throws IOException {
        ByteBuffer record = ByteBuffer.allocateDirect(256);
        try (FileChannel file = FileChannel.open(
                directory.resolve("append"), StandardOpenOption.CREATE_NEW, StandardOpenOption.WRITE)) {
            measure("append 256 B and sync", 0.12, SYNCS_MAX, number -> {
                record.clear();
                while (record.hasRemaining()) {
                    file.write(record);
                }
                file.force(false);
            });
        }
    }

    private long measure(String name, double timeShare, int maxOperations, Operation operation) throws IOException {
        long begin = System.nanoTime();
        LatencyHistogram latencies = repeat(begin + (long) (nanos * timeShare), maxOperations, 0, operation);
        measurements.add(new Measurement(name, latencies.count(), System.nanoTime() - begin, latencies));
        return latencies.count();
    }

    private LatencyHistogram repeat(long end, int maxOperations, long first, Operation operation) throws IOException {
        LatencyHistogram latencies = new LatencyHistogram();
        long before = System.nanoTime();
        while (before - end < 0 && latencies.count() < maxOperations) {
            cancellation.check();
            operation.run(first + latencies.count());
            long after = System.nanoTime();
            latencies.add(after - before);
            before = after;
        }
        return latencies;
    }

    private void clients(BlockDb db) throws IOException {
        long begin = System.nanoTime();
        long end = begin + (long) (nanos * 0.2);
        ExecutorService threads = Executors.newFixedThreadPool(CLIENTS);
        List<Future<LatencyHistogram>> running = new ArrayList<>();
        try {
            for (int i = 1; i <= CLIENTS; i++) {
                long first = (long) i << 32;
                running.add(threads.submit(
                        () -> repeat(end, SYNCS_MAX, first, number -> db.put(key(number), value(number)))));
            }
            LatencyHistogram all = new LatencyHistogram();
            for (Future<LatencyHistogram> each : running) {
                all.add(each.get());
            }
            measurements.add(new Measurement("put, synced, 8 clients", all.count(), System.nanoTime() - begin, all));
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
            throw new Cancellation.CancelledException();
        } catch (ExecutionException e) {
            if (e.getCause() instanceof Cancellation.CancelledException cancelled) {
                throw cancelled;
            }
            Throwable cause = e.getCause();
            throw new IOException(ErrorReport.text(cause == null ? e : cause), e);
        } finally {
            threads.shutdownNow();
        }
    }

    private WriteBatch batch(long number) {
        WriteBatch batch = new WriteBatch();
        for (long i = 0; i < BATCH_SIZE; i++) {
            long each = ((long) CLIENTS + 1 << 32) + number * BATCH_SIZE + i;
            batch.put(TableName.DEFAULT, key(each), value(each));
        }
        return batch;
    }

    /** Returns a 16-byte key for a number. Multiplicative hashing scatters consecutive numbers over the key space. */
    private static byte[] key(long number) {
        String digits = Long.toHexString(number * 0x9E3779B97F4A7C15L);
        return ("0".repeat(16 - digits.length()) + digits).getBytes(US_ASCII);
    }

    private byte[] value(long number) {
        int at = (int) Math.floorMod(
                number * 7919 % (values.length / VALUE_BYTES - 1) * VALUE_BYTES, (long) values.length - VALUE_BYTES);
        byte[] value = new byte[VALUE_BYTES];
        System.arraycopy(values, at, value, 0, VALUE_BYTES);
        return value;
    }
}
