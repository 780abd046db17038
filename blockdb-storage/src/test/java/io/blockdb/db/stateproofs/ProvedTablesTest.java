package io.blockdb.db.stateproofs;

import static io.blockdb.db.EngineAccess.stateOf;
import static io.blockdb.db.fixtures.ProvedFixture.NONE;
import static io.blockdb.db.fixtures.ProvedFixture.TITLES;
import static io.blockdb.db.fixtures.ProvedFixture.answer;
import static io.blockdb.db.fixtures.ProvedFixture.bytes;
import static io.blockdb.db.fixtures.ProvedFixture.count;
import static io.blockdb.db.fixtures.ProvedFixture.createProved;
import static io.blockdb.db.fixtures.ProvedFixture.failures;
import static io.blockdb.db.fixtures.ProvedFixture.fill;
import static io.blockdb.db.fixtures.ProvedFixture.open;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertNull;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.blockdb.base.Hash;
import io.blockdb.base.TableName;
import io.blockdb.db.BlockDb;
import io.blockdb.db.CannotSignException;
import io.blockdb.db.Commit;
import io.blockdb.db.Operation;
import io.blockdb.db.ProvedTables;
import io.blockdb.db.RefusedException;
import io.blockdb.db.TablePolicy;
import io.blockdb.db.VerifyReport;
import io.blockdb.db.WriteBatch;
import io.blockdb.db.fixtures.EngineFixture;
import io.blockdb.db.fixtures.TwoMembers;
import io.blockdb.db.format.SystemTables;
import io.blockdb.db.index.IndexValue;
import io.blockdb.db.rules.StateTable;
import io.blockdb.io.MemoryFileSystem;
import io.blockdb.proof.Checkpoint;
import io.blockdb.proof.ProvedRevision;
import io.blockdb.proof.SigningKey;
import io.blockdb.proof.StateConfirmation;
import io.blockdb.proof.StateProof;
import io.blockdb.proof.StateQuestion;
import io.blockdb.proof.StateRoot;
import io.blockdb.testing.Sample;
import io.blockdb.testing.Seed;
import java.io.IOException;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.HexFormat;
import java.util.List;
import java.util.Objects;
import java.util.Random;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.function.Predicate;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** Proved tables answer as a plain map does, and confirm only what they have computed. */
class ProvedTablesTest {
    private static final long LATER = EngineFixture.BEGIN + EngineFixture.DAY;

    private final MemoryFileSystem files = new MemoryFileSystem();
    private final TreeMap<byte[], List<ProvedRevision>> model = new TreeMap<>(Arrays::compareUnsigned);

    /** Keys that are prefixes of each other, have the bytes 00 and FF, or end near the cut of a label. */
    private static byte[] key(Random random) {
        int[] lengths = {0, 0, 0, 0, 0, 0, 0, 0, 0, 0, 0, 0, 196, 197, 198, 199, 300};
        int start = random.nextInt(400) == 0 ? 63_997 : lengths[random.nextInt(lengths.length)];
        byte[] key = new byte[start + 1 + random.nextInt(3)];
        Arrays.fill(key, (byte) 'p');
        for (int i = start; i < key.length; i++) {
            key[i] = new byte[] {0, 0, 1, 'a', (byte) 0xfe, (byte) 0xff}[random.nextInt(6)];
        }
        return key;
    }

    private void write(BlockDb db, Random random) throws IOException {
        Set<byte[]> keys = new TreeSet<>(Arrays::compareUnsigned);
        for (int left = 1 + random.nextInt(60); left > 0; left--) {
            keys.add(key(random));
        }
        WriteBatch batch = new WriteBatch().put(bytes("other" + random.nextLong()), NONE);
        for (byte[] key : keys) {
            if (random.nextInt(4) == 0 && db.find(TITLES, key) != null) {
                batch.delete(TITLES, key);
            } else {
                batch.put(TITLES, key, bytes("v" + random.nextInt()), random.nextInt(4) == 0 ? LATER : 0);
            }
        }
        Commit commit = db.write(batch);
        long sequence = commit.sequence();
        for (Operation operation : batch.operations().subList(1, batch.size())) {
            ProvedRevision revision = operation instanceof Operation.Put put
                    ? new ProvedRevision(
                            put.key(), false, put.value(), "", put.expiresAt(), ++sequence, commit.height())
                    : new ProvedRevision(
                            ((Operation.Delete) operation).key(), true, null, "", 0, ++sequence, commit.height());
            model.computeIfAbsent(revision.key(), key -> new ArrayList<>()).add(revision);
        }
        List<ProvedRevision> revisions = model.get(keys.iterator().next());
        int index = random.nextInt(revisions.size());
        ProvedRevision old = revisions.get(index);
        if (old.value() != null) {
            db.erase(TITLES, old.key(), old.sequence(), "asked for", "");
            revisions.set(
                    index,
                    new ProvedRevision(old.key(), false, null, "", old.expiresAt(), old.sequence(), old.height()));
        }
    }

