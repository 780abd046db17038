package io.blockdb.db.commit;

import static io.blockdb.db.fixtures.Ask.bytes;
import static io.blockdb.testing.Await.await;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertNotNull;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.blockdb.base.TableName;
import io.blockdb.db.BlockDb;
import io.blockdb.db.Commit;
import io.blockdb.db.DutyStatus;
import io.blockdb.db.Operation;
import io.blockdb.db.Options;
import io.blockdb.db.RefusedException;
import io.blockdb.db.TablePolicy;
import io.blockdb.db.WriteBatch;
import io.blockdb.db.duty.Duty;
import io.blockdb.db.duty.WriteThrottle;
import io.blockdb.db.fixtures.Workload;
import io.blockdb.io.Environment;
import io.blockdb.io.FileSystem;
import io.blockdb.io.MemoryFileSystem;
import io.blockdb.proof.StateQuestion;
import io.blockdb.testing.Seed;
import java.io.IOException;
import java.lang.reflect.InvocationTargetException;
import java.lang.reflect.Proxy;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.FutureTask;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Which writes of a database the throttle delays, and which background work makes it do so. */
@Timeout(120)
@Tag("gate")
class ThrottledWritesTest {
    private static final TableName EVENTS = TableName.of("events");

    private final MemoryFileSystem disk = new MemoryFileSystem();
    private final CompletableFuture<Boolean> gate = new CompletableFuture<>();
    private volatile String heldThreads = "";
    private volatile boolean held;
    private int written;

    private final FileSystem files = (FileSystem) Proxy.newProxyInstance(
            FileSystem.class.getClassLoader(), new Class<?>[] {FileSystem.class}, (proxy, method, arguments) -> {
                if (method.getName().equals("create")) {
                    waitIfHeld();
                }
                try {
                    return method.invoke(disk, arguments);
                } catch (InvocationTargetException e) {
                    throw e.getCause();
                }
            });

    private final BlockDb db;
    private final WriteThrottle throttle;

    ThrottledWritesTest() throws IOException {
        db = BlockDb.open(
                Workload.ROOT,
                Options.defaults()
                        .withEnvironment(new Environment(files, Duty.MACHINE, Seed.random()::nextBytes))
                        .withWalSyncIntervalMillis(1000)
                        .withMemtableSizeLimit(256 << 10));
        db.createTable(EVENTS, TablePolicy.VERSIONED, true);
        throttle = db.engine().throttle();
    }

    @AfterEach
    void close() throws IOException {
        gate.complete(true);
        disk.clearFaults();
        db.close();
    }

    private void waitIfHeld() {
        if (Thread.currentThread().getName().matches(heldThreads)) {
            held = true;
            gate.join();
        }
    }

    private WriteBatch batch(int entries) {
        WriteBatch batch = new WriteBatch();
        for (int i = 0; i < entries; i++) {
            batch.put(EVENTS, bytes("key" + written), bytes("{\"user\":" + written++ + "}"));
        }
        return batch;
    }

    /** Returns once a write waits for the throttle, and lets it wait until the gate opens. */
    private void holdWrites() {
        heldThreads = "blockdb-throttle.*";
        throttle.setSource("test", () -> {
            waitIfHeld();
            return gate.isDone() ? 0 : 1;
        });
        await("a write is delayed", () -> {
            throttle.charge(1 << 20);
            CompletableFuture<Commit> unused = db.writeAsync(batch(1));
            return held;
        });
    }

    @Test
    void clientsWaitInOrderWhileTheDatabasesOwnWritesPass() throws Exception {
        Commit old = db.write(batch(1));
        holdWrites();
        CompletableFuture<Commit> first = db.writeAsync(batch(100));
        FutureTask<Commit> second = new FutureTask<>(() -> db.put(bytes("single"), bytes("put")));
        Thread thread = new Thread(second);
        thread.start();
        await("the put waits", () -> thread.getState() == Thread.State.WAITING);

        db.awaitErased(db.erase(EVENTS, bytes("key0"), old.sequence(), "request", ""));
        db.provedTables().set(EVENTS, true, "");
        assertNotNull(db.provedTables().prove(StateQuestion.key(EVENTS, bytes("key0")), 1));
        // This ledger is no shard. The refusal shows that the decision has come as far as the rules.
        List<Operation> decision =
                List.of(new Operation.Put(EVENTS, bytes("a"), bytes("b"), 0), new Operation.Decide("t", List.of()));
        assertThrows(RefusedException.class, () -> db.shard().write("", decision, List.of(), null));
        assertFalse(first.isDone() || second.isDone());

        gate.complete(true);
        assertTrue(first.get().sequence() < second.get().sequence());
    }

