package io.blockdb.db;

import static io.blockdb.db.TablePolicy.VERSIONED;
import static org.junit.jupiter.api.Assertions.assertArrayEquals;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertInstanceOf;
import static org.junit.jupiter.api.Assertions.assertSame;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.blockdb.base.TableName;
import io.blockdb.db.RefusedException.Reason;
import io.blockdb.db.fixtures.Ask;
import io.blockdb.db.fixtures.CommitFixture;
import io.blockdb.db.fixtures.EngineFixture;
import io.blockdb.db.fixtures.ModelDatabase;
import io.blockdb.db.fixtures.TwoMembers;
import io.blockdb.io.MemoryFileSystem;
import io.blockdb.testing.Seed;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import java.util.Random;
import java.util.concurrent.Callable;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

/** A batch with conditions is written only if all of them hold. */
@Timeout(120)
class ConditionsTest {
    private static final TableName V = TableName.of("v");

    private EngineFixture engine;

    @BeforeEach
    void found() throws IOException {
        engine = EngineFixture.founded();
        engine.commits(new Ask().create("v", VERSIONED, false));
    }

    @AfterEach
    void close() throws IOException {
        engine.close();
        engine.files.assertNoOpenFiles();
    }

    private static Ask put(String key, String value) {
        return new Ask().put("v", key, value);
    }

    /** Applies a batch whose condition does not hold. Returns the sequence that the refusal names. */
    private long conflicts(Ask ask, String message) throws IOException {
        RefusedException refused = engine.refuses(Reason.CONDITION_FAILED, List.of(), ask);
        assertEquals(message, refused.getMessage());
        return assertInstanceOf(ConflictException.class, refused).sequence();
    }

    @Test
    void onlyTheRevisionThatWasReadIsReplaced() throws IOException {
        long first = engine.commits(put("k", "1").expectAbsent("v", "k")).sequence();
        long second = engine.commits(put("k", "2").expect("v", "k", first)).sequence();
        long found = conflicts(
                put("k", "3").expect("v", "k", first),
                "key 'k' of table 'v' is at sequence " + second + ", expected sequence " + first
                        + "; nothing was written");
        assertEquals(second, found);
        found = conflicts(
                put("k", "3").expectAbsent("v", "k"),
                "key 'k' of table 'v' exists, at sequence " + second + "; nothing was written");
        assertEquals(second, found);
        found = conflicts(
                put("k", "3").expect("v", "l", 7),
                "key 'l' of table 'v' is absent, expected sequence 7; nothing was written");
        assertEquals(-1, found);
    }

    @Test
    void everyConditionCountsAlsoOnKeysThatAreNotWritten() throws IOException {
        long a = engine.commits(put("a", "1")).sequence();
        long b = engine.commits(put("b", "1")).sequence();
        engine.commits(put("c", "1").expect("v", "a", a).expect("v", "b", b).expectAbsent("default", "a"));
        conflicts(
                put("d", "1").expect("v", "a", a).expect("v", "b", a),
                "key 'b' of table 'v' is at sequence " + b + ", expected sequence " + a + "; nothing was written");
    }

    @Test
    void deletedAndExpiredKeysAreAbsent() throws IOException {
        engine.commits(put("k", "1"));
        long deleted = engine.commits(new Ask().delete("v", "k")).sequence();
        engine.refuses(Reason.CONDITION_FAILED, List.of(), put("k", "2").expect("v", "k", deleted));
        engine.commits(put("k", "2").expectAbsent("v", "k"));

        long expiry = engine.time + 100;
        long expiring = engine.commits(new Ask().put("v", "e", "1", expiry)).sequence();
        engine.time = expiry - 1;
        engine.commits(put("other", "1").expect("v", "e", expiring));
        engine.time = expiry;
        engine.refuses(Reason.CONDITION_FAILED, List.of(), put("other", "2").expect("v", "e", expiring));
        engine.commits(put("other", "2").expectAbsent("v", "e"));
    }

    private long secret() throws IOException {
        engine.commits(new Ask().create("s", VERSIONED, true));
        return engine.commits(new Ask().putSalted("s", "k", "secret", 1)).sequence();
    }

    private Condition allSecrets(long entries) {
        return new Condition.RangeUnchanged(TableName.of("s"), KeyRange.all(), entries, engine.time);
    }

