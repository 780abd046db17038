package io.blockdb.server.node;

import static io.blockdb.testing.Await.await;
import static java.nio.charset.StandardCharsets.UTF_8;
import static org.junit.jupiter.api.Assertions.assertArrayEquals;
import static org.junit.jupiter.api.Assertions.assertDoesNotThrow;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertInstanceOf;
import static org.junit.jupiter.api.Assertions.assertNotNull;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.blockdb.base.TableName;
import io.blockdb.db.BlockDb;
import io.blockdb.db.Commit;
import io.blockdb.db.DatabaseInUseException;
import io.blockdb.db.DutyStatus;
import io.blockdb.db.OpeningCancelledException;
import io.blockdb.db.Operation.CreateTable;
import io.blockdb.db.Options;
import io.blockdb.db.OutcomeUnknownException;
import io.blockdb.db.ReadOnlyException;
import io.blockdb.db.TablePolicy;
import io.blockdb.db.WriteBatch;
import io.blockdb.db.format.DataDirectory;
import io.blockdb.ledger.DiskFullException;
import io.blockdb.server.node.FaultyDisk.Operation;
import io.blockdb.server.node.NodeStatus.State;
import io.blockdb.service.WriteResult;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Objects;
import java.util.concurrent.CompletionException;
import java.util.concurrent.locks.LockSupport;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/** A database that fails, fills up and comes back while it is served. */
@Timeout(120)
class EmbeddedNodeTest {
    private static final long PATIENCE_NANOS = 60_000_000_000L;

    @TempDir
    private Path temp;

    private final FaultyDisk disk = new FaultyDisk();
    private EmbeddedNode node;

    @AfterEach
    void close() throws IOException {
        disk.goOn();
        disk.heal();
        if (node != null) {
            node.close();
        }
    }

    private Path directory() {
        return temp.resolve("db");
    }

    private Options options() {
        return Options.defaults().withEnvironment(disk.environment()).withCheckpointAtClose(false);
    }

    private void open() throws IOException {
        node = EmbeddedNodes.open(directory(), options(), "n", "localhost:1");
    }

    private static byte[] bytes(String text) {
        return text.getBytes(UTF_8);
    }

    private Commit put(String key) throws IOException {
        try {
            return node.store()
                    .write(new WriteBatch().put(bytes(key), bytes("value of " + key)), Runnable::run)
                    .thenApply(WriteResult::commit)
                    .join();
        } catch (CompletionException e) {
            if (e.getCause() instanceof IOException cause) {
                throw cause;
            }
            throw e;
        }
    }

    private void assertThere(String key) {
        assertArrayEquals(bytes("value of " + key), read(key));
    }

    /** Asks again where the database is just being opened again, as readers have to. */
    private byte[] read(String key) {
        long begin = System.nanoTime();
        for (; ; ) {
            try {
                return node.database().get(bytes(key));
            } catch (IOException | IllegalStateException closing) {
                assertTrue(System.nanoTime() - begin < PATIENCE_NANOS, closing::toString);
                LockSupport.parkNanos(1_000_000);
            }
        }
    }

    /** What a write is refused with while the database can be read. */
    private IOException refusal(String key) {
        long begin = System.nanoTime();
        for (; ; ) {
            IOException refused = assertThrows(IOException.class, () -> put(key));
            if (!(refused instanceof UnavailableException)) {
                return refused;
            }
            assertTrue(System.nanoTime() - begin < PATIENCE_NANOS, refused::toString);
            LockSupport.parkNanos(1_000_000);
        }
    }

    private void awaitState(State state) {
        await(state.name(), Duration.ofMinutes(1), node::status, status -> status.state() == state);
    }

    @Test
    void closingEndsAnIndexRebuild() throws Exception {
        open();
        put("a");
        node.close();
        try (Stream<Path> index = Files.list(directory().resolve("index"))) {
            for (Path file : index.toList()) {
                Files.delete(file);
            }
        }
        disk.stall();
        node = EmbeddedNode.start(directory(), options(), "n", "localhost:1", 0, true);

        Thread closer = new Thread(() -> assertDoesNotThrow(node::close));
        closer.start();
        awaitState(State.STOPPED);
        disk.goOn();

        assertThrows(OpeningCancelledException.class, node::awaitOpen);
        closer.join();
        open();
        assertThere("a");
    }

    @Test
    void opensAgainAfterASyncThatFailed() throws IOException {
        open();
        put("a");
        String ledger = node.ledgerId();
        assertEquals(32, ledger.length());
        disk.failWhen((operation, file) -> operation == Operation.SYNC);
        assertThrows(OutcomeUnknownException.class, () -> put("b"));
        assertEquals(State.READ_ONLY, node.status().state());
        assertTrue(node.status().cause().contains("injected"), node.status()::cause);
        assertThrows(ReadOnlyException.class, () -> put("c"));
        assertThere("a");
        disk.heal();
        awaitState(State.SERVING);
        assertEquals("", node.status().cause());
        assertEquals(ledger, node.ledgerId());
        assertThere("a");
        put("b");
        put("c");
        assertThere("c");
    }

