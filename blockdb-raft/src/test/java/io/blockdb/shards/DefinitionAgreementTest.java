package io.blockdb.shards;

import static io.blockdb.db.RetentionRule.period;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertNotNull;
import static org.junit.jupiter.api.Assertions.assertNull;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.blockdb.base.TableName;
import io.blockdb.db.Operation;
import io.blockdb.db.RefusedException.Reason;
import io.blockdb.db.TablePolicy;
import io.blockdb.db.VerifyReport;
import io.blockdb.db.format.Break;
import io.blockdb.ledger.LedgerBlock;
import io.blockdb.ledger.LedgerCursor;
import io.blockdb.raft.recovery.FoundWrites;
import io.blockdb.service.NotServedException;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.atomic.AtomicBoolean;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Shards go back to a backup while the others keep their definitions. */
@Tag("gate")
class DefinitionAgreementTest extends WithThreeShards {
    private static final TableName VISITS = TableName.of("visits");
    private static final Operation CREATE = new Operation.CreateTable(VISITS, TablePolicy.VERSIONED, true);
    private static final Operation HOLD = new Operation.PlaceHold("h", VISITS, new byte[0], "order");
    private static final Operation RELEASE = new Operation.ReleaseHold("h", "");
    private static final Operation INDEX = new Operation.CreateIndex(VISITS, "town", "town", false);
    private static final Operation[] ALL_ON = {
        CREATE,
        HOLD,
        eraseAfter("10y"),
        INDEX,
        new Operation.SetRule(VISITS, "age > 1"),
        new Operation.SetProved(VISITS, true),
        new Operation.SetImplicitTables(false)
    };
    private static final Operation[] ALL_OFF = {
        RELEASE,
        eraseAfter("off"),
        new Operation.AlterTable(VISITS, false),
        new Operation.DeleteIndex(VISITS, "town"),
        new Operation.SetRule(VISITS, ""),
        new Operation.SetProved(VISITS, false),
        new Operation.SetImplicitTables(true)
    };

    private static Operation eraseAfter(String text) {
        return Operation.SetRetention.of(VISITS, null, period(text));
    }

    private void run(Operation... commands) throws IOException {
        for (Operation command : commands) {
            shards.define(command);
        }
    }

    /** Returns the definitions as they were before the loss. */
    private String lose(int shard, Operation... commands) throws IOException {
        shards.backUp();
        run(commands);
        String newest = definitionsIn(0);
        shards.restore(shard);
        return newest;
    }

    private String definitionsIn(int shard) throws IOException {
        var now = shards.ledger(shard).snapshot();
        return List.of(
                        now.tables(),
                        now.retention(VISITS),
                        now.rules(),
                        now.isProved(VISITS),
                        now.holds().stream()
                                .map(hold -> hold.name() + hold.table() + hold.reason())
                                .toList(),
                        shards.ledger(shard).indexes().stream()
                                .map(index -> index.name() + index.fields())
                                .toList())
                .toString();
    }

    private static DefinitionAgreement afterDuty(DefinitionAgreement member) throws IOException {
        member.compareAvailable();
        member.catchUp(difference -> true, () -> {});
        return member;
    }

    private static VerifyReport verify(DefinitionAgreement member) throws IOException {
        return member.verify(new VerifyReport(0, 0, 0, 0, true, List.of(), 0, List.of()));
    }

    private void assertSettled(String expected, DefinitionAgreement member) throws IOException {
        assertNull(member.problem());
        assertNull(member.erasurePause());
        assertEquals(List.of(), verify(member).failures());
        for (int shard = 0; shard < ThreeShards.COUNT; shard++) {
            assertEquals(expected, definitionsIn(shard), "shard " + shard);
        }
    }

    private PartitionedBatch put(TableName table, String key) {
        return PartitionedBatch.of(shards.layout, shards.batch(table, "{}", key));
    }

    @ParameterizedTest
    @ValueSource(ints = {0, 1})
    void aShardGetsEveryKindThatItLacks(int lost) throws IOException {
        String newest = lose(lost, ALL_ON);
        DefinitionAgreement member = shards.member();
        assertNotNull(member.erasurePause());
        member.compareAvailable();
        assertNotNull(member.erasurePause());
        assertEquals(
                ALL_ON.length * (lost == 0 ? 2 : 1), verify(member).failures().size());
        assertSettled(newest, afterDuty(member));
    }

    @Test
    void aShardFollowsShardZeroThroughSeveralLosses() throws IOException {
        for (Operation[] commands : List.of(ALL_ON, ALL_OFF, new Operation[] {HOLD, INDEX})) {
            assertSettled(lose(1, commands), afterDuty(shards.member()));
        }
        assertSettled(
                lose(
                        1,
                        RELEASE,
                        new Operation.PlaceHold("h", TABLE, new byte[0], "another order"),
                        new Operation.DeleteIndex(VISITS, "town"),
                        new Operation.CreateIndex(VISITS, "town", "zip", false)),
                afterDuty(shards.member()));
    }