    @Test
    void anErasureAdvancesTheKeysSequenceButDoesNotMakeItAbsent() throws IOException {
        long secret = secret();
        long erasure = engine.commits(new Ask().erase(secret)).sequence();

        engine.refuses(Reason.CONDITION_FAILED, List.of(), put("k", "1").expectAbsent("s", "k"));
        conflicts(
                put("k", "1").expect("s", "k", secret),
                "key 'k' of table 's' is at sequence " + erasure + ", expected sequence " + secret
                        + "; nothing was written");
        engine.refuses(Reason.CONDITION_FAILED, List.of(), put("k", "1").condition(allSecrets(erasure)));
        engine.commits(put("k", "1").expect("s", "k", erasure).condition(allSecrets(erasure + 1)));
    }

    @Test
    void anErasureFailsConditionsLaterInTheSameBlock() throws IOException {
        long secret = secret();
        Applied applied = engine.apply(
                new Ask().erase(secret),
                put("k", "1").expect("s", "k", secret),
                put("k", "1").condition(allSecrets(secret + 1)));

        EngineFixture.refused(
                Reason.CONDITION_FAILED, List.of(), applied.outcomes().get(1));
        EngineFixture.refused(
                Reason.CONDITION_FAILED, List.of(), applied.outcomes().get(2));
    }

    @Test
    void theErasureOfAnOlderRevisionIsNoChange() throws IOException {
        long secret = secret();
        long newer = engine.commits(new Ask().putSalted("s", "k", "public", 2)).sequence();
        engine.commits(new Ask().erase(secret));

        engine.commits(put("k", "1").expect("s", "k", newer).condition(allSecrets(newer + 1)));
    }

    @Test
    void legacyConditionsIgnoreErasuresAndCannotReferToPrincipals() throws IOException {
        long secret = secret();
        long erasure = engine.commits(new Ask().erase(secret)).sequence();

        engine.commits(put("k", "1")
                .expect("s", "k", secret)
                .condition(allSecrets(erasure))
                .byFormerRules());
        engine.refuses(
                Reason.CONDITION_FAILED,
                List.of(),
                put("k", "1").expect("s", "k", erasure).byFormerRules());
        engine.refuses(
                Reason.INVALID,
                List.of(),
                put("k", "1").expect("_principals", "p", 1).byFormerRules());
    }

    @Test
    void aRepeatedRequestGetsItsFirstAnswer() throws IOException {
        Ask ask = put("k", "1").expectAbsent("v", "k").request("r");
        Commit first = engine.commits(ask);
        engine.isSameAs(first, ask);
        engine.commits(put("k", "2"));
        engine.isSameAs(first, ask);

        Ask refused = put("k", "3").expectAbsent("v", "k").request("s");
        engine.refuses(Reason.CONDITION_FAILED, List.of(), refused);
        engine.commits(new Ask().delete("v", "k"));
        engine.commits(refused);
    }

    @Test
    void aBatchSeesTheBatchesBeforeItInTheSameBlock() throws IOException {
        Applied applied =
                engine.apply(put("k", "1").expectAbsent("v", "k"), put("k", "2").expectAbsent("v", "k"));
        long first = EngineFixture.committed(applied.outcomes().get(0)).sequence();
        RefusedException refused = EngineFixture.refused(
                Reason.CONDITION_FAILED, List.of(), applied.outcomes().get(1));
        assertEquals(first, assertInstanceOf(ConflictException.class, refused).sequence());
        assertEquals(1, engine.lastBlock().entryCount());
    }

    @Test
    void conditionsComeBeforeTheRulesOfOperations() throws IOException {
        Commit once = engine.commits(new Ask().put("default", "k", "1"));
        engine.refuses(
                Reason.CONDITION_FAILED,
                List.of(),
                new Ask().put("default", "k", "1").expectAbsent("default", "k"));
        engine.isSameAs(once, new Ask().put("default", "k", "1").expect("default", "k", once.sequence()));
    }

