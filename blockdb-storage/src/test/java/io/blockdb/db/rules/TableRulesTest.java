package io.blockdb.db.rules;

import static io.blockdb.db.fixtures.Ask.bytes;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.blockdb.base.Hash;
import io.blockdb.base.TableName;
import io.blockdb.db.Batch;
import io.blockdb.db.BlockDb;
import io.blockdb.db.Commit;
import io.blockdb.db.Operation;
import io.blockdb.db.Options;
import io.blockdb.db.Outcome;
import io.blockdb.db.Proposal;
import io.blockdb.db.RefusedException;
import io.blockdb.db.RefusedException.Reason;
import io.blockdb.db.Replication;
import io.blockdb.db.Snapshot;
import io.blockdb.db.TablePolicy;
import io.blockdb.db.TableRules;
import io.blockdb.db.WriteBatch;
import io.blockdb.db.fixtures.Ask;
import io.blockdb.db.fixtures.EngineFixture;
import io.blockdb.io.MemoryFileSystem;
import io.blockdb.service.Task;
import java.io.IOException;
import java.util.ArrayDeque;
import java.util.List;
import java.util.Map;
import java.util.Queue;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.function.Executable;

/** The rules of tables, and the switch for implicit tables, in one ledger. */
class TableRulesTest {
    private static final TableName TABLE = TableName.of("t");
    private static final TableName TYPO = TableName.of("typo");
    private static final byte[] GOOD = bytes("{\"n\":1,\"m\":1}");
    private static final byte[] BAD = bytes("{\"n\":-1,\"m\":1}");

    /** Puts are not synced, so they may take the shorter way. */
    private final Options options =
            EngineFixture.options(new MemoryFileSystem()).withWalSyncIntervalMillis(60_000);

    private BlockDb db;

    @BeforeEach
    void open() throws IOException {
        db = BlockDb.open(EngineFixture.ROOT, options);
        db.createTable(TABLE, TablePolicy.WRITE_ONCE, false);
    }

    @AfterEach
    void verify() throws IOException {
        try (BlockDb used = db) {
            assertEquals(List.of(), used.verify((done, total, blocks) -> {}).failures());
        }
    }

    private RefusedException refused(Reason reason, Executable write) {
        long before = db.snapshot().sequence();
        RefusedException refusal = assertThrows(RefusedException.class, write);
        assertEquals(reason, refusal.reason(), refusal::getMessage);
        assertEquals(before, db.snapshot().sequence());
        return refusal;
    }

    private void refusedEveryWay(Reason reason, TableName table, String message) {
        for (Executable write : List.<Executable>of(
                () -> db.put(table, bytes("k"), BAD),
                () -> db.write(new WriteBatch().put(table, bytes("k"), BAD)),
                () -> Task.await(db.writeAsync(new WriteBatch().put(table, bytes("k"), BAD))),
                () -> db.transact(tx -> {
                    tx.put(table, bytes("k"), BAD);
                    return true;
                }))) {
            assertTrue(refused(reason, write).getMessage().contains(message));
        }
    }

    private void reopen() throws IOException {
        db.close();
        db = BlockDb.open(EngineFixture.ROOT, options);
    }

    @Test
    void aRuleBindsEveryWayToWriteUntilItIsRemoved() throws IOException {
        db.put(TABLE, bytes("old"), BAD);
        Snapshot before = db.snapshot();
        Commit set = db.setRule(TABLE, " n >= 0 ", "ada");
        assertEquals(set.sequence(), db.setRule(TABLE, "n >= 0", "").sequence());
        refusedEveryWay(Reason.RULE_VIOLATED, TABLE, "requires n >= 0,");
        db.put(TABLE, bytes("good"), GOOD);
        db.put(TYPO, bytes("k"), BAD);
        reopen();
        refusedEveryWay(Reason.RULE_VIOLATED, TABLE, "requires n >= 0,");
        assertEquals(TableRules.NONE, db.snapshotAt(before.height()).rules());
        assertEquals(Map.of(TABLE, "n >= 0"), db.snapshot().rules().conditions());

        db.setRule(TABLE, "", "");
        db.put(TABLE, bytes("k"), BAD);
        assertEquals(TableRules.NONE, db.snapshot().rules());
    }

    @Test
    void aRepetitionOfAnOlderWriteGetsItsFirstAnswer() throws IOException {
        TableName versioned = TableName.of("v");
        db.createTable(versioned, TablePolicy.VERSIONED, false);
        WriteBatch request = new WriteBatch().put(versioned, bytes("k"), BAD).requestId("r");
        long first = db.write(request).sequence();
        db.put(TABLE, bytes("k"), BAD);
        db.setRule(TABLE, "n >= 0", "");
        db.setRule(versioned, "n >= 0", "");

        assertEquals(first, db.write(request).sequence());
        assertTrue(db.put(TABLE, bytes("k"), BAD).existing());
        refused(Reason.RULE_VIOLATED, () -> db.put(versioned, bytes("k"), BAD));
        assertFalse(db.delete(versioned, bytes("k")).existing());
    }

