package io.blockdb.db.find;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertNull;
import static org.junit.jupiter.api.Assertions.assertThrows;

import io.blockdb.base.TableName;
import io.blockdb.db.BlockDb;
import io.blockdb.db.Commit;
import io.blockdb.db.Operation;
import io.blockdb.db.Outcome;
import io.blockdb.db.RefusedException;
import io.blockdb.db.RefusedException.Reason;
import io.blockdb.db.TablePolicy;
import io.blockdb.db.Transaction;
import io.blockdb.db.fixtures.Ask;
import io.blockdb.db.fixtures.EngineFixture;
import io.blockdb.db.fixtures.Workload;
import io.blockdb.io.MemoryFileSystem;
import java.io.IOException;
import java.util.List;
import java.util.stream.IntStream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

/** The rule of unique indexes, case by case. */
class UniqueIndexTest {
    private static final TableName USERS = TableName.of("u");

    private EngineFixture engine;

    private static Ask unique(Ask ask, String fields) {
        return ask.operation(new Operation.CreateIndex(USERS, "i", fields, true));
    }

    private static Ask table() {
        return new Ask().operation(new Operation.RaiseLevel(4, "w")).create("u", TablePolicy.VERSIONED, false);
    }

    private static String json(String fields) {
        return "{" + fields.replace('\'', '"') + "}";
    }

    private static Ask put(String key, String fields) {
        return new Ask().put("u", key, json(fields));
    }

    private static String numbers(int from, int count) {
        return IntStream.range(from, from + count).boxed().toList().toString();
    }

    private void refuses(Ask ask) throws IOException {
        engine.refuses(Reason.DUPLICATE_VALUE, List.of(0), ask);
    }

    @BeforeEach
    void found() throws IOException {
        engine = EngineFixture.founded();
    }

    @AfterEach
    void close() throws IOException {
        engine.close();
    }

    @Test
    void needsItsLevelAndATableThatWasNeverWrittenTo() throws IOException {
        engine.commits(new Ask().operation(new Operation.RaiseLevel(3, "w")));
        engine.refuses(Reason.LEVEL_CONFLICT, List.of(0), unique(new Ask(), "a"));
        engine.commits(table());
        engine.refuses(Reason.INDEX_CONFLICT, List.of(1), unique(put("k", ""), "a"));
        Commit declared = engine.commits(unique(new Ask(), "a"));
        engine.commits(put("k", ""));
        engine.isSameAs(declared, unique(new Ask(), "a"));
        engine.refuses(
                Reason.INDEX_CONFLICT,
                List.of(0),
                new Ask().operation(new Operation.CreateIndex(USERS, "i", "a", false)));
    }

    @Test
    void aDeclarationCountsInItsOwnBatchAndBlock() throws IOException {
        String one = json("'a':1");
        List<Outcome> outcomes = engine.apply(
                        unique(table(), "a").put("u", "k", one).put("u", "l", one),
                        unique(table(), "a").put("u", "k", one),
                        put("l", "'a':1"),
                        put("l", "'a':1").operation(new Operation.DeleteIndex(USERS, "i")),
                        put("m", "'a':1"))
                .outcomes();
        EngineFixture.refused(Reason.DUPLICATE_VALUE, List.of(4), outcomes.get(0));
        EngineFixture.refused(Reason.DUPLICATE_VALUE, List.of(0), outcomes.get(2));
        List.of(1, 3, 4).forEach(number -> EngineFixture.committed(outcomes.get(number)));
        engine.commits(put("n", "'a':1"));
    }

    @Test
    void comparesValuesAndNotTheirSpelling() throws IOException {
        engine.commits(unique(table(), "a:desc, t:time"));
        String noon = "'t':'2026-01-01T12:00:00Z'";
        String longText = "x".repeat(5000);
        engine.commits(put("k", "'a':[10,10,'A','" + longText + "']," + noon));
        refuses(put("l", "'a':1.0e1,'t':'2026-01-01T13:00:00+01:00'"));
        refuses(put("l", "'a':'\\u0041'," + noon));
        refuses(put("l", "'a':'" + longText + "'," + noon));
        engine.commits(put("l", "'a':['10','a','" + longText + "y']," + noon));
        for (String free : List.of("'a':10", "'a':null," + noon, "'a':[]," + noon, "'a':10," + noon + ",")) {
            engine.commits(put("m", free).put("u", "n", json(free)));
        }
    }

    @Test
    void limitsTheClaimsOfAValueAndOfABatch() throws IOException {
        engine.commits(unique(table(), "a, b"));
        engine.refuses(Reason.INVALID, List.of(0), put("k", "'a':" + numbers(0, 91) + ",'b':" + numbers(0, 11)));
        Ask many = new Ask();
        for (int i = 0; i <= 100; i++) {
            many.put("u", "k" + i, json("'a':" + numbers(10 * i, 10) + ",'b':" + numbers(0, 100)));
        }
        engine.refuses(Reason.INVALID, List.of(), many);
        engine.commits(put("k", "'a':" + numbers(0, 1000) + ",'b':1"));
        refuses(put("l", "'a':999,'b':1"));

        Ask atLimit = new Ask();
        List<Integer> all = IntStream.range(0, 100).boxed().toList();
        all.forEach(i -> atLimit.put("u", "k" + i, json("'a':" + numbers(0, 100) + ",'b':" + numbers(0, 10))));
        engine.refuses(Reason.DUPLICATE_VALUE, all, atLimit);
    }

    @Test
    void aRepeatedRequestKeepsItsAnswer() throws IOException {
        engine.commits(unique(table(), "a"));
        Commit first = engine.commits(put("k", "'a':1").request("r"));
        engine.commits(put("l", "'a':1").delete("u", "k"));
        engine.isSameAs(first, put("k", "'a':1").request("r"));
    }

    @Test
    void theSecondOfTwoTransactionsIsRefusedAtItsCommit() throws IOException {
        try (BlockDb db = BlockDb.open(Workload.ROOT, Workload.options(new MemoryFileSystem(), 1))) {
            db.createTable(USERS, TablePolicy.VERSIONED, false);
            db.createUniqueIndex(USERS, "i", "a", "");
            try (Transaction first = db.begin();
                    Transaction second = db.begin()) {
                first.put(USERS, Ask.bytes("k"), Ask.bytes(json("'a':1")));
                second.put(USERS, Ask.bytes("l"), Ask.bytes(json("'a':1")));
                first.commit();
                assertEquals(
                        Reason.DUPLICATE_VALUE,
                        assertThrows(RefusedException.class, second::commit).reason());
            }
            assertNull(db.get(USERS, Ask.bytes("l")));
        }
    }
}
