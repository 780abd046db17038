package io.blockdb.proof;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.junit.jupiter.api.Assertions.assertDoesNotThrow;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.blockdb.base.Hash;
import io.blockdb.base.LedgerId;
import io.blockdb.base.TableName;
import io.blockdb.testing.Program;
import java.nio.ByteBuffer;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** All verifiers accept true bundles and refuse forged ones, also where the forger can sign blocks. */
class BundleTest {
    private static final byte[] NONE = {};
    private static final byte[] PLAIN = "{\"outcome\":\"committed\"}".getBytes(UTF_8);
    private static final List<byte[]> OTHERS = List.of(leaf("t", "x", NONE, true), leaf("t", "y", NONE, false));
    private static final long FIRST = 100;
    private static final long PREPARED = 7;
    private static final String PYTHON = """
        import sys
        from verify_receipt import Keyring, Refused, verify_bundle
        keyring = Keyring([sys.argv[1:]], 1)
        for line in sys.stdin.buffer:
            try:
                verify_bundle(line.decode(), keyring)
                print("valid")
            except Refused:
                print("refused")
        """;

    private final Ledger a = new Ledger(1, 1);
    private final Ledger b = new Ledger(2, 2);
    private final Ledger c = new Ledger(3, 3);
    private final List<VerifierKey> keys = List.of(a.key(), b.key(), c.key());
    private final List<byte[]> writes = entries("b", 3);
    private final Bundle.Part home = home(named(b, writes), named(c, List.of()));
    private final Bundle.Part written = b.part("tx", done(3), writes);
    private final Bundle.Part read = c.part("tx", done(0), List.of());
    private final Bundle.Part plain = a.part("tx", PLAIN, writes);

    /** Signs any block. */
    private record Ledger(int number, int secret) {
        LedgerId id() {
            return LedgerId.parse("%032x".formatted(number));
        }

        SigningKey signer() {
            return SigningKey.of(Arrays.copyOf(new byte[] {(byte) secret}, 32));
        }

        VerifierKey key() {
            return signer().verifierKey(new Origin("test", id()));
        }

        Bundle.Part part(String id, byte[] outcome, List<byte[]> entries) {
            return part("_tx", id, outcome, false, concat(OTHERS, entries));
        }

        Bundle.Part part(String table, String id, byte[] outcome, boolean joined, List<byte[]> before) {
            byte[] entry = leaf(table, id, outcome, joined);
            List<byte[]> block = concat(concat(before, List.of(entry)), OTHERS);
            ByteBuffer hashes = ByteBuffer.allocate(block.size() * Hash.LENGTH);
            block.forEach(leaf -> hashes.put(MerkleTree.leafHash(leaf).toBytes()));
            Hash earlier = MerkleTree.leafHash(NONE);
            BlockHeader header = new BlockHeader(block.size(), 1, FIRST, 1, id(), earlier, digest(block));
            Checkpoint signed =
                    Checkpoint.sign(key().origin(), 2, MerkleTree.nodeHash(earlier, header.hash()), List.of(signer()));
            int index = before.size();
            Receipt receipt = new Receipt(
                    table,
                    id.getBytes(UTF_8),
                    outcome,
                    NONE,
                    FIRST + index,
                    1,
                    entry,
                    index,
                    InclusionProof.build(hashes.array(), index, block.size()).path(),
                    header.encode(),
                    List.of(earlier),
                    signed.note());
            return assertDoesNotThrow(() -> Bundle.Part.of(receipt, block));
        }
    }

    private record Forgery(String what, String reason, String json) {
        Forgery(String what, String reason, Bundle.Part... parts) {
            this(what, reason, bundle(parts));
        }
    }

    private static byte[] leaf(String table, String key, byte[] value, boolean joined) {
        return EntryLeaf.encode(
                EntryLeaf.KIND_PUT, NONE, TableName.of(table), key.getBytes(UTF_8), value, NONE, 0, joined);
    }

    private static List<byte[]> entries(String prefix, int count) {
        return IntStream.range(0, count)
                .mapToObj(i -> leaf("t", prefix + i, NONE, true))
                .toList();
    }

    private static <T> List<T> concat(List<T> first, List<T> second) {
        return Stream.concat(first.stream(), second.stream()).toList();
    }

    private static Hash digest(List<byte[]> entries) {
        MerkleTree tree = new MerkleTree();
        entries.forEach(entry -> tree.append(MerkleTree.leafHash(entry)));
        return tree.root();
    }

    private static CommitRecord.Part named(Ledger ledger, List<byte[]> entries) {
        return new CommitRecord.Part(ledger.id(), PREPARED, entries.size(), digest(entries));
    }

