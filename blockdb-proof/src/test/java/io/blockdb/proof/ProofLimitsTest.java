package io.blockdb.proof;

import static io.blockdb.proof.Refusals.assertIllegal;
import static io.blockdb.proof.Refusals.assertMalformed;
import static io.blockdb.proof.Refusals.assertRange;
import static io.blockdb.proof.Refusals.assertRefused;
import static io.blockdb.proof.SmallLedger.bytes;
import static io.blockdb.proof.SmallLedger.entry;
import static java.nio.charset.StandardCharsets.UTF_8;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertNotNull;
import static org.junit.jupiter.api.Assertions.assertNull;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.blockdb.base.Hash;
import io.blockdb.base.TableName;
import io.blockdb.proof.ProofException.Step;
import io.blockdb.proof.evidence.AttachedEvidence;
import java.nio.ByteBuffer;
import java.util.Collections;
import java.util.List;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;

/** What is at a limit of the format is accepted, and what is beyond it is refused. */
class ProofLimitsTest {
    private static final long MAX = EntryLeaf.NUMBER_MAX;

    private final SmallLedger ledger = new SmallLedger(1);

    @Test
    void sizesOfTreesAndQuestions() {
        assertRange(0, MAX, size -> new MerkleTree(size, Collections.nCopies(Long.bitCount(size), Hash.ZERO)));
        assertRange(
                0,
                MAX,
                size -> Checkpoint.sign(ledger.key.origin(), size, MerkleTree.EMPTY_ROOT, List.of(SmallLedger.SIGNER)));
        assertRange(
                0,
                MAX,
                blocks -> StateQuestion.key(TableName.DEFAULT, bytes("k")).at(blocks));
        assertRange(1, 64_000, length -> StateQuestion.key(TableName.DEFAULT, new byte[(int) length]));
        assertRange(1, 3, size -> ConsistencyProof.build(new byte[3 * Hash.LENGTH], 1, (int) size));
        assertRange(1, 3, size -> InclusionProof.build(new byte[3 * Hash.LENGTH], 0, (int) size));

        List<Hash> path = Collections.nCopies(53, Hash.ZERO);
        Hash root = Hash.ZERO;
        for (Hash sibling : path) {
            root = MerkleTree.nodeHash(root, sibling);
        }
        assertTrue(new InclusionProof(0, MAX, path).proves(Hash.ZERO, root));
        assertFalse(new InclusionProof(0, MAX + 1, path).proves(Hash.ZERO, root));
        assertTrue(new ConsistencyProof(1, MAX, path).proves(Hash.ZERO, root));
        assertFalse(new ConsistencyProof(1, MAX + 1, path).proves(Hash.ZERO, root));
        assertFalse(new ConsistencyProof(0, 0, List.of()).proves(MerkleTree.EMPTY_ROOT, root));
        assertFalse(new RangeProof(0, 0, 1, List.of(root)).proves(List.of(), root));
    }

    @Test
    void signaturesAndParts() throws Exception {
        assertRange(
                1,
                64,
                count -> Checkpoint.sign(
                        ledger.key.origin(), 1, Hash.ZERO, Collections.nCopies((int) count, SmallLedger.SIGNER)));
        assertIllegal(() -> new Keyring(List.of(Signer.of(ledger.key), Signer.of()), 1));
        Bundle.Part part = ledger.part(0, 0);
        assertEquals(
                64,
                Bundle.parse(bytes(new Bundle(Collections.nCopies(64, part)).toJson()))
                        .parts()
                        .size());
        assertMalformed(() -> Bundle.parse(bytes(new Bundle(Collections.nCopies(65, part)).toJson())));
    }

    @Test
    void aPlaceJustBeyondTheEndFailsAtTheHeader() {
        String first = ledger.receipt(0, 0).toJson();
        ledger.add(entry("t", "k", "v"));
        String second = ledger.receipt(1, 0).toJson();
        String beyondBlock = first.replaceAll("(entry_index|sequence)\":0", "$1\":1");
        String beyondLedger =
                second.substring(0, second.indexOf("checkpoint")) + first.substring(first.indexOf("checkpoint"));
        for (String json : List.of(beyondBlock, beyondLedger)) {
            assertEquals(
                    Step.HEADER,
                    assertThrows(
                                    ProofException.class,
                                    () -> ReceiptVerifier.verify(
                                            Receipt.parse(json), List.of(Signer.of(ledger.key)), 1))
                            .step());
        }
    }

    @Test
    void aReceiptIsValidWithItsOwnValueOrNone() throws Exception {
        Receipt withheld = ledger.receipt(0, 0).withheld();
        Checkpoint checkpoint = ledger.checkpoint();
        assertNull(ReceiptVerifier.verifyUnder(Receipt.parse(withheld.toJsonBytes()), checkpoint)
                .value());
        assertNotNull(ReceiptVerifier.verifyUnder(withheld.withValue(bytes("{}"), new byte[0]), checkpoint)
                .value());
        assertRefused(
                "value:", () -> ReceiptVerifier.verifyUnder(withheld.withValue(bytes("[]"), new byte[0]), checkpoint));
    }

