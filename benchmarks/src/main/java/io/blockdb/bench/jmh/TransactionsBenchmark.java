package io.blockdb.bench.jmh;

import io.blockdb.base.TableName;
import io.blockdb.bench.run.Directories;
import io.blockdb.db.BlockDb;
import io.blockdb.db.Options;
import io.blockdb.db.TablePolicy;
import io.blockdb.db.WriteBatch;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Objects;
import java.util.concurrent.ThreadLocalRandom;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;
import org.openjdk.jmh.annotations.Benchmark;
import org.openjdk.jmh.annotations.BenchmarkMode;
import org.openjdk.jmh.annotations.Fork;
import org.openjdk.jmh.annotations.Measurement;
import org.openjdk.jmh.annotations.Mode;
import org.openjdk.jmh.annotations.OutputTimeUnit;
import org.openjdk.jmh.annotations.Param;
import org.openjdk.jmh.annotations.Scope;
import org.openjdk.jmh.annotations.Setup;
import org.openjdk.jmh.annotations.State;
import org.openjdk.jmh.annotations.TearDown;
import org.openjdk.jmh.annotations.Warmup;

/**
 * Measures a transaction of two reads and two writes beside a batch of two writes, in an embedded database. With {@code
 * -t 64}, {@link #contended} shows how clients get on who all want the same ten keys.
 */
@State(Scope.Benchmark)
@BenchmarkMode(Mode.Throughput)
@OutputTimeUnit(TimeUnit.SECONDS)
@Warmup(iterations = 4, time = 2)
@Measurement(iterations = 5, time = 2)
@Fork(1)
public class TransactionsBenchmark {
    private static final TableName ACCOUNTS = TableName.of("accounts");
    private static final int HOT = 10;

    /** Milliseconds until a write is synced; with 0 before it is answered, which is the default of a database. */
    @Param({"0", "1000"})
    public long syncInterval;

    private byte[][] keys = {};
    private Path directory = Path.of("");
    private @Nullable BlockDb opened;

    /** Fills a database. */
    @Setup
    public void open() throws IOException {
        keys = Entries.shuffledKeys();
        directory = Files.createTempDirectory("blockdb-transactions");
        BlockDb database =
                BlockDb.open(directory.resolve("db"), Options.defaults().withWalSyncIntervalMillis(syncInterval));
        database.createTable(ACCOUNTS, TablePolicy.VERSIONED, false);
        for (byte[] key : keys) {
            database.put(ACCOUNTS, key, key);
        }
        opened = database;
    }

    private BlockDb database() {
        return Objects.requireNonNull(opened);
    }

    /** Deletes it. */
    @TearDown
    public void close() throws IOException {
        database().close();
        Directories.delete(directory);
    }

    private byte[] any(int of) {
        return keys[ThreadLocalRandom.current().nextInt(of)];
    }

    /** Two puts that take effect together. */
    @Benchmark
    public Object batch() throws IOException {
        byte[] first = any(keys.length / 2);
        byte[] second = keys[keys.length / 2 + ThreadLocalRandom.current().nextInt(keys.length / 2)];
        return database().write(new WriteBatch().put(ACCOUNTS, first, second).put(ACCOUNTS, second, first));
    }

    /** The same puts, of keys that the transaction has read. */
    @Benchmark
    public Object transaction() throws IOException {
        byte[] first = any(keys.length / 2);
        byte[] second = keys[keys.length / 2 + ThreadLocalRandom.current().nextInt(keys.length / 2)];
        return swap(first, second);
    }

    /** A transaction on two of ten keys. */
    @Benchmark
    public Object contended() throws IOException {
        int first = ThreadLocalRandom.current().nextInt(HOT);
        int second = (first + 1 + ThreadLocalRandom.current().nextInt(HOT - 1)) % HOT;
        return swap(keys[first], keys[second]);
    }

    private Object swap(byte[] first, byte[] second) throws IOException {
        return database().transact(transaction -> {
            byte[] one = Objects.requireNonNull(transaction.get(ACCOUNTS, first));
            byte[] other = Objects.requireNonNull(transaction.get(ACCOUNTS, second));
            transaction.put(ACCOUNTS, first, other);
            transaction.put(ACCOUNTS, second, one);
            return other;
        });
    }
}
