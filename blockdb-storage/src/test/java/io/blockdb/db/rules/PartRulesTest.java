package io.blockdb.db.rules;

import static io.blockdb.db.EngineAccess.stateOf;
import static io.blockdb.db.fixtures.Ask.bytes;
import static org.junit.jupiter.api.Assertions.assertArrayEquals;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertInstanceOf;
import static org.junit.jupiter.api.Assertions.assertNull;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.blockdb.base.LedgerId;
import io.blockdb.base.TableName;
import io.blockdb.db.Applied;
import io.blockdb.db.Decision;
import io.blockdb.db.LockedException;
import io.blockdb.db.OpenPart;
import io.blockdb.db.Operation;
import io.blockdb.db.Outcome;
import io.blockdb.db.RefusedException.Reason;
import io.blockdb.db.TablePolicy;
import io.blockdb.db.fixtures.Ask;
import io.blockdb.db.fixtures.EngineFixture;
import io.blockdb.db.format.SystemTables;
import io.blockdb.db.state.LedgerState;
import io.blockdb.proof.DoneRecord;
import io.blockdb.proof.EntryLeaf;
import io.blockdb.proof.ShardLayout;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import java.util.Set;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** What one shard decides in two-phase commit. */
class PartRulesTest {
    private static final LedgerId HOME = LedgerId.parse("ee".repeat(16));
    private static final TableName TABLE = TableName.of("t");
    private static final ShardLayout LAYOUT =
            new ShardLayout(1, List.of(EngineFixture.key(1), EngineFixture.key(2, "blockdb", HOME)));

    private final EngineFixture engine = EngineFixture.founded();

    PartRulesTest() throws IOException {
        engine.commits(ask(new Operation.RaiseLevel(FeatureVersionTable.LEVEL, "w"))
                .operation(new Operation.DeclareShards(LAYOUT))
                .create("t", TablePolicy.VERSIONED, true));
    }

    @AfterEach
    void close() throws IOException {
        engine.close();
    }

    private static Ask ask(Operation operation) {
        return new Ask().operation(operation);
    }

    private static Ask put(String key) {
        return new Ask().putSalted("t", key, "v", 1);
    }

    private static Ask prepare(String id, Ask writes) {
        return writes.operation(new Operation.Prepare(id, HOME, 1));
    }

    private static Ask end(String id) {
        return ask(new Operation.EndPart(id, 7));
    }

    private static Ask abort(String id) {
        return ask(new Operation.EndPart(id, Operation.EndPart.ABORTED));
    }

    private void lockedBy(String id, Ask ask) throws IOException {
        assertEquals(
                id,
                ((LockedException) engine.refuses(Reason.LOCKED, List.of(), ask))
                        .holder()
                        .transaction());
    }

    private void verifies() throws IOException {
        assertEquals(List.of(), engine.db.verify((done, total, blocks) -> {}).failures());
    }

    @Test
    void aLedgerBecomesAShardOnceAndBeforeItHasTables() throws IOException {
        Ask declare = ask(new Operation.DeclareShards(LAYOUT));
        ShardLayout foreign = new ShardLayout(
                1, List.of(LAYOUT.firstKeys().get(1), EngineFixture.key(3, "blockdb", LedgerId.of(new byte[16]))));
        try (EngineFixture plain = EngineFixture.founded()) {
            plain.refuses(Reason.LEVEL_CONFLICT, List.of(0), declare);
            plain.commits(ask(new Operation.RaiseLevel(ShardsTable.LEVEL, "w")));
            plain.refuses(Reason.LEVEL_CONFLICT, List.of(), abort("x"));
            plain.refuses(Reason.INVALID, List.of(0), ask(new Operation.DeclareShards(foreign)));
            plain.refuses(
                    Reason.INVALID,
                    List.of(1),
                    new Ask().alter("default", true).operation(new Operation.DeclareShards(LAYOUT)));
            plain.isSameAs(plain.commits(declare), declare);
            plain.refuses(
                    Reason.INVALID,
                    List.of(0),
                    ask(new Operation.DeclareShards(new ShardLayout(3, LAYOUT.firstKeys()))));
        }
    }

