package io.blockdb.db.index;

import static io.blockdb.db.EngineAccess.stateOf;
import static org.junit.jupiter.api.Assertions.assertArrayEquals;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertNull;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.blockdb.base.EntryCursor;
import io.blockdb.base.TableName;
import io.blockdb.db.BlockDb;
import io.blockdb.db.Cursor;
import io.blockdb.db.KeyRange;
import io.blockdb.db.Options;
import io.blockdb.db.Snapshot;
import io.blockdb.db.TablePolicy;
import io.blockdb.db.WriteBatch;
import io.blockdb.db.fixtures.ModelDatabase;
import io.blockdb.db.state.KeyCursor;
import io.blockdb.db.state.LedgerState;
import io.blockdb.db.state.ReadView;
import io.blockdb.io.Environment;
import io.blockdb.io.MemoryFileSystem;
import io.blockdb.memtable.Memtable;
import io.blockdb.testing.Seed;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Iterator;
import java.util.List;
import java.util.NavigableMap;
import java.util.Random;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicLong;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** Cursors that jump over deleted and expired keys return the same results as cursors that do not. */
@Tag("gate")
class DeadRangesTest {
    private static final TableName QUEUE = TableName.of("queue");
    private static final int KEYS = 6000;

    private final AtomicLong clock = new AtomicLong(1_700_000_000_000_000L);
    private final Random random = Seed.random();
    private final Options options = Options.defaults()
            .withDiskReserve(0)
            .withMemtableSizeLimit(512 << 10)
            .withSstableSize(64 << 10)
            .withCompactionThreshold(2)
            .withEnvironment(new Environment(new MemoryFileSystem(), clock::get, new Random(1)::nextBytes));

    private static byte[] key(int number) {
        return ByteBuffer.allocate(Integer.BYTES).putInt(number).array();
    }

    /** A random range of keys. */
    private KeyRange range(int most) {
        int from = random.nextInt(KEYS);
        return KeyRange.between(key(from), key(from + 1 + random.nextInt(most)));
    }

    @Test
    void cursorsShowWhatAModelShows() throws IOException {
        try (BlockDb db = BlockDb.open(Path.of("/data"), options)) {
            ModelDatabase model = new ModelDatabase();
            db.createTable(QUEUE, TablePolicy.VERSIONED, false);
            model.createTable(QUEUE, TablePolicy.VERSIONED, false);
            List<Snapshot> snapshots = new ArrayList<>();
            List<ModelDatabase.Moment> moments = new ArrayList<>();
            put(db, model, 0, KEYS, 0);
            for (int step = 0; step < 400; step++) {
                clock.addAndGet(1000);
                switch (random.nextInt(8)) {
                    case 0 -> put(db, model, random.nextInt(KEYS), 1 + random.nextInt(3), 0);
                    case 1 -> put(db, model, random.nextInt(KEYS), 1 + random.nextInt(500), random.nextInt(100_000));
                    case 2, 3 -> delete(db, model, range(random.nextBoolean() ? 3 : 3000));
                    case 4 -> {
                        snapshots.add(db.snapshot());
                        moments.add(model.moment(clock.get()));
                    }
                    default -> {
                        boolean now = snapshots.isEmpty() || random.nextInt(3) > 0;
                        int old = now ? 0 : random.nextInt(snapshots.size());
                        Snapshot snapshot = now ? db.snapshot() : snapshots.get(old);
                        ModelDatabase.Moment moment = now ? model.moment(clock.get()) : moments.get(old);
                        KeyRange range = random.nextBoolean() ? KeyRange.all() : range(KEYS);
                        check(snapshot, range, model.scan(QUEUE, range, moment));
                    }
                }
            }
        }
    }

    private void put(BlockDb db, ModelDatabase model, int from, int count, long lifetimeMicros) throws IOException {
        WriteBatch batch = new WriteBatch();
        for (int i = from; i < from + count; i++) {
            if (lifetimeMicros == 0) {
                batch.put(QUEUE, key(i), key(random.nextInt()));
            } else {
                batch.put(QUEUE, key(i), key(random.nextInt()), clock.get() + 1 + lifetimeMicros);
            }
        }
        model.write(batch, clock.get());
        db.write(batch);
    }

    private void delete(BlockDb db, ModelDatabase model, KeyRange range) throws IOException {
        WriteBatch batch = new WriteBatch();
        model.scan(QUEUE, range, model.moment(clock.get())).keySet().forEach(key -> batch.delete(QUEUE, key));
        if (batch.size() > 0) {
            model.write(batch, clock.get());
            db.write(batch);
        }
    }

    /** Moves over a range forward, backward, or in both directions from some key. */
    private void check(Snapshot snapshot, KeyRange range, NavigableMap<byte[], ModelDatabase.Entry> expected)
            throws IOException {
        try (Cursor cursor = snapshot.cursor(QUEUE, range)) {
            int way = random.nextInt(3);
            if (way == 2) {
                byte[] at = cursor.seek(key(random.nextInt(KEYS))) ? cursor.key() : null;
                for (int i = 0; at != null && i < 20; i++) {
                    boolean forward = random.nextBoolean();
                    byte[] next = forward ? expected.higherKey(at) : expected.lowerKey(at);
                    assertEquals(next != null, forward ? cursor.next() : cursor.previous());
                    at = next;
                    if (next != null) {
                        assertArrayEquals(next, cursor.key());
                    }
                }
                return;
            }
            NavigableMap<byte[], ModelDatabase.Entry> inOrder = way == 0 ? expected : expected.descendingMap();
            Iterator<ModelDatabase.Entry> entries = inOrder.values().iterator();
            while (way == 0 ? cursor.next() : cursor.previous()) {
                ModelDatabase.Entry entry = entries.next();
                assertArrayEquals(entry.key(), cursor.key());
                assertEquals(entry.sequence(), cursor.sequence());
                assertArrayEquals(entry.value(), cursor.value());
            }
            assertTrue(!entries.hasNext(), "the cursor ended before the range did");
        }
    }