    @Test
    @Tag("gate")
    void opensAgainAfterAWriteThatFailedHoweverOften() throws IOException {
        open();
        for (int i = 0; i < 3; i++) {
            put("a" + i);
            // Once: what opens it again may write before this goes on.
            disk.failOnce((operation, file) -> operation == Operation.WRITE && file.endsWith(".seg"));
            String key = "b" + i;
            assertThrows(OutcomeUnknownException.class, () -> put(key));
            awaitState(State.SERVING);
            put(key);
        }
        for (int i = 0; i < 3; i++) {
            assertThere("a" + i);
            assertThere("b" + i);
        }
        assertEquals(7, node.openings());
    }

    @Test
    void continuesAfterAFailedFlushWithoutReopening() throws IOException {
        node = EmbeddedNodes.open(
                directory(), options().withMemtableSizeLimit(4 << 10).withMemtablesMax(1), "n", "localhost:1");
        long opened = node.openings();
        put("k0");
        disk.failWhen((operation, file) -> file.endsWith(".sst"));
        ReadOnlyException refused = assertThrows(ReadOnlyException.class, () -> {
            for (int i = 1; i < 1000; i++) {
                put("k" + i);
            }
        });
        assertTrue(refused.getMessage().contains("injected"), refused::getMessage);
        assertEquals(State.SERVING, node.status().state());
        assertTrue(dutyProblems().contains("flushing the index keeps failing"));
        assertThere("k0");
        disk.heal();
        awaitDuties();
        put("z");
        assertThere("k0");
        assertEquals(opened, node.openings());
    }

    @Test
    @Tag("gate")
    void provesAgainAfterAFailedWriteOfTheLedgerTree() throws IOException {
        node = EmbeddedNodes.open(directory(), options().withMemtableSizeLimit(64 << 10), "n", "localhost:1");
        long opened = node.openings();
        disk.failWhen((operation, file) -> file.contains("height-"));
        int written = 0;
        while (!dutyProblems().contains("ledger tree")) {
            assertTrue(written < 20_000, "the tree is never written");
            put("k" + written++);
        }
        assertEquals(State.SERVING, node.status().state());
        assertThrows(IOException.class, () -> node.database().receipt(bytes("k0")));
        disk.heal();
        awaitDuties();
        assertNotNull(node.database().receipt(bytes("k0")));
        assertEquals(opened, node.openings());
    }

    private String dutyProblems() throws IOException {
        return node.database().duties().stream()
                .map(DutyStatus::problem)
                .filter(Objects::nonNull)
                .collect(Collectors.joining("; "));
    }

    private void awaitDuties() {
        await("duties without problems", Duration.ofMinutes(1), this::dutyProblems, String::isEmpty);
    }

    @Test
    @Tag("gate")
    void readsContinueUntilTheDiskAcceptsWrites() throws IOException {
        open();
        put("a");
        long opened = node.openings();
        disk.failWhen((operation, file) -> operation == Operation.SYNC);
        assertThrows(OutcomeUnknownException.class, () -> put("b"));
        awaitText("until it can be reopened");
        for (int i = 0; i < 100; i++) {
            assertThere("a");
        }
        assertEquals(opened, node.openings());
        disk.heal();
        awaitState(State.SERVING);
    }

    @Test
    @Tag("gate")
    void unwritableDatabaseIsServedForReading() throws IOException {
        open();
        put("a");
        disk.failWhen(
                (operation, file) -> (operation == Operation.SYNC && file.endsWith(".seg")) || file.endsWith("OWNER"));
        assertThrows(OutcomeUnknownException.class, () -> put("b"));
        awaitText("cannot be opened for writing");
        assertThere("a");
        assertInstanceOf(ReadOnlyException.class, refusal("c"));
        awaitState(State.READ_ONLY);
        disk.heal();
        awaitState(State.SERVING);
        put("c");
    }

    @Test
    @Tag("gate")
    void aRestoreToThePastStaysOpenUntilItsMarkIsDeleted() throws IOException {
        open();
        put("a");
        node.close();
        DataDirectory.markAsPast(disk, directory());
        Path mark = DataDirectory.pastMarkIn(directory());

        open();
        BlockDb served = node.database();
        int checks = disk.existenceChecks(mark);
        await("two more attempts to open it for writing", () -> disk.existenceChecks(mark) >= checks + 2);
        assertEquals(1, node.openings());
        assertArrayEquals(bytes("value of a"), served.get(bytes("a")));
        String refusal = assertThrows(ReadOnlyException.class, () -> put("b")).getMessage();
        assertTrue(refusal.contains("would fork the ledger"), refusal);

        Files.delete(mark);
        awaitState(State.SERVING);
        put("b");
    }

