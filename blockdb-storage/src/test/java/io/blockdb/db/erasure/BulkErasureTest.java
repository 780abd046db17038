package io.blockdb.db.erasure;

import static io.blockdb.db.EngineAccess.stateOf;
import static io.blockdb.db.fixtures.Ask.bytes;
import static io.blockdb.testing.Await.await;
import static java.nio.charset.StandardCharsets.ISO_8859_1;
import static org.junit.jupiter.api.Assertions.assertDoesNotThrow;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.blockdb.base.TableName;
import io.blockdb.db.BlockDb;
import io.blockdb.db.Commit;
import io.blockdb.db.Hits;
import io.blockdb.db.IndexInfo;
import io.blockdb.db.Options;
import io.blockdb.db.Query;
import io.blockdb.db.TablePolicy;
import io.blockdb.db.WriteBatch;
import io.blockdb.db.erasure.overwrite.ErasureQueue;
import io.blockdb.db.find.IndexKeys;
import io.blockdb.db.find.SortField;
import io.blockdb.db.fixtures.Quiet;
import io.blockdb.db.fixtures.Workload;
import io.blockdb.db.index.FieldIndex;
import io.blockdb.db.index.FieldIndexUpdate;
import io.blockdb.db.index.LsmIndex;
import io.blockdb.db.index.TableScanner;
import io.blockdb.db.state.LedgerState;
import io.blockdb.io.MemoryFileSystem;
import io.blockdb.io.MemoryFileSystem.UnsyncedPolicy;
import io.blockdb.ledger.Ledger;
import io.blockdb.ledger.ValueLocation;
import io.blockdb.testing.Sample;
import io.blockdb.testing.Seed;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Collections;
import java.util.HashSet;
import java.util.HexFormat;
import java.util.List;
import java.util.Objects;
import java.util.Random;
import java.util.Set;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.atomic.AtomicLong;
import java.util.concurrent.atomic.AtomicReference;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

/** Many values leave the indexes of fields in one step: what that costs, and that no copy stays behind. */
@Timeout(900)
@Tag("gate")
class BulkErasureTest {
    private static final TableName VISITS = TableName.of("visits");
    private static final Path INDEX = Workload.ROOT.resolve("index");

    private final Random random = Seed.random();
    private final Set<String> prefixes = new HashSet<>();

    /** A record with two random fields. Their ends are found in every copy, although SSTables shorten similar keys. */
    private record Visit(byte[] key, long sequence, String user, String page) {
        byte[] value() {
            return bytes("{\"user\":\"%s\",\"page\":\"%s\"}".formatted(user, page));
        }

        boolean isIn(String content) {
            return content.contains(user.substring(6)) || content.contains(page.substring(6));
        }
    }

    private static Options options(MemoryFileSystem files) {
        return Workload.options(files, 1).withSegmentSize(1 << 20).withBackgroundErasure(false);
    }

    private static BlockDb open(MemoryFileSystem files) throws IOException {
        return BlockDb.open(Workload.ROOT, options(files));
    }

    private static void create(BlockDb db, TableName table) throws IOException {
        db.createTable(table, TablePolicy.VERSIONED, true);
        db.createIndex(table, "by_user", "user", "");
        db.createIndex(table, "by_page", "page", "");
    }

    private List<Visit> write(BlockDb db, TableName table, int count) throws IOException {
        List<Visit> drafts = new ArrayList<>();
        WriteBatch batch = new WriteBatch();
        for (int i = 0; i < count; i++) {
            Visit draft = new Visit(bytes(text()), i, text(), text());
            drafts.add(draft);
            batch.put(table, draft.key(), draft.value());
        }
        long first = db.write(batch).sequence();
        return drafts.stream()
                .map(each -> new Visit(each.key(), first + each.sequence(), each.user(), each.page()))
                .toList();
    }

    /**
     * Sixteen random digits. An SSTable omits the prefix that a key shares with the key before it, so no two texts
     * begin with the same seven digits: {@link Visit#isIn} would not find the second of them.
     */
    private String text() {
        String text;
        do {
            text = HexFormat.of().toHexDigits(random.nextLong());
        } while (!prefixes.add(text.substring(0, 7)));
        return text;
    }