    @Test
    void preparedWritesAreAppliedOnlyWhenThePartCommits() throws IOException {
        Ask part = prepare(
                "x",
                put("a").create("new", TablePolicy.VERSIONED, false)
                        .put("new", "k".repeat(600), "")
                        .put("new", "l", "v".repeat(600))
                        .author("ada"));
        engine.isSameAs(engine.commits(part), part);
        assertNull(engine.db.get(TABLE, bytes("a")));
        assertEquals(Set.of(TABLE), stateOf(engine.engine).catalog().declared().keySet());

        assertEquals(5, engine.commits(end("x")).entries());
        assertArrayEquals(bytes("v"), engine.db.get(TABLE, bytes("a")));
        assertTrue(EngineFixture.committed(engine.apply(end("x")).outcomes().get(0))
                .existing());
        engine.refuses(Reason.TRANSACTION_ENDED, List.of(), part);
        engine.apply(prepare("y", put("b").delete("new", "l")), end("y"))
                .outcomes()
                .forEach(EngineFixture::committed);
        assertEquals(
                2,
                engine.commits(put("a").operation(new Operation.Decide("z", List.of()))
                                .request("r"))
                        .entries());
        verifies();
    }

    @Test
    void anAbortErasesTheSaltedIntentionsAndFreesOnlyItsKeys() throws IOException {
        engine.commits(prepare("x", put("a").putSalted("t", "b", "v", 2).put("default", "k", "v")));
        engine.commits(prepare("y", put("c")));
        assertEquals(3, engine.commits(abort("x")).entries());
        assertEquals(1, engine.commits(abort("unknown")).entries());
        engine.commits(put("a"));
        lockedBy("y", put("c"));
        verifies();
    }

    @Test
    void malformedTwoPhaseCommitStepsAreRejected() throws IOException {
        engine.commits(prepare("x", put("a")));
        for (Ask ask : List.of(
                end("unknown"),
                end("x").expectAbsent("t", "b"),
                put("b").operation(new Operation.EndPart("x", 7)),
                prepare("y", put("b")).request("r"),
                prepare("y", new Ask().erase(1)),
                ask(new Operation.Decide("x", List.of())))) {
            engine.refuses(Reason.INVALID, List.of(), ask);
        }
        engine.refuses(Reason.INVALID, List.of(0), end("x").put("default", "k", "v"));
    }

    @Test
    void aPartLocksWhatCouldChangeItsOutcome() throws IOException {
        long old = engine.commits(put("a")).sequence();
        long free = engine.commits(put("free")).sequence();
        long first = engine.commits(
                        prepare("y", put("a").put("implicit", "k", "v").expectAbsent("t", "read")))
                .sequence();
        for (Ask ask : List.of(
                put("a"),
                put("read"),
                new Ask().erase(old),
                new Ask().erase(first),
                new Ask().alter("t", false),
                new Ask().create("implicit", TablePolicy.VERSIONED, false),
                ask(new Operation.SetRule(TABLE, "a = 1")),
                ask(new Operation.SetImplicitTables(false)),
                ask(new Operation.EndTransaction("y", false, "")))) {
            lockedBy("y", ask);
        }
        engine.refuses(Reason.NOT_ERASABLE, List.of(0), new Ask().erase(first + 2));
        engine.commits(new Ask().erase(free));
        engine.commits(prepare("x", put("b")));
        engine.commits(prepare("z", put("c")));
        lockedBy("x", put("a").delete("t", "b").delete("t", "c"));
        engine.commits(abort("y"));
        engine.commits(ask(new Operation.SetImplicitTables(false)));
    }