    @Test
    void shardZeroAdoptsStricterDefinitionsButLooserOnesNeedAnAdmin() throws IOException {
        run(ALL_ON);
        run(RELEASE);
        assertSettled(lose(0, HOLD, eraseAfter("20y")), afterDuty(shards.member()));

        List<Operation> looser = new ArrayList<>(List.of(ALL_OFF));
        looser.subList(1, 3).clear();
        looser.add(eraseAfter("1y"));
        String strict = definitionsIn(0);
        String newest = lose(0, looser.toArray(Operation[]::new));
        DefinitionAgreement member = afterDuty(shards.member());
        DefinitionAgreement other = afterDuty(shards.member());
        assertEquals(List.of(strict, newest), List.of(definitionsIn(0), definitionsIn(1)));
        assertEquals(
                "hold 'h' is in force in shard 0, but not in force in shard 1. To settle it in all shards, repeat the last"
                        + " 'hold place' or 'hold release'. 'blockdb-cli verify' lists 5 more",
                member.problem());
        assertThrows(NotServedException.class, () -> member.requireWritable(put(VISITS, "0a")));
        assertThrows(NotServedException.class, () -> member.requireWritable(put(TableName.of("implicit"), "0a")));
        assertThrows(NotServedException.class, () -> member.requireErasable(VISITS, 1));
        ShardTransaction transaction = shards.begin("t");
        transaction.put(VISITS, shards.key(VISITS, "0a"), bytes("{\"age\":2}"), 0);
        assertThrows(NotServedException.class, transaction::commit);
        assertTrue(member.allows(put(VISITS, "1a")) && member.allows(put(TABLE, "0a")));
        member.requireErasable(TABLE, 1);

        for (Operation command : looser) {
            member.change(List.of(command), "admin");
        }
        assertSettled(newest, member);
        other.requireWritable(put(VISITS, "0a"));
    }

    @Test
    void theFirstRequestAfterAStartSeesWhatOnlyAThirdShardHas() throws IOException {
        lose(1, CREATE);
        shards.restore(0);
        shards.member().requireWritable(put(VISITS, "1a"));
        long sequence = shards.coordinator.write(put(VISITS, "1a")).commit().sequence();
        lose(1, HOLD);
        shards.restore(0);
        shards.member().requireErasable(VISITS, 1);
        refused(Reason.RETAINED, () -> shards.ledger(1).erase(VISITS, shards.key(VISITS, "1a"), sequence, "asked", ""));
    }

    @Test
    void shardsThatWentOnWithADifferenceWaitForAnAdmin() throws IOException {
        run(CREATE, eraseAfter("1y"));
        lose(0, eraseAfter("10y"));
        run(Operation.SetRetention.of(VISITS, period("1d"), null)); // As 0.4.0 did, which compared nothing.
        String longest = definitionsIn(1);
        long entries = shards.entries();
        DefinitionAgreement member = afterDuty(shards.member());
        assertEquals(entries, shards.entries());
        assertFalse(member.allows(put(VISITS, "1a")));
        member.change(List.of(eraseAfter("10y")), "admin");
        assertSettled(longest, member);
    }

    @Test
    void aCopyThatTheLedgerRefusesWaitsForAnotherChange() throws IOException {
        run(new Operation.CreateTable(VISITS, TablePolicy.VERSIONED, false));
        Operation erasable = new Operation.AlterTable(VISITS, true);
        String newest = lose(0, erasable, eraseAfter("1y"));
        DefinitionAgreement member = afterDuty(shards.member());
        long entries = shards.entries();
        assertFalse(afterDuty(member).isSettled());
        assertEquals(entries, shards.entries());
        member.change(List.of(erasable), "admin");
        assertSettled(newest, afterDuty(member));
    }

    @Test
    void aTableThatBecameWriteOnceInOneShardGetsAllElse() throws IOException {
        lose(1, CREATE, HOLD);
        shards.coordinator.write(put(VISITS, "1a")); // As 0.4.0 did.
        DefinitionAgreement member = afterDuty(shards.member());
        assertTrue(member.isSettled());
        assertEquals(1, shards.ledger(1).retention().holds().size());
        for (DefinitionAgreement each : List.of(member, afterDuty(shards.member()))) {
            assertTrue(each.warning().contains("but write-once and erasable in shard 1"), each::warning);
        }
        assertTrue(verify(member).notes().get(0).contains("but write-once and erasable in shard 1"));
    }

    @Test
    void aChangeThatIsBeingCommittedIsNoDifference() throws IOException {
        run(CREATE);
        new SchemaChanges(shards.router, shards.over(ThreeShards.deadFrom("end")), shards.reads)
                .change(List.of(HOLD), "");
        // The first change makes the replica of shard 0 lag. The second comes between the reads of two shards.
        List<String> calls = new ArrayList<>();
        DefinitionAgreement member = shards.member((call, delivery) -> {
            if (call.equals("list 1") && !calls.contains(call)) {
                run(new Operation.AlterTable(VISITS, false));
            } else if (call.equals("find 2") && !calls.contains(call)) {
                run(new Operation.AlterTable(VISITS, true));
            }
            calls.add(call);
            return delivery.call();
        });
        member.compareAvailable();
        assertTrue(calls.contains("find 2") && member.isSettled(), member::problem);

        calls.clear();
        afterDuty(member).requireWritable(put(VISITS, "1a"));
        member.requireErasable(VISITS, 1);
        assertEquals(List.of(), calls);
    }

