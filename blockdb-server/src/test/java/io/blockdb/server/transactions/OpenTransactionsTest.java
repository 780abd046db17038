package io.blockdb.server.transactions;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.blockdb.base.Author;
import io.blockdb.base.TableName;
import io.blockdb.db.Options;
import io.blockdb.server.config.ServerConfig;
import io.blockdb.server.node.EmbeddedNodes;
import io.blockdb.server.node.Node;
import io.blockdb.server.security.AccessGuard;
import io.blockdb.server.security.Caller;
import io.blockdb.server.security.CallerAuthenticator;
import io.blockdb.server.security.RequestMetadata;
import io.blockdb.service.EntryDetail;
import io.blockdb.service.ErrorCode;
import io.blockdb.service.MemoryBudget;
import io.blockdb.service.StoreException;
import io.blockdb.service.Task;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.file.Path;
import java.time.Duration;
import java.time.InstantSource;
import java.util.Map;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.function.Executable;
import org.junit.jupiter.api.io.TempDir;

/** What transactions keep is counted before they keep it, and given back at their end. */
class OpenTransactionsTest {
    private static final int BUDGET = 4 << 20;

    private final MemoryBudget memory = new MemoryBudget(BUDGET);
    private Node node;
    private AccessGuard guard;
    private OpenTransactions transactions;

    @BeforeEach
    void start(@TempDir Path directory) throws IOException {
        ServerConfig config = ServerConfig.of(Map.of("limits.batch_operations", "100"));
        node = EmbeddedNodes.open(directory, Options.defaults(), "node1", "127.0.0.1:0");
        RequestMetadata facts = new RequestMetadata("1", "POST", "/", "127.0.0.1", null);
        guard = new CallerAuthenticator(config, node, InstantSource.system(), InstantSource.system())
                .guard(facts, Caller.ANYBODY, Runnable::run);
        transactions = new OpenTransactions(node, config, memory);
    }

    @AfterEach
    void stop() throws IOException {
        transactions.close();
        node.close();
    }

    private String begin() throws IOException {
        return Task.await(transactions.begin(guard, Duration.ofMinutes(5), false, "", Author.NONE));
    }

    private void read(String id, int number, int length) throws IOException {
        byte[] key = ByteBuffer.allocate(length).putInt(number).array();
        assertEquals(
                true,
                Task.await(transactions.inside(
                        guard,
                        id,
                        transaction ->
                                Task.now(() -> transaction.get(TableName.DEFAULT, key, EntryDetail.VALUE) == null))));
    }

    @Test
    void aKeyCountsOnceHoweverOftenItIsRead() throws IOException {
        String id = begin();
        for (int i = 0; i < 300; i++) {
            read(id, i % 100, 8);
        }
        long taken = memory.taken();

        assertEquals(
                ErrorCode.TOO_LARGE,
                assertThrows(StoreException.class, () -> read(id, 100, 8)).code());

        assertEquals(taken, memory.taken());
        assertTrue(Task.await(transactions.commit(guard, id)).committed());
        assertEquals(0, memory.taken());
    }

    @Test
    void transactionsLeaveMostOfTheBudgetToRequests() throws IOException {
        String id = begin();
        Executable fill = () -> {
            for (int i = 0; i < 100; i++) {
                read(id, i, 60_000);
            }
        };

        assertEquals(
                ErrorCode.TOO_LARGE, assertThrows(StoreException.class, fill).code());

        try (MemoryBudget.Account request = memory.forRequest()) {
            assertTrue(request.tryTake(memory.largest()));
            assertFalse(request.tryTake(BUDGET - memory.taken() + 1));
        }
        assertFalse(Task.await(transactions.rollback(guard, id)).committed());
        assertEquals(0, memory.taken());
    }
}