    @Test
    void authorsAndKeysOfEntries() throws Exception {
        byte[] leaf = new SmallLedger.Entry("t", "k", "v", 0, "ada", 0, false).leaf();
        assertTrue(Bundle.leaf(leaf).isOf(TableName.of("t")));
        byte[] digest = new byte[Hash.LENGTH];
        EntryLeaf.digest(bytes("-v"), 1, 1, digest, 0);
        assertEquals(Hash.of(digest), Bundle.leaf(leaf).valueDigest());
        leaf[24] = '\n'; // in the author
        assertMalformed(() -> Bundle.leaf(leaf));
        leaf[11] = 0; // the length of the key
        assertMalformed(() -> EntryLeaf.lengthAt(leaf, 0, leaf.length));
        assertTrue(assertThrows(MalformedException.class, () -> Bundle.leaf(new byte[] {2}))
                .isTooNew());
    }

    @Test
    void onlyTheExpectedHeaderHasACountOfEntries() {
        ledger.add(entry("t", "k", "v"), entry("t", "l", "v"));
        byte[] header = ledger.headers.get(1).encode();
        assertEquals(2, BlockHeader.entryCount(header, 0, 1, 1));
        assertEquals(-1, BlockHeader.entryCount(header, 0, 2, 1));
        assertEquals(-1, BlockHeader.entryCount(header, 0, 1, 2));
        header[7] = 0;
        assertEquals(-1, BlockHeader.entryCount(header, 0, 1, 1));
    }

    @Test
    void numbersAndStringsOfJson() throws Exception {
        assertEquals(MAX, new JsonReader(Long.toString(MAX)).number());
        for (String number : List.of(Long.toString(MAX + 1), "1.0", "1e0")) {
            assertMalformed(() -> new JsonReader(number).number());
        }
        assertEquals("\" 😀", new JsonReader(" \"\\\" 😀\"").string());
        for (String string : List.of("", "\"a", "\"\n\"", "\"\ud800\"", "\"\udc00\"", "\"\\ud800a\"")) {
            assertMalformed(() -> new JsonReader(string).string());
        }
        assertTrue(new JsonReader(" null").acceptNull());
        assertMalformed(() -> SignedNote.parse(ledger.checkpoint().note() + "\ud800"));
        for (long version : new long[] {2, Integer.MAX_VALUE}) {
            assertTrue(assertThrows(MalformedException.class, () -> new JsonReader(version + "").version("v", 1))
                    .isTooNew());
        }
    }

    @Test
    void unknownFieldsAreSkippedWhole() throws Exception {
        assertEquals(
                AttachedEvidence.NONE, AttachedEvidence.parse(bytes("{\"a\":[{\"written\":\"}\"},[1]],\"b\":{}}")));
        assertMalformed(() -> AttachedEvidence.parse(bytes("{\"a\":]}")));
    }

    @Test
    void aKeyHasTheShardOfItsHash() throws Exception {
        SmallLedger second = new SmallLedger(2);
        ShardLayout layout = new ShardLayout(1, List.of(ledger.key, second.key));
        for (String key : List.of("a", "b", "c", "d")) {
            int slot = ByteBuffer.wrap(Sha256.create().digest(bytes("default\0" + key)))
                            .getShort()
                    & 1023;
            assertEquals(slot % 63, ShardLayout.shardOf(TableName.DEFAULT, bytes(key), 63));
            assertEquals(slot % 2, layout.shardOf(TableName.DEFAULT, bytes(key)));
        }
        assertEquals(List.of(ledger.id, second.id), layout.ledgers());
        assertEquals(
                List.of(0, 1, -1),
                Stream.of(ledger.id, second.id, new SmallLedger(3).id)
                        .map(layout::shardOf)
                        .toList());
        String value = new String(layout.encode(), UTF_8);
        ledger.add(entry("_shards", "layout", value), entry("t", "layout", value), entry("_shards", "k", value));
        assertEquals(layout, ShardLayout.of(ledger.receipt(1, 0)));
        assertMalformed(() -> ShardLayout.of(ledger.receipt(1, 1)));
        assertMalformed(() -> ShardLayout.of(ledger.receipt(1, 2)));
    }

    @Test
    void theEndOfAPartHasOneSpelling() {
        DoneRecord done = new DoneRecord(ledger.id, 1, 2, 3);
        assertEquals(done, DoneRecord.parse(done.encode()));
        assertNull(DoneRecord.parse(bytes(new String(done.encode(), UTF_8).replace(":3", ":03"))));
    }
}
