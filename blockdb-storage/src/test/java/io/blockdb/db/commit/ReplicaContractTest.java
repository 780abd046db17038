package io.blockdb.db.commit;

import static io.blockdb.db.EngineAccess.stateOf;
import static org.junit.jupiter.api.Assertions.assertArrayEquals;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertInstanceOf;
import static org.junit.jupiter.api.Assertions.assertNotNull;
import static org.junit.jupiter.api.Assertions.assertNull;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.blockdb.base.LedgerPoint;
import io.blockdb.base.Position;
import io.blockdb.db.Batch;
import io.blockdb.db.BlockDb;
import io.blockdb.db.Engine;
import io.blockdb.db.Options;
import io.blockdb.db.Proposal;
import io.blockdb.db.ReadOnlyException;
import io.blockdb.db.fixtures.Ask;
import io.blockdb.db.fixtures.EngineFixture;
import io.blockdb.db.fixtures.RandomProposals;
import io.blockdb.io.Environment;
import io.blockdb.io.FileSystem;
import io.blockdb.io.MemoryFileSystem;
import io.blockdb.io.MemoryFileSystem.Operation;
import io.blockdb.ledger.DiskFullException;
import io.blockdb.testing.Seed;
import java.io.IOException;
import java.lang.reflect.InvocationTargetException;
import java.lang.reflect.Proxy;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.EnumSet;
import java.util.List;
import java.util.Random;
import java.util.Set;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.atomic.AtomicReference;
import java.util.concurrent.locks.LockSupport;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

/** Each test checks a statement in the documentation of {@link Engine#apply}. */
@Timeout(120)
class ReplicaContractTest {
    private static final Set<Operation> READS = EnumSet.of(
            Operation.OPEN_READ,
            Operation.MAP,
            Operation.READ,
            Operation.SIZE,
            Operation.EXISTS,
            Operation.USABLE_SPACE);

    private static Proposal proposal(long number, Ask... asks) {
        List<Batch> batches = new ArrayList<>();
        for (Ask ask : asks) {
            batches.add(ask.batch());
        }
        return new Proposal(EngineFixture.position(1000 + number), EngineFixture.BEGIN + number, null, batches);
    }

    private static boolean isSegment(Path path) {
        return path.toString().endsWith(".seg");
    }

    /** Applies a proposal to both engines, which must decide the same and append the same block. */
    private static void applySame(Engine first, Engine second, Proposal proposal) throws IOException {
        assertEquals(RandomProposals.outcomes(first.apply(proposal)), RandomProposals.outcomes(second.apply(proposal)));
        assertEquals(first.head().lastHash(), second.head().lastHash());
    }

    /** Applies a proposal, which must throw, change nothing, and leave the engine usable. */
    private static <T extends IOException> T failsUnchanged(Engine engine, Class<T> expected, Proposal proposal) {
        LedgerPoint head = engine.head();
        Position position = engine.appliedPosition();
        T thrown = assertThrows(expected, () -> engine.apply(proposal));
        assertNull(engine.writeFailure());
        assertFalse(engine.hasFailed());
        assertEquals(head, engine.head());
        assertEquals(position, engine.appliedPosition());
        assertThrows(IllegalArgumentException.class, () -> engine.publish(proposal.position()));
        return thrown;
    }

    private static void assertValid(BlockDb db) throws IOException {
        stateOf(db.engine()).publishAll();
        assertEquals(List.of(), db.verify((done, total, blocks) -> {}).failures());
    }