    /** Fills the table, so that its indexes have files in several levels. */
    private List<Visit> fill(BlockDb db, int batches, int each) throws IOException {
        create(db, VISITS);
        List<Visit> visits = new ArrayList<>();
        for (int i = 0; i < batches; i++) {
            visits.addAll(write(db, VISITS, each));
            db.buildIndexes((done, total) -> {});
        }
        return visits;
    }

    /** Records erasures. None is carried out before {@link #carryOut}. */
    private static List<Commit> record(BlockDb db, List<Visit> visits) throws IOException {
        stateOf(db.engine()).index().erasures().beginGathering();
        List<Commit> erasures = new ArrayList<>();
        for (Visit visit : visits) {
            erasures.add(db.erase(VISITS, visit.key(), visit.sequence(), "", ""));
        }
        return erasures;
    }

    private static void carryOut(BlockDb db, List<Commit> erasures) throws IOException {
        stateOf(db.engine()).index().erasures().endGathering();
        for (Commit erasure : erasures) {
            db.awaitErased(erasure);
        }
    }

    /** Leaves the indexes with nothing to compact, so that only an erasure writes their files. */
    private static void compactIndexes(MemoryFileSystem files) throws IOException {
        List<Long> declarations;
        try (BlockDb db = open(files)) {
            db.buildIndexes((done, total) -> {});
            declarations = db.indexes().stream().map(IndexInfo::sequence).toList();
        }
        try (BlockDb reader = BlockDb.open(Workload.ROOT, options(files).withReadOnly(true))) {
            for (long declaration : declarations) {
                try (FieldIndex index = openIndex(reader, files, INDEX.resolve(Long.toString(declaration)))) {
                    while (index.maintain()) {
                        // One compaction after the other.
                    }
                }
            }
        }
    }

    private static FieldIndex openIndex(BlockDb db, MemoryFileSystem files, Path root) throws IOException {
        return FieldIndex.open(
                root,
                options(files),
                stateOf(db.engine()).index(),
                stateOf(db.engine()).ledger(),
                false,
                false);
    }

    private static List<Path> filesIn(MemoryFileSystem files, Path directory) throws IOException {
        List<Path> found = new ArrayList<>();
        for (String name : files.list(directory)) {
            Path path = directory.resolve(name);
            found.addAll(files.isDirectory(path) ? filesIn(files, path) : List.of(path));
        }
        return found;
    }

    /** How many of the records have a field in a file of a directory. It searches a copy, because files may change. */
    private long countIn(MemoryFileSystem files, Path directory, List<Visit> visits) throws IOException {
        MemoryFileSystem copy = files.processCrashClone();
        StringBuilder all = new StringBuilder();
        for (Path path : filesIn(copy, directory)) {
            all.append(new String(copy.content(path), ISO_8859_1));
        }
        String content = all.toString();
        return visits.stream().filter(visit -> visit.isIn(content)).count();
    }

    private static boolean isSstable(Path path) {
        return path.toString().endsWith(".sst");
    }

    private static boolean isOfFieldIndex(Path path) {
        return path.startsWith(INDEX) && path.getNameCount() > INDEX.getNameCount() + 2;
    }

    private static boolean isFound(BlockDb db, Visit visit) throws IOException {
        Hits hits = db.snapshot().search(Query.of(VISITS).where("user = '" + visit.user() + "'"));
        assertEquals("by_user", hits.index());
        return hits.count() == 1;
    }

    private static void assertValid(BlockDb db) throws IOException {
        assertEquals(List.of(), db.verify((done, total, blocks) -> {}).failures());
    }

    /** The SSTables that are created from now on. */
    private static List<Path> watchCreated(MemoryFileSystem files) {
        List<Path> created = new CopyOnWriteArrayList<>();
        files.failWhen((operation, path, number) -> {
            if (operation == MemoryFileSystem.Operation.CREATE && isSstable(path)) {
                created.add(path);
            }
            return false;
        });
        return created;
    }