    @Test
    void aPreparedRetentionRuleLocksErasuresAndItsTable() throws IOException {
        long old = engine.commits(put("a")).sequence();
        engine.commits(prepare("x", ask(new Operation.SetRetention(TABLE, 60, 60))));
        lockedBy("x", new Ask().erase(old));
        lockedBy("x", new Ask().alter("t", false));
    }

    @Test
    void theOpenPartsOfEveryEarlierStateAreKnown() throws IOException {
        List<Long> states = new ArrayList<>();
        for (Ask ask : List.of(
                prepare("x", put("a")),
                prepare("y", new Ask()),
                prepare("z", put("c")),
                end("y"),
                abort("x"),
                end("z"))) {
            engine.commits(ask);
            states.add(engine.engine.head().entries());
        }
        List<String> open = new ArrayList<>();
        for (long entries : states) {
            open.add(stateOf(engine.engine).openParts().at(entries).stream()
                    .map(OpenPart::transaction)
                    .collect(Collectors.joining()));
        }
        assertEquals(List.of("x", "xy", "xyz", "xz", "z", ""), open);
    }

    @Test
    void anUnsaltedPartThatIsAbortedInItsOwnBlockErasesNothing() throws IOException {
        Applied block = engine.apply(prepare("x", new Ask().put("default", "k", "v")), abort("x"));
        assertEquals(1, EngineFixture.committed(block.outcomes().get(1)).entries());
    }

    @Test
    void aShardHasNoUniqueIndex() throws IOException {
        engine.refuses(Reason.INVALID, List.of(0), ask(new Operation.CreateIndex(TABLE, "i", "a", true)));
        engine.commits(ask(new Operation.CreateIndex(TABLE, "i", "a", false)));
    }

    @Test
    void aFullLedgerTakesNoStep() throws IOException {
        LedgerState state = stateOf(engine.engine);
        DecisionView full = new DecisionView(state.index(), state.ledger(), null, EntryLeaf.NUMBER_MAX + 1);
        BatchDecider decider = new BatchDecider(
                full, state.catalog(), null, List.of(), FeatureVersionTable.LEVEL, EngineFixture.ID, 1, 1);
        for (Ask step : List.of(prepare("x", new Ask()), abort("x"))) {
            assertInstanceOf(Decision.Refused.class, decider.decide(step.batch()));
        }
    }

    @Test
    @Tag("gate")
    void atMost1024PartsAreOpen() throws IOException {
        List<Outcome> outcomes = engine.apply(IntStream.rangeClosed(0, 1024)
                        .mapToObj(i -> prepare("x" + i, new Ask()))
                        .toArray(Ask[]::new))
                .outcomes();
        EngineFixture.committed(outcomes.get(1023));
        EngineFixture.refused(Reason.LOCKED, List.of(), outcomes.get(1024));
    }

    @Test
    void aBlockEndsNoMorePartsAfterAMegabyte() throws IOException {
        int rest = EntryLeaf.encodedLength(0, TABLE, 1)
                + EntryLeaf.encodedLength(0, SystemTables.TRANSACTIONS, 1)
                + new DoneRecord(HOME, 7, engine.engine.head().entries() + 1, 1).encode().length;
        engine.commits(prepare("x", new Ask().putSalted("t", "a", "v".repeat((1 << 20) - rest), 1)));
        EngineFixture.refused(
                Reason.LOCKED,
                List.of(),
                engine.apply(end("x"), abort("y")).outcomes().get(1));
    }

    @Test
    void anIntentionMustFitIntoAnEntry() throws IOException {
        // The intention has a key of 8 bytes, and 10 bytes around this value.
        String largest = "v".repeat(EntryLeaf.KEY_PLUS_VALUE_MAX - 18);
        engine.refuses(Reason.INVALID, List.of(), prepare("x", new Ask().putSalted("t", "a", largest + "v", 1)));
        engine.commits(prepare("x", new Ask().putSalted("t", "a", largest, 1)));
    }
}