    @Test
    void aCloseCommitsTheDelayedWritesAtOnce() throws Exception {
        throttle.charge(1 << 20);
        throttle.setSource("endless", () -> {
            throttle.charge(1 << 20);
            return 1;
        });
        List<CompletableFuture<Commit>> writes = new ArrayList<>();
        for (int i = 0; i < 100; i++) {
            writes.add(db.writeAsync(batch(1)));
        }
        await("the delay is counted", () -> throttle.delayedSeconds() > 0);
        db.close();
        writes.forEach(CompletableFuture::join);
    }

    private void declare(String duty) throws IOException {
        if (duty.equals("proofs")) {
            db.provedTables().set(EVENTS, true, "");
        } else {
            db.createIndex(EVENTS, "by_user", "user", "");
        }
    }

    private static String threadsOf(String duty) {
        return "blockdb-(" + duty + "|find-part).*";
    }

    private double pressure(String duty) {
        return Objects.requireNonNull(throttle.pressures().get(duty));
    }

    private DutyStatus status(String duty) {
        return db.duties().stream()
                .filter(each -> each.name().equals(duty))
                .findAny()
                .orElseThrow();
    }

    /** A backlog that counts has a pressure after half a second. A slow machine can only make this check weaker. */
    private void assertNoPressure(String duty) throws IOException {
        db.write(batch(2000));
        long begin = System.nanoTime();
        await("a second has passed", () -> {
            long nanos = System.nanoTime() - begin;
            double pressure = pressure(duty);
            assertTrue(nanos < 100_000_000 || pressure == 0, () -> "pressure " + pressure);
            return nanos > 1_000_000_000;
        });
        assertTrue(status(duty).behind() > 0);
    }

    @ParameterizedTest
    @ValueSource(strings = {"field_indexes", "proofs"})
    void aDutyThatFallsBehindSlowsWritersUntilItHasCaughtUp(String duty) throws IOException {
        declare(duty);
        await(
                "the duty runs",
                () -> status(duty).lastSuccess() > 0 && status(duty).state() == DutyStatus.State.IDLE);
        db.indexes();
        assertEquals(0, pressure(duty));
        heldThreads = threadsOf(duty);
        db.write(batch(10_000));
        await("there is pressure", () -> pressure(duty) > 0.5);
        gate.complete(true);
        await("the pressure is gone", () -> pressure(duty) == 0);
    }

    @ParameterizedTest
    @ValueSource(strings = {"field_indexes", "proofs"})
    void aFirstBuildSlowsNobody(String duty) throws IOException {
        db.write(batch(10_000));
        heldThreads = "blockdb-(proofs|find-part).*";
        declare(duty);
        await("the build writes a file", () -> held);
        assertNoPressure(duty);
    }

    @ParameterizedTest
    @ValueSource(strings = {"field_indexes", "proofs"})
    void aFailedDutySlowsNobody(String duty) throws IOException {
        declare(duty);
        await(
                "the duty runs",
                () -> status(duty).lastSuccess() > 0 && status(duty).state() == DutyStatus.State.IDLE);
        db.indexes();
        assertEquals(0, pressure(duty));
        disk.failWhen((operation, path, number) -> operation == MemoryFileSystem.Operation.CREATE
                && Thread.currentThread().getName().matches(threadsOf(duty)));
        db.write(batch(10_000));
        await("the duty fails", () -> status(duty).error() != null);
        assertNoPressure(duty);
    }

    @Test
    void onlyLocalBackgroundTasksThrottleWrites() {
        assertEquals(
                "[compaction, field_indexes, proofs, read_back]",
                throttle.pressures().keySet().toString());
    }
}
