package io.blockdb.proof;

import static io.blockdb.proof.Refusals.assertIllegal;
import static io.blockdb.proof.Refusals.assertMalformed;
import static io.blockdb.proof.Refusals.assertRefused;
import static io.blockdb.proof.Refusals.assertStrictJson;
import static io.blockdb.proof.SmallLedger.bytes;
import static io.blockdb.proof.SmallLedger.entry;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertNotEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.blockdb.base.Hash;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.time.Instant;
import java.util.Base64;
import java.util.HexFormat;
import java.util.List;
import org.junit.jupiter.api.Test;

/** Who has signed a checkpoint: its own signers, and witnesses. */
class SignedNoteTest {
    private final NoteSigner ada = NoteSigner.ofWitness("a", bytes("a".repeat(32)));
    private final NoteSigner bob = NoteSigner.ofWitness("b", bytes("b".repeat(32)));
    private static final SigningKey SECOND = SigningKey.of(bytes("2".repeat(32)));
    private final String both = "witness a " + ada.key() + " url\n\nwitness b " + bob.key() + " # comment\n";

    private final SmallLedger ledger = new SmallLedger(1);
    private final Origin origin = ledger.key.origin();
    private final VerifierKey second = SECOND.verifierKey(origin);
    private final Checkpoint checkpoint = ledger.checkpoint();
    private final SignedNote note = checkpoint.signedNote();
    private final CheckpointVerifier verifier =
            new CheckpointVerifier(List.of(Signer.of(ledger.key), Signer.of(second)), 1);

    @Test
    void aRememberedCheckpointKeepsItsSignersAndVouchesForNoOther() throws Exception {
        Checkpoint ofSecond = Checkpoint.sign(second, 1, checkpoint.root(), SECOND);
        Checkpoint ofBoth = checkpoint.withSignaturesOf(ofSecond).withSignaturesOf(ofSecond);
        Checkpoint forged = Checkpoint.parse(bytes(checkpoint.note().replace("\n1\n", "\n2\n")));
        for (int round = 0; round < 2; round++) {
            assertEquals(List.of(ledger.key), verifier.signersOf(checkpoint));
            assertEquals(List.of(ledger.key, second), verifier.signersOf(ofBoth));
            assertIllegal(() -> verifier.signersOf(forged));
        }
        assertEquals(2, ofBoth.signedNote().signatures().size());
        assertNotEquals(checkpoint, ofBoth);
        assertNotEquals(ledger.key, second);
        assertEquals(checkpoint, Checkpoint.parse(checkpoint.toString()));
        assertIllegal(() -> checkpoint.withSignaturesOf(forged));
    }

    @Test
    void onlyAKeyThatSignedBothSidesOfAForkIsReported() {
        Checkpoint fork = Checkpoint.sign(origin, 1, Hash.ZERO, List.of(SmallLedger.SIGNER, SECOND));
        assertEquals(List.of(ledger.key), verifier.convicted(checkpoint, fork));
        assertEquals(List.of(ledger.key), verifier.convicted(fork, checkpoint));
        assertEquals(List.of(), verifier.convicted(fork, fork));
    }

    @Test
    void aSealHasOneSignatureAndNamesItsContents() throws Exception {
        Checkpoint seal = checkpoint.seal(Hash.ZERO, second, SECOND);
        assertTrue(seal.isSealOf(checkpoint, Hash.ZERO));
        assertFalse(seal.isSealOf(checkpoint, MerkleTree.EMPTY_ROOT));
        assertFalse(seal.withSignaturesOf(checkpoint.seal(Hash.ZERO, ledger.key, SmallLedger.SIGNER))
                .isSealOf(checkpoint, Hash.ZERO));
    }

    @Test
    void aSignatureFromOutsideIsCheckedBeforeItIsUsed() throws Exception {
        KeyHolder outside = new KeyHolder() {
            @Override
            public List<byte[]> publicKeys() {
                return SECOND.publicKeys();
            }

            @Override
            public byte[] sign(byte[] publicKey, byte[] message) {
                return SECOND.sign(message);
            }
        };
        KeyHolder.test(outside, outside.publicKeys().get(0));
        verifier.verify(Checkpoint.sign(second, 1, Hash.ZERO, outside));
        for (byte[] other : List.of(ledger.key.publicKey(), new byte[32], new byte[31])) {
            assertThrows(IOException.class, () -> KeyHolder.test(outside, other));
            assertFalse(SECOND.verifies(other, SECOND.sign(bytes("text"))));
        }
    }

