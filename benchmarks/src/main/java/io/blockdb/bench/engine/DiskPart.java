package io.blockdb.bench.engine;

import io.blockdb.base.TableName;
import io.blockdb.bench.run.Child;
import io.blockdb.bench.run.Directories;
import io.blockdb.bench.run.Figure;
import io.blockdb.bench.run.Part;
import io.blockdb.bench.run.Sample;
import io.blockdb.db.BlockDb;
import io.blockdb.db.Options;
import io.blockdb.db.Packing;
import io.blockdb.db.Revision;
import io.blockdb.db.TablePolicy;
import io.blockdb.db.WriteBatch;
import java.io.IOException;
import java.nio.file.Path;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.UUID;
import java.util.stream.IntStream;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Option;

/** Counts the bytes that a record takes on the disk, and those that a read fetches from it. All runs in this process. */
@Command(
        name = "disk",
        description = "Measures the space of single writes and batches, packing, and cold reads, beside RocksDB.")
public final class DiskPart extends Part {
    // The groups and the systems in the results.
    public static final String SPACE = "bytes for a record";
    public static final String READS = "random reads";
    public static final String UNPACKED = "before packing";
    public static final String PACKED = "packed";
    public static final String ROCKSDB = "RocksDB";

    private static final TableName TABLE = TableName.of("events");
    private static final String AUTHOR = "5f0c2a9e41d7b368";
    private static final String GET = "a get, ";

    /** Segments are small, so that the last one, which is never packed, is a small part. */
    private static final long SEGMENT_BYTES_PER_RECORD = 8;

    @Option(
            names = "--entries",
            description = "The records in batches. A tenth as many are written alone (default ${DEFAULT-VALUE}).")
    private int entries = 1_000_000;

    private record Kind(String title, int records, int batch, boolean erasable) {}

    public DiskPart() {
        super("disk", 10);
    }

    @Override
    protected void check() throws IOException {
        Child.output("python3", "--version");
    }

    @Override
    protected void measure() throws Exception {
        int records = (int) scaled(entries, 10_000);
        fact("rocksdbjni", Child.versions().getOrDefault("rocksdbjni", "unknown"));
        fact("entries", String.format(Locale.ROOT, "%,d in batches, %,d alone", records, records / 10));
        List<Kind> kinds = List.of(
                new Kind("in batches", records, 1000, false),
                new Kind("erasable, in batches", records, 1000, true),
                new Kind("written alone", records / 10, 1, false));
        rounds(1, round -> {
            for (Kind kind : kinds) {
                attempt("BlockDB, " + kind.title, () -> blockDb(kind, round));
                if (!kind.erasable) {
                    attempt("RocksDB, " + kind.title, () -> rocksDb(kind, round));
                }
            }
        });
    }

    private static byte[] value(long number) {
        return AuditRecords.value(number, (byte) 0);
    }

    private void blockDb(Kind kind, int round) throws Exception {
        Path data = Directories.fresh(directory().resolve("data"));
        Options options = Options.defaults()
                .withWalSyncIntervalMillis(1000)
                .withSegmentSize(Math.max(64 << 10, kind.records * SEGMENT_BYTES_PER_RECORD))
                .withPacking(Packing.OFF);
        try (BlockDb db = BlockDb.open(data, options)) {
            db.createTable(TABLE, TablePolicy.VERSIONED, kind.erasable);
            for (int i = 0; i < kind.records; ) {
                WriteBatch batch = new WriteBatch()
                        .author(AUTHOR)
                        .requestId(UUID.randomUUID().toString().replace("-", ""));
                for (int end = Math.min(kind.records, i + kind.batch); i < end; i++) {
                    batch.put(TABLE, AuditRecords.key(i), value(i));
                }
                db.write(batch);
            }
        }
        add(new Sample(SPACE, kind.title, UNPACKED, round, Map.of(Figure.BYTES, space(data, kind))));
        read(data, options, kind, UNPACKED, round);
        double micros;
        try (BlockDb db = BlockDb.open(data, options)) {
            long begin = System.nanoTime();
            db.pack();
            micros = (System.nanoTime() - begin) / 1e3 / kind.records;
        }
        add(new Sample(
                SPACE, kind.title, PACKED, round, Map.of(Figure.BYTES, space(data, kind), Figure.MICROS, micros)));
        read(data, options, kind, PACKED, round);
    }

    /** Read-only, so that no compaction changes the index between two measurements. */
    private void read(Path data, Options options, Kind kind, String system, int round) {
        ReadCost cost = readCost(data, kind);
        Options reading = options.withReadOnly(true);
        for (boolean served : new boolean[] {false, true}) {
            sample(READS, (served ? "with block and author, " : GET) + kind.title, system, round, () -> {
                double bytes;
                try (BlockDb db = BlockDb.open(data, reading.withEnvironment(ReadCost.withoutMemory()))) {
                    bytes = cost.coldBytes(key -> served ? getAsAServer(db, key) : db.get(TABLE, key));
                }
                try (BlockDb db = BlockDb.open(data, reading)) {
                    double micros = cost.warmMicros(key -> served ? getAsAServer(db, key) : db.get(TABLE, key));
                    return Map.of(Figure.BYTES, bytes, Figure.MICROS, micros);
                }
            });
        }
    }

    private static byte @Nullable [] getAsAServer(BlockDb db, byte[] key) throws IOException {
        Revision found = db.find(TABLE, key);
        if (found == null) {
            return null;
        }
        db.blockOf(found.sequence());
        db.authorOf(found.sequence());
        return found.value();
    }

    private void rocksDb(Kind kind, int round) throws Exception {
        Path data = Directories.fresh(directory().resolve("data"));
        EngineSettings settings = EngineSettings.of(
                AuditRecords.VALUE_BYTES_MAX, Options.defaults().pageCacheSize());
        try (Engine db = new RocksDbEngine(data, settings)) {
            for (int i = 0; i < kind.records; i += kind.batch) {
                int end = Math.min(kind.records, i + kind.batch);
                db.putBatch(
                        IntStream.range(i, end).mapToObj(AuditRecords::key).toArray(byte[][]::new),
                        IntStream.range(i, end).mapToObj(DiskPart::value).toArray(byte[][]::new));
            }
            db.rest();
        }
        add(new Sample(SPACE, kind.title, ROCKSDB, round, Map.of(Figure.BYTES, space(data, kind))));
        ReadCost cost = readCost(data, kind);
        try (Engine db = new RocksDbEngine(data, settings)) {
            add(new Sample(
                    READS,
                    GET + kind.title,
                    ROCKSDB,
                    round,
                    Map.of(Figure.BYTES, cost.coldBytes(db::get), Figure.MICROS, cost.warmMicros(db::get))));
        }
    }

    private ReadCost readCost(Path data, Kind kind) {
        return new ReadCost(data, kind.records, (int) scaled(50, 3), scaled(1.5, 0.05));
    }

    private static double space(Path data, Kind kind) throws IOException {
        return (double) Directories.diskBytes(data) / kind.records;
    }
}
