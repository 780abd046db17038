package io.blockdb.db.growth;

import io.blockdb.base.TableName;
import io.blockdb.db.BlockDb;
import io.blockdb.db.Commit;
import io.blockdb.db.Hits;
import io.blockdb.db.Options;
import io.blockdb.db.Query;
import io.blockdb.db.TablePolicy;
import io.blockdb.db.WriteBatch;
import io.blockdb.db.find.SearchCostTest;
import io.blockdb.db.fixtures.Ask;
import java.io.IOException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.function.IntFunction;
import java.util.stream.Collectors;
import java.util.stream.IntStream;

/** The process that {@link SmallHeapTest} starts. Each of its tables gives indexes more than the heap can hold. */
final class IndexHeapTarget {
    private static final TableName ARRAYS = TableName.of("arrays");
    private static final TableName LONG_KEYS = TableName.of("long");
    private static final TableName WIDE = TableName.of("wide");
    private static final TableName UNIQUE = TableName.of("unique");
    private static final int FIELDS = 20;

    private IndexHeapTarget() {}

    /** Argument: the directory. */
    public static void main(String[] arguments) throws IOException {
        Path directory = Path.of(arguments[0]);
        Options options = Options.defaults().withWalSyncIntervalMillis(1000).withCheckpointAtClose(false);
        try (BlockDb db = BlockDb.open(directory, options)) {
            for (TableName table : List.of(ARRAYS, LONG_KEYS, WIDE, UNIQUE)) {
                db.createTable(table, TablePolicy.VERSIONED, false);
            }
            db.createIndex(ARRAYS, "i", "f0", "");
            db.createIndex(LONG_KEYS, "i", "f0", "");
            db.createUniqueIndex(UNIQUE, "i", "f0", "");
            for (int i = 0; i < FIELDS; i++) {
                db.createIndex(WIDE, "i" + i, "f" + i, "");
            }
            db.write(batch(ARRAYS, "k", 700, i -> array(0)));
            db.write(batch(LONG_KEYS, "k".repeat(60_000), 1, i -> array(0)));
            for (int round = 0; round < 40; round++) {
                db.write(batch(
                        WIDE,
                        round + "-",
                        1000,
                        i -> IntStream.range(0, FIELDS)
                                .mapToObj(field -> "\"f" + field + "\":" + i)
                                .collect(Collectors.joining(",", "{", "}"))));
            }
            List<WriteBatch> batches = IntStream.range(0, 16)
                    .mapToObj(round -> batch(UNIQUE, round + "-", 20, i -> array((20 * round + i) * 1000)))
                    .toList();
            List<CompletableFuture<Commit>> together = new ArrayList<>();
            for (WriteBatch batch : batches) {
                together.add(db.writeAsync(batch));
            }
            together.forEach(CompletableFuture::join);
        }
        System.out.println("valid "
                + BlockDb.verify(directory, options, (done, total, blocks) -> {})
                        .valid());
        try (BlockDb db = BlockDb.open(directory, options)) {
            db.buildIndexes((done, total) -> {});
            for (TableName table : List.of(ARRAYS, LONG_KEYS, WIDE, UNIQUE)) {
                Hits hits = db.snapshot().search(Query.of(table).where("f0 = 5").counting());
                System.out.println("found " + hits.count() + " by " + hits.index());
            }
            System.out.println("valid " + db.verify((done, total, blocks) -> {}).valid());
        }
    }

    private static String array(int first) {
        return "{\"f0\":" + SearchCostTest.numbers(first, first + 1000) + "}";
    }

    private static WriteBatch batch(TableName table, String prefix, int keys, IntFunction<String> value) {
        WriteBatch batch = new WriteBatch();
        for (int i = 0; i < keys; i++) {
            batch.put(table, Ask.bytes(prefix + i), Ask.bytes(value.apply(i)));
        }
        return batch;
    }
}
