package io.blockdb.db.rules;

import static io.blockdb.db.EngineAccess.stateOf;
import static io.blockdb.db.fixtures.Ask.bytes;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertNull;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.blockdb.base.TableName;
import io.blockdb.db.Condition;
import io.blockdb.db.Cursor;
import io.blockdb.db.KeyRange;
import io.blockdb.db.Operation;
import io.blockdb.db.Outcome;
import io.blockdb.db.RefusedException.Reason;
import io.blockdb.db.TablePolicy;
import io.blockdb.db.fixtures.Ask;
import io.blockdb.db.fixtures.EngineFixture;
import io.blockdb.db.fixtures.Quiet;
import io.blockdb.sstable.PageCache;
import io.blockdb.testing.Seed;
import java.io.IOException;
import java.util.List;
import java.util.Random;
import java.util.function.IntFunction;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

/** The deleted and expired keys in the range of a condition neither count nor cost, and every member decides alike. */
@Timeout(120)
@Tag("gate")
class OldQueueTest {
    private static final TableName JOBS = TableName.of("jobs");

    private EngineFixture engine;

    @BeforeEach
    void found() throws IOException {
        engine = EngineFixture.founded();
        engine.commits(new Ask().create("jobs", TablePolicy.VERSIONED, false));
    }

    @AfterEach
    void close() throws IOException {
        engine.close();
        engine.files.assertNoOpenFiles();
    }

    private static String job(int number) {
        return "%06d".formatted(number);
    }

    private static Operation put(int job, long expiresAt) {
        return new Operation.Put(JOBS, bytes(job(job)), bytes("send"), expiresAt);
    }

    private static Operation delete(int job) {
        return new Operation.Delete(JOBS, bytes(job(job)));
    }

    private void write(int from, int to, IntFunction<Operation> operation) throws IOException {
        for (int first = from; first < to; first += 5000) {
            Ask ask = new Ask();
            for (int job = first; job < Math.min(to, first + 5000); job++) {
                ask.operation(operation.apply(job));
            }
            engine.commits(ask);
        }
    }

    private void finish(int from, int to) throws IOException {
        write(from, to, job -> put(job, 0));
        write(from, to, OldQueueTest::delete);
    }

    /** What a transaction depends on that has just read the queue up to a job. */
    private Condition readUpTo(int job) {
        return new Condition.RangeUnchanged(
                JOBS,
                KeyRange.between(null, bytes(job(job) + "\0")),
                stateOf(engine.engine).entries(),
                engine.time);
    }

    /** Adds a job, and returns the batch that takes it. */
    private Ask take(int job) throws IOException {
        write(job, job + 1, each -> put(each, 0));
        return new Ask().operation(delete(job)).condition(readUpTo(job));
    }

    @Test
    void onlyTheRulesOfOlderReleasesCountDeletedAndExpiredKeys() throws IOException {
        finish(0, 5_000);
        write(5_000, 10_000, job -> put(job, engine.time + 100));
        engine.time += 200;
        engine.commits(take(10_000));

        String message = engine.refuses(Reason.INVALID, List.of(), take(10_001).countingDeletedKeys())
                .getMessage();
        assertTrue(message.contains("upgrade all members"), message);
        engine.refuses(Reason.INVALID, List.of(), take(10_002).byFormerRules());
    }

    @Test
    void aProposerSeesWhetherTheDeletedKeysMatter() throws IOException {
        finish(0, 1_000);
        assertFalse(engine.engine.hasManyDeletedKeys(take(1_000).batch()));
        write(1_000, 1_001, OldQueueTest::delete);
        assertTrue(engine.engine.hasManyDeletedKeys(take(1_001).batch()));

        // One deleted key is enough to exceed the limit.
        write(1, 10_000, job -> put(job, 0));
        assertTrue(engine.engine.hasManyDeletedKeys(take(10_000).batch()));
    }

    @Test
    void aJobThatIsPutAmongTheDeletedOnesIsAConflict() throws IOException {
        finish(0, 500);
        engine.commits(take(500));
        Ask late = take(501);
        write(250, 251, job -> put(job, 0));
        engine.refuses(Reason.CONDITION_FAILED, List.of(), late);

        write(250, 251, OldQueueTest::delete);
        engine.commits(take(502));
        engine.refuses(Reason.CONDITION_FAILED, List.of(), late);
    }

    @Test
    void aMemberThatRemembersExpiredKeysSeesADeleteFromASlowerClock() throws IOException {
        long expiry = engine.time + 100;
        write(0, 500, job -> put(job, expiry));
        engine.time = expiry + 100;
        engine.commits(take(500));
        Ask late = take(501);

        engine.time = expiry - 1;
        write(250, 251, OldQueueTest::delete);
        engine.time = expiry + 200;
        engine.refuses(Reason.CONDITION_FAILED, List.of(), late);
    }

    @Test
    void takingAJobReadsNoMoreAtTenTimesTheAge() throws IOException {
        finish(0, 3_000);
        long young = pagesToTake(3_000);
        finish(3_010, 30_000);
        long old = pagesToTake(30_000);
        assertTrue(old <= 2 * young + 20, "pages read: " + young + " and " + old);
    }

    /** No cursor has read the queue, as on a member that only applies. */
    private long pagesToTake(int job) throws IOException {
        engine.commits(take(job));
        Ask ask = take(job + 1);
        new Quiet(engine.db).await();
        PageCache pages = stateOf(engine.engine).index().pages();
        long before = pages.hits() + pages.misses();
        engine.commits(ask);
        return pages.hits() + pages.misses() - before;
    }

    /** A batch that counts deleted keys never jumps over them. So it shows the decision of a member that remembers nothing. */
    @Test
    void jumpingChangesNoDecision() throws IOException {
        Random random = Seed.random();
        int jobs = 1_500;
        finish(0, jobs);
        Condition read = readUpTo(jobs);
        int conflicts = 0;
        int rounds = 600;
        for (int round = 0; round < rounds; round++) {
            engine.time += random.nextInt(50) - 20;
            int job = random.nextInt(jobs);
            switch (random.nextInt(6)) {
                case 0 -> write(job, job + 1 + random.nextInt(100), each -> put(each, engine.time + 40));
                case 1 -> engine.apply(new Ask().operation(delete(job)));
                case 2 -> {
                    try (Cursor cursor = engine.db.snapshot().cursor(JOBS, KeyRange.all())) {
                        cursor.first();
                    }
                }
                default -> read = readUpTo(job);
            }
            List<Outcome> both = engine.apply(
                            new Ask().put("default", "a" + round, "").condition(read),
                            new Ask()
                                    .put("default", "b" + round, "")
                                    .condition(read)
                                    .countingDeletedKeys())
                    .outcomes();
            String conflict = both.get(1) instanceof Outcome.Refused refused
                    ? refused.reason().getMessage()
                    : null;
            if (both.get(0) instanceof Outcome.Refused refused) {
                assertEquals(conflict, refused.reason().getMessage());
                conflicts++;
            } else {
                assertNull(conflict);
            }
        }
        assertTrue(conflicts > 0 && conflicts < rounds, "conflicts: " + conflicts);
    }
}
