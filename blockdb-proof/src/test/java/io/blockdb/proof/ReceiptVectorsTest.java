package io.blockdb.proof;

import static org.junit.jupiter.api.Assertions.assertArrayEquals;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertNull;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.blockdb.base.Hash;
import io.blockdb.testing.Sample;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.Base64;
import java.util.HexFormat;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.function.Executable;

/** Checks every receipt, note and consistency proof of the test vectors, valid and invalid. */
class ReceiptVectorsTest {
    private static Vectors vectors = new Vectors(Map.of());

    @BeforeAll
    static void load() throws Exception {
        vectors = Vectors.load();
    }

    private static List<Signer> signers(List<List<String>> texts) throws MalformedException {
        List<Signer> signers = new ArrayList<>();
        for (List<String> keys : texts) {
            List<VerifierKey> parsed = new ArrayList<>();
            for (String key : keys) {
                parsed.add(VerifierKey.parse(key));
            }
            signers.add(new Signer(parsed));
        }
        return signers;
    }

    private static List<List<String>> signerTexts(Vectors vector) {
        return ((List<?>) Objects.requireNonNull(vector.fields().get("signers")))
                .stream()
                        .map(keys -> ((List<?>) keys)
                                .stream().map(String.class::cast).toList())
                        .toList();
    }

    /** Whether a check passes. Only three exceptions count as a refusal. */
    private static boolean holds(Executable check) throws Throwable {
        try {
            check.execute();
            return true;
        } catch (MalformedException | ProofException | IllegalArgumentException e) {
            assertTrue(Objects.requireNonNull(e.getMessage()).length() > 10, e::toString);
            return false;
        }
    }

    private static ProvedEntry verify(String json, List<List<String>> signers, int threshold)
            throws MalformedException, ProofException {
        return ReceiptVerifier.verify(
                Receipt.parse(json.getBytes(StandardCharsets.UTF_8)), signers(signers), threshold);
    }

    @Test
    void everyReceiptOfTheLedgersHolds() throws Exception {
        int count = 0;
        for (Vectors ledger : vectors.objects("ledgers")) {
            List<List<String>> signers = ledger.objects("keys").stream()
                    .map(key -> List.of(key.string("verifier_key")))
                    .toList();
            for (Vectors expected : ledger.objects("receipts")) {
                Vectors fields = expected.object("receipt");
                ProvedEntry proved = verify(fields.json(), signers, (int) ledger.number("threshold"));
                assertEquals(expected.flag("deleted"), proved.deletion());
                assertEquals(expected.flag("value_proved"), proved.value() != null);
                assertEquals(expected.string("author"), proved.author());
                assertEquals(expected.number("expires_at"), proved.expiresAt());
                assertEquals(expected.number("timestamp"), proved.timestamp());
                assertEquals(expected.flag("joined_to_next"), proved.joinedToNext());
                assertEquals(fields.string("table"), proved.table().toString());
                assertArrayEquals(fields.base64("key"), proved.key());
                assertEquals(fields.json(), Receipt.parse(fields.json()).toJson());
                count++;
            }
        }
        assertTrue(count > 40, "only " + count + " receipts");
    }

    @Test
    void everyInvalidReceiptOfTheVectorsIsRejected() throws Throwable {
        List<List<String>> signers = List.of(
                List.of(vectors.objects("ledgers").get(0).objects("keys").get(0).string("verifier_key")));
        for (Vectors refused : vectors.objects("refused_receipts")) {
            assertEquals(false, holds(() -> verify(refused.object("receipt").json(), signers, 1)), refused.why());
        }
    }

    @Test
    void craftedReceiptsMatchTheVectors() throws Throwable {
        Vectors crafted = vectors.object("crafted");
        List<List<String>> signers = List.of(crafted.strings("verifier_keys"));
        for (Vectors vector : crafted.objects("receipts")) {
            assertEquals(
                    vector.flag("accepted"),
                    holds(() -> verify(vector.object("receipt").json(), signers, (int) crafted.number("threshold"))),
                    vector.why());
        }
    }

    @Test
    void textsMatchTheVectors() throws Throwable {
        for (Vectors vector : vectors.objects("texts")) {
            // A lone surrogate cannot be encoded in UTF-8, so the text is parsed directly.
            assertEquals(
                    vector.flag("accepted"),
                    holds(() -> ReceiptVerifier.verify(
                            Receipt.parse(vector.string("text")), signers(signerTexts(vector)), (int)
                                    vector.number("threshold"))),
                    vector.why());
        }
    }

    @Test
    void notesAndThresholdsMatchTheVectors() throws Throwable {
        for (Vectors vector : vectors.objects("notes")) {
            assertEquals(vector.flag("accepted"), noteHolds(vector), vector.why());
        }
        for (Vectors vector : vectors.objects("thresholds")) {
            assertEquals(vector.flag("holds"), noteHolds(vector), vector.why());
        }
    }

