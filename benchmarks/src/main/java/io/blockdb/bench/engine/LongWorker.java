package io.blockdb.bench.engine;

import io.blockdb.bench.run.Child;
import io.blockdb.bench.run.Directories;
import io.blockdb.bench.run.Figure;
import io.blockdb.bench.run.Results;
import io.blockdb.bench.run.Sample;
import io.blockdb.bench.run.Timeline;
import io.blockdb.db.Options;
import java.io.IOException;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.concurrent.Callable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Option;

/** The process of one system in {@link LongPart}. It prints each {@link Sample} as soon as it has it. */
@Command(name = "long-worker", hidden = true, description = "Loads one database, and then reads and changes it.")
public final class LongWorker implements Callable<Integer> {
    /** With its memtables, filters and indexes, RocksDB then has about as much memory as BlockDB has heap. */
    private static final long ROCKSDB_CACHE_BYTES = 256 << 20;

    @Option(names = "--dir", required = true)
    private Path directory = Path.of("");

    @Option(names = "--system", required = true)
    private String system = "";

    @Option(names = "--round", required = true)
    private int round;

    @Option(names = "--entries", required = true)
    private int entries;

    @Option(names = "--get-seconds", required = true)
    private double getSeconds;

    @Option(names = "--mix-seconds", required = true)
    private double mixSeconds;

    @Override
    public Integer call() throws Exception {
        AuditTable table = new AuditTable(entries);
        if (getSeconds == 0) {
            loadAndSettle(table);
            return 0;
        }
        try (RangeEngine engine = open()) {
            load(table, engine);
            for (String row : List.of(LongPart.FIRST_GETS, "gets five seconds later", LongPart.LATER_GETS)) {
                print(row, repeat(getSeconds, () -> table.getAny(engine)).figures(), List.of());
            }
            awaitCompaction(engine);
        }
        if (mixSeconds > 0) {
            Child.sync();
            try (RangeEngine engine = open()) {
                for (Mix mix : Mix.values()) {
                    Timeline timeline = repeat(mixSeconds, () -> table.next(engine, mix));
                    print(mix.title(), timeline.figures(), timeline.points());
                }
            }
        }
        return 0;
    }

    /** Measures the load, the time until all background work is done, and the size that the directory has then. */
    private void loadAndSettle(AuditTable table) throws Exception {
        try (RangeEngine engine = open()) {
            load(table, engine);
            long start = System.nanoTime();
            engine.compressLog();
            awaitCompaction(engine);
            print(LongPart.OWED, Map.of(Figure.MICROS, (System.nanoTime() - start) / 1e3), List.of());
        }
        print(LongPart.SPACE, Map.of(Figure.BYTES, (double) Directories.diskBytes(directory) / entries), List.of());
    }

    private static void awaitCompaction(RangeEngine engine) throws Exception {
        while (engine.isCompacting()) {
            Thread.sleep(250);
        }
    }

    private RangeEngine open() throws Exception {
        EngineSettings rival = EngineSettings.of(AuditRecords.VALUE_BYTES_MAX, ROCKSDB_CACHE_BYTES);
        return switch (system) {
            case LongPart.ROCKSDB -> new RocksDbEngine(directory, rival);
            case LongPart.ROCKSDB_ZSTD -> new RocksDbEngine(directory, rival, RocksDbEngine.Variant.ZSTD);
            case LongPart.ROCKSDB_LOOKUPS -> new RocksDbEngine(directory, rival, RocksDbEngine.Variant.WRITE_ONCE);
            default ->
                new BlockDbEngine(
                        directory,
                        Options.defaults().withWalSyncIntervalMillis(rival.syncMillis()),
                        system.endsWith(LongPart.DEFAULT_TABLE));
        };
    }

    private void load(AuditTable table, Engine engine) throws Exception {
        // The first use of JSON is slow. It must not give the engine a pause between the load and the gets.
        String unused = line(LongPart.LOAD, new Timeline().figures(), new Timeline().points());
        Timeline timeline = new Timeline();
        long longest = 0;
        double earlyRate = 0;
        long start = System.nanoTime();
        for (long done = 0, begun = 0; done < entries; ) {
            long count = table.loadBatch(engine);
            long ended = System.nanoTime() - start;
            timeline.record(begun, ended, count);
            if (done >= entries / 10) {
                longest = Math.max(longest, ended - begun);
            }
            done += count;
            if (earlyRate == 0 && done >= entries / 4) {
                earlyRate = 1e9 * done / ended;
            }
            begun = ended;
        }
        print(LongPart.LOAD, timeline.figures(), timeline.points());
        print(LongPart.EARLY_LOAD, Map.of(Figure.PER_SECOND, earlyRate), List.of());
        print(LongPart.LONGEST_BATCH, Map.of(Figure.MICROS, longest / 1e3), List.of());
    }

    private static Timeline repeat(double seconds, Callable<Long> operation) throws Exception {
        Timeline timeline = new Timeline();
        long start = System.nanoTime();
        for (long begun = 0; begun < seconds * 1e9; ) {
            long count = operation.call();
            long ended = System.nanoTime() - start;
            timeline.record(begun, ended, count);
            begun = ended;
        }
        return timeline;
    }

    private void print(String row, Map<Figure, Double> figures, List<Timeline.Point> points) throws IOException {
        System.out.println(line(row, figures, points));
    }

    private String line(String row, Map<Figure, Double> figures, List<Timeline.Point> points) throws IOException {
        return Worker.ANSWER
                + Results.JSON.writeValueAsString(new Sample(LongPart.GROUP, row, system, round, figures, points));
    }
}
