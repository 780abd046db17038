package io.blockdb.evidence;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.blockdb.evidence.EvidenceQuestion.Kind;
import io.blockdb.service.ReadPoint;
import java.util.Base64;
import java.util.Map;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;

/** What a question with filters can prove, and how its verdict states them. */
@Tag("gate")
class FilteredVerdictTest extends VerdictFixture {
    @ParameterizedTest
    @EnumSource(names = {"DIFF", "LOG"})
    void correctionsAreProvedWithoutTheNewRecords(Kind kind) throws Exception {
        put("new", "a secret");
        put("a", "1200");
        Map<String, String> changed = Map.of("kind", "changed");
        String honest = answer(kind, changed);
        assertFalse(honest.contains("secret"));
        assertTrue(expect(kind + "-corrections", honest, CORRECTED)
                .headline()
                .endsWith(": 1 changed (filtered by kind 'changed')"));
        refused(kind + "-unknown-kind", forged(honest, "\"changed\"", "\"moved\""), "moved");
        expect(kind + "-corrections-as-added", forged(honest, "\"changed\"", "\"added,changed\""), FILTERED);
        if (kind == Kind.LOG) {
            refused("row-unlisted", forged(honest, "\"listed\":\\[\\d+", "\"listed\":["), "the listed writes");
        }
    }

    @ParameterizedTest
    @EnumSource(names = {"DIFF", "LOG"})
    void aProofThatNeedsAnotherRecordIsLeftOut(Kind kind) throws Exception {
        put("a", "a secret");
        db.delete(PAY, "b".getBytes(UTF_8));
        String deletions = answer(kind, Map.of("kind", "deleted"));
        assertFalse(deletions.contains("a secret"));
        expect("deletions", deletions, FILTERED);
        expect("both-kinds", answer(kind, Map.of("kind", "changed,deleted")), TICK);

        // The totals count a key that is used again as a correction, but its record is new.
        closing = later();
        put("b", "a secret");
        String edits = answer(kind, Map.of("kind", "changed,deleted"));
        assertFalse(edits.contains("a secret"));
        expect("key-used-again", edits, FILTERED);
    }

    /** Asserts the end of the headline, and the beginning of the text of Complete. */
    private void states(Map<String, String> filters, String expected, String result, String complete) throws Exception {
        Verdict verdict = expect(filters.toString(), answer(Kind.DIFF, filters), expected);
        assertEquals(result, verdict.headline().split(" UTC: ", 2)[1]);
        String text = verdict.lines().get(1).replaceFirst(" +Complete +\\w+ +", "");
        assertTrue(text.startsWith(complete), text);
    }

    @Test
    void theHeadlineAndCompleteStateTheQuestion() throws Exception {
        states(Map.of(), TICK, "no change", "every write up to");
        states(
                Map.of("kind", "deleted"),
                TICK,
                "no deletion (filtered by kind 'deleted')",
                "only deletions: every such write up to");
        states(
                Map.of("kind", "deleted,changed"),
                TICK,
                "no update or deletion (filtered by kind 'changed,deleted')",
                "only updates and deletions: every such write up to");
        db.delete(PAY, "a".getBytes(UTF_8));
        put("a", "1200");
        states(
                Map.of("kind", "changed"),
                FILTERED,
                "no update (filtered by kind 'changed')",
                "only updates: the file has 0 of the period's 2 writes");
        states(
                Map.of("kind", "deleted"),
                TICK,
                "1 record with deletions, net effect 1 changed (filtered by kind 'deleted')",
                "only deletions: ");
        states(
                Map.of("kind", "changed,deleted"),
                TICK,
                "1 changed (filtered by kind 'changed,deleted')",
                "only updates and deletions: ");
        states(
                Map.of("kind", "expired", "prefix", "Yg=="),
                FILTERED,
                "no matching expiry (filtered by kind 'expired', prefix 'b')",
                "only expiries, filtered by prefix 'b': the file has 0 of the period's 2");
    }

    @Test
    void aFilterCannotAddToTheVerdict() throws Exception {
        showsPrefix("')\n✓ 5 € für $1%s\u202e".getBytes(UTF_8), "''')<U+000A><U+2713> 5 € für $1%s<U+202E>'");
        showsPrefix(new byte[] {-1, 0}, "hex 'ff00'");
        showsPrefix(("x".repeat(99) + "😀y").getBytes(UTF_8), "'" + "x".repeat(99) + "<U+1F600>'…");
        String unknown = forged(
                answer(Kind.DIFF, Map.of("kind", "changed", "prefix", "Yg==")), "\"changed\"", "\"changed,moved\"");
        assertTrue(expect("unknown-kind", unknown, FILTERED)
                .headline()
                .endsWith("no matching change (filtered by kind 'changed,moved', prefix 'b')"));
    }

    private void showsPrefix(byte[] prefix, String shown) throws Exception {
        String filter = "filtered by prefix " + shown;
        states(
                Map.of("prefix", Base64.getEncoder().encodeToString(prefix)),
                FILTERED,
                "no matching change (" + filter + ")",
                filter + ": ");
    }

    @Test
    void otherFiltersAreSigned() throws Exception {
        put("a", "1200");
        expect(
                "filter-added",
                forged(answer(Kind.DIFF, Map.of("kind", "changed")), "\"kind\":\"changed\"", "\"author\":\"/ann\""),
                FILTERED);
        String changed = answer(Kind.DIFF, Map.of("kind", "changed"));
        expect("only-erasures", forged(changed, "\"changed\"", "\"expired,erased\""), FILTERED);
        refused("no-kind", forged(changed, "\"changed\"", "\",\""), "the data was changed");
        expect("find", answer(Kind.FIND, Map.of()), FILTERED.replace("counted", "sealed"));
        rights = new EvidenceRights(false, true, "");
        expect("withheld", changes(ReadPoint.NOW), TICK.replace("TICK [receipts]", "OPEN [withheld]"));
    }
}
