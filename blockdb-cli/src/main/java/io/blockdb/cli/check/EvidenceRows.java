package io.blockdb.cli.check;

import io.blockdb.base.Author;
import io.blockdb.cli.output.Column;
import io.blockdb.cli.output.Rows;
import io.blockdb.cli.output.Style;
import io.blockdb.cli.output.TableRows;
import io.blockdb.db.DiffTotals;
import io.blockdb.evidence.Answer;
import io.blockdb.evidence.AnswerRow;
import io.blockdb.evidence.AnswerSummary;
import io.blockdb.evidence.Evidence;
import io.blockdb.evidence.EvidenceQuestion;
import io.blockdb.evidence.EvidenceSelection;
import io.blockdb.evidence.Verdict;
import io.blockdb.proof.Checkpoint;
import io.blockdb.proof.ProvedEntry;
import io.blockdb.text.CountFormat;
import io.blockdb.text.Text;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.HashMap;
import java.util.IdentityHashMap;
import java.util.List;
import java.util.Map;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/** Formats a verified evidence file as table rows and as report text. */
public record EvidenceRows(Evidence evidence) {
    private static final int KEYS_NAMED_MAX = 10;

    private static final List<Column> COLUMNS = List.of(
            Column.bytes("key", "KEY"),
            Column.number("sequence_number", "SEQUENCE"),
            Column.number("height", ""),
            Column.time("timestamp", "TIME"),
            Column.text("state", "STATE"),
            Column.text("table", ""),
            Column.time("expires_at", ""),
            Column.text("author", ""),
            Column.text("author_name", ""),
            Column.text("by", "BY"),
            Column.bytes("value", "VALUE"));

    /**
     * Returns the output columns. The result of a {@code diff} or {@code log} query has an extra column for the kind of
     * change.
     */
    List<Column> columns() {
        return hasPeriod()
                ? Stream.concat(COLUMNS.stream(), Stream.of(Column.text("kind", "CHANGE")))
                        .toList()
                : COLUMNS;
    }

    private boolean hasPeriod() {
        Answer answer = evidence.answer();
        return answer != null && answer.question().kind() != EvidenceQuestion.Kind.FIND;
    }

    /**
     * Adds a row for each revision of the records in the query result. An erased revision is followed by a row for its
     * erasure.
     */
    void addTo(Rows rows) throws IOException {
        Map<String, String> names = new HashMap<>();
        evidence.parts().forEach(part -> names.putAll(part.names()));
        Answer answer = evidence.answer();
        IdentityHashMap<ProvedEntry, String> kinds = new IdentityHashMap<>();
        if (answer != null) {
            AnswerRow.of(answer)
                    .forEach(row -> kinds.put(row.entry(), row.kind().toString()));
        }
        for (Evidence.Revision revision : evidence.revisionsOfAnswer()) {
            ProvedEntry entry = revision.entry();
            ProvedEntry erasure = revision.erasure();
            String without = erasure != null ? "erased" : "withheld";
            add(
                    rows,
                    entry.key(),
                    entry,
                    entry.deletion() ? "deleted" : entry.value() == null ? without : "put",
                    kinds.get(entry),
                    names);
            if (erasure != null) {
                add(rows, entry.key(), erasure, "erasure", kinds.get(erasure), names);
            }
        }
    }

    private void add(
            Rows rows, byte[] key, ProvedEntry entry, String state, @Nullable String kind, Map<String, String> names)
            throws IOException {
        String author = entry.author().isEmpty() ? null : entry.author();
        Author parts = Author.parse(entry.author());
        @Nullable
        Object[] cells = {
            key,
            entry.sequence(),
            entry.height(),
            entry.timestamp(),
            state,
            entry.table().toString(),
            entry.expiresAt() == 0 ? null : entry.expiresAt(),
            author,
            names.get(entry.author()),
            parts.hasEndUser() ? parts.describe(names.get(entry.author())) : names.getOrDefault(entry.author(), author),
            entry.value(),
            kind
        };
        rows.add(Arrays.copyOf(cells, columns().size()));
    }

    /** Formats a verdict as text: the headline, followed by the ratings of the four claims. */
    public static String text(Verdict verdict, Style style) {
        String headline = Text.printable(verdict.headline());
        return (verdict.mark() == Verdict.Mark.TICK ? style.good("✓") + headline.substring(1) : headline) + "\n"
                + String.join("\n", verdict.lines());
    }

    public long records() {
        return evidence.revisions().stream()
                .map(revision -> ByteBuffer.wrap(revision.entry().key()))
                .distinct()
                .count();
    }

