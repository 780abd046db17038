package io.blockdb.proof;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.junit.jupiter.api.Assertions.assertArrayEquals;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.blockdb.base.TableName;
import io.blockdb.testing.Sample;
import io.blockdb.testing.Seed;
import java.io.IOException;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Comparator;
import java.util.List;
import java.util.Random;
import org.junit.jupiter.api.Test;

/** The code reproduces the vectors of proofs of state, which come from an independent implementation. */
class StateVectorsTest {
    private static final byte[] NONE = {};

    private final Vectors vectors = Vectors.ofState();
    private final Keyring keys;

    StateVectorsTest() throws IOException, MalformedException {
        List<Signer> signers = new ArrayList<>();
        for (String key : vectors.strings("vkeys")) {
            signers.add(Signer.of(VerifierKey.parse(key)));
        }
        keys = new Keyring(signers, 1);
    }

    @Test
    void labels() {
        for (Vectors vector : vectors.objects("labels")) {
            byte[] label = StateTree.label(vector.base64("key"));
            assertArrayEquals(vector.base64("label"), label);
            assertEquals(label.length, StateTree.labelLength(StateTree.position(vector.base64("key"), 0, 0)));
            assertEquals(-1, StateTree.labelLength(Arrays.copyOf(label, label.length - 1)));
        }
    }

    @Test
    void schedules() {
        for (Vectors vector : vectors.objects("schedules")) {
            assertEquals(
                    vector.numbers("sizes"),
                    StateTree.schedule(vector.number("entries")).stream()
                            .map(StateTree.Span::size)
                            .toList());
        }
    }

    @Test
    void rootsByTheirDefinition() {
        TableName table = TableName.of("payments");
        List<StateSearch.Leaf> records = new ArrayList<>();
        for (Vectors vector : vectors.objects("roots")) {
            if (vector.number("entries") > Sample.size(1000, Integer.MAX_VALUE)) {
                break;
            }
            for (long i = records.size(); i < vector.number("entries"); i++) {
                byte[] key = Long.toString(i * 7919 % 1009).getBytes(UTF_8);
                byte[] value = Long.toString(i).getBytes(UTF_8);
                byte[] leaf = EntryLeaf.encode(EntryLeaf.KIND_PUT, NONE, table, key, value, NONE, 0, false);
                records.add(new StateSearch.Leaf(
                        StateTree.position(key, i / 10, i),
                        MerkleTree.leafHash(leaf).toBytes()));
            }
            List<byte[]> runs = new ArrayList<>();
            for (StateTree.Span span : StateTree.schedule(records.size())) {
                runs.add(
                        0,
                        hash(records.subList((int) span.first(), (int) span.end()).stream()
                                .sorted(Comparator.comparing(StateSearch.Leaf::position, Arrays::compareUnsigned))
                                .toList()));
            }
            assertEquals(vector.hash("root"), StateTree.root(runs), records.size() + " entries");
        }
    }

    private static byte[] hash(List<StateSearch.Leaf> sorted) {
        if (sorted.size() == 1) {
            return StateTree.recordHash(sorted.get(0).position(), sorted.get(0).entryHash());
        }
        int half = Integer.highestOneBit(sorted.size() - 1);
        return StateTree.nodeHash(
                hash(sorted.subList(0, half)),
                hash(sorted.subList(half, sorted.size())),
                StateTree.separator(
                        sorted.get(half - 1).position(), sorted.get(half).position()));
    }

    private static StateQuestion question(Vectors asked) {
        TableName table = TableName.of(asked.string("table"));
        byte[] key = asked.base64("key");
        StateQuestion question = switch (asked.string("kind")) {
            case "key" -> StateQuestion.key(table, key);
            case "history" -> StateQuestion.history(table, key);
            case "prefix" -> StateQuestion.prefix(table, key);
            default -> StateQuestion.range(table, key, asked.isNull("end") ? null : asked.base64("end"));
        };
        return (asked.isNull("at") ? question : question.at(asked.number("at"))).atLeast(asked.number("at_least"));
    }

    private List<ProvedRevision> check(Vectors vector, List<Long> at) throws ProofException, MalformedException {
        StatePages pages = new StatePages(question(vector.object("question")), keys);
        List<ProvedRevision> revisions = new ArrayList<>();
        for (String json : vector.strings("pages")) {
            StateProof proof = StateProof.parse(json.getBytes(UTF_8));
            assertEquals(json, proof.toJson());
            revisions.addAll(pages.add(proof).revisions());
        }
        pages.finish().forEach(last -> at.add(last.at()));
        return revisions;
    }

    @Test
    void trueAnswersAreAcceptedAndLiesRefused() throws Exception {
        for (Vectors vector : vectors.objects("answers")) {
            List<Long> at = new ArrayList<>();
            if (!vector.flag("accepted")) {
                Exception refusal = assertThrows(Exception.class, () -> check(vector, at), vector.why());
                assertTrue(refusal instanceof ProofException || refusal instanceof MalformedException, vector.why());
                continue;
            }
            List<ProvedRevision> found = check(vector, at);
            List<Vectors> expected = vector.objects("revisions");
            assertEquals(vector.numbers("at"), at, vector.why());
            assertEquals(expected.size(), found.size(), vector.why());
            for (int i = 0; i < found.size(); i++) {
                Vectors wanted = expected.get(i);
                ProvedRevision revision = found.get(i);
                assertArrayEquals(wanted.base64("key"), revision.key(), vector.why());
                assertArrayEquals(wanted.isNull("value") ? null : wanted.base64("value"), revision.value());
                assertEquals(wanted.flag("deletion"), revision.deletion());
                assertEquals(wanted.number("height"), revision.height());
                assertEquals(wanted.number("sequence"), revision.sequence());
                assertEquals(wanted.number("expires_at"), revision.expiresAt());
            }
        }
    }

    @Test
    void aChangedBitInARunIsRefused() throws Exception {
        Random random = Seed.random();
        for (Vectors vector : vectors.objects("answers").subList(0, 20)) {
            StateProof proof = StateProof.parse(vector.strings("pages").get(0).getBytes(UTF_8));
            StateQuestion question = question(vector.object("question"));
            Checkpoint checkpoint = StateVerifier.verify(proof, question, keys).checkpoint();
            for (byte[] run : proof.runs()) {
                for (int i = random.nextInt(8); i < run.length; i += 8) {
                    byte before = run[i];
                    run[i] ^= (byte) (1 << random.nextInt(8));
                    assertThrows(ProofException.class, () -> StateVerifier.verifyUnder(proof, question, checkpoint));
                    run[i] = before;
                }
            }
        }
    }

    @Test
    void questionsBeyondTheLimitsAreRefused() {
        TableName table = TableName.DEFAULT;
        assertEquals(200, StateQuestion.prefix(table, new byte[100]).low().length);
        assertThrows(IllegalArgumentException.class, () -> StateQuestion.prefix(table, new byte[101]));
        assertThrows(IllegalArgumentException.class, () -> StateQuestion.range(table, NONE, new byte[101]));
        assertThrows(IllegalArgumentException.class, () -> StateQuestion.key(table, NONE));
        assertThrows(
                IllegalArgumentException.class,
                () -> StateQuestion.prefix(table, NONE).from(new byte[] {1}));
        assertThrows(
                IllegalArgumentException.class,
                () -> StateQuestion.prefix(table, NONE).at(-1));
    }
}
