package io.blockdb.client;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.blockdb.base.Author;
import io.blockdb.server.Server;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.Consumer;
import java.util.stream.StreamSupport;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.TestInstance;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/** Transactions against a real server, behind a proxy that can lose requests and answers. */
@TestInstance(TestInstance.Lifecycle.PER_CLASS)
@Timeout(120)
@Tag("gate")
class TransactionTest {
    private Server server;
    private Front front;
    private BlockDbClient client;
    private int tables;
    private String table;
    private Key ada;
    private Key bob;

    @BeforeAll
    void start(@TempDir Path temp) throws IOException {
        server = Servers.start(temp);
        front = Front.of(server.port());
        client = BlockDbClient.builder(front.url())
                .timing(new TestTiming())
                .retryFor(Duration.ofSeconds(1))
                .build();
    }

    @BeforeEach
    void fill() {
        front.doing((request, self) -> self.passOn(request));
        table = "accounts" + tables++;
        ada = Key.of(table, "ada");
        bob = Key.of(table, "bob");
        client.createTable(new Table(table, Table.Policy.VERSIONED, false));
        client.write(new Batch().put(ada, "100").put(bob, "0").idempotencyKey(table));
    }

    @AfterAll
    void stop() throws IOException {
        client.close();
        front.close();
        server.close();
    }

    private List<String> values(Key key) {
        return StreamSupport.stream(client.history(key).spliterator(), false)
                .map(Revision::text)
                .toList();
    }

    /** Loses the requests whose path has an ending, or only their answers. */
    private void lose(String ending, boolean arrives) {
        front.doing((request, self) -> {
            boolean lost = request.path().matches(".*(" + ending + ")");
            Front.Reply reply = lost && !arrives ? null : self.passOn(request);
            return lost ? null : reply;
        });
    }

    @Test
    void itSeesItsOwnWritesAndCommitsThemTogether() {
        try (Transaction tx = client.begin()) {
            assertEquals("100", tx.getForUpdate(ada).orElseThrow().text());
            tx.delete(bob);
            for (int i = 100; i < 201; i++) {
                tx.put(Key.of(table, "new" + i), new byte[] {1}, Duration.ofHours(1));
            }
            assertTrue(tx.get(bob).isEmpty());
            assertEquals(-1, tx.get(Key.of(table, "new100")).orElseThrow().sequence());
            assertEquals(
                    102,
                    StreamSupport.stream(tx.scan(Scan.of(table)).spliterator(), false)
                            .count());
            assertThrows(
                    IllegalArgumentException.class, () -> tx.scan(Scan.of(table).reversed()));
            assertEquals(2, client.count(Scan.of(table)));

            Commit commit = tx.commit().orElseThrow();

            Revision written = client.get(Key.of(table, "new200")).orElseThrow();
            assertEquals(commit.height(), written.height());
            assertTrue(written.expiresAt() > written.timestamp());
            assertEquals(tx.id(), commit.transaction());
            assertTrue(client.get(bob).isEmpty());
            assertThrows(IllegalStateException.class, () -> tx.put(ada, "late"));
        }
    }

    @Test
    void aReadOnlyTransactionKeepsItsSnapshotAndRejectsWrites() {
        try (Transaction tx = client.beginReadOnly()) {
            client.put(ada, "1");
            assertEquals("100", tx.get(ada).orElseThrow().text());
            assertThrows(RefusedException.class, () -> tx.put(ada, "2"));
            assertTrue(tx.commit().isEmpty());
        }
    }

    @Test
    void afterAFailedWriteNothingIsCommitted() {
        client.put(Key.of("taken"), "first");
        List<Consumer<Transaction>> mistakes = List.of(
                tx -> tx.put(Key.of("taken"), "second"),
                tx -> tx.delete(Key.of("taken")),
                tx -> tx.put(bob, new byte[0], Duration.ZERO));
        for (Consumer<Transaction> mistake : mistakes) {
            RuntimeException[] caught = new RuntimeException[1];
            RuntimeException thrown = assertThrows(
                    RuntimeException.class,
                    () -> client.transact(tx -> {
                        tx.put(ada, "75");
                        caught[0] = assertThrows(RuntimeException.class, () -> mistake.accept(tx));
                        return true;
                    }));
            assertEquals(caught[0], thrown);
        }
        assertEquals(List.of("100"), values(ada));
    }

