package io.blockdb.db.find;

import static io.blockdb.db.EngineAccess.stateOf;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.blockdb.base.LedgerPoint;
import io.blockdb.base.TableName;
import io.blockdb.db.Applied;
import io.blockdb.db.Batch;
import io.blockdb.db.Operation;
import io.blockdb.db.Outcome;
import io.blockdb.db.Proposal;
import io.blockdb.db.RefusedException.Reason;
import io.blockdb.db.TablePolicy;
import io.blockdb.db.VerifyReport;
import io.blockdb.db.fixtures.Ask;
import io.blockdb.db.fixtures.EngineFixture;
import io.blockdb.io.MemoryFileSystem;
import io.blockdb.ledger.LedgerBlock;
import io.blockdb.testing.Seed;
import java.io.IOException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.Set;
import java.util.TreeMap;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/**
 * Random proposals for a table with a unique index. One member applies all of them and publishes late. The other one is
 * opened again, loses or damages its index, and catches up by blocks. Both must decide as a plain model does.
 */
@Tag("gate")
class UniqueMembersTest {
    private static final TableName TABLE = TableName.of("u");
    private static final Path INDEX = EngineFixture.ROOT.resolve("index");
    private static final int PROPOSALS = 600;

    private final Random random = Seed.random();

    private record Row(Set<Integer> values, long expiresAt, long sequence) {}

    /** The keys whose values are present. */
    private Map<String, Row> rows = new TreeMap<>();

    private long sequence;
    private EngineFixture steady;
    private EngineFixture troubled;

    @AfterEach
    void close() throws IOException {
        steady.close();
        troubled.close();
    }

    @Test
    void membersDecideAsTheModel() throws IOException {
        steady = EngineFixture.founded();
        troubled = EngineFixture.unborn();
        steady.commits(new Ask()
                .operation(new Operation.RaiseLevel(4, "w"))
                .create("u", TablePolicy.VERSIONED, true)
                .operation(new Operation.CreateIndex(TABLE, "i", "a", true)));
        sequence = steady.engine.head().entries();
        int refused = 0;
        for (int i = 0; i < PROPOSALS; i++) {
            long now = steady.time++;
            rows.values().removeIf(row -> row.expiresAt() != 0 && row.expiresAt() <= now);
            List<Boolean> expected = new ArrayList<>();
            List<Batch> batches = new ArrayList<>();
            for (int left = random.nextInt(3); left >= 0; left--) {
                batches.add(batch(now, expected));
            }
            refused += Collections.frequency(expected, false);
            Proposal proposal = new Proposal(steady.nextPosition(), now, null, batches);
            if (i % 50 < 40) {
                catchUp();
                assertEquals(expected, accepted(troubled.engine.apply(proposal)), "proposal " + i);
                stateOf(troubled.engine).publishAll();
            }
            assertEquals(expected, accepted(steady.engine.apply(proposal)), "proposal " + i);
            if (random.nextInt(10) == 0) {
                stateOf(steady.engine).publishAll();
            }
            if (i % 17 == 16) {
                reopen(i / 17 % 4);
            }
        }
        assertTrue(
                refused > PROPOSALS / 10 && sequence > PROPOSALS / 2, refused + " refused, " + sequence + " entries");
        stateOf(steady.engine).publishAll();
        VerifyReport report = steady.db.verify((done, total, blocks) -> {});
        assertTrue(report.valid(), report::toString);
    }

    /** Makes a batch, and lets the model decide it. */
    private Batch batch(long now, List<Boolean> expected) {
        Map<String, Row> after = new TreeMap<>(rows);
        Ask ask = new Ask();
        long next = sequence;
        for (int number :
                random.ints(0, 8).distinct().limit(1L + random.nextInt(3)).toArray()) {
            String key = "k" + number;
            Row before = after.remove(key);
            int kind = before == null ? 2 : random.nextInt(10);
            if (kind == 0) {
                ask.delete("u", key);
            } else if (kind == 1) {
                ask.erase(before.sequence());
            } else {
                List<Integer> values =
                        random.ints(random.nextInt(3), 0, 12).boxed().toList();
                long expiresAt = random.nextInt(4) == 0 ? now + 1 + random.nextInt(5) : 0;
                ask.operation(
                        new Operation.Put(TABLE, Ask.bytes(key), Ask.bytes("{\"a\":" + values + "}"), expiresAt), 1);
                after.put(key, new Row(Set.copyOf(values), expiresAt, next));
            }
            next++;
        }
        List<Integer> all =
                after.values().stream().flatMap(row -> row.values().stream()).toList();
        boolean unique = Set.copyOf(all).size() == all.size();
        if (unique) {
            rows = after;
            sequence = next;
        }
        expected.add(unique);
        return ask.batch();
    }

    private static List<Boolean> accepted(Applied applied) {
        for (Outcome outcome : applied.outcomes()) {
            if (outcome instanceof Outcome.Refused refused) {
                assertEquals(Reason.DUPLICATE_VALUE, refused.reason().reason(), refused::toString);
            }
        }
        return applied.outcomes().stream()
                .map(Outcome.Committed.class::isInstance)
                .toList();
    }

    private void catchUp() throws IOException {
        LedgerPoint head = troubled.engine.head();
        for (LedgerBlock block : steady.blocksFrom(head == null ? 0 : head.blocks())) {
            troubled.engine.appendVerified(block);
            stateOf(troubled.engine).publishAll();
        }
        assertEquals(steady.engine.head().lastHash(), troubled.engine.head().lastHash());
    }

    private void reopen(int trouble) throws IOException {
        MemoryFileSystem files = troubled.files;
        if (trouble == 0) {
            files = files.crashClone(MemoryFileSystem.UnsyncedPolicy.DROP_ALL, random);
        }
        troubled.db.buildIndexes((done, total) -> {});
        Path own = INDEX.resolve(troubled.db.indexes().get(0).sequence() + "/index");
        troubled.close();
        if (trouble == 1) {
            delete(files, INDEX);
        } else if (trouble == 2) {
            for (String name : files.list(own)) {
                if (name.endsWith(".sst")) {
                    files.corrupt(own.resolve(name), files.size(own.resolve(name)) / 3, 64);
                }
            }
        }
        troubled = EngineFixture.reopened(files);
    }

    private static void delete(MemoryFileSystem files, Path path) throws IOException {
        if (files.isDirectory(path)) {
            for (String name : files.list(path)) {
                delete(files, path.resolve(name));
            }
        }
        files.delete(path);
    }
}