    private static List<String> shown(List<ProvedRevision> revisions) {
        return revisions.stream()
                .map(each -> "%d %d %s %d %s"
                        .formatted(
                                each.sequence(),
                                each.height(),
                                each.deletion(),
                                each.expiresAt(),
                                each.value() == null ? null : HexFormat.of().formatHex(each.value())))
                .sorted()
                .toList();
    }

    private void ask(BlockDb db, Random random) throws IOException {
        byte[] key = key(random);
        byte[] from = Arrays.copyOf(key, Math.min(key.length, new int[] {0, 1, 2, 196}[random.nextInt(4)]));
        byte[] other = key(random);
        byte[] to = Arrays.copyOf(other, Math.min(other.length, 100));
        int kind = random.nextInt(5);
        StateQuestion question = List.of(
                        StateQuestion.key(TITLES, key),
                        StateQuestion.history(TITLES, key),
                        StateQuestion.prefix(TITLES, from),
                        StateQuestion.range(TITLES, from, to),
                        StateQuestion.range(TITLES, from, null))
                .get(kind);
        Predicate<byte[]> wanted = each -> switch (kind) {
            case 0, 1 -> Arrays.equals(each, key);
            case 2 -> each.length >= from.length && Arrays.equals(each, 0, from.length, from, 0, from.length);
            default -> Arrays.compareUnsigned(from, each) <= 0 && (kind == 4 || Arrays.compareUnsigned(each, to) < 0);
        };
        long at = random.nextBoolean()
                ? Long.MAX_VALUE
                : random.nextLong(db.snapshot().height() + 2);
        List<ProvedRevision> expected = new ArrayList<>();
        model.forEach((each, all) -> {
            List<ProvedRevision> before =
                    all.stream().filter(revision -> revision.height() < at).toList();
            if (wanted.test(each) && !before.isEmpty()) {
                expected.addAll(kind == 1 ? before : before.subList(before.size() - 1, before.size()));
            }
        });
        int limit = kind == 1 ? 1 + random.nextInt(9) : 40 + random.nextInt(200);
        assertEquals(shown(expected), shown(answer(db, at == Long.MAX_VALUE ? question : question.at(at), limit)));
    }

    @Test
    @Tag("gate")
    void answersEqualThoseOfAMap() throws IOException {
        Random random = Seed.random();
        try (BlockDb db = open(files)) {
            db.createTable(TITLES, TablePolicy.VERSIONED, true);
            write(db, random);
            db.provedTables().set(TITLES, true, "");
        }
        for (int round = Sample.size(3, 8); round > 0; round--) {
            try (BlockDb db = open(files)) {
                for (int step = 0; step < 12; step++) {
                    write(db, random);
                    if (random.nextBoolean()) {
                        ask(db, random);
                        ask(db, random);
                    }
                }
            }
        }
        assertEquals(
                List.of(),
                BlockDb.verify(EngineFixture.ROOT, EngineFixture.options(files), (done, total, blocks) -> {})
                        .failures());
        files.assertNoOpenFiles();
    }

    private static int level(BlockDb db) {
        return stateOf(db.engine()).level();
    }