    @Test
    @Tag("gate")
    void theDecisionDependsOnTheLedgerAlone() throws IOException {
        Random random = Seed.random();
        RandomProposals proposals = new RandomProposals(random, 400);
        MemoryFileSystem files = new MemoryFileSystem();
        files.setUsableSpace(100 << 20);
        Options other = Options.defaults()
                .withEnvironment(new Environment(files, () -> 3 * EngineFixture.BEGIN, random::nextBytes))
                .withDiskReserve(1 << 20)
                .withSegmentSize(4 << 10)
                .withMemtableSizeLimit(4 << 10)
                .withMemtablesMax(1)
                .withPageCacheSize(0)
                .withOpenSstablesMax(1)
                .withOpenSegmentsMax(2)
                .withInlineValueLimit(0)
                .withBlockchainBatchSize(1);
        try (EngineFixture first = EngineFixture.unborn()) {
            for (int run = 0; run < 4; run++) {
                try (BlockDb second = BlockDb.openMember(EngineFixture.ROOT, other)) {
                    for (int i = 0; i < 100; i++) {
                        Proposal next = run == 0 && i == 0 ? proposals.founding() : proposals.next();
                        applySame(first.engine, second.engine(), next);
                    }
                    stateOf(second.engine()).publishAll();
                }
            }
            assertValid(first.db);
        }
    }

    @Test
    void aFullDiskChangesNothing() throws IOException {
        try (EngineFixture replica = EngineFixture.founded();
                EngineFixture other = EngineFixture.founded()) {
            applySame(replica.engine, other.engine, proposal(1, new Ask().put("default", "k", "v")));
            stateOf(replica.engine).publishAll();
            replica.files.setUsableSpace(100);
            Proposal next = proposal(2, new Ask().put("default", "l", "x".repeat(1000)));
            failsUnchanged(replica.engine, DiskFullException.class, next);
            failsUnchanged(replica.engine, DiskFullException.class, next);
            assertEquals(0, replica.engine.writableBytes());
            assertArrayEquals(Ask.bytes("v"), replica.db.get(Ask.bytes("k")));

            replica.files.setUsableSpace(1 << 30);
            applySame(replica.engine, other.engine, next);
            assertValid(replica.db);
        }
    }

    @Test
    void failedReadChangesNothing() throws IOException {
        try (EngineFixture replica = EngineFixture.founded();
                EngineFixture other = EngineFixture.founded()) {
            Ask small = new Ask().put("default", "small", "v");
            Ask large = new Ask().put("default", "large", "x".repeat(1000));
            applySame(replica.engine, other.engine, proposal(1, small));
            applySame(replica.engine, other.engine, proposal(2, large));
            // The first batch is decided without the ledger, but its answer names the block that it is in.
            Proposal repeatsSmall = proposal(3, small, new Ask().put("default", "new", "v"));
            Proposal repeatsLarge = proposal(4, large);
            applyWithFailingReads(replica, other, repeatsSmall);
            applyWithFailingReads(replica, other, repeatsLarge);
            assertValid(replica.db);
        }
    }

    /** Fails the first read of the ledger, then the second one, and so on, until there is no further read. */
    private static void applyWithFailingReads(EngineFixture replica, EngineFixture other, Proposal proposal)
            throws IOException {
        for (int failures = 0; ; failures++) {
            AtomicInteger left = new AtomicInteger(failures);
            AtomicInteger failed = new AtomicInteger();
            replica.files.failWhen((operation, path, number) -> READS.contains(operation)
                    && path.startsWith(EngineFixture.ROOT.resolve("ledger"))
                    && left.getAndDecrement() == 0
                    && failed.incrementAndGet() == 1);
            LedgerPoint head = replica.engine.head();
            Position position = replica.engine.appliedPosition();
            try {
                applySame(replica.engine, other.engine, proposal);
                assertTrue(failures > 0, "the proposal needs no read");
                return;
            } catch (IOException e) {
                assertEquals(1, failed.get(), e::toString);
                assertNull(replica.engine.writeFailure(), e::toString);
                assertEquals(head, replica.engine.head());
                assertEquals(position, replica.engine.appliedPosition());
                assertThrows(IllegalArgumentException.class, () -> replica.engine.publish(proposal.position()));
            } finally {
                replica.files.clearFaults();
            }
        }
    }