    private Bundle.Part home(CommitRecord.Part... parts) {
        return a.part("tx", new CommitRecord(1, digest(entries("a", 1)), List.of(parts)).encode(), entries("a", 1));
    }

    private byte[] done(int entries) {
        return new DoneRecord(a.id(), home.outcome().sequence(), PREPARED, entries).encode();
    }

    private Bundle.Part finished(Ledger decider, long decision, long prepared) {
        return b.part("tx", new DoneRecord(decider.id(), decision, prepared, 3).encode(), writes);
    }

    private static String bundle(Bundle.Part... parts) {
        return new Bundle(List.of(parts)).toJson();
    }

    private static Bundle.Part showing(Bundle.Part part, List<byte[]> entries) {
        return new Bundle.Part(part.outcome(), part.previous(), entries, part.path());
    }

    /** The part with a true path for another stretch of its block. */
    private Bundle.Part from(Bundle.Part part, int first, boolean withPrevious) {
        List<byte[]> block =
                concat(concat(OTHERS, writes), concat(List.of(part.outcome().entry()), OTHERS));
        RangeProof proof = RangeProof.build(
                i -> MerkleTree.leafHash(block.get(i)), withPrevious ? first - 1 : first, 6, block.size());
        return new Bundle.Part(
                part.outcome(), withPrevious ? block.get(first - 1) : null, block.subList(first, 5), proof.path());
    }

    private List<String> valid() {
        return List.of(
                bundle(home, written, read),
                bundle(home()),
                bundle(plain),
                bundle(a.part("_tx", "tx", PLAIN, false, writes)));
    }

    private Forgery replacing(String what, String reason, Bundle.Part forged) {
        return new Forgery(what, reason, home, forged, read);
    }

    private List<Forgery> forgeries() {
        long decision = home.outcome().sequence();
        byte[] aborted = "{\"outcome\":\"aborted\",\"reason\":\"\"}".getBytes(UTF_8);
        List<byte[]> changed = entries("z", 3);
        Bundle.Part late = home(new CommitRecord.Part(b.id(), 999, 3, digest(writes)));
        return List.of(
                new Forgery("part missing", "number of parts", home, read),
                new Forgery("reading part missing", "number of parts", home, written),
                new Forgery("home missing", "not a commit", written, read),
                new Forgery("parts swapped", "expected ledger", home, read, written),
                new Forgery("part twice", "same ledger", home(named(b, writes), named(b, writes)), written, written),
                new Forgery("prepared later", "before it was prepared", late, finished(a, decision, 999)),
                new Forgery(
                        "home wrote others",
                        "with digest",
                        a.part("tx", home().outcome().value(), changed)),
                replacing("other transaction", "another transaction", b.part("other", done(3), writes)),
                replacing("other decision", "expected the outcome", finished(a, decision + 1, PREPARED)),
                replacing("other home", "expected the outcome", finished(c, decision, PREPARED)),
                replacing("other prepare", "expected the outcome", finished(a, decision, PREPARED + 1)),
                replacing("part aborted", "expected the outcome", b.part("tx", aborted, writes)),
                replacing("entry dropped", "with digest", from(written, 3, false)),
                replacing("entries changed", "entries_root", showing(written, changed)),
                replacing("others written", "with digest", b.part("tx", done(3), changed)),
                replacing("never written", "entries_root", showing(b.part("tx", done(3), changed), writes)),
                replacing("more than the block", "entries_root", showing(written, entries("b", 9))),
                replacing("needless previous", "must be null", from(written, 2, true)),
                replacing("foreign key", "0 of the given", new Ledger(2, 9).part("tx", done(3), writes)),
                replacing("key of another shard", "0 of the given", new Ledger(2, 1).part("tx", done(3), writes)),
                replacing("foreign ledger", "give a key", new Ledger(9, 2).part("tx", done(3), writes)),
                replacing(
                        "withheld",
                        "its value",
                        new Bundle.Part(written.outcome().withheld(), null, writes, written.path())),
                replacing(
                        "long path",
                        "entries_root",
                        new Bundle.Part(written.outcome(), null, writes, concat(written.path(), read.path()))),
                new Forgery("aborted", "not a commit", a.part("tx", aborted, writes)),
                new Forgery("client's table", "of _tx", a.part("t", "tx", PLAIN, false, writes)),
                new Forgery("batch goes on", "goes on", a.part("_tx", "tx", PLAIN, true, writes)),
                new Forgery("first dropped", "may be missing", from(plain, 3, false)),
                new Forgery("first as previous", "may be missing", from(plain, 3, true)),
                new Forgery("neighbours added", "another batch", from(plain, 0, false)),
                new Forgery("part added", "number of parts", plain, written),
                new Forgery("no part", "expected '{'", "{\"bundle\":1,\"parts\":[]}"),
                new Forgery("newer", "bundle version", bundle(plain).replace("\"bundle\":1", "\"bundle\":2")),
                new Forgery("unknown field", "'path'", bundle(plain).replace("\"path\"", "\"x\":1,\"path\"")),
                new Forgery("more text", "after the object", bundle(plain) + "{}"));
    }

