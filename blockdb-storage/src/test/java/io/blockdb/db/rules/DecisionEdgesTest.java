package io.blockdb.db.rules;

import static io.blockdb.db.EngineAccess.stateOf;
import static io.blockdb.db.fixtures.Ask.bytes;
import static org.junit.jupiter.api.Assertions.assertArrayEquals;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertInstanceOf;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.blockdb.access.ApiToken;
import io.blockdb.access.Grant;
import io.blockdb.access.Group;
import io.blockdb.access.Identity;
import io.blockdb.access.Principal;
import io.blockdb.access.Role;
import io.blockdb.base.TableName;
import io.blockdb.db.Batch;
import io.blockdb.db.Commit;
import io.blockdb.db.Condition;
import io.blockdb.db.ConflictException;
import io.blockdb.db.KeyRange;
import io.blockdb.db.Operation;
import io.blockdb.db.Outcome;
import io.blockdb.db.Proposal;
import io.blockdb.db.RefusedException.Reason;
import io.blockdb.db.TablePolicy;
import io.blockdb.db.fixtures.Ask;
import io.blockdb.db.fixtures.EngineFixture;
import io.blockdb.proof.StateRoot;
import io.blockdb.proof.StateTree;
import java.io.IOException;
import java.util.Collections;
import java.util.List;
import java.util.stream.IntStream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;

/** Decisions at their limits, and about entries that are still in the same block or batch. */
class DecisionEdgesTest {
    private static final TableName TABLE = TableName.of("t");
    private static final String ADA = "00000000000000aa";
    private static final String BOB = "00000000000000bb";
    private static final Identity IDENTITY = new Identity("issuer", "subject", "ada");
    private static final Operation SIGN_ON = new Operation.SetIdentity(ADA, IDENTITY);
    private static final Operation GROUP = new Operation.SetGroup(BOB, new Group("i", "c", "g"));

    private final EngineFixture engine = EngineFixture.founded();

    DecisionEdgesTest() throws IOException {
        engine.commits(new Ask().create("t", TablePolicy.VERSIONED, true));
    }

    @AfterEach
    void close() throws IOException {
        engine.close();
    }

    /** Every operation gets a salt, which only credentials use. */
    private static Ask ask(Operation... operations) {
        Ask ask = new Ask();
        for (Operation operation : operations) {
            ask.operation(operation, 1);
        }
        return ask;
    }

    private static Operation.AddPrincipal add(String id) {
        return new Operation.AddPrincipal(Principal.of(id, "name of " + id, List.of()));
    }

    private static Operation hold(String name) {
        return new Operation.PlaceHold(name, TABLE, new byte[0], "reason");
    }

    private void raise(int level) throws IOException {
        engine.commits(ask(new Operation.RaiseLevel(level, "w")));
    }

    /** The outcome of the last batch of one block. */
    private Outcome last(Ask... asks) throws IOException {
        return engine.apply(asks).outcomes().get(asks.length - 1);
    }

    @Test
    void aRepeatedRequestOfSystemOperationsHasItsFirstAnswer() throws IOException {
        raise(FeatureVersionTable.LEVEL);
        List<Ask> asks = List.of(
                ask(add(ADA)),
                ask(new Operation.AddIfUnchanged(add(BOB), 100), GROUP),
                ask(new Operation.AddToken(new ApiToken(ADA, BOB, "", 0, true))),
                ask(new Operation.RevokeToken(ADA, BOB)),
                ask(new Operation.ChangeGrants(ADA, List.of(Grant.of(Role.READER)), List.of())),
                ask(new Operation.RemovePrincipal(ADA)),
                ask(hold("h")));
        for (int i = 0; i < asks.size(); i++) {
            Ask request = asks.get(i).request("r" + i);
            engine.isSameAs(engine.commits(request), request);
        }
        engine.refuses(Reason.REQUEST_CONFLICT, List.of(), ask(add(BOB)).request("r0"));
    }

