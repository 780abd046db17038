package io.blockdb.db.transactions;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertInstanceOf;
import static org.junit.jupiter.api.Assertions.assertNull;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.blockdb.base.TableName;
import io.blockdb.db.Batch;
import io.blockdb.db.BlockDb;
import io.blockdb.db.Commit;
import io.blockdb.db.ConflictException;
import io.blockdb.db.Cursor;
import io.blockdb.db.DuplicateKeyException;
import io.blockdb.db.ErasedException;
import io.blockdb.db.KeyRange;
import io.blockdb.db.RefusedException;
import io.blockdb.db.Revision;
import io.blockdb.db.TablePolicy;
import io.blockdb.db.Transaction;
import io.blockdb.db.TransactionBody;
import io.blockdb.db.TransactionScan;
import io.blockdb.db.WriteBatch;
import io.blockdb.db.fixtures.Workload;
import io.blockdb.io.MemoryFileSystem;
import io.blockdb.locks.DeadlockException;
import io.blockdb.testing.Seed;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import java.util.NavigableMap;
import java.util.Objects;
import java.util.Random;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import java.util.concurrent.atomic.AtomicInteger;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

@Timeout(120)
class TransactionTest {
    private static final TableName V = TableName.of("accounts");

    private BlockDb database;

    @BeforeEach
    void open() throws IOException {
        database = BlockDb.open(Workload.ROOT, Workload.options(new MemoryFileSystem(), 1));
        database.createTable(V, TablePolicy.VERSIONED, false);
    }

    @AfterEach
    void close() throws IOException {
        database.close();
    }

    private static byte[] bytes(String text) {
        return text.getBytes(UTF_8);
    }

    private static @Nullable String text(byte @Nullable [] bytes) {
        return bytes == null ? null : new String(bytes, UTF_8);
    }

    private @Nullable String get(String key) throws IOException {
        return text(database.get(V, bytes(key)));
    }

    private void put(String key, String value) throws IOException {
        database.put(V, bytes(key), bytes(value));
    }

    private static List<String> scan(Transaction transaction, KeyRange range) throws IOException {
        List<String> found = new ArrayList<>();
        try (TransactionScan scan = transaction.scan(V, range)) {
            while (scan.next()) {
                found.add(text(scan.key()) + "=" + text(scan.value()));
            }
        }
        return found;
    }

    @Test
    void writesShowAtCommitAndTogether() throws IOException {
        put("a", "1");
        try (Transaction transaction = database.begin()) {
            transaction.put(V, bytes("a"), bytes("2"));
            transaction.put(V, bytes("b"), bytes("3"));
            assertEquals("2", text(transaction.get(V, bytes("a"))));
            assertEquals("1", get("a"));
            assertNull(get("b"));
            Commit commit = written(transaction.commit());
            assertEquals(2, commit.entries());
        }
        assertEquals("2", get("a"));
        assertEquals("3", get("b"));
    }

    private static <T> T written(@Nullable T value) {
        return Objects.requireNonNull(value, "nothing was written");
    }

    @Test
    void nothingIsWrittenWithoutACommit() throws IOException {
        long before = database.snapshot().sequence();
        try (Transaction transaction = database.begin()) {
            transaction.put(V, bytes("a"), bytes("2"));
        }
        Transaction rolledBack = database.begin();
        rolledBack.put(V, bytes("a"), bytes("2"));
        rolledBack.rollback();
        assertThrows(IllegalStateException.class, rolledBack::commit);
        try (Transaction reading = database.begin()) {
            assertNull(reading.get(V, bytes("a")));
            assertNull(reading.commit());
        }
        assertEquals(before, database.snapshot().sequence());
    }

    @Test
    void aSavepointBringsBackWhatWasWrittenBefore() throws IOException {
        put("c", "0");
        try (Transaction transaction = database.begin()) {
            transaction.put(V, bytes("a"), bytes("1"));
            Transaction.Savepoint savepoint = transaction.savepoint();
            transaction.put(V, bytes("a"), bytes("2"));
            transaction.put(V, bytes("b"), bytes("2"));
            transaction.delete(V, bytes("c"));
            Transaction.Savepoint later = transaction.savepoint();
            transaction.rollbackTo(savepoint);
            assertThrows(IllegalArgumentException.class, () -> transaction.rollbackTo(later));
            assertEquals(List.of("a=1", "c=0"), scan(transaction, KeyRange.all()));
            transaction.commit();
        }
        assertEquals("1", get("a"));
        assertNull(get("b"));
    }