    @Test
    void onlyAProvedTableRaisesTheLevel() throws IOException {
        try (BlockDb db = open(files)) {
            ProvedTables proved = db.provedTables();
            assertThrows(RefusedException.class, () -> proved.set(TITLES, true, ""));
            assertThrows(RefusedException.class, () -> proved.set(TableName.of("_keys"), true, ""));
            assertThrows(RefusedException.class, () -> proved.set(TableName.DEFAULT, false, ""));
            assertThrows(RefusedException.class, () -> count(db));
            assertEquals(1, level(db));
            createProved(db);
            assertEquals(7, level(db));
            assertEquals(0, count(db));
            assertTrue(proved.set(TITLES, true, "").existing());
            proved.set(TITLES, false, "");
            assertFalse(proved.isProved(TITLES));
            assertThrows(RefusedException.class, () -> count(db));
            fill(db, 0, 3);
            proved.set(TITLES, true, "");
            assertEquals(3, count(db));
            assertEquals(List.of(), failures(db));
        }
    }

    @Test
    void requestingProofsAddsNoBlocks() throws Exception {
        try (BlockDb db = open(files)) {
            createProved(db);
            fill(db, 0, 3);
            count(db);
            db.put(bytes("of another table"), NONE);
            long height = db.snapshot().height();
            for (int i = 0; i < 3; i++) {
                StateProof proof = db.provedTables().prove(StateQuestion.key(TITLES, bytes("k1")), 1);
                assertEquals(
                        height + 1,
                        StateConfirmation.of(Checkpoint.parse(proof.receipt().checkpoint()))
                                .blocks());
            }
            assertEquals(height, db.snapshot().height());
            assertFalse(db.checkpoint().note().contains("\nstate "));
            StateQuestion future = StateQuestion.key(TITLES, bytes("k1")).at(height + 2);
            assertThrows(IllegalArgumentException.class, () -> db.provedTables().prove(future, 1));
        }
    }

    @Test
    @Tag("gate")
    void aPageEndsAfterItsBytes() throws IOException {
        try (BlockDb db = open(files)) {
            createProved(db);
            for (String key : List.of("a", "a", "a", "b", "c")) {
                db.put(TITLES, bytes(key), new byte[600_000]);
            }
            for (StateQuestion question :
                    List.of(StateQuestion.prefix(TITLES, NONE), StateQuestion.history(TITLES, bytes("a")))) {
                assertEquals(1, db.provedTables().prove(question, 100).entries().size());
                assertEquals(3, answer(db, question, 100).size());
            }
        }
    }

    private static Commit addRoot(BlockDb db, long blocks, long entries, long shards) throws IOException {
        StateRoot root = new StateRoot(blocks, entries, 0, shards, Hash.ZERO);
        return db.shard().write("", List.of(new Operation.AddRoot(TITLES, root)), List.of(), null);
    }

    @Test
    void aFalseRootIsNeverConfirmedAndVerifyNamesIt() throws IOException {
        try (BlockDb db = open(files)) {
            db.createTable(TITLES, TablePolicy.VERSIONED, false);
            assertThrows(RefusedException.class, () -> addRoot(db, 1, 0, 1));
            db.provedTables().set(TITLES, true, "");
            fill(db, 0, 2);
            count(db);
            fill(db, 2, 3);
            long blocks = db.snapshot().height() + 1;
            assertThrows(RefusedException.class, () -> addRoot(db, blocks + 1, 3, 1));
            assertThrows(RefusedException.class, () -> addRoot(db, blocks, 2, 1));
            assertThrows(RefusedException.class, () -> addRoot(db, blocks, 3, 2));
            long first = addRoot(db, blocks, 3, 1).sequence();
            assertThrows(CannotSignException.class, () -> count(db));
            assertTrue(String.valueOf(db.engine().upkeepProblem()).contains("sequence " + first + " is false"));
            fill(db, 3, 4);
            addRoot(db, blocks + 2, 4, 1);
            fill(db, 4, 5);
            assertEquals(5, count(db));
            assertEquals(
                    List.of(first),
                    failures(db).stream().map(VerifyReport.Failure::sequence).toList());
        }
    }

    @Test
    void verifyComparesARootThatGoesBackInTime() throws IOException {
        try (BlockDb db = open(files)) {
            db.createTable(TITLES, TablePolicy.VERSIONED, false);
            db.provedTables().set(TITLES, true, "");
            fill(db, 0, 2);
            count(db);
            StateRoot early = Objects.requireNonNull(StateTable.parse(
                            IndexValue.decode(Objects.requireNonNull(stateOf(db.engine())
                                            .index()
                                            .get(SystemTables.STATE, StateTable.key(TITLES), Long.MAX_VALUE)))
                                    .read(stateOf(db.engine()).ledger()))
                    .root());
            fill(db, 2, 3);
            count(db);
            db.provedTables().set(TITLES, false, "");
            db.provedTables().set(TITLES, true, "");
            db.shard().write("", List.of(new Operation.AddRoot(TITLES, early)), List.of(), null);
            assertEquals(List.of(), failures(db));
            db.provedTables().set(TITLES, false, "");
            db.provedTables().set(TITLES, true, "");
            long forged = addRoot(db, early.blocks(), 2, 1).sequence();
            assertEquals(
                    List.of(forged),
                    failures(db).stream().map(VerifyReport.Failure::sequence).toList());
        }
    }