    @Test
    void failureToCreateASegmentChangesNothing() throws IOException {
        try (EngineFixture replica = EngineFixture.founded();
                EngineFixture other = EngineFixture.founded()) {
            replica.files.failWhen((operation, path, number) -> operation == Operation.CREATE && isSegment(path));
            int number = applyUntilReadOnly(replica, other, "x".repeat(20_000), "");
            replica.files.clearFaults();
            applySame(replica.engine, other.engine, numbered(number, "x".repeat(20_000), ""));
            assertValid(replica.db);
        }
    }

    @Test
    void anIndexThatCannotBeFlushedChangesNothing() throws IOException {
        try (EngineFixture replica = EngineFixture.founded();
                EngineFixture other = EngineFixture.founded()) {
            replica.files.failWhen((operation, path, number) ->
                    operation == Operation.CREATE && path.toString().endsWith(".sst"));
            String longKey = "k".repeat(10_000);
            int number = applyUntilReadOnly(replica, other, "v", longKey);
            replica.files.clearFaults();
            applySame(replica.engine, other.engine, numbered(number, "v", longKey));
            assertValid(replica.db);
        }
    }

    private static Proposal numbered(int number, String value, String keyPrefix) {
        return proposal(number, new Ask().put("default", keyPrefix + number, value));
    }

    /** Applies proposals until one throws, and returns its number. */
    private static int applyUntilReadOnly(EngineFixture replica, EngineFixture other, String value, String keyPrefix)
            throws IOException {
        for (int number = 0; number < 1000; number++) {
            Proposal next = numbered(number, value, keyPrefix);
            LedgerPoint head = replica.engine.head();
            try {
                applySame(replica.engine, other.engine, next);
            } catch (ReadOnlyException e) {
                assertEquals(head, replica.engine.head());
                failsUnchanged(replica.engine, ReadOnlyException.class, next);
                return number;
            }
        }
        throw new AssertionError("no proposal failed");
    }

    @Test
    void failedWriteStopsWritesUntilTheNextOpen() throws IOException {
        try (EngineFixture replica = EngineFixture.founded();
                EngineFixture other = EngineFixture.founded()) {
            applySame(replica.engine, other.engine, proposal(1, new Ask().put("default", "k", "v")));
            stateOf(replica.engine).publishAll();
            replica.engine.sync();
            Proposal fails = proposal(2, new Ask().put("default", "l", "x".repeat(1000)));
            replica.files.failWhen((operation, path, number) -> operation == Operation.WRITE && isSegment(path));
            assertThrows(IOException.class, () -> replica.engine.apply(fails));
            replica.files.clearFaults();
            assertTrue(replica.engine.hasFailed());
            assertNotNull(replica.engine.writeFailure());
            assertThrows(ReadOnlyException.class, () -> replica.engine.apply(fails));
            assertArrayEquals(Ask.bytes("v"), replica.db.get(Ask.bytes("k")));
            replica.shut();

            try (EngineFixture reopened = EngineFixture.reopened(replica.files)) {
                other.engine.apply(fails);
                if (!reopened.engine.appliedPosition().equals(fails.position())) {
                    reopened.engine.apply(fails);
                }
                assertEquals(
                        other.engine.head().lastHash(), reopened.engine.head().lastHash());
                assertValid(reopened.db);
            }
        }
    }

    @Test
    void onlyAFullSegmentIsSynced() throws IOException {
        try (EngineFixture replica = EngineFixture.founded()) {
            AtomicInteger syncs = new AtomicInteger();
            replica.files.failWhen((operation, path, number) -> {
                if (operation == Operation.SYNC && isSegment(path)) {
                    syncs.incrementAndGet();
                }
                return false;
            });
            long segments = replica.db.stats().ledgerSegments();
            for (int i = 0; replica.db.stats().ledgerSegments() == segments; i++) {
                assertEquals(0, syncs.get());
                replica.engine.apply(numbered(i, "x".repeat(10_000), ""));
            }
            assertTrue(syncs.get() > 0);
        }
    }