    @Test
    void aSavepointThatWasUndoneStaysRefused() throws IOException {
        try (Transaction transaction = database.begin();
                Transaction other = database.begin()) {
            Transaction.Savepoint outer = transaction.savepoint();
            Transaction.Savepoint withoutWrites = transaction.savepoint();
            transaction.put(V, bytes("a"), bytes("1"));
            Transaction.Savepoint inner = transaction.savepoint();
            transaction.rollbackTo(outer);
            for (String key : List.of("debit", "credit")) {
                transaction.put(V, bytes(key), bytes("1"));
                transaction.savepoint();
            }

            for (Transaction.Savepoint refused : List.of(inner, withoutWrites, other.savepoint())) {
                assertThrows(IllegalArgumentException.class, () -> transaction.rollbackTo(refused));
            }
            assertEquals(List.of("credit=1", "debit=1"), scan(transaction, KeyRange.all()));
            transaction.rollbackTo(outer);
            assertEquals(List.of(), scan(transaction, KeyRange.all()));
        }
    }

    /** Puts an erasable value, lets a transaction read, erases the value, and returns the transaction with a write. */
    private Transaction erasedAfter(TransactionBody<?, IOException> reads) throws IOException {
        database.alterTable(V, true);
        long sequence = database.put(V, bytes("p"), bytes("Ada")).sequence();
        Transaction transaction = database.begin();
        reads.run(transaction);
        database.erase(V, bytes("p"), sequence, "asked", "");
        transaction.put(V, bytes("copy"), bytes("Ada"));
        return transaction;
    }

    @Test
    void aValueThatWasErasedAfterItWasReadIsNotWrittenBack() throws IOException {
        assertThrows(ConflictException.class, erasedAfter(tx -> tx.get(V, bytes("p")))::commit);
        assertThrows(ConflictException.class, erasedAfter(tx -> tx.getForUpdate(V, bytes("p")))::commit);
        assertThrows(ConflictException.class, erasedAfter(tx -> scan(tx, KeyRange.all()))::commit);

        Transaction twice = erasedAfter(tx -> tx.get(V, bytes("p")));
        assertThrows(ErasedException.class, () -> twice.get(V, bytes("p")));
        assertThrows(ConflictException.class, twice::commit);
        assertNull(get("copy"));
    }

    @Test
    void aKeyThatWasReadAsErasedCanBeWritten() throws IOException {
        Transaction transaction = erasedAfter(tx -> true);
        assertThrows(ErasedException.class, () -> transaction.get(V, bytes("p")));
        transaction.commit();

        database.transact(tx -> {
            try (TransactionScan scan = tx.scan(V, KeyRange.prefix(bytes("p")))) {
                assertTrue(scan.next());
                assertEquals(Revision.State.ERASED, scan.revision().state());
            }
            tx.delete(V, bytes("p"));
            return true;
        });
        assertNull(get("p"));
    }

    @Test
    void aKeyCountsOnceHoweverOftenItIsRead() throws IOException {
        WriteBatch keys = new WriteBatch();
        for (int i = 1000; i < 2000; i++) {
            keys.put(V, bytes("k" + i), bytes("1"));
        }
        database.write(keys);

        database.transact(tx -> {
            for (int i = 0; i < 11; i++) {
                scan(tx, KeyRange.between(bytes("k" + (1000 + i)), null));
            }
            for (int i = 0; i <= Batch.CONDITIONS_MAX; i++) {
                tx.get(V, bytes("k1000"));
                scan(tx, KeyRange.prefix(bytes("k1000")));
            }
            tx.put(V, bytes("a"), bytes("1"));
            return true;
        });
        assertEquals("1", get("a"));
    }

    @Test
    void overlappingScansDependOnExactlyWhatTheyRead() throws IOException {
        Random random = Seed.random();
        for (int round = 0; round < 300; round++) {
            byte[] changed = {(byte) random.nextInt(10)};
            boolean read = false;
            Transaction transaction = database.begin();
            for (int scans = 0; scans < 3; scans++) {
                KeyRange range = KeyRange.between(bound(random), bound(random));
                scan(transaction, range);
                read |= range.contains(changed);
            }
            transaction.put(TableName.DEFAULT, bytes("round " + round), bytes("1"));
            database.put(V, changed, bytes("1"));
            if (read) {
                assertThrows(ConflictException.class, transaction::commit);
            } else {
                transaction.commit();
            }
        }
    }

    private static byte @Nullable [] bound(Random random) {
        int number = random.nextInt(11);
        return number == 10 ? null : new byte[] {(byte) number};
    }

    @Test
    void aWriteOnceKeyCanBeWrittenAgainWithItsValueOnly() throws IOException {
        database.put(bytes("k"), bytes("1"));
        try (Transaction transaction = database.begin()) {
            transaction.put(TableName.DEFAULT, bytes("k"), bytes("1"));
            transaction.put(TableName.DEFAULT, bytes("l"), bytes("2"));
            transaction.put(TableName.DEFAULT, bytes("l"), bytes("2"));
            assertThrows(DuplicateKeyException.class, () -> transaction.put(TableName.DEFAULT, bytes("k"), bytes("2")));
            assertThrows(RefusedException.class, () -> transaction.delete(TableName.DEFAULT, bytes("k")));
            assertEquals(1, written(transaction.commit()).entries());
        }
    }