    @Test
    void keyIsVisibleAfterItsPutWasAnswered() throws Exception {
        ExecutorService scanners = Executors.newFixedThreadPool(2);
        AtomicBoolean done = new AtomicBoolean();
        try (BlockDb db = BlockDb.open(Path.of("/data"), options)) {
            db.createTable(QUEUE, TablePolicy.VERSIONED, false);
            ModelDatabase model = new ModelDatabase();
            model.createTable(QUEUE, TablePolicy.VERSIONED, false);
            put(db, model, 0, KEYS, 0);
            delete(db, model, KeyRange.all());
            List<Future<?>> scans = new ArrayList<>();
            for (boolean forward : new boolean[] {true, false}) {
                scans.add(scanners.submit(() -> {
                    while (!done.get()) {
                        try (Cursor cursor = db.cursor(QUEUE, KeyRange.all())) {
                            while (forward ? cursor.next() : cursor.previous()) {
                                // This test is about what the cursor remembers on the way.
                            }
                        }
                    }
                    return null;
                }));
            }
            for (int round = 0; round < 2000; round++) {
                byte[] key = key(random.nextInt(KEYS));
                db.put(QUEUE, key, key);
                for (int again = 0; again < 3; again++) {
                    try (Cursor cursor = db.cursor(QUEUE, KeyRange.all())) {
                        assertTrue(again % 2 == 0 ? cursor.first() : cursor.last(), "a key that was put is not seen");
                        assertArrayEquals(key, cursor.key());
                    }
                }
                db.write(new WriteBatch().delete(QUEUE, key));
            }
            done.set(true);
            for (Future<?> scan : scans) {
                scan.get();
            }
        } finally {
            done.set(true);
            scanners.shutdown();
        }
    }

    private static byte[] indexKey(int number) {
        return QUEUE.indexKey(key(number));
    }

    @Test
    void cursorDoesNotSkipNewEntries() {
        for (boolean forward : new boolean[] {true, false}) {
            for (int put : new int[] {9, 10, 15, 19, 20}) {
                DeadRanges ranges = new DeadRanges();
                DeadRanges.PutTracker tracker = ranges.watch(indexKey(forward ? 10 : 20));
                assertTrue(ranges.inUse());
                ranges.inserted(QUEUE, key(put));
                ranges.end(tracker, new DeadRanges.Range(indexKey(10), indexKey(20), 50, 0, 10));
                boolean outside = put < 10 || put >= 20;
                assertEquals(outside, ranges.edge(indexKey(12), 100, 0, forward) != null, "put of key " + put);
                assertEquals(outside, ranges.inUse());
            }
        }
    }

    @Test
    void putSplitsTheRangeAroundItsKey() {
        DeadRanges ranges = new DeadRanges();
        ranges.end(ranges.watch(indexKey(10)), new DeadRanges.Range(indexKey(10), indexKey(20), 50, 0, 10));
        assertArrayEquals(indexKey(20), ranges.edge(indexKey(10), 100, 0, true));
        assertArrayEquals(indexKey(10), ranges.edge(indexKey(19), 100, 0, false));
        ranges.inserted(QUEUE, key(15));
        assertArrayEquals(indexKey(15), ranges.edge(indexKey(10), 100, 0, true));
        assertNull(ranges.edge(indexKey(15), 100, 0, true));
        assertArrayEquals(DeadRanges.behind(indexKey(15)), ranges.edge(indexKey(19), 100, 0, false));
        assertNull(ranges.edge(indexKey(10), 50, 0, true), "the view is older");
    }

    /**
     * How many movements of index cursors it takes to find the first and the last key of a queue while its head
     * advances.
     */
    private long moves(int deleted) throws IOException {
        Path root = Path.of("/queue" + deleted);
        try (BlockDb db = BlockDb.open(root, options)) {
            db.createTable(QUEUE, TablePolicy.VERSIONED, false);
            AtomicLong moves = new AtomicLong();
            int tail = 0;
            for (int head = 0; head < deleted; head++) {
                if (head == tail) {
                    WriteBatch batch = new WriteBatch();
                    for (int i = 0; i < 1000; i++) {
                        batch.put(QUEUE, key(tail++), key(0));
                    }
                    db.write(batch);
                }
                if (head % 100 == 0) {
                    WriteBatch taken = new WriteBatch();
                    for (int i = head; i < head + 100; i++) {
                        taken.delete(QUEUE, key(i));
                    }
                    db.write(taken);
                    first(db, moves);
                }
            }
            moves.set(0);
            first(db, moves);
            return moves.get();
        }
    }

    private static void first(BlockDb db, AtomicLong moves) throws IOException {
        LedgerState state = stateOf(db.engine());
        ReadView view = new ReadView(state, state.entries(), 1, null);
        Memtable newest = state.index().state().active();
        EntryCursor entries = new CountingCursor(state.index().cursor(QUEUE), moves);
        try (KeyCursor cursor =
                new KeyCursor(view, state.index(), newest, entries, QUEUE, KeyRange.all(), done -> {})) {
            cursor.first();
        }
    }

    @Test
    void firstKeyIsFoundQuicklyAfterManyDeletes() throws IOException {
        long few = moves(2_000);
        long many = moves(20_000);
        assertTrue(many <= few + 20, "moves after 2,000 deletes: " + few + ", after 20,000: " + many);
    }
}