    @Test
    void aDelayedCopyOfAHoldReleaseDoesNotUndoANewerHold() throws IOException {
        run(CREATE, HOLD);
        String held = definitionsIn(0);
        lose(1, RELEASE);
        AtomicBoolean pending = new AtomicBoolean(true);
        assertSettled(held, afterDuty(shards.member((call, delivery) -> {
            if (call.startsWith("prepare") && pending.getAndSet(false)) {
                shards.member().change(List.of(HOLD), "admin");
            }
            return delivery.call();
        })));
    }

    @ParameterizedTest
    @ValueSource(strings = {"prepare 2", "decide", "end"})
    void anotherMemberFinishesAnInterruptedCopy(String call) throws IOException {
        String newest = lose(0, CREATE, HOLD);
        assertThrows(IOException.class, () -> afterDuty(shards.member(ThreeShards.deadFrom(call))));
        shards.recover();
        assertSettled(newest, afterDuty(shards.member()));
    }

    @Test
    void copyingDefinitionsBetweenShardsDoesNotCountAsAClientWrite() throws IOException {
        lose(1, CREATE, HOLD);
        List<Long> heights = shards.reads.cut().heights();
        assertTrue(afterDuty(shards.member()).isSettled());
        for (int shard = 0; shard < ThreeShards.COUNT; shard++) {
            try (LedgerCursor blocks = shards.ledger(shard).engine().blocksFrom(heights.get(shard) + 1)) {
                for (LedgerBlock block; (block = blocks.next()) != null; ) {
                    assertFalse(FoundWrites.areIn(block));
                }
            }
        }
    }

    @Test
    void membersOfAnOlderReleaseGetWhatTheyLackAndLoseNoHold() throws IOException {
        run(CREATE, HOLD);
        String newest = lose(1, RELEASE, INDEX);
        DefinitionAgreement member = afterDuty(shards.member((call, delivery) -> {
            if (call.startsWith("transactionOf")) {
                throw new NotServedException("the member does not serve Source." + call.replace(" ", " of shard "));
            }
            return delivery.call();
        }));
        assertEquals(1, shards.ledger(1).indexes().size());
        assertEquals(1, shards.ledger(1).retention().holds().size());
        member.change(List.of(RELEASE), "admin");
        assertSettled(newest, member);
    }

    @Test
    void aReplicaThatDoesNotAnswerIsNotTakenForAnOlderRelease() throws IOException {
        run(CREATE, HOLD);
        String newest = lose(1, RELEASE);
        AtomicBoolean answers = new AtomicBoolean();
        DefinitionAgreement member = shards.member((call, delivery) -> {
            if (call.startsWith("transactionOf") && !answers.get()) {
                throw new NotServedException("10.0.0.2:9000 does not answer: UNAVAILABLE");
            }
            return delivery.call();
        });
        assertThrows(NotServedException.class, member::compareAvailable);
        assertNull(member.problem(), "no admin is asked to settle what the cluster can settle");
        answers.set(true);
        assertSettled(newest, afterDuty(member));
    }

    @Test
    void aShardThatIsAwayStopsErasingByAgeButNeitherWritesNorRepeatedCreates() throws IOException {
        run(CREATE, INDEX);
        DefinitionAgreement running = afterDuty(shards.member());
        shards.away.add(2);
        assertTrue(running.erasurePause().startsWith("shard 2 has no majority"));
        running.requireErasable(VISITS, 1);

        DefinitionAgreement started = shards.member();
        started.requireWritable(put(VISITS, "1a"));
        assertTrue(started.change(List.of(CREATE), "").existing());
        assertTrue(started.change(List.of(INDEX), "").existing());
        started.requireErasable(VISITS, 1);
        shards.ledger(0)
                .shard()
                .breaks()
                .add(List.of(Break.after(
                        Break.Kind.RESTORED, shards.ledger(0).engine().head(), 1)));
        assertThrows(NotServedException.class, () -> started.requireErasable(VISITS, 1));
        assertTrue(verify(started).notes().get(0).contains("not compared"));

        shards.away.clear();
        shards.away.add(0);
        started.requireWritable(put(VISITS, "2a"));
        shards.away.clear();
        assertNull(started.erasurePause());
    }

    @Test
    void definitionsBeyondTheFirstPageAreCompared() throws IOException {
        List<Operation> many = new ArrayList<>();
        for (int i = 0; i < 2500; i++) {
            many.add(new Operation.CreateTable(TableName.of("t" + i), TablePolicy.VERSIONED, false));
        }
        shards.define(many.toArray(Operation[]::new));
        assertSettled(lose(0, CREATE), afterDuty(shards.member()));
    }
}
