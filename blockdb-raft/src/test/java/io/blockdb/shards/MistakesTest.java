package io.blockdb.shards;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertNull;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.blockdb.db.ConflictException;
import io.blockdb.db.KeyRange;
import io.blockdb.db.LockedException;
import io.blockdb.db.OpenPart;
import io.blockdb.db.Operation;
import io.blockdb.db.OutcomeUnknownException;
import io.blockdb.db.ReadOnlyException;
import io.blockdb.db.RefusedException;
import io.blockdb.db.RefusedException.Reason;
import java.io.IOException;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Set;
import java.util.concurrent.Callable;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicInteger;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;

/** Mistakes that other databases have made with two-phase commit, and a fault at every step of it. */
final class MistakesTest extends WithThreeShards {
    private static final List<String> STEPS = List.of("prepare 1", "prepare 2", "decide 0", "end 1", "end 2");

    enum Fault {
        REQUEST_LOST,
        REPLY_LOST,
        SENT_TWICE,
        COORDINATOR_DIES_BEFORE,
        COORDINATOR_DIES_AFTER,
        ALL_RESTART,
        RECOVERY_COMES_FIRST
    }

    @ParameterizedTest
    @EnumSource(Fault.class)
    @Tag("gate")
    void aFaultAtAnyStepLeavesAllOrNothingAsTheClientWasTold(Fault fault) throws Exception {
        for (String step : STEPS) {
            String[] keys = {"0" + step, "1" + step, "2" + step};
            List<Callable<Object>> sent = new ArrayList<>();
            Set<String> allowed;
            try {
                shards.over(faulty(fault, step, sent)).commit(step.replace(' ', '-'), 1, shards.puts("x", keys));
                allowed = Set.of("x x x");
            } catch (OutcomeUnknownException e) {
                allowed = Set.of("x x x", "- - -");
            } catch (ReadOnlyException | RefusedException e) {
                assertFalse(fault == Fault.SENT_TWICE || fault == Fault.ALL_RESTART, e::toString);
                allowed = Set.of("- - -");
            }
            deliverAgain(sent);
            shards.recover();
            assertTrue(allowed.contains(shards.stored(keys)), step + ": " + shards.stored(keys));
            assertTrue(shards.ledger(1).history(TABLE, shards.key(keys[1])).size() <= 1, step);
        }
    }

    private ThreeShards.Network faulty(Fault fault, String step, List<Callable<Object>> sent) {
        AtomicBoolean dead = new AtomicBoolean();
        return (call, delivery) -> {
            boolean now = call.equals(step);
            if (dead.get() || (now && fault == Fault.COORDINATOR_DIES_BEFORE)) {
                dead.set(true);
                throw new OutcomeUnknownException("no answer", null);
            }
            sent.add(delivery);
            if (!now) {
                return delivery.call();
            }
            switch (fault) {
                case ALL_RESTART -> shards.restart();
                case RECOVERY_COMES_FIRST -> shards.recover();
                case SENT_TWICE -> delivery.call();
                default -> {
                    if (fault != Fault.REQUEST_LOST) {
                        delivery.call();
                    }
                    dead.set(fault == Fault.COORDINATOR_DIES_AFTER);
                    throw new OutcomeUnknownException("no answer", null);
                }
            }
            return delivery.call();
        };
    }

    /** Whatever was sent may arrive much later. */
    private static void deliverAgain(List<Callable<Object>> sent) throws Exception {
        for (Callable<Object> delivery : sent) {
            try {
                delivery.call();
            } catch (RefusedException e) {
                assertEquals(Reason.TRANSACTION_ENDED, e.reason());
            }
        }
    }

    @Test
    void aReadOfAnUndecidedTransactionDoesNotAbortIt() throws IOException {
        shards.over((call, delivery) -> {
                    if (call.equals("decide 0")) {
                        assertEquals("-", shards.read(null, "1a"));
                        assertNull(shards.coordinator.decision("t"));
                    }
                    return delivery.call();
                })
                .commit("t", 1, shards.puts("x", "0a", "1a"));
        assertEquals("x x", shards.stored("0a", "1a"));
    }

    @Test
    void aLatePrepareDoesNotLockAgain() throws IOException {
        PartitionedBatch partitioned = shards.puts("x", "0a", "1a");
        shards.prepare("t", 1, partitioned);
        shards.recover();
        refused(
                Reason.TRANSACTION_ENDED,
                () -> shards.shard(1)
                        .prepare(partitioned.readWriteSet(1), new Operation.Prepare("t", shards.layout.ledger(0), 1)));
        assertEquals(List.of(), shards.openParts());
    }

    @Test
    void repeatedStepsAddNothing() throws Exception {
        List<Callable<Object>> sent = new ArrayList<>();
        shards.over(faulty(Fault.SENT_TWICE, "prepare 1", sent)).write(shards.puts("x", "0a", "1a"));
        shards.coordinator.write(shards.puts("y", "0a", "1a"));
        long entries = shards.entries();
        deliverAgain(sent);
        assertEquals(entries, shards.entries());
        assertEquals("y y", shards.stored("0a", "1a"));
    }

