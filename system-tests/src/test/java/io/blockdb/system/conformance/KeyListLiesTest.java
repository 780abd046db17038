package io.blockdb.system.conformance;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.blockdb.base.Hash;
import io.blockdb.base.LedgerId;
import io.blockdb.proof.Checkpoint;
import io.blockdb.proof.CheckpointVerifier.KeyEnd;
import io.blockdb.proof.CheckpointVerifier.RetiredKeyPolicy;
import io.blockdb.proof.ConsistencyProof;
import io.blockdb.proof.GrowthProof;
import io.blockdb.proof.Keyring;
import io.blockdb.proof.MalformedException;
import io.blockdb.proof.MerkleTree;
import io.blockdb.proof.Origin;
import io.blockdb.proof.ProofException;
import io.blockdb.proof.SigningKey;
import io.blockdb.proof.StateConfirmation;
import io.blockdb.proof.keys.KeyList;
import io.blockdb.testing.Program;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Map;
import java.util.stream.IntStream;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/**
 * Every set of keys signs every tree, and the verifiers in all three languages judge the checkpoints with one key list.
 * Member a has a prepared key, b and c were removed, and c's key is stolen. The last key is in no list.
 */
@Tag("gate")
final class KeyListLiesTest {
    private static final Origin ORIGIN = new Origin("blockdb", LedgerId.parse("ab".repeat(16)));
    private static final List<String> NAMES = List.of("a", "a", "b", "c");
    private static final Map<Integer, Integer> ENDS = Map.of(2, 7, 3, 5);
    private static final int STOLEN = 3;
    private static final List<SigningKey> KEYS =
            IntStream.range(0, 5).mapToObj(KeyListLiesTest::key).toList();
    private static final byte[] TRUE = leaves("true");
    private static final byte[] FORK = leaves("fork");
    private static final List<Case> CASES = new ArrayList<>();

    @TempDir
    private Path temp;

    /**
     * @param proofs the output of prove-consistency; may be empty
     * @param expected valid, unproved, refused, or malformed for the list
     */
    record Case(String name, String list, int threshold, String note, String proofs, String expected) {}

    private static SigningKey key(int number) {
        byte[] seed = new byte[SigningKey.SEED_LENGTH];
        Arrays.fill(seed, (byte) number);
        return SigningKey.of(seed);
    }

    private static byte[] leaves(String history) {
        byte[] hashes = new byte[9 * Hash.LENGTH];
        for (int i = 0; i < 9; i++) {
            byte[] hash = MerkleTree.leafHash((history + i).getBytes(UTF_8)).toBytes();
            System.arraycopy(hash, 0, hashes, i * Hash.LENGTH, Hash.LENGTH);
        }
        return hashes;
    }

    @BeforeAll
    static void generate() throws IOException {
        List<KeyList.Key> lines = new ArrayList<>();
        for (int i = 0; i < NAMES.size(); i++) {
            Integer size = ENDS.get(i);
            KeyEnd end = size == null ? null : new KeyEnd(size, MerkleTree.root(TRUE.clone(), size), i == STOLEN);
            lines.add(new KeyList.Key(NAMES.get(i), KEYS.get(i).verifierKey(ORIGIN), end));
        }
        String list = new KeyList(lines).toString();
        for (int set = 1; set < 1 << KEYS.size(); set++) {
            int bits = set;
            List<Integer> signers = IntStream.range(0, KEYS.size())
                    .filter(i -> (bits >> i & 1) == 1)
                    .boxed()
                    .toList();
            for (int size : signers.size() > 2 ? List.<Integer>of() : List.of(3, 5, 6, 8)) {
                for (String tree : List.of("true", "fork", "state")) {
                    addSigned(list, signers, size, tree);
                }
            }
        }
        addLists(list);
    }

    /** @param tree the true one, a fork, or the true one with a false line {@code state} */
    private static void addSigned(String list, List<Integer> signers, int size, String tree) throws IOException {
        byte[] leaves = tree.equals("fork") ? FORK : TRUE;
        Hash root = MerkleTree.root(leaves.clone(), size);
        Checkpoint note = null;
        for (int i : signers) {
            SigningKey key = KEYS.get(i);
            Checkpoint own = tree.equals("state")
                    ? Checkpoint.sign(key.verifierKey(ORIGIN), size, root, new StateConfirmation(1, size), key)
                    : Checkpoint.sign(ORIGIN, size, root, List.of(key));
            note = note == null ? own : note.withSignaturesOf(own);
        }
        StringBuilder proofs = new StringBuilder();
        ENDS.values().stream()
                .filter(end -> end > size)
                .forEach(end -> proofs.append(
                        new GrowthProof(ConsistencyProof.build(leaves, size, end), null).toJson() + "\n"));
        for (int threshold : List.of(1, 2)) {
            for (boolean proved : List.of(false, true)) {
                CASES.add(new Case(
                        "keys %s sign %s blocks, %s, threshold %s, proof %s"
                                .formatted(signers, size, tree, threshold, proved),
                        list,
                        threshold,
                        note.note(),
                        proved ? proofs.toString() : "",
                        expected(signers, size, tree, threshold, proved)));
            }
        }
    }