    @Test
    void onlyPresentKeysCanBeDeleted() throws IOException {
        put("a", "1");
        try (Transaction transaction = database.begin()) {
            assertThrows(RefusedException.class, () -> transaction.delete(V, bytes("b")));
            transaction.delete(V, bytes("a"));
            assertThrows(RefusedException.class, () -> transaction.delete(V, bytes("a")));
            transaction.put(V, bytes("b"), bytes("1"));
            transaction.delete(V, bytes("b"));
            assertEquals(1, written(transaction.commit()).entries());
        }
        assertNull(get("a"));
    }

    /** Random writes and scans see what a sorted map would have, whatever is stored and whatever is the transaction's. */
    @Test
    void scansSeeStoredAndOwnWritesAsOne() throws IOException {
        Random random = Seed.random();
        for (int round = 0; round < 200; round++) {
            NavigableMap<String, String> model = new TreeMap<>();
            try (Transaction transaction = database.begin()) {
                scan(transaction, KeyRange.all()).forEach(entry -> model.put(entry.split("=")[0], entry.split("=")[1]));
                for (int i = 0; i < 8; i++) {
                    String key = "k" + random.nextInt(9);
                    if (random.nextInt(3) > 0) {
                        transaction.put(V, bytes(key), bytes("v" + i));
                        model.put(key, "v" + i);
                    } else if (model.remove(key) != null) {
                        transaction.delete(V, bytes(key));
                    }
                    String from = "k" + random.nextInt(9);
                    String to = "k" + random.nextInt(9);
                    List<String> expected = new ArrayList<>();
                    if (from.compareTo(to) < 0) {
                        model.subMap(from, to).forEach((name, value) -> expected.add(name + "=" + value));
                    }
                    assertEquals(expected, scan(transaction, KeyRange.between(bytes(from), bytes(to))));
                }
                transaction.commit();
            }
        }
    }

    @Test
    void onlyThePartOfARangeThatWasReadMustStayUnchanged() throws IOException {
        put("a", "1");
        put("c", "1");
        try (Transaction transaction = database.begin()) {
            TransactionScan scan = transaction.scan(V, KeyRange.all());
            assertTrue(scan.next());
            scan.close();
            put("b", "1");
            transaction.put(V, bytes("z"), bytes("1"));
            transaction.commit();
        }
        Transaction transaction = database.begin();
        assertEquals(4, scan(transaction, KeyRange.all()).size());
        put("bb", "1");
        transaction.put(V, bytes("z"), bytes("2"));
        ConflictException conflict = assertThrows(ConflictException.class, transaction::commit);
        assertEquals("bb", text(conflict.key()));
    }

    @Test
    void getForUpdateReadsTheNewestValueAndLetsOthersWait() throws Exception {
        put("a", "1");
        ExecutorService executor = Executors.newSingleThreadExecutor();
        try (Transaction transaction = database.begin()) {
            put("a", "2");
            assertEquals("2", text(transaction.getForUpdate(V, bytes("a"))));
            Future<Commit> other = executor.submit(() -> database.put(V, bytes("a"), bytes("other")));
            CompletableFuture<Commit> async = database.writeAsync(new WriteBatch().put(V, bytes("a"), bytes("async")));
            put("b", "unlocked");
            transaction.put(V, bytes("a"), bytes("3"));
            long committed = written(transaction.commit()).sequence();
            assertTrue(other.get().sequence() > committed);
            assertTrue(async.get().sequence() > committed);
        } finally {
            executor.shutdownNow();
        }
    }

    @Test
    void aKeyThatWasReadBeforeMustNotHaveChangedAtGetForUpdate() throws IOException {
        put("a", "1");
        put("b", "1");
        try (Transaction transaction = database.begin()) {
            transaction.get(V, bytes("a"));
            put("a", "2");
            put("b", "2");
            assertThrows(ConflictException.class, () -> transaction.getForUpdate(V, bytes("b")));
        }
    }

