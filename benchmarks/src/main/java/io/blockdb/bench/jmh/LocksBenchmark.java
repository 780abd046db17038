package io.blockdb.bench.jmh;

import io.blockdb.base.TableName;
import io.blockdb.locks.LockMode;
import io.blockdb.locks.LockOwner;
import io.blockdb.locks.LockTable;
import io.blockdb.locks.LockTarget;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.TimeUnit;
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
import org.openjdk.jmh.annotations.Warmup;

/**
 * Measures the lock manager beside a {@link ConcurrentHashMap}: lock and release one key after the other, put and
 * remove the same keys. Both have to make an object of the key first.
 */
@State(Scope.Thread)
@BenchmarkMode(Mode.AverageTime)
@OutputTimeUnit(TimeUnit.NANOSECONDS)
@Warmup(iterations = 3, time = 1)
@Measurement(iterations = 5, time = 1)
@Fork(1)
public class LocksBenchmark {
    /** How many other locks are held, or entries are in the map. */
    @Param({"0", "100000"})
    public int others;

    private final ConcurrentHashMap<LockTarget, Object> map = new ConcurrentHashMap<>();
    private final LockTable locks = new LockTable(Integer.MAX_VALUE, Integer.MAX_VALUE);
    private final TableName table = TableName.of("bench");
    private byte[][] keys = {};
    private int next;

    /** Makes the keys, and locks some of them. */
    @Setup
    public void fill() {
        keys = Entries.shuffledKeys();
        LockOwner other = locks.begin(0, "other");
        for (int i = 0; i < others; i++) {
            locks.lock(other, LockTarget.key(table, keys[i]), LockMode.EXCLUSIVE);
            map.put(LockTarget.key(table, keys[i]), this);
        }
        next = others;
    }

    private byte[] nextKey() {
        next = next + 1 < keys.length ? next + 1 : others;
        return keys[next];
    }

    /** A transaction with one lock. */
    @Benchmark
    public void lockAndRelease() {
        LockOwner owner = locks.begin(1, "owner");
        locks.lock(owner, LockTarget.key(table, nextKey()), LockMode.EXCLUSIVE);
        locks.releaseAll(owner);
    }

    /** An entry of a map. */
    @Benchmark
    public void putAndRemove() {
        LockTarget key = LockTarget.key(table, nextKey());
        map.put(key, this);
        map.remove(key);
    }

    /** What a plain write pays while nobody holds a lock. */
    @Benchmark
    public boolean isIdle() {
        return locks.isIdle();
    }
}
