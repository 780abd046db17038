package io.blockdb.cli.verify;

import io.blockdb.cli.options.CliSession;
import io.blockdb.cli.options.RootCommand;
import io.blockdb.cli.output.Column;
import io.blockdb.cli.output.ErrorOutput;
import io.blockdb.cli.output.ExitCode;
import io.blockdb.cli.output.Output;
import io.blockdb.cli.output.OutputFormat;
import io.blockdb.cli.output.ProgressBar;
import io.blockdb.cli.output.Rows;
import io.blockdb.db.Repair;
import io.blockdb.db.RepairReport;
import io.blockdb.db.VerifyReport;
import io.blockdb.text.CountFormat;
import io.blockdb.text.Sizes;
import io.blockdb.text.Text;
import java.io.IOException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/**
 * Implements {@code verify --repair}: repairs the corruption that verification found, reports what was repaired and
 * what is lost, and verifies again.
 *
 * <p>Threading: not thread-safe.
 */
final class RepairRun {
    private static final int KEYS_SHOWN = 20;

    private static final List<Column> COLUMNS = List.of(
            Column.flag("repaired", ""),
            Column.flag("blockchain_valid", ""),
            Column.text("quarantine", ""),
            new Column("done", "", Column.Kind.OBJECT),
            new Column("lost", "", Column.Kind.OBJECT),
            new Column("not_repaired", "", Column.Kind.OBJECT));

    private final RootCommand root;
    private final CliSession session;
    private final @Nullable Path copy;
    private final OutputFormat format;

    /**
     * Creates a repair of the command's data directory.
     *
     * @param copy the backup or copy of that directory from which to recover blocks, or null
     */
    RepairRun(RootCommand root, @Nullable Path copy, OutputFormat format) {
        this.root = root;
        this.session = root.session();
        this.copy = copy;
        this.format = format;
    }

    /** Verifies the whole database. */
    @FunctionalInterface
    interface VerifyStep {
        VerifyReport verify() throws IOException;
    }

    /**
     * Repairs the database and, if there was corruption, verifies it again.
     *
     * @param found the report of the first verification
     * @param show prints the corruption that remains after the repair
     * @return an {@link ExitCode}
     */
    int run(VerifyReport found, VerifyStep again, Consumer<VerifyReport> show) throws IOException {
        Map<String, String> findings = new LinkedHashMap<>();
        for (VerifyReport.Failure failure : found.failures()) {
            findings.merge(failure.file(), failure.toString(), (one, more) -> one);
        }
        RepairReport report;
        try (ProgressBar bar = new ProgressBar(session, "Repairing")) {
            report = Repair.repair(root.directory(), root.options(), findings, copy, (done, total) -> {
                if (bar.due()) {
                    bar.show(done, total, Sizes.format(done));
                }
            });
        }
        VerifyReport after = report.repaired() && !findings.isEmpty() ? again.verify() : found;
        if (format == OutputFormat.JSON) {
            json(report, after.valid());
        } else {
            text(report, findings.isEmpty());
        }
        session.out().flush();
        printReport(report);
        if (report.repaired() && !after.valid()) {
            session.messages().line(session.messages().style().bad("✗") + " There is still damage:");
            show.accept(after);
        } else if (report.repaired() && !findings.isEmpty()) {
            session.messages().line(session.messages().style().good("✓") + " Repaired, and verified again");
        }
        return report.repaired() && after.valid() ? ExitCode.DONE : ExitCode.NO;
    }

    private void text(RepairReport report, boolean nothing) throws IOException {
        Output out = session.out();
        if (nothing && report.steps().isEmpty()) {
            out.line("Nothing to repair");
        }
        for (RepairReport.Step step : report.steps()) {
            out.line("  " + Text.printable(step.file() + ": " + step.what()));
        }
        if (!report.quarantine().isEmpty()) {
            out.line(
                    report.steps().isEmpty()
                            ? "  Nothing was replaced; the report is " + report.quarantine() + "/REPORT.json"
                            : "  What was replaced is kept in " + report.quarantine() + ", with REPORT.json");
        }
    }

    private void printReport(RepairReport report) {
        ErrorOutput messages = session.messages();
        for (RepairReport.Loss loss : report.losses()) {
            messages.line(messages.style().bad("✗") + " " + Text.printable(sentence(loss)));
            List<RepairReport.LostKey> keys = loss.keys();
            for (RepairReport.LostKey key : keys.subList(0, Math.min(KEYS_SHOWN, keys.size()))) {
                messages.line("    table %s, key %s (sequence %s)"
                        .formatted(Text.printable(key.table()), Text.shown(key.key()), key.sequence()));
            }
            if (keys.size() > KEYS_SHOWN) {
                messages.line(
                        "    and %s more, in REPORT.json".formatted(CountFormat.format(keys.size() - KEYS_SHOWN)));
            }
        }
        report.notRepaired().forEach(each -> messages.line(messages.style().bad("✗") + " " + Text.printable(each)));
        if (!report.losses().isEmpty()) {
            messages.note(
                    copy == null
                            ? "everything before the corruption can be read. A backup or another copy of the directory"
                                    + " may hold the rest: verify --repair --from-backup DIR"
                            : "the copy does not have these blocks, or they do not fit the ledger; try another copy");
            messages.note("a repair cannot read a continuous backup. To use one, move the data directory away, and"
                    + " restore that backup. A member of a working cluster needs only an empty directory");
        }
    }

    private static String sentence(RepairReport.Loss loss) {
        if (loss.toHeight() == loss.fromHeight()) {
            return loss.file() + ": block " + loss.fromHeight() + " does not follow the one before it";
        }
        String blocks = loss.toHeight() < 0
                ? "from block " + loss.fromHeight() + " on"
                : loss.toHeight() == loss.fromHeight() + 1
                        ? "block " + loss.fromHeight()
                        : "blocks " + loss.fromHeight() + " to " + (loss.toHeight() - 1);
        String sequences = loss.toSequence() < 0
                ? "sequences from " + loss.fromSequence() + " on"
                : "sequences " + loss.fromSequence() + " to " + (loss.toSequence() - 1);
        return "Lost: " + blocks + ", " + sequences + ", of " + loss.file();
    }

    private void json(RepairReport report, boolean valid) throws IOException {
        List<Object> lost = new ArrayList<>();
        for (RepairReport.Loss loss : report.losses()) {
            Map<String, @Nullable Object> fields = new LinkedHashMap<>();
            fields.put("file", loss.file());
            fields.put("from_height", loss.fromHeight());
            fields.put("to_height", loss.toHeight() < 0 ? null : loss.toHeight());
            fields.put("from_sequence", loss.fromSequence());
            fields.put("to_sequence", loss.toSequence() < 0 ? null : loss.toSequence());
            List<Object> keys = new ArrayList<>();
            for (RepairReport.LostKey key : loss.keys()) {
                Map<String, @Nullable Object> of = new LinkedHashMap<>();
                of.put("table", key.table());
                of.put("key", Text.shown(key.key()));
                of.put("sequence_number", key.sequence());
                keys.add(of);
            }
            fields.put("keys", keys);
            lost.add(fields);
        }
        List<Object> done = new ArrayList<>();
        for (RepairReport.Step step : report.steps()) {
            done.add(Map.of("file", step.file(), "what", step.what()));
        }
        try (Rows rows = Rows.object(session.out(), COLUMNS, false)) {
            rows.add(
                    report.repaired(),
                    valid,
                    report.quarantine(),
                    done,
                    lost,
                    new ArrayList<Object>(report.notRepaired()));
        }
    }
}