    /** A note that claims a confirmation. The member that is asked does not judge who has signed it. */
    private static Checkpoint claim(BlockDb db, long sequence) throws IOException {
        Checkpoint tree = db.checkpoint();
        SigningKey key = SigningKey.of(new byte[SigningKey.SEED_LENGTH]);
        StateConfirmation line = new StateConfirmation(sequence, tree.treeSize());
        return Checkpoint.sign(key.verifierKey(tree.origin()), tree.treeSize(), tree.root(), line, key);
    }

    @Test
    @Tag("gate")
    void aMemberConfirmsOnlyWhatItHasComputed() throws Exception {
        try (TwoMembers members = new TwoMembers()) {
            BlockDb first = members.first;
            BlockDb second = members.second;
            second.addNodeKey();
            second.acceptCheckpoint(first.checkpoint());
            createProved(first);
            fill(first, 0, 700);
            first.provedTables().build(TITLES, (done, total) -> {});
            fill(first, 700, 1100);
            second.provedTables().build(TITLES, (done, total) -> {});
            StateProof proof = first.provedTables().prove(StateQuestion.key(TITLES, bytes("k1")), 1);
            Checkpoint own = Checkpoint.parse(proof.receipt().checkpoint());
            assertTrue(own.withSignaturesOf(second.cosign(own))
                    .isSignedBy(second.keys().get(1).key()));
            assertNull(second.engine().upkeepProblem());
            members.assertIdentical();

            fill(first, 0, 1);
            Checkpoint stale = claim(first, proof.receipt().sequence());
            assertTrue(assertThrows(CannotSignException.class, () -> second.cosign(stale))
                    .getMessage()
                    .contains("has changed"));
            Checkpoint copied = claim(
                    first,
                    addRoot(first, first.snapshot().height() + 1, 1101, 1).sequence());
            assertTrue(assertThrows(CannotSignException.class, () -> second.cosign(copied))
                    .getMessage()
                    .contains("is false"));
        }
    }

    /** Long keys fill the memory for sorting, so one step has several parts. */
    @Test
    @Tag("full")
    void aTableThatIsFarBehindIsReadInParts() throws IOException {
        String prefix = "k".repeat(300);
        try (BlockDb db = open(files)) {
            for (int i = 0; i < 20_000; ) {
                WriteBatch batch = new WriteBatch();
                do {
                    batch.put(bytes(prefix + i), NONE);
                } while (++i % 500 != 0);
                db.write(batch);
            }
            db.provedTables().set(TableName.DEFAULT, true, "");
            db.provedTables().build(TableName.DEFAULT, (done, total) -> {});
            for (int i = 0; i < 20_000; i += 499) {
                assertEquals(
                        1,
                        answer(db, StateQuestion.key(TableName.DEFAULT, bytes(prefix + i)), 1)
                                .size());
            }
        }
    }

    @Test
    @Tag("full")
    void aKeyWithManyRevisionsHasASmallProof() throws IOException {
        try (BlockDb db = open(files)) {
            createProved(db);
            int revisions = Integer.getInteger("blockdb.proved.revisions", 5_000);
            for (int i = 0; i < revisions; i++) {
                db.put(TITLES, bytes("hot"), bytes("v" + i));
            }
            db.provedTables().build(TITLES, (done, total) -> {});
            StateQuestion newest = StateQuestion.key(TITLES, bytes("hot"));
            for (StateQuestion question :
                    List.of(newest, newest.at(revisions / 2), StateQuestion.prefix(TITLES, NONE))) {
                assertTrue(db.provedTables().prove(question, 10).toJson().length() < 8000);
                assertEquals(1, answer(db, question, 10).size());
            }
        }
    }
}
