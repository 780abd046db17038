package io.blockdb.proof;

import static io.blockdb.proof.Refusals.assertRefused;
import static io.blockdb.proof.Refusals.assertStrictJson;
import static io.blockdb.proof.SmallLedger.bytes;
import static io.blockdb.proof.SmallLedger.entry;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.blockdb.base.JsonWriter;
import io.blockdb.proof.evidence.MomentProof;
import io.blockdb.proof.evidence.ProvedMoment;
import java.util.List;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Test;

/** The proof of a moment names the last block of each ledger at that time. */
class MomentProofTest {
    private static final long FIRST = SmallLedger.BLOCK_MICROS;
    private static final long SECOND = 2 * FIRST;

    private final SmallLedger ledger = new SmallLedger(1);
    private final SmallLedger other = new SmallLedger(2);
    private final Keyring keys = SmallLedger.keys(ledger, other);
    private final Bundle bundle = ledger.commitWith(other, 0);

    MomentProofTest() throws MalformedException {
        ledger.add(entry("t", "c", "3"));
    }

    private static MomentProof.Ledger cut(SmallLedger of, int height, int... shown) {
        return new MomentProof.Ledger(
                height,
                of.checkpoint().note(),
                shown.length > 0 ? of.receipt(shown[0], 0) : null,
                shown.length > 1 ? of.receipt(shown[1], 0) : null);
    }

    private ProvedMoment verify(@Nullable Long time, MomentProof.Ledger... cuts) throws ProofException {
        return new MomentProof(List.of(cuts), List.of()).verify(keys, time);
    }

    private boolean provesTime(@Nullable Long time, MomentProof.Ledger... cuts) throws ProofException {
        return verify(time, cuts).ledgers().get(0).timeProved();
    }

    @Test
    void theTimeLiesBetweenABlockAndTheNext() throws Exception {
        MomentProof.Ledger cut = cut(ledger, 1, 1, 2);
        assertTrue(provesTime(FIRST, cut));
        assertTrue(provesTime(SECOND - 1, cut));
        assertTrue(provesTime(-1L, cut(ledger, 0, 0, 1)));
        assertTrue(provesTime(SECOND, cut(ledger, 2, 2)));
        assertFalse(provesTime(null, cut));
        assertFalse(provesTime(FIRST, cut(ledger, 1, 1)));
        assertFalse(provesTime(SECOND, cut(ledger, 2)));
        assertRefused("later than the time", () -> verify(FIRST - 1, cut));
        assertRefused("the next block", () -> verify(SECOND, cut));

        // Only the clocks of several ledgers may differ.
        assertTrue(provesTime(SECOND + MomentProof.SLACK_MICROS - 1, cut, cut(other, 1)));
        assertRefused("the next block", () -> verify(SECOND + MomentProof.SLACK_MICROS, cut, cut(other, 1)));
    }

    @Test
    void eachLedgerStandsOnceWithASignedBlock() {
        assertRefused("no ledger", () -> verify(null));
        assertRefused("twice", () -> verify(null, cut(ledger, 1), cut(ledger, 2)));
        assertRefused("not in a ledger of 3", () -> verify(null, cut(ledger, 3)));
        assertRefused("header of block 1", () -> verify(null, cut(ledger, 1, 2)));
        String forged = ledger.checkpoint().note().replace("\n3\n", "\n4\n");
        assertRefused("is invalid", () -> verify(null, new MomentProof.Ledger(1, forged, null, null)));
    }

    @Test
    void aHeaderCanStandForAReceipt() throws Exception {
        Receipt block = ledger.receipt(1, 0);
        StringBuilder json = new StringBuilder("{\"ledgers\":[{\"height\":1,\"new\":1");
        json.append(JsonWriter.toText(field -> field.string("checkpoint", block.checkpoint())));
        json.append(",\"block\":null,\"next\":" + ledger.receipt(2, 0).toJson() + "}],\"late\":[\"x\"],\"new\":2");
        json.append(",\"headers\":[{\"header\":\"" + CanonicalBase64.encode(block.header()) + "\"");
        json.append(JsonWriter.toText(field -> field.hashes("block_path", block.blockPath())));
        MomentProof proof = MomentProof.parse(bytes(json + "}]}"));
        assertStrictJson(json + "}]}", MomentProof::parse);
        assertEquals(List.of(MomentProof.Header.of(block)), proof.headers());
        assertEquals(
                new ProvedMoment(List.of(new ProvedMoment.Ledger(ledger.checkpoint(), 1, true, FIRST)), List.of("x")),
                proof.verify(keys, FIRST));

        MomentProof.Header unproved = new MomentProof.Header(block.blockHeader(), List.of());
        assertRefused(
                "not in its checkpoint",
                () -> new MomentProof(proof.ledgers(), List.of(), List.of(unproved)).verify(keys, FIRST));
    }

    @Test
    void aPartAfterTheCutCountsIfItsDecisionIsBefore() throws Exception {
        ProvedTransaction committed = BundleVerifier.verify(bundle, keys);
        ProvedMoment between = verify(null, cut(ledger, 1), cut(other, 0));
        EntryLeaf late = committed.parts().get(1).entries().get(0);
        assertEquals(List.of(new ProvedMoment.LateEntry(other.id, 1, late)), between.lateEntries("x", committed));
        assertEquals(List.of(), verify(null, cut(ledger, 1), cut(other, 1)).lateEntries("x", committed));
        assertRefused("bundle of transaction y", () -> between.lateEntries("y", committed));
        assertRefused("not in the cut", () -> verify(null, cut(ledger, 0)).lateEntries("x", committed));
    }
}
