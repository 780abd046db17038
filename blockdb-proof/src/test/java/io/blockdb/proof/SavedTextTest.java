package io.blockdb.proof;

import static io.blockdb.proof.SmallLedger.bytes;
import static io.blockdb.proof.SmallLedger.entry;
import static java.nio.charset.StandardCharsets.UTF_16BE;
import static java.nio.charset.StandardCharsets.UTF_16LE;
import static java.nio.charset.StandardCharsets.UTF_8;
import static org.junit.jupiter.api.Assertions.assertArrayEquals;
import static org.junit.jupiter.api.Assertions.assertEquals;

import java.nio.charset.Charset;
import java.util.List;
import org.junit.jupiter.api.Test;

/** Proofs stay readable after editors, shells and mail have changed their text. */
class SavedTextTest {
    private final SmallLedger ledger = new SmallLedger(1);

    @Test
    void theEncodingIsFoundWithAndWithoutAMark() {
        for (Charset charset : List.of(UTF_8, UTF_16BE, UTF_16LE)) {
            for (String text : List.of("", "a", "ab", "\uFEFFa")) {
                assertEquals(text, SavedText.decode(text.getBytes(charset)));
            }
        }
    }

    @Test
    void checkpointsAndKeysSurviveAMail() throws Exception {
        String note = ledger.checkpoint().note();
        for (String saved : List.of(
                note, note.replace("\n", " \r\n"), note.replace("—", "?"), "\n> " + note.replace("\n", "\n> "))) {
            assertEquals(note, SavedText.checkpoint(saved).note());
        }
        String key = ledger.key.toString();
        assertEquals(List.of(key, key), SavedText.keys(key + ", " + key + "\n"));
        assertEquals(List.of(">a", "b"), SavedText.keys(">a\nb"));
    }

    @Test
    void onlyAHarmedTableNameIsRestored() {
        ledger.add(entry("Büro 1", "k", "v"));
        String json = ledger.receipt(1, 0).toJson();
        assertArrayEquals(bytes(json), SavedText.json(json.replaceAll("[ü—]", "?")));
        assertArrayEquals(bytes(json), SavedText.json(json.replace("Büro ", "Büro\n")));
        for (String other : List.of(
                json.replace("Büro", "Bar"),
                json.replace("table", "t"),
                json.replace("\"entry\":\"", "\"entry\":\"!"))) {
            assertArrayEquals(bytes(other), SavedText.json(other.replace("—", "?")));
        }
    }
}
