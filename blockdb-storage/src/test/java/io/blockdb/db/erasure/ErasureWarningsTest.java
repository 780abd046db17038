package io.blockdb.db.erasure;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.blockdb.base.TableName;
import io.blockdb.db.BlockDb;
import io.blockdb.db.ErasedRevisions;
import io.blockdb.db.Options;
import io.blockdb.db.RefusedException;
import io.blockdb.db.Retention;
import io.blockdb.db.RevisionScope;
import io.blockdb.db.TablePolicy;
import io.blockdb.db.WriteBatch;
import io.blockdb.db.fixtures.EngineFixture;
import io.blockdb.io.Environment;
import io.blockdb.io.MemoryFileSystem;
import io.blockdb.proof.Checkpoint;
import java.io.IOException;
import java.nio.file.Path;
import java.util.List;
import java.util.Random;
import java.util.regex.Pattern;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** An erasure says where the value lives on. The batches are those that every release writes for the Redis commands. */
class ErasureWarningsTest {
    private static final TableName REDIS = TableName.of("redis-3");
    private static final Pattern NAMED = Pattern.compile("the key '(.*)' may have the value too.* sequence ([0-9]+),");

    private BlockDb db;

    @BeforeEach
    void create() throws IOException {
        Environment environment =
                new Environment(new MemoryFileSystem(), () -> EngineFixture.BEGIN, new Random(1)::nextBytes);
        db = BlockDb.open(
                Path.of("/data"), Options.defaults().withDiskReserve(0).withEnvironment(environment));
        db.createTable(REDIS, TablePolicy.VERSIONED, true);
    }

    @AfterEach
    void close() throws IOException {
        db.close();
    }

    /** Writes batches, in which {@code a=1} is a put and {@code a} a delete. Returns the first sequence of the last one. */
    private long write(String... batches) throws IOException {
        long sequence = -1;
        for (String writes : batches) {
            WriteBatch batch = new WriteBatch();
            for (String write : writes.split(" ", -1)) {
                String[] parts = write.split("=", -1);
                if (parts.length == 1) {
                    batch.delete(REDIS, parts[0].getBytes(UTF_8));
                } else {
                    batch.put(REDIS, parts[0].getBytes(UTF_8), parts[1].getBytes(UTF_8));
                }
            }
            sequence = db.write(batch).sequence();
        }
        return sequence;
    }

    private List<String> erase(TableName table, String key) throws IOException {
        return db.eraseRevisions(table, key.getBytes(UTF_8), RevisionScope.ALL, "17", "")
                .copies()
                .warnings();
    }

    /** The named entries with the values that they still have, as {@code a=1}. */
    private List<String> named(List<String> warnings) {
        return warnings.stream()
                .flatMap(warning -> NAMED.matcher(warning).results())
                .map(found -> found.group(1) + "=" + valueAt(found.group(1), Long.parseLong(found.group(2))))
                .toList();
    }

    private String valueAt(String key, long sequence) {
        try {
            return new String(db.snapshotAtSequence(sequence + 1).get(REDIS, key.getBytes(UTF_8)), UTF_8);
        } catch (IOException e) {
            throw new AssertionError(e);
        }
    }

    @Test
    void theWarningFollowsARenameChainInBothDirections() throws IOException {
        write("a=unrelated", "a=Ann", "b=Ann a", "b=Ann,Bern", "c=Ann,Bern b", "d=Ann,Bern,CH c", "d=other");
        assertEquals(List.of("a=Ann", "b=Ann", "b=Ann,Bern", "d=Ann,Bern,CH"), named(erase(REDIS, "c")));
    }

    @Test
    void aRepeatedErasureNamesWhatIsStillLeft() throws IOException {
        write("a=Ann", "b=Ann a", "c=Ann b");
        assertEquals(List.of("a=Ann", "b=Ann"), named(erase(REDIS, "c")));
        assertEquals(List.of("a=Ann"), named(erase(REDIS, "b")));
        assertEquals(List.of("a=Ann"), named(erase(REDIS, "c")));
        assertEquals(List.of(), named(erase(REDIS, "a")));
    }

    @Test
    void theErasureOfOneValueNamesItsSource() throws IOException {
        long sequence = write("a=Ann", "b=Ann a");
        write("c=Bob", "b=Bob c");
        db.erase(REDIS, "b".getBytes(UTF_8), sequence, "17", "");
        assertEquals(List.of("a=Ann"), named(db.copiesOf(sequence).warnings()));
    }

    @Test
    void aTransactionMayUseTheOldKeyAgain() throws IOException {
        write("current=Ann", "previous=Ann current=Bob");
        assertEquals(List.of("current=Ann"), named(erase(REDIS, "previous")));
    }

    @Test
    void neitherATemporaryKeyNorALargeBatchConnectsRecords() throws IOException {
        write("x=Eve y=Joe", "tmp=Ann", "ann=Ann tmp x y=Max", "tmp=Bob", "bob=Bob tmp");
        assertEquals(List.of("tmp=Ann"), named(erase(REDIS, "ann")));
    }

    @Test
    @Tag("gate")
    void aVeryLongChainIsNotReadToItsEnd() throws IOException {
        String value = "=" + "v".repeat(2 << 20);
        write("k0" + value);
        for (int i = 1; i <= 15; i++) {
            write("k" + i + value + " k" + (i - 1));
        }
        List<String> named = named(erase(REDIS, "k15"));
        assertTrue(named.size() > 1 && named.size() < 15, () -> named.size() + " keys");
    }

    @Test
    void onlyTablesOfRedisWarnOfCopies() throws IOException {
        write("a=Ann");
        assertTrue(erase(REDIS, "a").get(0).startsWith("the Redis commands COPY"));
        TableName people = TableName.of("people");
        db.createTable(people, TablePolicy.VERSIONED, true);
        db.put(people, "a".getBytes(UTF_8), new byte[1]);
        assertEquals(List.of(), erase(people, "a"));
    }

    @Test
    void erasuresAndHoldsRemindOfThePreviousDatabase() throws IOException {
        write("a=Ann");
        try (LoggedWarnings logged = new LoggedWarnings(Retention.class)) {
            db.retention().placeHold("continues-nothing", REDIS, new byte[] {0}, "an ordinary hold", "");
            assertEquals(List.of(), logged.all());
            Checkpoint previous = db.checkpoint();
            String record = "continues-" + previous.origin().ledgerId();
            db.retention().placeHold(record, REDIS, new byte[] {0}, previous.note(), "");
            db.retention().releaseHold(record, previous.note(), "");
            assertTrue(logged.all().toString().matches(".*repeat the hold there.*repeat the release there.*"));
        }
        ErasedRevisions none = db.eraseRevisions(REDIS, "a".getBytes(UTF_8), RevisionScope.OLDER, "17", "");
        assertTrue(none.copies().warnings().toString().contains("repeat the erasure there"));
        assertTrue(erase(REDIS, "a").toString().contains("repeat the erasure there"));
        RefusedException absent = assertThrows(RefusedException.class, () -> erase(REDIS, "b"));
        assertTrue(absent.getMessage().contains("repeat the erasure there"), absent::getMessage);
    }
}