    /** The table of LEDGER.md, section Key list. */
    private static String expected(List<Integer> signers, int size, String tree, int threshold, boolean proved) {
        List<Integer> inTime = signers.stream()
                .filter(i -> i < NAMES.size() && size <= ENDS.getOrDefault(i, size))
                .toList();
        if (names(inTime, ENDS.keySet().stream().toList()) >= threshold) {
            return "valid";
        }
        if (names(inTime, List.of()) < threshold) {
            return "refused";
        }
        if (proved || inTime.stream().anyMatch(i -> ENDS.getOrDefault(i, -1) == size)) {
            return Map.of("true", "valid", "fork", "refused", "state", "unproved")
                    .get(tree);
        }
        return names(inTime, List.of(STOLEN)) >= threshold ? "unproved" : "refused";
    }

    private static long names(List<Integer> keys, List<Integer> without) {
        return keys.stream()
                .filter(i -> !without.contains(i))
                .map(NAMES::get)
                .distinct()
                .count();
    }

    private static void addLists(String list) {
        String note = Checkpoint.sign(ORIGIN, 8, MerkleTree.root(TRUE.clone(), 8), KEYS.subList(0, 1))
                .note();
        Origin other = new Origin("blockdb", LedgerId.parse("cd".repeat(16)));
        String foreign = "ledger " + other + "\nkey a " + KEYS.get(0).verifierKey(other) + "\n";
        String further = "key d " + KEYS.get(4).verifierKey(ORIGIN);
        Map<String, List<String>> texts = Map.of(
                "valid",
                List.of(
                        list + foreign,
                        "\uFEFF" + list.replace("\n", "\r\n"),
                        list.replace("\n", " "),
                        list.replace(" ", "\n").replaceAll("(?m)^", "> "),
                        list.replace("key b", "key until").replace("key c", "key stolen")),
                "refused",
                List.of("blockdb key list 1\n" + foreign),
                "malformed",
                List.of(
                        list + "key d " + KEYS.get(0).verifierKey(ORIGIN),
                        list + "key d " + KEYS.get(2).verifierKey(ORIGIN),
                        list + "ledger " + ORIGIN + " " + further,
                        list + further + " until 5 " + "A".repeat(43) + "=",
                        list + further + " stolen",
                        list + further + " until 4",
                        list + "ledger " + other,
                        list.replace("ledger " + ORIGIN, "ledger " + other),
                        list.replace("ledger " + ORIGIN, ""),
                        list.replace("list 1", "list 2"),
                        list.replace("until 7", "until 0"),
                        list.replace("until 7", "until 9007199254740992"),
                        list.replace(" until 7", " Until 7"),
                        "blockdb key list 1"));
        texts.forEach((expected, each) -> each.forEach(text -> CASES.add(new Case(text, text, 1, note, "", expected))));
    }

    private static void assertOutcomes(List<String> found) {
        assertEquals(CASES.size(), found.size());
        List<String> wrong = IntStream.range(0, found.size())
                .filter(i -> !found.get(i).equals(CASES.get(i).expected()))
                .mapToObj(i -> CASES.get(i).name() + ": " + found.get(i) + ", expected "
                        + CASES.get(i).expected())
                .toList();
        assertEquals(List.of(), wrong);
        assertTrue(found.containsAll(List.of("valid", "unproved", "refused", "malformed")));
    }

    @Test
    void java() throws MalformedException {
        List<String> found = new ArrayList<>();
        for (Case each : CASES) {
            found.add(outcome(each));
        }
        assertOutcomes(found);
    }

    private static String outcome(Case each) throws MalformedException {
        Keyring keys;
        try {
            keys = KeyList.parse(each.list()).keyring(each.threshold());
        } catch (MalformedException e) {
            return "malformed";
        }
        List<ConsistencyProof> proofs = new ArrayList<>();
        for (String line : each.proofs().lines().toList()) {
            proofs.add(GrowthProof.parse(line.getBytes(UTF_8)).proof());
        }
        List<String> unproved = new ArrayList<>();
        RetiredKeyPolicy policy = new RetiredKeyPolicy() {
            @Override
            public boolean leadsTo(Checkpoint checkpoint, KeyEnd end) throws ProofException {
                for (ConsistencyProof proof : proofs) {
                    if (proof.newSize() == end.size()) {
                        end.verify(checkpoint, proof);
                        return true;
                    }
                }
                return false;
            }

            @Override
            public void unproved(Checkpoint checkpoint, String reason) {
                unproved.add(reason);
            }
        };
        try {
            keys.forThePast(policy).of(ORIGIN.ledgerId()).verify(Checkpoint.parse(each.note()));
            return unproved.isEmpty() ? "valid" : "unproved";
        } catch (ProofException e) {
            return "refused";
        }
    }

    @Test
    void javaScript() throws Exception {
        assertOutcomes(outcomesOf(Program.NODE.require(), "../clients/js/conformance/key-list.js"));
    }

    @Test
    void python() throws Exception {
        assertOutcomes(outcomesOf(Program.PYTHON_FOR_CLIENT.require(), "../clients/python/tests/conformance_keys.py"));
    }

    private List<String> outcomesOf(String... command) throws Exception {
        Path cases = Files.write(temp.resolve("cases.json"), Site.JSON.writeValueAsBytes(CASES));
        Path errors = temp.resolve("errors");
        ProcessBuilder builder =
                new ProcessBuilder(command).redirectInput(cases.toFile()).redirectError(errors.toFile());
        builder.environment().putAll(Map.of("PYTHONPATH", "../clients/python/src", "PYTHONDONTWRITEBYTECODE", "1"));
        Process process = builder.start();
        List<String> outcomes = process.inputReader(UTF_8).lines().toList();
        assertEquals(0, process.waitFor(), Files.readString(errors));
        return outcomes;
    }
}