    @Test
    void systemTablesAndTooManyConditionsAreRefused() throws IOException {
        RefusedException refused =
                engine.refuses(Reason.INVALID, List.of(), put("k", "1").expectAbsent("_tables", "v"));
        assertTrue(refused.getMessage().contains("'_tables'"), refused::getMessage);

        Ask most = put("k", "1");
        for (int i = 0; i < Batch.CONDITIONS_MAX; i++) {
            most.expectAbsent("v", "c" + i);
        }
        engine.commits(most);
        assertThrows(IllegalArgumentException.class, most.expectAbsent("v", "one more")::batch);
        assertThrows(IllegalArgumentException.class, put("k", "1").expectAbsent("v", "")::batch);
        assertThrows(IllegalArgumentException.class, put("k", "1").expectAbsent("v", "x".repeat(64_001))::batch);
        Ask large = put("k", "1");
        for (int i = 0; i < 140; i++) {
            large.expectAbsent("v", "x".repeat(60_000) + i);
        }
        assertThrows(IllegalArgumentException.class, large::batch);
    }

    @Test
    void aRangeIsUnchangedOnlyIfNoKeyCameWentOrExpired() throws IOException {
        engine.commits(put("b", "1"));
        engine.commits(new Ask().put("v", "c", "1", engine.time + 100));
        long entries = engine.commits(put("x", "1")).sequence() + 1;
        Condition.RangeUnchanged unchanged =
                new Condition.RangeUnchanged(V, KeyRange.between(Ask.bytes("a"), Ask.bytes("m")), entries, engine.time);
        engine.commits(put("x", "2").condition(unchanged));
        engine.commits(put("m", "2").condition(unchanged));
        engine.time += 200;
        conflicts(
                put("x", "3").condition(unchanged),
                "key 'c' of table 'v' is absent and has changed since its range was read; nothing was written");
        long added = engine.commits(put("a", "1")).sequence();
        conflicts(
                put("x", "3").condition(unchanged),
                "key 'a' of table 'v' is at sequence " + added
                        + " and has changed since its range was read; nothing was written");
    }

    @Test
    void theRangesOfABatchHaveTenThousandKeysAtMost() throws IOException {
        for (int first = 0; first < Batch.CONDITIONS_MAX; first += 5000) {
            Ask fill = new Ask();
            for (int i = first; i < first + 5000; i++) {
                fill.put("v", "k" + i, "");
            }
            engine.commits(fill);
        }
        Condition all = new Condition.RangeUnchanged(V, KeyRange.all(), Long.MAX_VALUE, engine.time);
        engine.commits(put("k1", "2").condition(all));
        engine.commits(put("one more", "2").condition(all));
        RefusedException refused =
                engine.refuses(Reason.INVALID, List.of(), put("k1", "3").condition(all));
        assertTrue(String.valueOf(refused.getMessage()).contains("more than 10000 keys"), refused.getMessage());
    }

    @Test
    void theMessageShowsAnyKey() {
        assertTrue(message(new byte[] {0, (byte) 0xff}).startsWith("key 0x00ff of"));
        assertTrue(message(Ask.bytes("a\nb")).startsWith("key 0x610a62 of"));
        assertTrue(message(Ask.bytes("ä".repeat(101))).startsWith("key '" + "ä".repeat(100) + "…' of"));
    }

    private static String message(byte[] key) {
        return String.valueOf(new ConflictException(new Condition.Absent(V, key), key, 1).getMessage());
    }

    /** Random writes to few keys. About half of the conditions hold. */
    private static WriteBatch random(Random random, ModelDatabase model, long time) {
        WriteBatch batch = new WriteBatch();
        int first = random.nextInt(6);
        for (int i = random.nextInt(2); i >= 0; i--) {
            byte[] key = Ask.bytes("k" + (first + i) % 6);
            if (random.nextInt(4) == 0) {
                batch.delete(V, key);
            } else {
                batch.put(V, key, Ask.bytes("v"), random.nextInt(3) == 0 ? time + 1 + random.nextInt(20) : 0);
            }
        }
        for (int i = random.nextInt(3); i > 0; i--) {
            byte[] key = Ask.bytes("k" + random.nextInt(6));
            ModelDatabase.Entry there = model.visible(V, key, model.moment(time));
            if (random.nextInt(4) == 0) {
                batch.expect(V, key, random.nextInt(model.entries().size()));
            } else if (there == null) {
                batch.expectAbsent(V, key);
            } else {
                batch.expect(V, key, there.sequence());
            }
        }
        if (random.nextInt(3) == 0) {
            long entries = (long) model.entries().size() - random.nextInt(8);
            KeyRange range = KeyRange.between(bound(random), bound(random));
            batch.expect(new Condition.RangeUnchanged(V, range, entries, time - random.nextInt(8)));
        }
        return batch;
    }