    @Test
    void aBatchIsRecognizedInTheMiddleOfItsBlock() throws IOException {
        Ask batch = new Ask().put("once", "Aa", "1").put("once", "BB", "2"); // These keys have one hash code.
        Ask withTable = new Ask().put("once", "Aa", "1").put("once", "BB", "2").alter("t", false);
        List<Outcome> outcomes =
                engine.apply(new Ask().put("once", "k", ""), withTable, batch).outcomes();
        Commit found = EngineFixture.committed(outcomes.get(2));
        assertEquals(EngineFixture.committed(outcomes.get(1)).sequence(), found.sequence());
        engine.isSameAs(found, batch);
    }

    @Test
    void aValueCanBeErasedInItsOwnBlockUnlessItIsKept() throws IOException {
        raise(RetentionTable.LEVEL);
        long next = engine.engine.head().entries();
        engine.refuses(Reason.NOT_ERASABLE, List.of(0), new Ask().erase(next));
        Outcome again = last(
                new Ask().put("once", "k", ""),
                new Ask().putSalted("t", "k", "v", 1).request("r"),
                new Ask().erase(next + 1),
                new Ask().putSalted("t", "k", "a guess", 1).request("r"));
        assertTrue(EngineFixture.committed(again).existing());

        long rule =
                engine.commits(ask(new Operation.SetRetention(TABLE, 60, 0))).sequence();
        EngineFixture.refused(
                Reason.RETAINED, List.of(0), last(new Ask().putSalted("t", "k", "v", 1), new Ask().erase(rule + 1)));
    }

    @Test
    void aLargeBatchSeesStoredKeys() throws IOException {
        engine.commits(new Ask().put("once", "k3", "old").put("other", "k", "old"));
        Ask large = new Ask();
        IntStream.range(0, 8).forEach(i -> large.put("once", "k" + i, "new"));
        engine.refuses(Reason.DUPLICATE_KEY, List.of(3, 8), large.put("other", "k", "new"));
    }

    private Ask afterReading(String prefix, int times) {
        Ask ask = new Ask().putSalted("t", "k", "v", 1);
        Condition read = new Condition.RangeUnchanged(
                TableName.DEFAULT,
                KeyRange.prefix(bytes(prefix)),
                engine.engine.head().entries(),
                engine.time);
        Collections.nCopies(times, read).forEach(ask::condition);
        return ask;
    }

    @Test
    void aRangeSeesNewKeysInItsBlockAndBehindOtherKeys() throws IOException {
        Ask reader = afterReading("b", 1);
        EngineFixture.committed(last(new Ask().put("default", "a", "").put("other", "b", ""), reader));
        for (Outcome outcome : List.of(last(new Ask().put("default", "b", ""), reader), last(reader))) {
            assertInstanceOf(
                    ConflictException.class,
                    assertInstanceOf(Outcome.Refused.class, outcome).reason());
        }
    }

    @Test
    void theRangesOfABatchShareOneLimit() throws IOException {
        Ask hundred = new Ask();
        IntStream.range(0, 100).forEach(i -> hundred.put("default", "k" + i, ""));
        engine.commits(hundred);
        engine.commits(afterReading("k", 100));
        engine.refuses(Reason.INVALID, List.of(), afterReading("k", 101));
    }

    @Test
    void aRejectedBatchDoesNotRaiseTheFeatureVersion() throws IOException {
        Ask refused = ask(new Operation.RaiseLevel(RetentionTable.LEVEL, "w")).delete("t", "absent");
        EngineFixture.refused(Reason.LEVEL_CONFLICT, List.of(0), last(refused, ask(hold("h"))));
    }

    @Test
    void theKeysOfBlockZeroHaveOneName() throws IOException {
        Operation other = new Operation.AddKey(EngineFixture.key(2, "other", EngineFixture.ID), "n");
        for (List<Batch> batches : List.of(
                List.of(EngineFixture.founding().operation(other).batch()),
                List.of(EngineFixture.founding().batch(), ask(other).batch()))) {
            try (EngineFixture unborn = EngineFixture.unborn()) {
                List<Outcome> outcomes = unborn.engine
                        .apply(new Proposal(unborn.nextPosition(), 1, EngineFixture.ID, batches))
                        .outcomes();
                assertEquals(
                        Reason.KEY_CONFLICT,
                        assertInstanceOf(Outcome.Refused.class, outcomes.get(batches.size() - 1))
                                .reason()
                                .reason());
            }
        }
        engine.refuses(Reason.KEY_CONFLICT, List.of(0), ask(new Operation.RetireKey(EngineFixture.key(1), "node2")));
    }

