package io.blockdb.cli.check;

import io.blockdb.evidence.Evidence;
import io.blockdb.evidence.RevealedKey;
import io.blockdb.text.CountFormat;
import io.blockdb.text.Text;
import java.util.ArrayList;
import java.util.List;

/** Describes what a verified evidence file discloses about records outside its query result. */
public final class Disclosures {
    private static final String LABEL = "Reveals:   ";
    private static final int LINES_MAX = 20;
    private static final int KEYS_PER_LINE = 10;

    private Disclosures() {}

    /**
     * Returns report lines that list every disclosed key, so that the creator of an evidence file can decide whether to
     * share it.
     */
    public static List<String> ofKeys(List<RevealedKey> keys) {
        return listed(
                countOf(keys),
                keys.stream()
                        .map(each -> Text.shown(each.key()) + (each.whole() ? "" : "…"))
                        .toList());
    }

    /**
     * Returns report lines for the recipient of an evidence file. They give the number of disclosed keys, and list any
     * records that the file contains although they are outside the query result. The values of those records are never
     * printed.
     */
    static List<String> of(Evidence evidence) {
        List<String> lines = new ArrayList<>(List.of(LABEL + countOf(evidence.revealedKeys())));
        List<Evidence.RevealedRecord> records = evidence.revealedRecords();
        if (!records.isEmpty()) {
            long values =
                    records.stream().mapToLong(Evidence.RevealedRecord::values).sum();
            lines.addAll(listed(
                    CountFormat.format(records.size(), "record") + " outside the answer, with times, authors and "
                            + CountFormat.format(values, "value") + " in clear text",
                    records.stream().map(each -> Text.shown(each.key())).toList()));
            lines.add("Do not pass this file on. Ask its owner for a new one, from a release after 0.5.0.");
        }
        return lines;
    }

    private static String countOf(List<RevealedKey> keys) {
        return keys.isEmpty()
                ? "no key of another record"
                : CountFormat.format(keys.size(), "key") + " of other records, wholly or in part";
    }

    private static List<String> listed(String heading, List<String> keys) {
        List<String> lines = new ArrayList<>(List.of(LABEL + heading + (keys.isEmpty() ? "" : ":")));
        // A large table discloses dozens of keys per record. Put several on a line, so that the verdict stays on the
        // screen.
        int perLine = keys.size() > LINES_MAX ? KEYS_PER_LINE : 1;
        for (int first = 0; first < keys.size(); first += perLine) {
            lines.add(" ".repeat(LABEL.length() + 2)
                    + String.join("  ", keys.subList(first, Math.min(keys.size(), first + perLine))));
        }
        return lines;
    }
}
