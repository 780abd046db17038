package io.blockdb.db.find;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.blockdb.base.TableName;
import io.blockdb.db.BlockDb;
import io.blockdb.db.Commit;
import io.blockdb.db.Hits;
import io.blockdb.db.IndexInfo;
import io.blockdb.db.Query;
import io.blockdb.db.Snapshot;
import io.blockdb.db.TablePolicy;
import io.blockdb.db.WriteBatch;
import io.blockdb.db.fixtures.Workload;
import io.blockdb.io.Environment;
import io.blockdb.io.MemoryFileSystem;
import io.blockdb.testing.Sample;
import io.blockdb.testing.Seed;
import java.io.IOException;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.TreeSet;
import java.util.concurrent.atomic.AtomicLong;
import java.util.stream.Collectors;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/**
 * Random queries find the same with indexes as a plain filter over all entries, whatever was overwritten, deleted,
 * expired or erased, now and in the past.
 */
@Tag("gate")
class IndexedSearchTest {
    private static final TableName TABLE = TableName.of("things");
    private static final List<String> INDEXES =
            List.of("a", "a, b:desc", "b:desc", "t", "t:desc, a", "s, a", "a, t, b", "b");
    private static final int ROUNDS = Sample.size(2, 4);
    private static final int STEPS = 400;
    private static final int USED_MIN = 4;

    private final Random random = Seed.random();
    private final AtomicLong clock = new AtomicLong(1_700_000_000_000_000L);
    private final TreeSet<String> used = new TreeSet<>();

    private BlockDb open(MemoryFileSystem files) throws IOException {
        return BlockDb.open(
                Workload.ROOT,
                Workload.options(files, 1)
                        .withEnvironment(new Environment(files, clock::get, new Random(1)::nextBytes))
                        .withMemtableSizeLimit(8 << 10));
    }

    @Test
    void indexesChangeNoAnswer() throws IOException {
        IndexedRecords records = new IndexedRecords(random);
        MemoryFileSystem files = new MemoryFileSystem();
        BlockDb db = open(files);
        try {
            db.createTable(TABLE, TablePolicy.VERSIONED, true);
            // Some seeds create few indexes, and need further rounds.
            for (int round = 0; round < (used.size() < USED_MIN ? 5 * ROUNDS : ROUNDS); round++) {
                for (int step = 0; step < STEPS; step++) {
                    change(db, records);
                    if (step % 8 == 0) {
                        compare(db, records);
                    }
                }
                MemoryFileSystem after =
                        round % 2 == 0 ? files.crashClone(MemoryFileSystem.UnsyncedPolicy.DROP_RANDOM, random) : files;
                db.close();
                files = after;
                db = open(files);
            }
            assertTrue(db.verify((done, total, blocks) -> {}).valid());
        } finally {
            db.close();
        }
        assertTrue(used.size() >= USED_MIN, () -> "the queries used only the indexes " + used);
    }

    private void change(BlockDb db, IndexedRecords records) throws IOException {
        clock.addAndGet(1000);
        String key = records.key();
        switch (random.nextInt(40)) {
            case 0 -> {
                String fields = INDEXES.get(random.nextInt(INDEXES.size()));
                db.createIndex(TABLE, "by_" + fields.replaceAll("[^a-z]", ""), fields, "");
            }
            case 1 -> {
                List<IndexInfo> indexes = db.indexes();
                if (indexes.size() > 4) {
                    db.deleteIndex(
                            TABLE, indexes.get(random.nextInt(indexes.size())).name(), "");
                }
            }
            case 2, 3 -> {
                Map.Entry<String, Long> erased = records.erase();
                if (erased != null) {
                    Commit erasure = db.erase(TABLE, erased.getKey().getBytes(UTF_8), erased.getValue(), "", "");
                    if (random.nextBoolean()) {
                        db.awaitErased(erasure);
                    }
                }
            }
            case 4, 5, 6 -> {
                if (db.find(TABLE, key.getBytes(UTF_8)) != null) {
                    records.delete(key, db.delete(TABLE, key.getBytes(UTF_8)).sequence());
                }
            }
            default -> {
                Map<String, List<Object>> fields = records.fields();
                long expiresAt = random.nextInt(5) == 0 ? clock.get() + 1 + random.nextInt(100_000) : 0;
                Commit commit = db.write(
                        new WriteBatch().put(TABLE, key.getBytes(UTF_8), IndexedRecords.json(fields), expiresAt));
                records.put(key, commit.sequence(), fields, expiresAt);
            }
        }
    }

    private void compare(BlockDb db, IndexedRecords records) throws IOException {
        Snapshot snapshot = random.nextBoolean()
                ? db.snapshot()
                : db.snapshotAt(random.nextInt((int) db.snapshot().height() + 1));
        List<IndexedRecords.Condition> conditions = records.conditions();
        Map<String, Boolean> order = new LinkedHashMap<>();
        for (int i = random.nextInt(3); i > 0; i--) {
            order.put(IndexedRecords.FIELDS.get(random.nextInt(4)), random.nextBoolean());
        }
        String where = conditions.stream()
                .map(condition -> condition.field() + condition.text())
                .collect(Collectors.joining(" and "));
        String by = order.entrySet().stream()
                .map(field -> field.getKey() + (field.getValue() ? ":desc" : ""))
                .collect(Collectors.joining(", "));
        Query query = Query.of(TABLE).where(where).order(by).limit(1 + random.nextInt(20));
        List<String> expected = records.find(snapshot.sequence(), clock.get(), conditions, order);
        List<String> found = found(snapshot, query);
        String shown = where + " order " + by + " before " + snapshot.sequence();
        if (order.isEmpty()) {
            found.sort(null);
        }
        assertEquals(expected, found, shown);
        assertEquals(expected.size(), snapshot.search(query.counting()).count(), shown);
    }

    private List<String> found(Snapshot snapshot, Query query) throws IOException {
        List<String> keys = new ArrayList<>();
        Hits page = snapshot.search(query);
        for (; ; ) {
            if (page.index() != null) {
                used.add(page.index());
            }
            page.hits().forEach(hit -> keys.add(new String(hit.key(), UTF_8)));
            if (page.complete()) {
                return keys;
            }
            page = snapshot.search(
                    query.after(page.hits().get(page.hits().size() - 1).position()));
        }
    }
}