    @Test
    void aRefusalNamesThePutsThatFailTheSamePart() throws IOException {
        db.setRule(TABLE, "n >= 0 and m = 1", "");
        WriteBatch batch = new WriteBatch()
                .put(TABLE, bytes("0"), GOOD)
                .put(TABLE, bytes("1"), BAD)
                .put(TABLE, bytes("2"), bytes("{\"n\":1}"))
                .put(TYPO, bytes("3"), BAD)
                .put(TABLE, bytes("4"), BAD);
        assertEquals(
                List.of(1, 4),
                refused(Reason.RULE_VIOLATED, () -> db.write(batch)).operations());
    }

    @Test
    void aRuleThatIsRefusedLeavesTheLevelAsItWas() {
        assertThrows(IllegalArgumentException.class, () -> db.setRule(TABLE, "n >=", ""));
        assertThrows(IllegalArgumentException.class, () -> db.setRule(TABLE, "n = 1 or ".repeat(500) + "n = 1", ""));
        refused(Reason.NO_SUCH_TABLE, () -> db.setRule(TYPO, "n >= 0", ""));
        refused(Reason.NO_SUCH_TABLE, () -> db.setRule(TableName.of("_implicit"), "n >= 0", ""));
        assertEquals(1, db.shard().level());
    }

    @Test
    void withoutImplicitTablesOnlyCreatedOnesTakeWrites() throws IOException {
        TableName used = TableName.of("used");
        db.put(used, bytes("old"), GOOD);
        db.setImplicitTables(false, "");
        refusedEveryWay(Reason.NO_SUCH_TABLE, TYPO, "'typo' was not created");
        reopen();
        refusedEveryWay(Reason.NO_SUCH_TABLE, used, "'used' was not created");
        WriteBatch batch = new WriteBatch()
                .put(TABLE, bytes("0"), GOOD)
                .delete(TYPO, bytes("1"))
                .put(used, bytes("2"), GOOD)
                .put(TYPO, bytes("3"), GOOD);
        assertEquals(
                List.of(1, 3),
                refused(Reason.NO_SUCH_TABLE, () -> db.write(batch)).operations());
        assertFalse(db.snapshot().rules().implicitTables());

        db.put(bytes("k"), GOOD);
        db.createTable(used, TablePolicy.WRITE_ONCE, false);
        db.put(used, bytes("k"), GOOD);
        db.setImplicitTables(true, "");
        db.put(TYPO, bytes("k"), GOOD);
    }

    /** The rule changes after the value was checked, and before its batch is decided. */
    @Test
    void theRuleThatStandsInTheLedgerDecides() throws IOException {
        db.close();
        Queue<Operation> overtaking = new ArrayDeque<>();
        db = BlockDb.openMember(EngineFixture.ROOT, options, new Replication() {
            private long proposals;

            @Override
            public CompletableFuture<List<Outcome>> replicate(List<Batch> batches) {
                return Task.now(() -> {
                    if (!overtaking.isEmpty()) {
                        apply(List.of(new Ask().operation(overtaking.remove()).batch()));
                    }
                    return apply(batches);
                });
            }

            @Override
            public void awaitAgreement(long blocks, Hash root) {}

            @Override
            public Set<String> otherNodes() {
                return Set.of();
            }

            private List<Outcome> apply(List<Batch> batches) throws IOException {
                Proposal proposal =
                        new Proposal(EngineFixture.position(++proposals), EngineFixture.BEGIN, null, batches);
                List<Outcome> outcomes = db.engine().apply(proposal).outcomes();
                db.engine().sync();
                db.engine().publish(proposal.position());
                return outcomes;
            }
        });
        db.setImplicitTables(true, "");
        for (boolean async : List.of(false, true)) {
            WriteBatch batch = new WriteBatch().put(TABLE, bytes("k" + async), BAD);
            Task<Commit> write = () -> async ? Task.await(db.writeAsync(batch)) : db.write(batch);
            overtaking.add(new Operation.SetRule(TABLE, "n >= 0"));
            assertEquals(
                    Reason.RULE_VIOLATED,
                    assertThrows(RefusedException.class, write::run).reason());
            overtaking.add(new Operation.SetRule(TABLE, "n < 0"));
            assertFalse(write.run().existing());
        }
    }

    @Test
    void applyReadsNoCondition() throws IOException {
        try (EngineFixture engine = EngineFixture.founded()) {
            Ask unreadable = new Ask().operation(new Operation.SetRule(TableName.DEFAULT, "of a later release"));
            engine.refuses(Reason.LEVEL_CONFLICT, List.of(0), unreadable);
            engine.commits(new Ask().operation(new Operation.RaiseLevel(9, "w")));
            long rule = engine.commits(unreadable).sequence();
            engine.refuses(Reason.TABLE_CHANGED, List.of(), new Ask().put("default", "k", "v"));
            engine.refuses(
                    Reason.TABLE_CHANGED,
                    List.of(),
                    new Ask().put("default", "k", "v").checked(rule));
            engine.commits(new Ask().put("default", "k", "v").checked(rule + 1));
        }
    }
}