    /** An engine whose SSTables cannot be created until the test allows it, and a thread that applies proposals to it. */
    private static final class SlowIndex implements AutoCloseable {
        static final int PROPOSALS = 100;

        final CountDownLatch allowed = new CountDownLatch(1);
        final AtomicReference<Throwable> failure = new AtomicReference<>();
        final AtomicInteger applied = new AtomicInteger();
        final BlockDb db;
        final Thread replica = new Thread(this::applyAll, "replica");
        private volatile boolean interrupted;

        SlowIndex() throws IOException {
            MemoryFileSystem files = new MemoryFileSystem();
            Options options = EngineFixture.options(files);
            db = BlockDb.openMember(
                    EngineFixture.ROOT,
                    options.withEnvironment(new Environment(
                                    waiting(files),
                                    options.environment().clock(),
                                    options.environment().randomness()))
                            .withMemtableSizeLimit(32 << 10)
                            .withMemtablesMax(1));
            db.engine()
                    .apply(new Proposal(
                            EngineFixture.position(1),
                            EngineFixture.BEGIN,
                            EngineFixture.ID,
                            List.of(EngineFixture.founding().batch())));
            stateOf(db.engine()).publishAll();
        }

        private FileSystem waiting(MemoryFileSystem files) {
            return (FileSystem) Proxy.newProxyInstance(
                    FileSystem.class.getClassLoader(),
                    new Class<?>[] {FileSystem.class},
                    (proxy, method, arguments) -> {
                        if (method.getName().equals("create")
                                && arguments[0].toString().endsWith(".sst")) {
                            allowed.await();
                        }
                        try {
                            return method.invoke(files, arguments);
                        } catch (InvocationTargetException e) {
                            throw e.getCause();
                        }
                    });
        }

        private void applyAll() {
            try {
                for (int i = 0; i < PROPOSALS; i++) {
                    db.engine().apply(numbered(i, "v", "k".repeat(1000)));
                    applied.incrementAndGet();
                }
            } catch (IOException | RuntimeException | Error e) {
                failure.set(e);
            }
            interrupted = Thread.interrupted();
        }

        /** Starts the thread and returns when it waits for the index. */
        void startAndAwaitStall() {
            replica.start();
            while (stateOf(db.engine()).index().state().frozen().isEmpty()
                    || replica.getState() != Thread.State.WAITING) {
                assertTrue(replica.isAlive(), () -> "the replica never waited: " + failure.get());
                LockSupport.parkNanos(100_000);
            }
        }

        @Override
        public void close() throws IOException {
            allowed.countDown();
            db.close();
        }
    }

    @Test
    void waitsUntilAMemtableIsFlushed() throws Exception {
        try (SlowIndex slow = new SlowIndex()) {
            slow.startAndAwaitStall();
            int before = slow.applied.get();
            assertTrue(before > 0 && before < SlowIndex.PROPOSALS, () -> before + " were applied");
            stateOf(slow.db.engine()).publishAll();
            assertNotNull(slow.db.get(Ask.bytes("k".repeat(1000) + 0)), "readers do not wait");
            slow.replica.interrupt();
            slow.allowed.countDown();
            slow.replica.join();
            assertNull(slow.failure.get());
            assertEquals(SlowIndex.PROPOSALS, slow.applied.get());
            assertTrue(slow.interrupted, "the interrupt is lost");
        }
    }

    @Test
    void closingEndsTheWait() throws Exception {
        try (SlowIndex slow = new SlowIndex()) {
            slow.startAndAwaitStall();
            stateOf(slow.db.engine()).stop();
            slow.replica.join();
            assertInstanceOf(ReadOnlyException.class, slow.failure.get());
        }
    }
}
