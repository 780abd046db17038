package io.blockdb.bench.engine;

import io.blockdb.bench.run.Child;
import io.blockdb.bench.run.Directories;
import io.blockdb.bench.run.Figure;
import io.blockdb.bench.run.Machine;
import java.io.IOException;
import java.nio.file.Path;
import java.util.EnumMap;
import java.util.Map;
import java.util.SplittableRandom;
import java.util.concurrent.FutureTask;
import java.util.concurrent.atomic.AtomicBoolean;
import org.jspecify.annotations.Nullable;

/**
 * Runs workloads one after another on one engine, in this process. A fill starts with a new directory, and the
 * following workloads use its data. Each workload leaves the database idle.
 *
 * <p>Threading: one thread; the workloads start their own.
 */
final class Session implements AutoCloseable {
    private static final int BATCH = 1_000;
    private static final int NEXT = 10;
    private static final int POLL_MILLIS = 10;

    /** The unmeasured time before reads, as a part of the measured time. */
    private static final double LEAD_IN = 0.4;

    private static final int LEAD_INS_MAX = 5;
    private static final double OTHER_CORES_MAX = 0.25;

    /** User data that fills a memtable, as a fraction of its size. The rest is overhead. */
    private static final double MEMTABLE_SHARE = 0.7;

    private final SessionOptions options;
    private final Path directory;
    private final Dataset data;

    /** Reads never repeat their keys, so that only a cache that holds the data can serve them. */
    private final SplittableRandom seeds = new SplittableRandom(Dataset.SEED);

    private @Nullable Engine engine;
    /** Number of positions of the order that are filled. */
    private long filled;

    private int generation;
    private boolean ordered;

    Session(SessionOptions options, Path directory) {
        this.options = options;
        this.directory = directory;
        this.data = new Dataset(options.entries(), options.settings().valueSize(), Dataset.SEED);
    }

    SessionOptions options() {
        return options;
    }

    /** @param seconds see {@link Turn} */
    Map<Figure, Double> run(Workload workload, double seconds) throws Exception {
        return switch (workload.kind()) {
            case FILL -> fill(workload, seconds);
            case WRITE -> {
                generation++;
                Map<Figure, Double> figures = workload == Workload.OVERWRITE
                        ? measure(1, filled, seconds, thread -> this::overwrite)
                        : readWhileWriting(seconds);
                engine().rest();
                yield figures;
            }
            case READ -> read(workload, seconds);
            case OPEN -> openCrashed();
        };
    }

    private Engine engine() {
        Engine current = engine;
        if (current == null) {
            throw new IllegalArgumentException("a fill must come first, such as fillrandom");
        }
        return current;
    }

    /** The key number at a position of the order in which this session's database was filled. */
    private long number(long place) {
        return ordered ? place : data.shuffled(place);
    }

    private Map<Figure, Double> measure(int threads, long operations, double seconds, Load.OperationSource source)
            throws Exception {
        long before = Machine.processorNanos();
        return figures(Load.run(threads, operations, seconds, source), before);
    }

    private static Map<Figure, Double> figures(Load.Result result, long processorBefore) {
        Map<Figure, Double> figures = new EnumMap<>(Figure.class);
        figures.put(Figure.CPU_MICROS, (Machine.processorNanos() - processorBefore) / 1e3 / result.entries());
        figures.put(Figure.PER_SECOND, result.entries() / result.seconds());
        figures.put(Figure.P50_MICROS, result.latencies().getValueAtPercentile(50) / 1e3);
        figures.put(Figure.P99_MICROS, result.latencies().getValueAtPercentile(99) / 1e3);
        figures.put(Figure.MAX_MICROS, result.latencies().getMaxValue() / 1e3);
        return figures;
    }

    // ---- Writing

    private Map<Figure, Double> fill(Workload workload, double seconds) throws Exception {
        close();
        Directories.fresh(directory);
        generation = 0;
        ordered = workload == Workload.FILLSEQ || (workload == Workload.LOAD && options.engine() != EngineKind.BLOCKDB);
        Engine target = options.engine().open(directory, options.settings().forFill(workload, ordered));
        engine = target;
        int size = (int) Math.min(BATCH, options.entries());
        long before = Machine.processorNanos();
        Load.Result result = workload.batched()
                ? Load.run(1, options.entries() / size, seconds, thread -> i -> putBatch(target, i * size, size))
                : Load.run(workload.threads(), options.entries(), seconds, thread -> i -> put(target, number(i)));
        Map<Figure, Double> figures = figures(result, before);
        filled = result.entries();
        if (workload.synced()) {
            close();
        } else {
            target.rest();
            double bytes = (double) Directories.diskBytes(directory);
            figures.put(Figure.BYTES, bytes);
            figures.put(Figure.SPACE, bytes / (filled * data.entryBytes()));
        }
        return figures;
    }

    private long put(Engine target, long number) throws Exception {
        target.put(Dataset.keyOf(number), data.value(number, generation));
        return 1;
    }