    @Test
    void aStepRewritesEachAffectedFileOnce() throws IOException {
        MemoryFileSystem files = new MemoryFileSystem();
        List<Visit> visits;
        try (BlockDb db = open(files)) {
            visits = fill(db, 8, 250);
        }
        compactIndexes(files);
        long sstables = filesIn(files, INDEX).stream()
                .filter(path -> isSstable(path) && isOfFieldIndex(path))
                .count();
        assertTrue(sstables > 20, "the indexes have only " + sstables + " files");
        try (BlockDb db = open(files)) {
            List<Path> created = watchCreated(files);
            carryOut(db, record(db, visits.subList(0, 1)));
            assertEquals(2, created.size(), "one value is in one file of each index");

            created.clear();
            List<Visit> many = visits.subList(1, 1201);
            assertEquals(many.size(), countIn(files, INDEX, many));
            carryOut(db, record(db, many));
            assertTrue(created.size() <= sstables, created.size() + " files were written for " + sstables);
            assertEquals(0, countIn(files, Workload.ROOT, many));
            assertFalse(isFound(db, visits.get(1200)));
            assertTrue(isFound(db, visits.get(1201)));
            assertValid(db);
        }
    }

    /** Retention erases a fixed part of a table in each round. So a value must cost little in a table of any size. */
    @Test
    void retentionWritesABoundedNumberOfBytesForEachValue() throws IOException {
        for (int due : new int[] {300, 3000}) {
            long bytes = indexBytesForEachDueValue(due);
            // A quarter is due. So for each value, two indexes copy three entries of about 40 bytes, and wipe four.
            assertTrue(bytes > 0 && bytes < 700, "each of " + due + " values wrote " + bytes + " bytes");
        }
    }

    private long indexBytesForEachDueValue(int due) throws IOException {
        MemoryFileSystem files = new MemoryFileSystem();
        AtomicReference<Instant> now = new AtomicReference<>(Instant.parse("2026-01-01T00:00:00Z"));
        Options options = options(files).withClock(now::get);
        try (BlockDb db = BlockDb.open(Workload.ROOT, options)) {
            fill(db, 1, due);
            now.set(now.get().plus(Duration.ofHours(2)));
            write(db, VISITS, 3 * due);
            db.retention().eraseAfter(VISITS, Duration.ofHours(1), "");
        }
        compactIndexes(files);
        try (BlockDb db = BlockDb.open(Workload.ROOT, options)) {
            // A file is synced when it is complete, and when it is wiped.
            AtomicLong written = new AtomicLong();
            files.failWhen((operation, path, number) -> {
                if (operation == MemoryFileSystem.Operation.SYNC && isOfFieldIndex(path) && isSstable(path)) {
                    written.addAndGet(assertDoesNotThrow(() -> files.size(path)));
                }
                return false;
            });
            assertEquals(due, db.retention().eraseDue());
            return written.get() / due;
        }
    }

    @Test
    void aStepTouchesNoIndexOfAnotherTable() throws IOException {
        MemoryFileSystem files = new MemoryFileSystem();
        List<Visit> visits = new ArrayList<>();
        TableName other = TableName.of("other");
        try (BlockDb db = open(files)) {
            create(db, VISITS);
            create(db, other);
            for (int i = 0; i < 5; i++) {
                write(db, other, 10);
                visits.addAll(write(db, VISITS, 10));
            }
            write(db, other, 10);
        }
        compactIndexes(files);
        try (BlockDb db = open(files)) {
            List<Path> others = db.indexes().stream()
                    .filter(index -> index.table().equals(other))
                    .map(index -> INDEX.resolve(Long.toString(index.sequence())))
                    .toList();
            List<Path> touched = new CopyOnWriteArrayList<>();
            files.failWhen((operation, path, number) -> {
                if (others.stream().anyMatch(path::startsWith)) {
                    touched.add(path);
                }
                return false;
            });
            carryOut(db, record(db, visits));
            assertEquals(List.of(), touched);
            assertEquals(0, countIn(files, Workload.ROOT, visits));
        }
    }

    @Test
    void writersNeedNotWaitForTheEndOfAStep() throws IOException {
        MemoryFileSystem files = new MemoryFileSystem();
        List<Visit> visits;
        try (BlockDb db = open(files)) {
            visits = fill(db, 4, 200);
        }
        compactIndexes(files);
        try (BlockDb db = open(files)) {
            List<Commit> erasures = record(db, visits.subList(0, 100));
            List<Path> created = new CopyOnWriteArrayList<>();
            files.failWhen((operation, path, number) -> {
                if (operation == MemoryFileSystem.Operation.CREATE && isSstable(path)) {
                    if (created.isEmpty()) {
                        // As a writer does whose memtable is full.
                        stateOf(db.engine())
                                .index()
                                .freeze(Objects.requireNonNull(
                                        stateOf(db.engine()).head()));
                    }
                    created.add(path);
                }
                return false;
            });
            carryOut(db, erasures);
            assertEquals(
                    List.of(true, false, true),
                    created.stream()
                            .limit(3)
                            .map(BulkErasureTest::isOfFieldIndex)
                            .toList());
        }
    }

