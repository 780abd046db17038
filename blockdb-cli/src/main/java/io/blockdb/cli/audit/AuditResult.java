package io.blockdb.cli.audit;

import io.blockdb.base.LedgerId;
import io.blockdb.cli.audit.AuditSource.DatedCheckpoint;
import io.blockdb.cli.output.ExitCode;
import io.blockdb.cli.output.Output;
import io.blockdb.cli.output.Style;
import io.blockdb.proof.Checkpoint;
import io.blockdb.text.Text;
import java.io.IOException;
import java.util.Comparator;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Objects;
import org.jspecify.annotations.Nullable;

/**
 * The result of the {@code audit} command for one ledger.
 *
 * @param ledger the ledger's id
 * @param problems every reason why the verdict is not {@code UNCHANGED}; the constructor sorts them, worst first
 * @param notes sentences that qualify the verdict without changing it
 * @param blocks the ledger's block count; 0 if it is unknown
 * @param sources the findings for each kind of evidence that has a valid checkpoint
 * @param anchored the anchored checkpoint that conflicts with the ledger; null if there is no conflict
 * @param signed the ledger's own newest checkpoint, for comparison; null if there is no conflict, or it is unavailable
 */
record AuditResult(
        LedgerId ledger,
        List<Problem> problems,
        List<String> notes,
        long blocks,
        List<AuditSource> sources,
        @Nullable Checkpoint anchored,
        @Nullable Checkpoint signed) {
    /** The outcomes of an audit, from best to worst. */
    enum Verdict {
        UNCHANGED(ExitCode.DONE),
        NOT_AUDITED(ExitCode.COULD_NOT),
        UNPROVED(ExitCode.NO),
        MISDATED(ExitCode.NO),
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

    /** One problem that the audit found: the verdict that it causes, and a sentence for the user. */
    record Problem(Verdict verdict, String text) {}

    AuditResult {
        problems = problems.stream()
                .sorted(Comparator.comparing(Problem::verdict).reversed())
                .toList();
    }

    /** Returns a result with a single problem, for a ledger whose evidence was not read. */
    static AuditResult of(LedgerId ledger, Verdict verdict, String problem) {
        return new AuditResult(ledger, List.of(new Problem(verdict, problem)), List.of(), 0, List.of(), null, null);
    }

    Verdict verdict() {
        return problems.isEmpty() ? Verdict.UNCHANGED : problems.get(0).verdict();
    }

    void print(Output out, Style style) throws IOException {
        if (problems.isEmpty()) {
            DatedCheckpoint last = sources.stream()
                    .map(source -> Objects.requireNonNull(source.binding))
                    .max(Comparator.comparingLong(DatedCheckpoint::size))
                    .orElseThrow();
            out.line(style.good("✓") + " The history up to block " + last.height() + last.when(", of ", ",")
                    + " is unchanged");
        }
        for (Problem each : problems) {
            out.line(style.bad("✗") + " " + Text.printable(each.text()));
        }
        out.line("  ledger " + ledger + (blocks == 0 ? "" : ", newest block " + (blocks - 1)));
        for (AuditSource each : sources) {
            out.line("  " + each.summary());
        }
        for (String note : notes) {
            out.line("  " + Text.printable(note));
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
        Map<String, @Nullable Object> fields = new LinkedHashMap<>();
        fields.put("ledger_id", ledger.toString());
        fields.put("result", verdict().toString());
        fields.put("problem", problems.isEmpty() ? "" : problems.get(0).text());
        fields.put("problems", problems.stream().map(Problem::text).toList());
        fields.put("notes", notes);
        fields.put("blocks", blocks);
        fields.put("sources", sources.stream().map(AuditSource::fields).toList());
        fields.put("anchored_checkpoint", anchored == null ? null : anchored.note());
        fields.put("signed_checkpoint", signed == null ? null : signed.note());
        return fields;
    }
}
