package io.blockdb.db.transactions;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertInstanceOf;
import static org.junit.jupiter.api.Assertions.assertNull;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.blockdb.base.TableName;
import io.blockdb.db.BlockDb;
import io.blockdb.db.Commit;
import io.blockdb.db.ConflictException;
import io.blockdb.db.RefusedException;
import io.blockdb.db.TablePolicy;
import io.blockdb.db.Transaction;
import io.blockdb.db.TransactionCounts;
import io.blockdb.db.TransactionOutcome;
import io.blockdb.db.fixtures.Workload;
import io.blockdb.io.MemoryFileSystem;
import io.blockdb.locks.LockInfo;
import java.io.IOException;
import java.util.List;
import java.util.Objects;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

/** Transactions with an id, and those that block no thread. */
@Timeout(120)
class TransactionOutcomeTest {
    private static final TableName V = TableName.of("accounts");
    private static final TableName FORMAT = TableName.of("_format");
    private static final byte[] A = "a".getBytes(UTF_8);
    private static final byte[] ONE = "1".getBytes(UTF_8);
    private static final byte[] TWO = "2".getBytes(UTF_8);

    private final MemoryFileSystem files = new MemoryFileSystem();
    private BlockDb database;

    @BeforeEach
    void open() throws IOException {
        database = BlockDb.open(Workload.ROOT, Workload.options(files, 1));
        database.createTable(V, TablePolicy.VERSIONED, false);
    }

    @AfterEach
    void close() throws IOException {
        database.close();
    }

    private Transaction putting(String id, byte[] value) throws IOException {
        Transaction transaction = database.transactions().begin(id).author("ada");
        transaction.put(V, A, value);
        return transaction;
    }

    private TransactionOutcome outcome(String id) throws IOException {
        return present(database.transactions().outcome(id));
    }

    private static <T> T present(@Nullable T value) {
        return Objects.requireNonNull(value);
    }

    @Test
    void aCommitIsKeptWithTheWrites() throws IOException {
        assertNull(database.transactions().outcome("t1"));
        Commit commit = present(putting("t1", ONE).commit());
        assertEquals(2, commit.entries());
        TransactionOutcome outcome = new TransactionOutcome(true, "", commit.sequence() + 1);
        assertEquals(outcome, outcome("t1"));

        database.close();
        database = BlockDb.open(Workload.ROOT, Workload.options(files, 2));
        assertEquals(outcome, outcome("t1"));
        assertEquals(outcome, database.transactions().abort("t1", "too late"));
        assertTrue(database.verify((done, total, blocks) -> {}).valid());
    }

    @Test
    void anAbortedTransactionCannotCommit() throws IOException {
        Transaction transaction = putting("t1", ONE);
        TransactionOutcome aborted = database.transactions().abort("t1", "its server is gone");
        assertFalse(aborted.committed());
        assertEquals("its server is gone", aborted.reason());
        RefusedException refused = assertThrows(RefusedException.class, transaction::commit);
        assertEquals(RefusedException.Reason.TRANSACTION_ENDED, refused.reason());
        assertNull(database.get(V, A));
        assertEquals(aborted, outcome("t1"));
    }

    @Test
    void anIdIsUsedOnce() throws IOException {
        present(putting("t1", ONE).commit());
        assertThrows(RefusedException.class, putting("t1", TWO)::commit);
        assertEquals("1", new String(present(database.get(V, A)), UTF_8));
        assertThrows(
                IllegalArgumentException.class, () -> database.transactions().begin("two words"));
        assertThrows(
                IllegalArgumentException.class, () -> database.transactions().begin(""));
    }

    @Test
    void onlyTheFirstIdRaisesTheLevelOfTheRules() throws IOException {
        database.transact(transaction -> {
            transaction.put(V, A, ONE);
            return null;
        });
        assertEquals(1, database.history(FORMAT, "level".getBytes(UTF_8)).size());
        present(putting("t1", ONE).commit());
        present(putting("t2", TWO).commit());
        assertEquals(2, database.history(FORMAT, "level".getBytes(UTF_8)).size());
    }

    @Test
    void locksAndCommitsBlockNoThread() throws IOException {
        Transaction first = putting("t1", ONE);
        assertTrue(first.lockAsync(V, A).isDone());
        Transaction second = putting("t2", TWO);
        CompletableFuture<Void> locked = second.lockAsync(V, A);
        assertFalse(locked.isDone());
        List<LockInfo> locks = database.transactions().locks(10);
        assertEquals(List.of("t1", "t2"), locks.stream().map(LockInfo::owner).toList());

        CompletableFuture<@Nullable Commit> committed = first.commitAsync(Runnable::run);
        assertEquals(2, present(committed.join()).entries());
        locked.join();
        assertEquals(-1, present(second.find(V, A)).sequence());
        second.commitAsync(Runnable::run).join();
        assertEquals("2", new String(present(database.get(V, A)), UTF_8));
        assertEquals(List.of(), database.transactions().locks(10));
    }

    @Test
    void aCommitThatBlocksNoThreadMeetsConflicts() throws IOException {
        Transaction transaction = database.begin();
        assertNull(transaction.get(V, A));
        transaction.put(V, A, ONE);
        database.put(V, A, TWO);
        CompletableFuture<@Nullable Commit> committed = transaction.commitAsync(Runnable::run);
        CompletionException failure = assertThrows(CompletionException.class, committed::join);
        assertInstanceOf(ConflictException.class, failure.getCause());
    }

    @Test
    void countsWhatTransactionsDid() throws IOException {
        Transaction open = database.begin();
        present(putting("t1", ONE).commit());
        database.begin().rollback();
        Transaction late = database.begin();
        late.get(V, A);
        late.put(V, A, TWO);
        database.put(V, A, TWO);
        assertThrows(ConflictException.class, late::commit);
        late.close();
        TransactionCounts counts = database.transactions().counts();
        assertEquals(new TransactionCounts(1, 1, 1, 1, 0, 0, 0), counts);
        open.close();
        assertEquals(0, database.transactions().counts().open());
    }
}