    @Test
    void anErasureThatSomebodyAwaitsDoesNotWaitForAGroup() throws IOException {
        MemoryFileSystem files = new MemoryFileSystem();
        try (BlockDb db = open(files)) {
            List<Visit> erased = fill(db, 1, 10).subList(0, 2);
            List<Commit> erasures = record(db, erased);
            await("the maintenance has seen them", Quiet::maintenanceRests);
            assertEquals(2, db.engine().pendingErasures());
            db.awaitErased(erasures.get(1));
            assertEquals(0, countIn(files, Workload.ROOT, erased));
        }
    }

    @Test
    void anOpenFindsPendingErasuresWithoutReadingTheOldOnes() throws IOException {
        MemoryFileSystem files = new MemoryFileSystem();
        MemoryFileSystem crashed;
        List<Visit> pending;
        try (BlockDb db = BlockDb.open(Workload.ROOT, options(files).withMemtableSizeLimit(32 << 10))) {
            db.createTable(VISITS, TablePolicy.VERSIONED, true);
            for (int i = 0; i < 20; i++) {
                carryOut(db, record(db, write(db, VISITS, 200)));
            }
            pending = write(db, VISITS, 1);
            record(db, pending);
            LsmIndex index = stateOf(db.engine()).index();
            index.freeze(Objects.requireNonNull(stateOf(db.engine()).head()));
            await("the flush", () -> index.state().frozen().isEmpty() && Quiet.maintenanceRests());
            crashed = files.processCrashClone();
        }
        assertEquals(1, countIn(crashed, Workload.ROOT, pending));
        long sstables = filesIn(crashed, INDEX).stream()
                .filter(BulkErasureTest::isSstable)
                .count();
        // A compaction may begin before the open returns. It reads its files in another thread, and they do not count.
        Thread opener = Thread.currentThread();
        Set<Path> opened = new HashSet<>();
        crashed.failWhen((operation, path, number) -> {
            boolean opens =
                    operation == MemoryFileSystem.Operation.OPEN_READ || operation == MemoryFileSystem.Operation.MAP;
            if (opens && isSstable(path) && opener.equals(Thread.currentThread())) {
                opened.add(path);
            }
            return false;
        });
        try (BlockDb db = open(crashed)) {
            assertTrue(opened.size() < sstables / 4, "the open read " + opened.size() + " of " + sstables + " files");
            await("the erasure is carried out", () -> db.engine().pendingErasures() == 0);
            assertEquals(0, countIn(crashed, Workload.ROOT, pending));
        }
    }

    /** The index's own thread flushes and compacts between any two calls of a step, and a flush forgets sequences. */
    @Test
    void flushesAndCompactionsDuringAStepKeepNoValue() throws IOException {
        MemoryFileSystem files = new MemoryFileSystem();
        Path root = Path.of("/by_user");
        List<SortField> fields = SortField.parse("user");
        IndexKeys keys = new IndexKeys(fields, false, done -> {});
        try (BlockDb db = open(files)) {
            db.createTable(VISITS, TablePolicy.VERSIONED, true);
            try (FieldIndex index = openIndex(db, files, root)) {
                List<Visit> left = new ArrayList<>();
                for (int step = 0; step < 10; step++) {
                    for (int i = 0; i < 3; i++) {
                        left.addAll(addTo(index, db, fields));
                        workAtRandom(index);
                    }
                    Collections.shuffle(left, random);
                    List<Visit> erased = List.copyOf(left.subList(0, 30));
                    left.removeAll(erased);
                    for (Visit visit : erased) {
                        // The keys are unknown if the value is damaged.
                        index.markErased(
                                visit.sequence(),
                                random.nextInt(20) == 0 ? null : keys.of(visit.key(), visit.sequence(), visit.value()));
                        if (random.nextInt(10) == 0) {
                            workAtRandom(index);
                        }
                    }
                    do {
                        left.addAll(addTo(index, db, fields));
                        workAtRandom(index);
                    } while (index.rewriteNextMarked());
                    index.flushAll();
                    assertEquals(0, countIn(files, root, erased), "step " + step);
                }
                assertEquals(left.size(), countIn(files, root, left));
            }
        }
    }

