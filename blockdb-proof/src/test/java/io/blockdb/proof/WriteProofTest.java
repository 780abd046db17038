package io.blockdb.proof;

import static io.blockdb.proof.Refusals.assertMalformed;
import static io.blockdb.proof.Refusals.assertRefused;
import static io.blockdb.proof.Refusals.assertStrictJson;
import static io.blockdb.proof.SmallLedger.bytes;
import static io.blockdb.proof.SmallLedger.entry;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertNull;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.blockdb.base.Author;
import io.blockdb.base.TableName;
import io.blockdb.proof.evidence.AttachedEvidence;
import io.blockdb.proof.evidence.ProvedWrite;
import io.blockdb.proof.evidence.SentWrites;
import io.blockdb.proof.evidence.WriteProof;
import java.time.Duration;
import java.util.Collections;
import java.util.List;
import java.util.Objects;
import java.util.stream.IntStream;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Test;

/** The proof of a write holds only for exactly what the client has sent. */
class WriteProofTest {
    private static final TableName TABLE = TableName.of("t");
    private static final SmallLedger.Entry A = entry("t", "a", "1").joined();
    private static final SmallLedger.Entry DELETE_B = entry("t", "b", null).joined();
    private static final SmallLedger.Entry REQUEST = entry("_requests", "\0r", "");

    private final SmallLedger ledger = new SmallLedger(1);
    private final SmallLedger other = new SmallLedger(2);
    private final Keyring keys = SmallLedger.keys(ledger, other);
    private final SentWrites.Write putA = write("a", "1");
    private final SentWrites.Write putB = write("b", "2");
    private final SentWrites.Write deleteB = write("b", null);

    private static SentWrites.Write write(String key, @Nullable String value) {
        return new SentWrites.Write(TABLE, bytes(key), value == null ? null : bytes(value), 0, null);
    }

    private static SentWrites batch(SentWrites.Write... writes) {
        return new SentWrites("r", false, List.of(writes), Duration.ofSeconds(5));
    }

    private static SentWrites transaction(SentWrites.Write... writes) {
        return new SentWrites("x", true, List.of(writes), Duration.ZERO);
    }

    private static WriteProof proof(Bundle.Part part) {
        return new WriteProof(
                List.of(part), null, Collections.nCopies(part.entries().size(), new byte[0]));
    }

    private void refused(String reason, WriteProof proof, SentWrites sent) {
        assertRefused(reason, () -> proof.verify(keys, sent));
    }

    @Test
    void aBatchHasTheEntriesThatWereSent() throws Exception {
        WriteProof proof = proof(ledger.write(A, DELETE_B, REQUEST));
        SentWrites sent = batch(putA, deleteB);
        List<ProvedWrite.Place> places = List.of(
                new ProvedWrite.Place(putA, ledger.id, 1, 1, SmallLedger.BLOCK_MICROS, 0),
                new ProvedWrite.Place(deleteB, ledger.id, 2, 1, SmallLedger.BLOCK_MICROS, 0));
        assertEquals(new ProvedWrite(places, List.of(), List.of(ledger.checkpoint())), proof.verify(keys, sent));

        refused("key 'a' of table 't' has another value", proof, batch(write("a", "2"), deleteB));
        refused("but a put was sent", proof, batch(putA, putB));
        refused("but a delete was sent", proof, batch(write("a", null), deleteB));
        refused("that was not sent", proof, batch(putA));
        refused("has no entry", proof, batch(putA, deleteB, write("c", "3")));
        refused("belong to request s", proof, new SentWrites("s", false, sent.writes(), Duration.ZERO));
        refused("belong to transaction x", proof, transaction(putA, deleteB));
        refused(
                "another end user",
                proof,
                new SentWrites("r", false, sent.writes(), Duration.ZERO, Author.onBehalfOf("ada", null)));
        refused("0 salts", new WriteProof(proof.parts(), null, List.of()), sent);
        refused("withholds the salt", new WriteProof(proof.parts(), null, Collections.nCopies(2, null)), sent);
        refused("no part", new WriteProof(List.of(), null, List.of()), sent);
        refused("one part", new WriteProof(Collections.nCopies(2, ledger.part(1, 2)), null, proof.salts()), sent);
        refused("goes on after", proof(ledger.part(1, 1)), batch(putA));
        refused("that was not sent", proof(ledger.write(A, A, REQUEST)), batch(putA));
    }

    private static SentWrites living(long seconds) {
        return batch(new SentWrites.Write(TABLE, bytes("a"), bytes("1"), 0, Duration.ofSeconds(seconds)));
    }