    @Test
    void growthIsProvedBetweenTheTwoCheckpointsOnly() throws Exception {
        ledger.add(entry("t", "k", "v"));
        Checkpoint newer = ledger.checkpoint();
        GrowthProof proof = new GrowthProof(ConsistencyProof.build(ledger.blockHashes(), 1, 2), newer.note());
        proof.verify(checkpoint, newer);
        assertEquals(proof, GrowthProof.parse(bytes(proof.toJson())));
        assertStrictJson(proof.toJson(), GrowthProof::parse);
        assertMalformed(() -> GrowthProof.parse(bytes("{}")));
        assertRefused("two ledgers", () -> proof.verify(new SmallLedger(2).checkpoint(), newer));
        assertRefused("from 1 to 2 blocks", () -> proof.verify(newer, newer));
        assertRefused("does not lead", () -> proof.verify(checkpoint, Checkpoint.sign(second, 2, Hash.ZERO, SECOND)));
    }

    private List<Cosignature> witnessed(String policy, SignedNote.Line... lines) throws Exception {
        Demands demands = Demands.NONE.withWitnesses(WitnessPolicy.parse(policy));
        assertTrue(demands.witnessed());
        return demands.verify(Checkpoint.parse(note.with(List.of(lines)).toString()))
                .cosignatures();
    }

    @Test
    void aPolicyCountsWitnessesAndLogs() throws Exception {
        SignedNote.Line a = ada.cosign(note, 0);
        SignedNote.Line b = bob.cosign(note, 1);
        for (String policy : List.of(
                ada.key() + " " + bob.key(), both + "group g 2 a b\nquorum g", both + "group g any b\nquorum g")) {
            assertEquals(2, witnessed(policy, a, b).size());
            assertRefused("missing: b", () -> witnessed(policy, a));
        }
        NoteSigner log = NoteSigner.ofSubmissions(note.origin(), "secret");
        assertEquals(List.of(), witnessed("log " + log.key() + " url\nquorum none", log.sign(note)));
        assertEquals(List.of(), witnessed("log " + ledger.key + "\nquorum none", log.sign(note)));
        assertRefused("no log", () -> witnessed("log " + log.key() + "\nquorum none"));
        SignedNote.Line forged = new SignedNote.Line(
                note.origin(), ledger.key.keyId(), log.sign(note).signature());
        assertRefused("checkpoint: the signature", () -> witnessed("log " + ledger.key + "\nquorum none", forged));
        assertEquals(1, note.with(List.of(forged)).signatures().size());
        assertEquals(log.key(), NoteKey.ofLog(log.key().toString()));
        assertNotEquals(
                log.key(), NoteSigner.ofSubmissions(note.origin(), "other").key());
    }

    @Test
    void onlyAPolicyTakesAKeyOfAnUnknownType() {
        String unknown = "q+0123abcd+BgAA";
        assertRefused("missing: a, q (unknown key type)", () -> witnessed(ada.key() + " " + unknown));
        assertMalformed(() -> NoteKey.ofWitness(unknown));
        assertMalformed(() -> NoteKey.ofLog(unknown));
    }

    @Test
    void nothingIsDemandedUnlessItIsAskedFor() {
        assertFalse(Demands.NONE.witnessed());
        assertFalse(Wanted.NOTHING.any());
        assertTrue(new Wanted(true, false).any() && new Wanted(false, true).any());
    }

    @Test
    void aCosignatureIsFromTheYears1970To9999() throws Exception {
        Instant last = Instant.parse("9999-12-31T23:59:59Z");
        String policy = ada.key().toString();
        assertEquals(List.of(new Cosignature("a", last)), witnessed(policy, ada.cosign(note, last.getEpochSecond())));
        for (SignedNote.Line line :
                List.of(ada.cosign(note, -1), ada.cosign(note, last.getEpochSecond() + 1), ada.sign(note))) {
            assertRefused("witnesses: the signature", () -> witnessed(policy, line));
        }
    }

    @Test
    void noWitnessCountsTwice() {
        for (String line : List.of(
                "witness c " + ada.key(), "group g 1 a\ngroup h 1 a", "group a 1 b", "group g 0 a", "group g 2 a")) {
            assertMalformed(() -> WitnessPolicy.parse(both + line + "\nquorum a"));
        }
    }

    @Test
    void aWitnessKeyHasTheIdOfTheSignedNoteFormat() {
        String[] parts = ada.key().toString().split("\\+", 3);
        byte[] hashed = ByteBuffer.allocate(35)
                .put(bytes("a\n"))
                .put(Base64.getDecoder().decode(parts[2]))
                .array();
        assertEquals(HexFormat.of().formatHex(Sha256.create().digest(hashed), 0, 4), parts[1]);
        assertEquals(MerkleTree.EMPTY_ROOT.toString(), SignedNote.hashOf(""));
    }
}