    @Test
    void theYoungestOfADeadlockGivesWayAndRunsAgain() throws Exception {
        put("a", "0");
        put("b", "0");
        CountDownLatch bothHaveOne = new CountDownLatch(2);
        AtomicInteger runs = new AtomicInteger();
        ExecutorService executor = Executors.newFixedThreadPool(2);
        try {
            List<Future<?>> futures = new ArrayList<>();
            for (List<String> order : List.of(List.of("a", "b"), List.of("b", "a"))) {
                futures.add(executor.submit(() -> database.transact(transaction -> {
                    runs.incrementAndGet();
                    String first = text(transaction.getForUpdate(V, bytes(order.get(0))));
                    bothHaveOne.countDown();
                    try {
                        bothHaveOne.await();
                    } catch (InterruptedException e) {
                        throw new IllegalStateException(e);
                    }
                    String second = text(transaction.getForUpdate(V, bytes(order.get(1))));
                    transaction.put(V, bytes(order.get(0)), bytes(first + "+"));
                    transaction.put(V, bytes(order.get(1)), bytes(second + "+"));
                    return null;
                })));
            }
            for (Future<?> future : futures) {
                future.get();
            }
        } finally {
            executor.shutdownNow();
        }
        assertEquals(3, runs.get());
        assertEquals("0++", get("a"));
        assertEquals("0++", get("b"));
    }

    @Test
    void aDeadlockIsReportedToATransactionThatIsNotRepeated() throws Exception {
        ExecutorService executor = Executors.newSingleThreadExecutor();
        try (Transaction older = database.begin();
                Transaction younger = database.begin()) {
            older.getForUpdate(V, bytes("a"));
            younger.getForUpdate(V, bytes("b"));
            Future<?> waiting = executor.submit(() -> older.getForUpdate(V, bytes("b")));
            DeadlockException deadlock = assertThrows(DeadlockException.class, () -> {
                // The older one may not have asked yet, and then the younger one waits for it.
                younger.getForUpdate(V, bytes("a"));
            });
            assertEquals(2, deadlock.cycle().size());
            younger.rollback();
            waiting.get();
        } finally {
            executor.shutdownNow();
        }
    }

    @Test
    void aWriteInsideItsOwnTransactionIsRefusedInsteadOfWaiting() throws IOException {
        IllegalStateException refused = assertThrows(
                IllegalStateException.class,
                () -> database.transact(transaction -> {
                    transaction.getForUpdate(V, bytes("a"));
                    return database.put(V, bytes("a"), bytes("1"));
                }));
        assertTrue(String.valueOf(refused.getMessage()).contains("write with the transaction"), refused.getMessage());
        put("a", "2");
    }

    /** After a conflict, nobody adds a key to the range that was scanned until the transaction has run again. */
    @Test
    void aTransactionThatRunsAgainLocksTheRangeThatItScans() throws IOException {
        List<CompletableFuture<Commit>> others = new ArrayList<>();
        long counted = database.transact(transaction -> {
            int keys = scan(transaction, KeyRange.prefix(bytes("guest"))).size();
            WriteBatch other = new WriteBatch().put(V, bytes("guest" + others.size()), bytes("1"));
            others.add(database.writeAsync(other));
            if (others.size() == 1) {
                others.get(0).join();
            }
            transaction.put(V, bytes("guests"), bytes("" + keys));
            return database.snapshot().sequence();
        });
        assertEquals(2, others.size());
        assertEquals("1", get("guests"));
        assertTrue(others.get(1).join().sequence() > counted);
    }

    /** Many threads move money between few accounts. No snapshot ever shows another total. */
    @Test
    @Tag("gate")
    void transfersKeepTheTotal() throws Exception {
        int accounts = 5;
        for (int i = 0; i < accounts; i++) {
            put("account" + i, "100");
        }
        long seed = Seed.random().nextLong();
        int threads = 8;
        ExecutorService executor = Executors.newFixedThreadPool(threads);
        try {
            List<Future<?>> futures = new ArrayList<>();
            for (int thread = 0; thread < threads; thread++) {
                Random random = new Random(seed + thread);
                futures.add(executor.submit(() -> {
                    for (int i = 0; i < 100; i++) {
                        byte[] from = bytes("account" + random.nextInt(accounts));
                        byte[] to = bytes("account" + random.nextInt(accounts));
                        boolean locking = random.nextBoolean();
                        database.transact(transaction -> {
                            int there = balance(transaction, from, locking);
                            transaction.put(V, from, bytes("" + (there - 1)));
                            transaction.put(V, to, bytes("" + (balance(transaction, to, locking) + 1)));
                            return null;
                        });
                        assertEquals(100 * accounts, total());
                    }
                    return null;
                }));
            }
            for (Future<?> future : futures) {
                future.get();
            }
        } catch (ExecutionException e) {
            throw assertInstanceOf(Exception.class, e.getCause());
        } finally {
            executor.shutdownNow();
        }
    }

    private static int balance(Transaction transaction, byte[] account, boolean locking) throws IOException {
        byte[] value = locking ? transaction.getForUpdate(V, account) : transaction.get(V, account);
        return Integer.parseInt(String.valueOf(text(value)));
    }

    private int total() throws IOException {
        int total = 0;
        try (Cursor cursor = database.cursor(V, KeyRange.prefix(bytes("account")))) {
            while (cursor.next()) {
                total += Integer.parseInt(String.valueOf(text(cursor.value())));
            }
        }
        return total;
    }
}