    @Test
    void workThatHasNotSucceededYetIsNotCommitted() {
        for (CompletableFuture<?> rest :
                List.of(new CompletableFuture<>(), CompletableFuture.failedFuture(new IOException()))) {
            assertThrows(IllegalArgumentException.class, () -> {
                var unused = client.transact(tx -> {
                    tx.put(ada, "75");
                    return rest;
                });
            });
        }
        assertEquals(List.of("100"), values(ada));
    }

    @Test
    void inputThatWouldHaveNoEffectIsRefused() {
        Find sums = Find.in(table).sum("amount");
        List<Runnable> calls = List.of(
                () -> new Batch().expect(ada, 5).expectAbsent(ada),
                () -> new Batch().expect(ada, 5).expect(ada, 6),
                () -> client.find(sums).forEach(row -> {}),
                () -> client.keys(sums).forEach(key -> {}),
                () -> client.groups(Find.in(table)).forEach(group -> {}),
                () -> new Scan(table, null, null, null, 1L, false, 1, "2"),
                () -> client.begin(Author.parse("5f0c3a9e1b7d2c44/ann")).close());
        calls.forEach(call -> assertThrows(IllegalArgumentException.class, call::run));
    }

    @Test
    void transactRunsAgainAfterAConflict() {
        AtomicInteger runs = new AtomicInteger();
        String read = client.transact(tx -> {
            String value = tx.get(ada).orElseThrow().text();
            if (runs.incrementAndGet() == 1) {
                client.put(ada, "50");
            }
            tx.put(bob, value);
            return value;
        });
        assertEquals("50", read);
        assertEquals(List.of("0", "50"), values(bob));
    }

    @Test
    void transactGivesUpWhenItsTimeIsOver() {
        RefusedException refused = assertThrows(
                RefusedException.class,
                () -> client.transact(tx -> {
                    tx.put(bob, tx.get(ada).orElseThrow().text());
                    return client.put(ada, "again");
                }));
        assertTrue(refused.isTransactionConflict());
        assertEquals(List.of("0"), values(bob));
    }

    @Test
    void aFailureOfTheWorkItselfRollsBackAndIsNotRepeated() {
        AtomicInteger runs = new AtomicInteger();
        assertThrows(
                RefusedException.class,
                () -> client.transact(tx -> {
                    runs.incrementAndGet();
                    tx.put(ada, tx.getForUpdate(ada).orElseThrow().text() + "0");
                    return client.write(new Batch().put(bob, "1").expectAbsent(bob));
                }));
        client.put(ada, "unlocked");
        assertEquals(1, runs.get());
        assertEquals(List.of("100", "unlocked"), values(ada));
    }

    @Test
    void theStateResolvesACommitWhoseAnswersAreLost() {
        lose("/commit", true);
        try (Transaction tx = client.begin()) {
            tx.put(ada, "1");
            assertEquals(
                    tx.commit().orElseThrow().height(),
                    client.get(ada).orElseThrow().height());
        }
        assertEquals(List.of("100", "1"), values(ada));
    }

    @Test
    void theStateResolvesALostCommitOfAnAbortedTransaction() throws Exception {
        lose("/commit", false);
        try (Transaction tx = client.begin()) {
            tx.put(ada, "1");
            front.passOn(new Front.Request("POST", "/api/v1/tx/" + tx.id() + "/rollback", Map.of(), new byte[0]));
            assertTrue(
                    assertThrows(RefusedException.class, () -> tx.put(bob, "1")).isTransactionConflict());
            assertTrue(assertThrows(RefusedException.class, tx::commit).isTransactionConflict());
        }
    }

    @Test
    void aCommitThatMayStillArriveIsUnknownAndCanBeRepeated() {
        lose("/commit", false);
        try (Transaction tx = client.begin()) {
            tx.put(ada, "1");
            assertThrows(OutcomeUnknownException.class, tx::commit);
            lose("/nothing", false);
            assertFalse(tx.commit().isEmpty());
        }
        assertEquals(List.of("100", "1"), values(ada));
    }

    @Test
    void aWriteWithoutAnAnswerEndsTheTransaction() {
        lose("/put", true);
        AtomicInteger runs = new AtomicInteger();
        client.transact(tx -> {
            if (runs.incrementAndGet() == 2) {
                lose("/nothing", false);
            }
            tx.put(ada, "run " + runs);
            return null;
        });
        assertEquals(List.of("100", "run 2"), values(ada));
    }
}