    private static boolean noteHolds(Vectors vector) throws Throwable {
        return holds(() -> new CheckpointVerifier(signers(signerTexts(vector)), (int) vector.number("threshold"))
                .verify(Checkpoint.parse(vector.string("note"))));
    }

    @Test
    void checkpointsMatchTheVectors() throws Exception {
        for (Vectors ledger : vectors.objects("ledgers")) {
            List<SigningKey> keys = ledger.objects("keys").stream()
                    .map(key -> SigningKey.of(HexFormat.of().parseHex(key.string("private_key_seed"))))
                    .toList();
            Origin origin = Origin.parse(ledger.string("origin"));
            for (Object note : (List<?>) Objects.requireNonNull(ledger.fields().get("checkpoints"))) {
                Checkpoint checkpoint = Checkpoint.parse((String) note);
                assertEquals(
                        note,
                        Checkpoint.sign(origin, checkpoint.treeSize(), checkpoint.root(), keys)
                                .note());
            }
        }
    }

    @Test
    void consistencyProofsMatchTheVectors() throws Throwable {
        for (Vectors ledger : vectors.objects("ledgers")) {
            for (Vectors vector : ledger.objects("consistency")) {
                assertTrue(provesGrowth(vector), vector::toString);
            }
        }
        for (Vectors vector : vectors.objects("refused_consistency")) {
            assertEquals(false, holds(() -> assertTrueOrMalformed(provesGrowth(vector))), vector.why());
        }
        for (Vectors vector : vectors.objects("consistency")) {
            assertEquals(
                    vector.flag("accepted"), holds(() -> assertTrueOrMalformed(provesGrowth(vector))), vector.why());
        }
    }

    private static void assertTrueOrMalformed(boolean proves) throws MalformedException {
        if (!proves) {
            throw new MalformedException("proves nothing");
        }
    }

    private static boolean provesGrowth(Vectors vector) {
        List<Hash> path = vector.strings("proof").stream()
                .map(text -> Hash.of(Base64.getDecoder().decode(text)))
                .toList();
        return new ConsistencyProof(vector.number("old_size"), vector.number("new_size"), path)
                .proves(vector.hash("old_root"), vector.hash("new_root"));
    }

    @Test
    @Tag("gate")
    void changedReceiptIsInvalid() throws Throwable {
        Vectors ledger = vectors.objects("ledgers").get(0);
        List<List<String>> signers =
                List.of(List.of(ledger.objects("keys").get(0).string("verifier_key")));
        Receipt good = Receipt.parse(
                ledger.objects("receipts").get(3).object("receipt").json());
        byte[] json = good.toJsonBytes();
        for (long bit : Sample.places(0, 8L * json.length - 1, 8)) {
            byte[] altered = json.clone();
            int at = (int) (bit / 8);
            altered[at] ^= (byte) (1 << (bit % 8));
            assertEquals(
                    false,
                    holds(() -> ReceiptVerifier.verify(Receipt.parse(altered), signers(signers), 1)),
                    () -> "byte " + at + " altered: " + new String(altered, StandardCharsets.UTF_8));
        }
        assertNull(ReceiptVerifier.verify(withheld(good), signers(signers), 1).value());
    }

    private static Receipt withheld(Receipt receipt) {
        return new Receipt(
                receipt.table(),
                receipt.key(),
                null,
                null,
                receipt.sequence(),
                receipt.height(),
                receipt.entry(),
                receipt.entryIndex(),
                receipt.entryPath(),
                receipt.header(),
                receipt.blockPath(),
                receipt.checkpoint());
    }

    @Test
    void keyThatSignedTwoHistoriesOfOneSizeIsNamed() throws Exception {
        SigningKey key = SigningKey.of(new byte[32]);
        Origin origin = Origin.parse("blockdb/" + "a7".repeat(16));
        Checkpoint one = Checkpoint.sign(origin, 5, Hash.of(new byte[32]), List.of(key));
        Checkpoint other = Checkpoint.sign(origin, 5, MerkleTree.EMPTY_ROOT, List.of(key));
        Checkpoint larger = Checkpoint.sign(origin, 6, MerkleTree.EMPTY_ROOT, List.of(key));
        VerifierKey known = key.verifierKey(origin);
        CheckpointVerifier verifier = new CheckpointVerifier(List.of(Signer.of(known)), 1);
        assertEquals(List.of(known), verifier.convicted(one, other));
        assertEquals(List.of(), verifier.convicted(one, one));
        assertEquals(List.of(), verifier.convicted(one, larger));
        assertThrows(IllegalArgumentException.class, () -> new CheckpointVerifier(List.of(Signer.of(known)), 2));
    }
}