    private static byte @Nullable [] bound(Random random) {
        int number = random.nextInt(8);
        return number == 7 ? null : Ask.bytes("k" + number);
    }

    private static void same(ModelDatabase.Answer expected, Outcome found, ModelDatabase model, long time) {
        if (expected instanceof ModelDatabase.Answer.Added added) {
            assertEquals(added.firstSequence(), EngineFixture.committed(found).sequence());
            return;
        }
        RefusedException refused =
                assertInstanceOf(Outcome.Refused.class, found, found::toString).reason();
        assertEquals(
                assertInstanceOf(ModelDatabase.Answer.Refused.class, expected).reason(), refused.reason());
        if (refused instanceof ConflictException conflict) {
            Condition condition = conflict.condition();
            ModelDatabase.Entry there = model.visible(condition.table(), conflict.key(), model.moment(time));
            assertEquals(there == null ? -1 : there.sequence(), conflict.sequence());
        }
    }

    @Test
    void decidesLikeAModel() throws IOException {
        Random random = Seed.random();
        ModelDatabase model = new ModelDatabase();
        model.createTable(V, VERSIONED, false);
        for (int i = 0; i < 2000; i++) {
            engine.time += random.nextInt(5);
            long time = engine.time;
            WriteBatch batch = random(random, model, time);
            Ask ask = new Ask();
            batch.operations().forEach(ask::operation);
            batch.conditions().forEach(ask::condition);
            same(model.write(batch, time), engine.apply(ask).outcomes().get(0), model, time);
        }
    }

    @Test
    void twoMembersDecideLikeAModel() throws IOException {
        Random random = Seed.random();
        ModelDatabase model = new ModelDatabase();
        model.createTable(V, VERSIONED, false);
        try (TwoMembers members = new TwoMembers()) {
            members.first.createTable(V, VERSIONED, false);
            for (int i = 0; i < 500; i++) {
                // Nothing expires before the end, because the members' time is their own.
                WriteBatch batch = random(random, model, EngineFixture.BEGIN + EngineFixture.DAY);
                BlockDb db = random.nextBoolean() ? members.first : members.second;
                Outcome outcome;
                try {
                    outcome = new Outcome.Committed(db.write(batch));
                } catch (RefusedException e) {
                    outcome = new Outcome.Refused(e);
                }
                same(model.write(batch, EngineFixture.BEGIN), outcome, model, EngineFixture.BEGIN);
            }
            members.assertIdentical();
        }
    }

    @Test
    void noUpdateIsLostBetweenWriters() throws Exception {
        try (BlockDb db = BlockDb.open(EngineFixture.ROOT, EngineFixture.options(new MemoryFileSystem()))) {
            count(List.of(db, db, db, db));
        }
        try (TwoMembers members = new TwoMembers()) {
            count(List.of(members.first, members.second, members.first, members.second));
            members.assertIdentical();
        }
    }

    /** Lets one writer for each database add 50 to the same number. */
    private static void count(List<BlockDb> databases) throws Exception {
        byte[] key = Ask.bytes("counter");
        databases.get(0).createTable(V, VERSIONED, false);
        databases.get(0).write(new WriteBatch().put(V, key, new byte[] {0}).expectAbsent(V, key));
        ExecutorService threads = Executors.newFixedThreadPool(databases.size());
        try {
            List<Callable<Integer>> writers = new ArrayList<>();
            for (BlockDb db : databases) {
                writers.add(() -> add(db, key));
            }
            for (Future<Integer> writer : threads.invokeAll(writers)) {
                assertEquals(50, CommitFixture.get(writer));
            }
        } finally {
            threads.shutdown();
        }
        assertArrayEquals(
                new byte[] {(byte) (50 * databases.size())}, databases.get(0).get(V, key));
    }

    private static int add(BlockDb db, byte[] key) throws IOException {
        int added = 0;
        while (added < 50) {
            Revision read = db.find(V, key);
            byte[] next = {(byte) (read.value()[0] + 1)};
            try {
                db.write(new WriteBatch().put(V, key, next).expect(V, key, read.sequence()));
                added++;
            } catch (ConflictException e) {
                assertSame(key, e.key());
            }
        }
        return added;
    }
}