    /** Describes the file's contents in a phrase, such as "3 entries of key 'a' in table t". */
    public String contents() {
        EvidenceSelection selection = evidence.selection();
        List<Evidence.Revision> revisions = evidence.revisions();
        String key = "'" + Text.shown(selection.key()) + "'";
        String which = selection.oneKey()
                ? "key " + key
                : CountFormat.format(records(), "record")
                        + (selection.key().length == 0 ? "" : " with the prefix " + key);
        return CountFormat.format(revisions.size(), "entry") + " of " + which + " in table "
                + Text.printable(selection.table().toString());
    }

    private List<String> describe(Answer answer) throws IOException {
        List<AnswerRow> rows = AnswerRow.of(answer);
        AnswerSummary summary = new AnswerSummary(answer);
        List<String> lines = new ArrayList<>(List.of("Question:  " + QuestionOptions.written(answer.question())));
        lines.add("Blocks:    " + (hasPeriod() ? "after " + answer.cut(Answer.Period::start) + ", " : "") + "up to "
                + answer.cut(Answer.Period::end));
        try {
            DiffTotals totals = AnswerRow.totals(rows, answer.question().sum());
            String remarks =
                    summary.sumRemarks().stream().map(remark -> "; " + remark).collect(Collectors.joining());
            totals.sums().forEach(sum -> lines.add("Sum:       " + describe(sum, totals.currencies()) + remarks));
        } catch (IllegalArgumentException e) {
            lines.add("Sum:       not computed: " + Text.printable(String.valueOf(e.getMessage())));
        }
        if (summary.sumsOtherChanges()) {
            lines.add("Changes:   each record has all its changes in the period: --question log lists only those that"
                    + " match");
        }
        if (!summary.uncompared().isEmpty()) {
            lines.add("Field:     " + uncompared(summary));
        }
        if (!hasPeriod()
                && answer.question().to() != null
                && !answer.question().parameters().containsKey("since_expired")) {
            lines.add(
                    "Expiry:    if records have expired since then, they are left out: --since-expired includes them");
        }
        if (answer.question().parameters().containsKey("where")) {
            lines.add("Condition: it skips erased values, and values of other types");
        }
        return lines;
    }

    /** Explains why the filter on the changed field could not compare some rows, and names their first keys. */
    public static String uncompared(AnswerSummary summary) {
        List<String> keys = summary.uncompared().stream()
                .map(row -> "'" + Text.shown(row.key()) + "'")
                .distinct()
                .toList();
        return summary.uncomparedCount() + " could not be compared, because a value is erased, above 128 KiB or not a"
                + " valid JSON object. The field may be unchanged in "
                + String.join(", ", keys.subList(0, Math.min(keys.size(), KEYS_NAMED_MAX)))
                + (keys.size() > KEYS_NAMED_MAX
                        ? " and " + CountFormat.format(keys.size() - KEYS_NAMED_MAX, "more record")
                        : "");
    }

    private String describe(DiffTotals.Sum sum, List<String> currencies) {
        if (sum.unreadable() > 0 && sum.before().signum() == 0 && sum.after().signum() == 0) {
            // Nothing readable was summed. Printing "difference 0" would falsely reassure a user who misspelt the
            // field.
            return Text.printable(sum.field()) + ": unknown, because of "
                    + CountFormat.format(sum.unreadable(), "unreadable value");
        }
        String after = sum.after().toPlainString();
        return Text.printable(sum.field() + ": "
                + (hasPeriod()
                        ? sum.before().toPlainString() + " before, " + after + " after, difference "
                                + sum.after().subtract(sum.before()).toPlainString()
                        : after)
                + (sum.unreadable() == 0 ? "" : "; without " + CountFormat.format(sum.unreadable(), "unreadable value"))
                + (currencies.size() > 1 ? "; it may mix the currencies " + String.join(", ", currencies) : ""));
    }

    /**
     * Returns the report lines that describe the file's query or records, and each ledger's checkpoint, signing key and
     * anchors.
     */
    public List<String> details() throws IOException {
        List<String> lines = new ArrayList<>();
        Answer answer = evidence.answer();
        if (answer != null) {
            lines.addAll(describe(answer));
        } else {
            lines.add("Records:   " + contents());
        }
        for (Evidence.Part part : evidence.parts()) {
            Checkpoint head = part.beginning().head();
            lines.add("Ledger:    " + head.origin() + " after block " + CountFormat.format(head.treeSize() - 1)
                    + ", at " + TableRows.time(part.beginning().made()));
            lines.add("Sealed by: key " + part.sealedBy().keyId() + ", fingerprint "
                    + Evidence.fingerprint(part.sealedBy()));
            for (Evidence.Anchor anchor : part.anchors()) {
                lines.add("Anchor:    up to block "
                        + CountFormat.format(anchor.checkpoint().treeSize() - 1)
                        + "; the seal says that it went to "
                        + Text.printable(String.join(", ", anchor.accepted().keySet())));
            }
        }
        return lines;
    }
}