    @Test
    void aLifetimeMayDifferByAMinuteAndTheTimeOfTheCall() throws Exception {
        long expiry = SmallLedger.BLOCK_MICROS + 100_000_000;
        WriteProof proof = proof(ledger.write(new SmallLedger.Entry("t", "a", "1", 0, "", expiry, true), REQUEST));
        for (SentWrites sent : List.of(living(35), living(165))) {
            assertEquals(expiry, proof.verify(keys, sent).entries().get(0).expiresAt());
        }
        for (SentWrites sent : List.of(living(34), living(166), batch(putA))) {
            refused("another expiry", proof, sent);
        }
        refused("another expiry", proof(ledger.write(A, REQUEST)), living(1));
    }

    @Test
    void aTransactionMayLackOnlyKeysThatItHasPutFirst() throws Exception {
        WriteProof proof = proof(ledger.write(A, entry("_tx", "x", "{\"outcome\":\"committed\"}")));
        assertEquals(List.of(putB), proof.verify(keys, transaction(putA, putB)).missing());
        assertEquals(
                List.of(deleteB),
                proof.verify(keys, transaction(putA, putB, deleteB)).missingDeletes());
        refused("has no entry", proof, transaction(putA, deleteB));
        refused("has no entry", proof, transaction(putA, deleteB, putB));
    }

    @Test
    void overShardsTheRequestIdFollowsTheDecision() throws Exception {
        List<Bundle.Part> parts = ledger.commitWith(other, 0).parts();
        List<byte[]> salts = List.of(new byte[0], new byte[0]);
        WriteProof proof = new WriteProof(parts, ledger.receipt(1, 3), salts);
        assertTrue(proof.showsStart());
        assertEquals(
                List.of(ledger.id, other.id),
                proof.verify(keys, batch(putA, putB)).entries().stream()
                        .map(ProvedWrite.Place::ledger)
                        .toList());

        ledger.add(REQUEST);
        other.add(A, REQUEST);
        for (Receipt request : List.of(ledger.receipt(2, 0), other.receipt(2, 1))) {
            refused("not written together", new WriteProof(parts, request, salts), batch(putA, putB));
        }
    }

    @Test
    void aPartIsPreparedBeforeItIsWritten() throws Exception {
        Bundle bundle = ledger.commitWith(other, 1);
        assertRefused("before it was prepared", () -> BundleVerifier.verify(bundle, keys));
    }

    @Test
    void thePreviousEntryShowsWhereABatchStarts() throws Exception {
        ledger.add(IntStream.range(0, 14).mapToObj(i -> entry("t", "k" + i, "")).toArray(SmallLedger.Entry[]::new));
        assertTrue(proof(ledger.part(1, 0)).showsStart());
        for (int i = 1; i < 14; i++) {
            Bundle.Part shown = ledger.part(1, i).withPrevious(ledger.receipt(1, i - 1));
            assertFalse(proof(ledger.part(1, i)).showsStart());
            assertTrue(proof(shown).showsStart());
            assertEquals(List.of(), BundleVerifier.verifyBatch(shown, keys).entries());
        }
        Bundle.Part whole = ledger.write(DELETE_B, A, REQUEST);
        assertEquals(15, whole.firstSequence());
        refused(
                "earlier entry",
                proof(new Bundle.Part(whole.outcome(), DELETE_B.leaf(), List.of(A.leaf()), whole.path())),
                batch(putA));
        refused(
                "path does not lead",
                proof(new Bundle.Part(whole.outcome(), null, List.of(A.leaf()), whole.path())),
                batch(putA));
    }

    @Test
    void itIsReadFromTheAnswerToAWrite() throws Exception {
        SmallLedger.Entry earlier = entry("t", "earlier", "");
        String json = """
                {"written":{"parts":[%s],"request":null,"start":{"previous":"%s","path":[]},"salts":["",null],"new":1},
                "consistency":[{"old_size":1,"new_size":1,"proof":[]}],"new":2}""".formatted(
                        ledger.write(earlier, A, DELETE_B, REQUEST).toJson(), CanonicalBase64.encode(earlier.leaf()));
        WriteProof proof = Objects.requireNonNull(WriteProof.parse(bytes(json)));
        assertTrue(proof.showsStart());
        assertEquals(2, proof.verify(keys, batch(putA, deleteB)).entries().size());
        assertEquals(
                1,
                AttachedEvidence.parse(bytes(json)).consistency().get(0).proof().newSize());
        assertStrictJson(json, AttachedEvidence::parse);
        assertNull(WriteProof.parse(bytes("{\"written\":null}")));
        assertMalformed(() -> WriteProof.parse(bytes("{\"written\":{}}")));
    }
}