    private ProvedTransaction verify(String json) throws MalformedException, ProofException {
        return BundleVerifier.verify(Bundle.parse(json.getBytes(UTF_8)), keys);
    }

    @Test
    void trueBundlesProveTheirEntries() throws Exception {
        for (String json : valid()) {
            assertEquals("tx", verify(json).id());
        }
        ProvedTransaction.Part part =
                verify(bundle(home, written, read)).parts().get(1);
        assertEquals(b.id(), part.ledger());
        assertEquals(FIRST + 3, part.sequence(1));
        assertEquals("b1", new String(part.entries().get(1).key(), UTF_8));
    }

    @Test
    void eachForgeryIsRefusedForItsOwnReason() {
        for (Forgery forgery : forgeries()) {
            Exception refused = assertThrows(Exception.class, () -> verify(forgery.json()), forgery.what());
            assertTrue(refused.getMessage().contains(forgery.reason()), forgery.what() + ": " + refused);
        }
    }

    @Test
    @Tag("gate")
    void pythonAgrees(@TempDir Path temp) throws Exception {
        List<String> forged = forgeries().stream().map(Forgery::json).toList();
        Process python = new ProcessBuilder(concat(
                        List.of(Program.PYTHON.require(), "-B", "-c", PYTHON),
                        keys.stream().map(VerifierKey::toString).toList()))
                .directory(Path.of("../tools").toFile())
                .redirectInput(Files.write(temp.resolve("bundles"), concat(valid(), forged))
                        .toFile())
                .redirectErrorStream(true)
                .start();
        assertEquals(
                "valid\n".repeat(valid().size()) + "refused\n".repeat(forged.size()),
                new String(python.getInputStream().readAllBytes(), UTF_8));
    }

    @Test
    @Tag("gate")
    void theJavaScriptCheckerGivesTheSameVerdicts(@TempDir Path temp) throws Exception {
        Path keyFile = Files.write(
                temp.resolve("keys"), keys.stream().map(VerifierKey::toString).toList());
        List<String> command = new ArrayList<>(
                List.of(Program.NODE.require(), "../blockdb-server/src/test/js/verdicts.mjs", keyFile.toString(), "1"));
        StringBuilder expected = new StringBuilder();
        for (String json :
                concat(valid(), forgeries().stream().map(Forgery::json).toList())) {
            command.add(Files.writeString(temp.resolve("bundle" + command.size()), json)
                    .toString());
            expected.append(verdict(json)).append('\n');
        }
        Process node = new ProcessBuilder(command).redirectErrorStream(true).start();
        assertEquals(expected.toString(), new String(node.getInputStream().readAllBytes(), UTF_8));
    }

    /** The exit code of the command line. */
    private int verdict(String json) {
        try {
            verify(json);
            return 0;
        } catch (ProofException e) {
            return 1;
        } catch (MalformedException e) {
            return 3;
        }
    }

    @Test
    void aLayoutNeitherLowersTheThresholdNorReplacesAKey() throws Exception {
        ShardLayout layout = new ShardLayout(3, keys);
        Signer second = Signer.of(new Ledger(1, 9).key());
        assertEquals(
                List.of(a.id()),
                new Keyring(List.of(Signer.of(a.key()), second), 2)
                        .following(layout)
                        .ledgers());
        Keyring followed = new Keyring(List.of(second), 1).following(layout);
        ReceiptVerifier.verify(written.outcome(), followed.of(b.id()));
        assertThrows(ProofException.class, () -> ReceiptVerifier.verify(home.outcome(), followed.of(a.id())));
    }

    @Test
    void everyRangeIsProvedAtItsPlaceOnly() {
        for (int size = 1; size <= 18; size++) {
            List<Hash> leaves =
                    entries("k", size).stream().map(MerkleTree::leafHash).toList();
            Hash root = digest(entries("k", size));
            for (int from = 0; from < size; from++) {
                for (int to = from + 1; to <= size; to++) {
                    RangeProof proof = RangeProof.build(leaves::get, from, to, size);
                    assertTrue(proof.proves(leaves.subList(from, to), root));
                    assertFalse(new RangeProof(from + 1, to + 1, size, proof.path())
                            .proves(leaves.subList(from, to), root));
                }
            }
        }
    }
}