    @Test
    void anUnknownOutcomeIsNotReportedAsAFailure() throws IOException {
        TwoPhaseCoordinator cutOff = shards.over(faulty(Fault.COORDINATOR_DIES_AFTER, "decide 2", new ArrayList<>()));
        assertThrows(OutcomeUnknownException.class, () -> cutOff.commit("t", 1, shards.puts("x", "2a", "1a")));
        assertTrue(
                shards.coordinator.settle("t", "its server is gone").outcome().committed());
        assertEquals("x x", shards.read(null, "1a", "2a"));
    }

    @Test
    void anotherAttemptChecksItsConditionsAgain() throws IOException {
        shards.prepare("older", 1, shards.puts("held", "0b", "1a"));
        PartitionedBatch partitioned = PartitionedBatch.of(
                shards.layout, shards.batch(TABLE, "mine", "0a", "1a").expectAbsent(TABLE, shards.key("1a")));
        TwoPhaseCoordinator coordinator = shards.over((call, delivery) -> {
            try {
                return delivery.call();
            } catch (LockedException e) {
                shards.recover();
                shards.coordinator.write(shards.puts("theirs", "1a"));
                throw e;
            }
        });
        assertThrows(ConflictException.class, () -> coordinator.write(partitioned));
        assertEquals("- theirs", shards.stored("0a", "1a"));
    }

    @Test
    void anAbortRecordedAtTheHomeRejectsALateCommit() throws IOException {
        TwoPhaseCoordinator slow = shards.over((call, delivery) -> {
            if (call.equals("decide 2")) {
                assertFalse(shards.coordinator
                        .settle("t", "its server is slow")
                        .outcome()
                        .committed());
            }
            return delivery.call();
        });
        refused(Reason.TRANSACTION_ENDED, () -> slow.commit("t", 1, shards.puts("x", "2a", "0a")));
        assertEquals("- -", shards.read(null, "0a", "2a"));
    }

    @Test
    void locksOutliveTheLeader() throws IOException {
        shards.prepare("first", 1, shards.puts("x", "0a", "1a"));
        shards.coordinator.write(shards.puts("x", "0b", "1b"));
        shards.prepare("last", 1, shards.puts("x", "0c", "1c"));
        shards.coordinator.write(shards.puts("x", "0d", "1d"));
        shards.restart();
        assertEquals(
                List.of("first", "last"),
                shards.openParts().stream().map(OpenPart::transaction).toList());
        refused(Reason.LOCKED, () -> shards.ledger(1).write(shards.batch(TABLE, "y", "1a")));
    }

    @Test
    void aPreparedPartMovesWithItsShard() throws IOException {
        shards.decide("t", shards.puts("x", "0a", "1a"));
        shards.move(0);
        shards.move(1);
        refused(Reason.LOCKED, () -> shards.ledger(1).write(shards.batch(TABLE, "y", "1a")));
        shards.recover();
        assertEquals("x x", shards.stored("0a", "1a"));
    }

    @Test
    @Tag("gate")
    void aCrossShardSnapshotIsAtomicDespiteCommitsBetweenItsCalls() throws IOException {
        AtomicInteger number = new AtomicInteger();
        for (String[] keys : List.of(new String[] {"0a", "1a", "2a"}, new String[] {"2a", "1a", "0a"})) {
            int before = number.get();
            ShardRouter busy = shards.router((call, delivery) -> {
                shards.coordinator.write(shards.puts("" + number.incrementAndGet(), keys));
                return delivery.call();
            });
            // Shard 0 gives its last answer after the fourth of them.
            assertEquals(
                    String.join(" ", Collections.nCopies(3, "" + (before + 4))),
                    shards.read(new CrossShardReads(busy, shards.coordinator).cut(), keys));
        }
    }

    @Test
    @Tag("gate")
    void aLockThatHasTimedOutProtectsNothing() throws IOException {
        ShardRouter robbed = shards.router((call, delivery) -> {
            if (call.equals("stamp 1")) {
                shards.recover();
                shards.coordinator.write(shards.puts("x", "0a", "1a"));
            }
            return delivery.call();
        });
        refused(
                Reason.LOCKED,
                () -> new CrossShardReads(robbed, shards.coordinator)
                        .cutOf(TABLE, List.of(shards.key("0a"), shards.key("1a"))));
    }

    @Test
    void twoTransactionsCannotEachWriteWhatTheOtherHasRead() throws IOException {
        ShardTransaction one = shards.begin("one");
        ShardTransaction other = shards.begin("other");
        ShardTransaction reader = shards.begin("reader");
        assertNull(one.find(TABLE, shards.key("1a")));
        assertNull(other.scan(TABLE, KeyRange.prefix(bytes("2"))).next());
        assertNull(reader.find(TABLE, shards.key("2a")));
        one.put(TABLE, shards.key("2a"), bytes("one"), 0);
        other.put(TABLE, shards.key("1a"), bytes("other"), 0);
        one.commit();
        assertThrows(ConflictException.class, other::commit);
        assertNull(reader.find(TABLE, shards.key("0a")));
        assertThrows(ConflictException.class, reader::commit);
    }
}