    @Test
    void singleSignOnNeedsItsLevelAndAPrincipalThatStays() throws IOException {
        engine.refuses(Reason.LEVEL_CONFLICT, List.of(1), ask(add(ADA), SIGN_ON));
        raise(FeatureVersionTable.neededBy(List.of(SIGN_ON)));
        raise(FeatureVersionTable.neededBy(List.of(GROUP)));
        engine.commits(ask(add(ADA), add(BOB), GROUP));
        engine.refuses(Reason.INVALID, List.of(1), ask(SIGN_ON, new Operation.RemovePrincipal(ADA)));
        engine.commits(ask(SIGN_ON));
        assertEquals(
                IDENTITY, CredentialsTable.identity(engine.lastBlock().value(0).value()));
        assertArrayEquals(Ask.salt(1), engine.lastBlock().value(0).salt());
        String first = "0".repeat(16);
        EngineFixture.committed(last(ask(add(first)), ask(new Operation.RemovePrincipal(first))));
    }

    @Test
    void atMostAThousandHoldsStandOnTablesThatExist() throws IOException {
        raise(RetentionTable.LEVEL);
        engine.refuses(
                Reason.NO_SUCH_TABLE,
                List.of(0),
                ask(new Operation.PlaceHold("h", TableName.of("absent"), new byte[0], "reason")));
        engine.refuses(
                Reason.HOLD_CONFLICT,
                List.of(1000),
                ask(IntStream.rangeClosed(0, 1000).mapToObj(i -> hold("h" + i)).toArray(Operation[]::new)));
    }

    @Test
    void aSweepIsRejectedUnlessItRefersToTheCurrentRetentionRule() throws IOException {
        raise(RetentionTable.LEVEL);
        long rule =
                engine.commits(ask(new Operation.SetRetention(TABLE, 0, 60))).sequence();
        engine.refuses(Reason.RETENTION_CONFLICT, List.of(0), ask(new Operation.Sweep(TABLE, rule - 1, 2, 1, 3)));
        engine.commits(ask(new Operation.Sweep(TABLE, rule, 2, 1, 3)));
        assertEquals(
                new SweepsTable.Progress(2, 1, 3),
                SweepsTable.parse(engine.lastBlock().value(0).value()));
    }

    @Test
    void aRepeatedRootIsWrittenOnce() throws IOException {
        raise(StateTable.LEVEL);
        engine.commits(ask(new Operation.SetProved(TABLE, true)));
        Ask root = ask(new Operation.AddRoot(TABLE, new StateRoot(1, 0, 0, 1, StateTree.root(List.of()))));
        engine.isSameAs(engine.commits(root), root);
    }

    @Test
    void aSecondIndexLeavesTheUniqueOneInForce() throws IOException {
        raise(IndexesTable.UNIQUE_LEVEL);
        Ask indexes = ask(
                new Operation.CreateIndex(TableName.DEFAULT, "i", "a", true),
                new Operation.CreateIndex(TableName.DEFAULT, "j", "b", false));
        engine.refuses(
                Reason.DUPLICATE_VALUE,
                List.of(3),
                indexes.put("default", "k", "{\"a\":1}").put("default", "l", "{\"a\":1}"));
    }

    @Test
    void erasuresAreFoundWithoutTheIndex() throws IOException {
        long put = engine.commits(new Ask().putSalted("t", "k", "v", 1)).sequence();
        engine.commits(new Ask().erase(put));
        ScannedErasures erasures = new ScannedErasures(stateOf(engine.engine).ledger());
        assertTrue(erasures.isErased(put));
        assertFalse(erasures.isErased(put + 1));
    }
}
