package io.blockdb.cli.proofs;

import io.blockdb.base.LedgerId;
import io.blockdb.cli.output.ExitCode;
import io.blockdb.cli.output.Output;
import io.blockdb.cli.output.Style;
import io.blockdb.proof.Checkpoint;
import io.blockdb.text.CountFormat;
import io.blockdb.text.Text;
import java.io.IOException;
import java.time.Instant;
import java.time.temporal.ChronoUnit;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/**
 * What {@code audit} has found for one ledger.
 *
 * @param ledger its id
 * @param verdict the result
 * @param problem the reason for any verdict but {@code UNCHANGED}, as a sentence
 * @param blocks how many blocks the ledger has
 * @param sources what each kind of evidence proves
 * @param anchored the first checkpoint that the ledger does not continue, or null
 * @param signed what the ledger has signed in its place, or null
 */
record AuditResult(
        LedgerId ledger,
        Verdict verdict,
        String problem,
        long blocks,
        List<Source> sources,
        @Nullable Checkpoint anchored,
        @Nullable Checkpoint signed) {
    /** The results, the worst last. */
    enum Verdict {
        UNCHANGED(ExitCode.DONE),
        NOT_AUDITED(ExitCode.COULD_NOT),
        UNPROVED(ExitCode.NO),
        CHANGED(ExitCode.NO);

        final int exitCode;

        Verdict(int exitCode) {
            this.exitCode = exitCode;
        }

        @Override
        public String toString() {
            return name().toLowerCase(Locale.ROOT);
        }
    }

    /** A checkpoint that the ledger continues, and when an anchor had it. Not every anchor knows a time. */
    record DatedCheckpoint(Checkpoint checkpoint, @Nullable Instant time) {
        long height() {
            return checkpoint.treeSize() - 1;
        }

        String when(String before, String after) {
            return time == null ? "" : before + time.truncatedTo(ChronoUnit.SECONDS) + after;
        }

        Map<String, @Nullable Object> fields() {
            Map<String, @Nullable Object> fields = new LinkedHashMap<>();
            fields.put("height", height());
            fields.put("time", time == null ? null : time.toString());
            return fields;
        }
    }

    /** The valid checkpoints of one kind of evidence. */
    record Source(String name, long checkpoints, DatedCheckpoint first, DatedCheckpoint last) {
        static Source of(String name, DatedCheckpoint only) {
            return new Source(name, 1, only, only);
        }

        /** Of two marks of one size the earlier one stays, because it proves more. */
        Source with(DatedCheckpoint mark) {
            return new Source(
                    name,
                    checkpoints + 1,
                    mark.height() < first.height() || isEarlier(mark, first) ? mark : first,
                    mark.height() > last.height() || isEarlier(mark, last) ? mark : last);
        }

        private static boolean isEarlier(DatedCheckpoint mark, DatedCheckpoint than) {
            return mark.height() == than.height()
                    && mark.time() != null
                    && than.time() != null
                    && mark.time().isBefore(than.time());
        }
    }

    /** A result without evidence. */
    static AuditResult of(LedgerId ledger, Verdict verdict, String problem) {
        return new AuditResult(ledger, verdict, problem, 0, List.of(), null, null);
    }

    /** The largest checkpoint that the ledger continues, or null. */
    @Nullable
    DatedCheckpoint last() {
        return sources.stream()
                .map(Source::last)
                .max(Comparator.comparingLong(DatedCheckpoint::height))
                .orElse(null);
    }

    void print(Output out, Style style) throws IOException {
        DatedCheckpoint last = last();
        if (verdict == Verdict.UNCHANGED && last != null) {
            out.line(style.good("✓") + " The history up to block " + last.height() + last.when(", of ", ",")
                    + " is unchanged");
        } else {
            out.line(style.bad("✗") + " " + Text.printable(problem));
        }
        out.line("  ledger " + ledger + (blocks == 0 ? "" : ", newest block " + (blocks - 1)));
        for (Source each : sources) {
            String first = "block " + each.first().height() + each.first().when(" at ", "");
            out.line("  " + each.name() + ": " + CountFormat.format(each.checkpoints(), "checkpoint") + " continued, "
                    + (each.checkpoints() == 1 ? "" : "from " + first + " ") + "up to block "
                    + each.last().height() + each.last().when(" at ", ""));
        }
        printNote(out, "The anchor has:", anchored);
        printNote(out, "The ledger has signed:", signed);
    }

    private static void printNote(Output out, String title, @Nullable Checkpoint checkpoint) throws IOException {
        if (checkpoint != null) {
            out.line("");
            out.line(title);
            out.line(checkpoint.note().stripTrailing());
        }
    }

    Map<String, @Nullable Object> fields() {
        List<Map<String, @Nullable Object>> each = new ArrayList<>();
        for (Source source : sources) {
            Map<String, @Nullable Object> fields = new LinkedHashMap<>();
            fields.put("source", source.name());
            fields.put("checkpoints", source.checkpoints());
            fields.put("first", source.first().fields());
            fields.put("last", source.last().fields());
            each.add(fields);
        }
        Map<String, @Nullable Object> fields = new LinkedHashMap<>();
        fields.put("ledger_id", ledger.toString());
        fields.put("result", verdict.toString());
        fields.put("problem", problem);
        fields.put("blocks", blocks);
        fields.put("sources", each);
        fields.put("anchored_checkpoint", anchored == null ? null : anchored.note());
        fields.put("signed_checkpoint", signed == null ? null : signed.note());
        return fields;
    }
}