    @Test
    @Tag("gate")
    void aDirectoryThatWasExchangedIsNotOpenedAgain() throws IOException {
        BlockDb.open(temp.resolve("other"), Options.defaults()).close();
        node = EmbeddedNodes.open(directory(), Options.defaults(), "n", "localhost:1");
        put("a");
        Files.move(directory(), temp.resolve("moved"));
        Files.move(temp.resolve("other"), directory());
        awaitState(State.STOPPED);
        String refusal =
                assertThrows(UnavailableException.class, node::database).getMessage();
        assertTrue(refusal.contains("has stopped writing to " + directory()), refusal);
    }

    @Test
    @Tag("gate")
    void aDatabaseThatHasVanishedDoesNotBecomeAnEmptyOne() throws IOException {
        open();
        put("a");
        disk.failWhen((operation, file) -> operation == Operation.SYNC);
        assertThrows(OutcomeUnknownException.class, () -> put("b"));
        Files.move(directory(), temp.resolve("moved"));
        Files.createDirectory(directory());
        disk.heal();
        awaitText("No database at");
    }

    private void awaitText(String text) {
        await(
                text,
                Duration.ofMinutes(1),
                node::status,
                status -> status.cause().contains(text));
    }

    @Test
    void aDamagedLedgerIsServedForReadingAndStaysSo() throws IOException {
        try (BlockDb db = BlockDb.open(directory(), options())) {
            for (int i = 0; i < 20; i++) {
                db.put(bytes("k" + i), bytes("value of k" + i));
            }
        }
        Path segment = directory().resolve("ledger/0000000001.seg");
        byte[] content = Files.readAllBytes(segment);
        content[content.length / 2] ^= 1;
        Files.write(segment, content);
        Files.deleteIfExists(directory().resolve("index/MANIFEST"));
        open();
        assertEquals(State.READ_ONLY, node.status().state());
        assertTrue(node.status().cause().contains("0000000001.seg"), node.status()::cause);
        assertThere("k0");
        assertThrows(ReadOnlyException.class, () -> put("z"));
        assertEquals(1, node.openings());
    }

    @Test
    void nothingIsServedWhileTheDatabaseIsBeingOpened() throws IOException {
        open();
        put("a");
        node.close();
        disk.stall();
        node = EmbeddedNode.start(directory(), options(), "n", "localhost:1", 0, true);
        assertEquals(State.STARTING, node.status().state());
        assertEquals("the database is being opened", node.status().cause());
        UnavailableException not = assertThrows(UnavailableException.class, () -> node.database());
        assertEquals("the database is being opened", not.getMessage());
        assertThrows(UnavailableException.class, () -> put("b"));
        assertEquals(0, node.cluster().members().get(0).matchHeight());
        disk.goOn();
        node.awaitOpen();
        assertEquals(State.SERVING, node.status().state());
        assertThere("a");
        assertEquals(1, node.cluster().members().get(0).matchHeight());
    }

    @Test
    void permanentErrorsAreReportedAtOnce() throws IOException {
        open();
        assertThrows(
                DatabaseInUseException.class,
                () -> EmbeddedNodes.open(directory(), Options.defaults(), "n", "localhost:1"));
        Path file = temp.resolve("file");
        Files.writeString(file, "no database");
        assertInstanceOf(
                io.blockdb.db.NotADatabaseException.class,
                assertThrows(
                        IOException.class, () -> EmbeddedNodes.open(file, Options.defaults(), "n", "localhost:1")));
    }

    @Test
    void belowTheWatermarkOnlyReadsAreServed() throws IOException {
        node = EmbeddedNode.start(directory(), options(), "n", "localhost:1", 100 << 20, true);
        node.awaitOpen();
        put("a");
        disk.setUsable(99 << 20);
        awaitState(State.DISK_FULL);
        DiskFullException full = assertThrows(DiskFullException.class, () -> put("b"));
        assertTrue(
                String.valueOf(full.getMessage()).contains("writes are refused below 104,857,600"), full::getMessage);
        assertThrows(
                DiskFullException.class,
                () -> node.store().define(new CreateTable(TableName.of("t"), TablePolicy.VERSIONED, false), ""));
        assertTrue(node.status().readable());
        assertThere("a");
        disk.setUsable(101 << 20);
        awaitState(State.SERVING);
        put("b");
        assertEquals(1, node.openings());
    }

    @Test
    void theEnginesReserveIsNeverTouched() throws IOException {
        open();
        put("a");
        disk.setUsable(Options.defaults().diskReserve());
        awaitState(State.DISK_FULL);
        CompletionException refused = assertThrows(CompletionException.class, () -> {
            for (int i = 0; i < 20; i++) {
                node.store()
                        .write(new WriteBatch().put(bytes("k" + i), new byte[1 << 20]), Runnable::run)
                        .join();
            }
        });
        assertInstanceOf(DiskFullException.class, refused.getCause());
        disk.setUsable(-1);
        awaitState(State.SERVING);
        put("b");
    }

    @Test
    void stoppedServerServesNothing() throws IOException {
        open();
        node.close();
        assertEquals(State.STOPPED, node.status().state());
        assertThrows(UnavailableException.class, () -> node.database());
        node.close();
    }
}