    private List<Visit> addTo(FieldIndex index, BlockDb db, List<SortField> fields) throws IOException {
        List<Visit> visits = write(db, VISITS, 20);
        LedgerState state = stateOf(db.engine());
        TableScanner.Part part = state.scanner().read(VISITS, visits.get(0).sequence(), state.head());
        assertEquals(visits.size(), part.entries().size());
        try (FieldIndexUpdate update = new FieldIndexUpdate(index, fields, false, done -> {})) {
            assertTrue(update.add(part, state.erasedValues()));
            update.finish(part.end());
        }
        return visits;
    }

    private void workAtRandom(FieldIndex index) throws IOException {
        if (random.nextBoolean()) {
            index.flushAll();
        }
        if (random.nextBoolean()) {
            boolean unused = index.maintain();
        }
    }

    @Test
    void aDamagedValueLeavesTheIndexesToo() throws IOException {
        MemoryFileSystem files = new MemoryFileSystem();
        try (BlockDb db = open(files)) {
            List<Visit> visits = fill(db, 3, 100);
            List<Visit> damaged = visits.subList(150, 151);
            Ledger ledger = stateOf(db.engine()).ledger();
            ValueLocation place = Objects.requireNonNull(
                    ledger.bodyOfSequence(damaged.get(0).sequence()).valuePlace(50));
            files.corrupt(ledger.fileStats().path(place.segment()), place.offset() + 20, 1);
            carryOut(db, record(db, damaged));
            assertEquals(0, countIn(files, Workload.ROOT, damaged));
            assertValid(db);
        }
    }

    @Test
    void afterACrashAFinishedErasureHasLeftNoCopy() throws IOException {
        MemoryFileSystem before = new MemoryFileSystem();
        List<Visit> visits;
        try (BlockDb db = open(before)) {
            visits = fill(db, 3, 80);
        }
        compactIndexes(before);
        try (BlockDb db = open(before)) {
            visits.addAll(write(db, VISITS, 4)); // These will be only in the memtables.
        }
        List<Visit> erased = new ArrayList<>(visits.subList(0, 6));
        erased.addAll(visits.subList(238, 242));
        assertEquals(8, countIn(before, INDEX, erased));
        long operations = eraseUntilCrash(before.processCrashClone(), erased, Integer.MAX_VALUE);
        for (long place : Sample.places(1, operations, 6)) {
            MemoryFileSystem files = before.processCrashClone();
            eraseUntilCrash(files, erased, place);
            for (UnsyncedPolicy policy : UnsyncedPolicy.values()) {
                try {
                    checkAfterCrash(files.crashClone(policy, random), erased, visits.get(100));
                } catch (IOException | AssertionError e) {
                    throw new AssertionError("crash at operation " + place + " of " + operations + ", " + policy, e);
                }
            }
        }
    }

    /** Returns the number of operations with which the step has changed the disk. */
    private long eraseUntilCrash(MemoryFileSystem files, List<Visit> erased, long place) throws IOException {
        BlockDb db = open(files);
        assertTrue(isFound(db, erased.get(erased.size() - 1)));
        List<Commit> erasures = record(db, erased);
        long begin = files.mutations();
        files.crashAt(place, random);
        try (db) {
            carryOut(db, erasures);
            new Quiet(db).await();
            return files.mutations() - begin;
        } catch (IOException e) {
            assertTrue(files.crashed(), e::toString);
            return place;
        }
    }

    private void checkAfterCrash(MemoryFileSystem files, List<Visit> erased, Visit kept) throws IOException {
        try (BlockDb db = open(files)) {
            ErasureQueue queue = stateOf(db.engine()).index().erasures();
            db.erasures(false, erasure -> queue.await(erasure.sequence()));
            assertEquals(0, countIn(files, Workload.ROOT, erased));
            MemoryFileSystem synced = files.crashClone(UnsyncedPolicy.DROP_ALL, random);
            assertEquals(0, countIn(synced, Workload.ROOT, erased), "after a second crash");
            db.buildIndexes((done, total) -> {});
            assertEquals(0, countIn(files, Workload.ROOT, erased), "after a flush");
            assertTrue(isFound(db, kept));
            assertValid(db);
        }
    }
}