    private long putBatch(Engine target, long first, int size) throws Exception {
        byte[][] keys = new byte[size][];
        byte[][] values = new byte[size][];
        for (int i = 0; i < size; i++) {
            long number = number(first + i);
            keys[i] = Dataset.keyOf(number);
            values[i] = data.value(number, 0);
        }
        target.putBatch(keys, values);
        return size;
    }

    private long overwrite(long i) throws Exception {
        // The odd positions, and then the even ones.
        return put(engine(), number((i * 2 + 1) % (filled | 1) % filled));
    }

    private Map<Figure, Double> readWhileWriting(double seconds) throws Exception {
        warmUp(Workload.READRANDOM, seconds / 2);
        AtomicBoolean done = new AtomicBoolean();
        FutureTask<Load.Result> writer =
                new FutureTask<>(() -> Load.run(1, Long.MAX_VALUE, 3 * seconds, done, thread -> this::overwrite));
        new Thread(writer, "writer").start();
        Map<Figure, Double> figures;
        try {
            // Reads beside a writer take paths that the JVM has not compiled yet.
            Load.run(1, Long.MAX_VALUE, seconds, reading(Workload.READRANDOM));
            figures = measure(1, Long.MAX_VALUE, seconds, reading(Workload.READRANDOM));
        } finally {
            done.set(true);
        }
        Load.Result writes = writer.get();
        figures.put(Figure.WRITES_PER_SECOND, writes.entries() / Math.max(1e-9, writes.seconds()));
        return figures;
    }

    // ---- Reading

    private Map<Figure, Double> read(Workload workload, double seconds) throws Exception {
        warmUp(workload, seconds);
        return measure(workload.threads(), Long.MAX_VALUE, seconds, reading(workload));
    }

    /** Reads unmeasured. If that starts a compaction, waits for it and reads again. */
    private void warmUp(Workload workload, double seconds) throws Exception {
        boolean compacted;
        do {
            leadIn(workload, seconds * LEAD_IN);
            compacted = false;
            while (engine().isCompacting()) {
                compacted = true;
                Thread.sleep(POLL_MILLIS);
            }
            if (compacted
                    && workload != Workload.SCAN
                    && data.bytes() < options.settings().cacheBytes()) {
                engine().scan(); // The caches lack the new files.
            }
        } while (compacted);
    }

    /** Reads for some time, and a few times more while other threads are busy, such as the JIT compiler's. */
    private void leadIn(Workload workload, double seconds) throws Exception {
        for (int i = 0; i < LEAD_INS_MAX; i++) {
            long before = Machine.processorNanos();
            long nanos = Load.run(workload.threads(), Long.MAX_VALUE, seconds, reading(workload))
                    .nanos();
            if (Machine.processorNanos() - before < nanos * (workload.threads() + OTHER_CORES_MAX)) {
                return;
            }
        }
    }

    private Load.OperationSource reading(Workload workload) {
        Engine source = engine();
        return thread -> {
            SplittableRandom random = seeds.split();
            return switch (workload) {
                case SCAN -> i -> expect(filled, source.scan());
                case READMISSING ->
                    i -> {
                        if (source.get(Dataset.missingKey(number(random.nextLong(filled)))) != null) {
                            throw new IllegalStateException("found a key that was never written");
                        }
                        return 1;
                    };
                case SEEKRANDOM ->
                    i -> expect(1, Math.min(1, source.seek(Dataset.keyOf(number(random.nextLong(filled))), NEXT)));
                default -> i -> get(source, number(random.nextLong(filled)));
            };
        };
    }

    private long get(Engine source, long number) throws Exception {
        byte[] value = source.get(Dataset.keyOf(number));
        if (value == null) {
            throw new IllegalStateException("key " + number + " is gone");
        }
        data.check(number, value);
        return 1;
    }

    private static long expect(long expected, long found) {
        if (found != expected) {
            throw new IllegalStateException("a cursor finds " + found + " entries of " + expected);
        }
        return found;
    }

    private Map<Figure, Double> openCrashed() throws Exception {
        close();
        long puts = Math.min(
                options.entries(), (long) (options.settings().memtableBytes() * MEMTABLE_SHARE / data.entryBytes()));
        Filler.fillAndKill(options, Directories.fresh(directory), puts);
        Child.sync();
        long begun = System.nanoTime();
        try (Engine opened = options.engine().open(directory, options.settings())) {
            // MVStore keeps its last puts on the heap, and loses them.
            if (options.engine() != EngineKind.MVSTORE) {
                get(opened, data.shuffled(puts - 1));
            }
            return Map.of(Figure.MICROS, (System.nanoTime() - begun) / 1e3);
        }
    }

    /** Closes the database. Its files stay. */
    @Override
    public void close() throws IOException {
        Engine current = engine;
        engine = null;
        if (current != null) {
            current.close();
        }
    }
}
