package io.blockdb.cli.check;

import io.blockdb.evidence.Evidence;
import io.blockdb.evidence.RevealedKey;
import io.blockdb.text.CountFormat;
import io.blockdb.text.Text;
import java.util.ArrayList;
import java.util.List;

/** Describes what a checked evidence file shows of the records outside its answer. */
public final class Disclosures {
    private static final String LABEL = "Reveals:   ";
    private static final int LINES_MAX = 20;
    private static final int KEYS_PER_LINE = 10;

    private Disclosures() {}

    /** For the maker of a file, who decides whether to hand it out: every key that it shows. */
    public static List<String> ofKeys(List<RevealedKey> keys) {
        return listed(
                countOf(keys),
                keys.stream()
                        .map(each -> Text.shown(each.key()) + (each.whole() ? "" : "…"))
                        .toList());
    }

    /**
     * For the reader of a file: the number of keys, and the records whose entries it has. It never repeats their
     * values.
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
        // A large table reveals dozens for each record. They must not push the verdict off the screen.
        int perLine = keys.size() > LINES_MAX ? KEYS_PER_LINE : 1;
        for (int first = 0; first < keys.size(); first += perLine) {
            lines.add(" ".repeat(LABEL.length() + 2)
                    + String.join("  ", keys.subList(first, Math.min(keys.size(), first + perLine))));
        }
        return lines;
    }
}
