package io.blockdb.cli.doctor;

import io.blockdb.cli.options.BaseCommand;
import io.blockdb.cli.options.RemoteDatabaseProvider;
import io.blockdb.cli.output.Column;
import io.blockdb.cli.output.ErrorReport;
import io.blockdb.cli.output.ExitCode;
import io.blockdb.cli.output.OutputFormat;
import io.blockdb.cli.output.Rows;
import io.blockdb.cli.output.Style;
import io.blockdb.text.CountFormat;
import io.blockdb.text.Text;
import io.blockdb.text.UsageException;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import picocli.CommandLine.Command;

/**
 * The {@code doctor} command, which checks the machine, the database, its background tasks and the settings, and prints
 * each finding with advice.
 */
@Command(
        name = "doctor",
        description = "Diagnose problems with the system, database, background tasks and configuration.",
        footer = {
            "",
            "Opens the database read-only, and also works if the database is corrupt or missing. To check every byte",
            "of the ledger, use 'verify'. With --url, the command reports the server's state and production",
            "readiness, but the system checks still apply to the local machine.",
            "",
            "Exit code 1: a problem was found. Warnings do not affect the exit code.",
            "",
            "Examples:",
            "  blockdb-cli doctor",
            "  blockdb-cli doctor --url https://db.example.com:8080",
            "  blockdb-cli -d /var/lib/blockdb doctor --output json > doctor.json"
        })
public final class DoctorCommand extends BaseCommand {
    private static final List<Column> COLUMNS = List.of(
            Column.text("section", ""),
            Column.text("check", ""),
            Column.text("state", ""),
            Column.text("finding", ""),
            Column.text("advice", ""));

    private static final List<OutputFormat> FORMATS =
            List.of(OutputFormat.TABLE, OutputFormat.JSON, OutputFormat.JSONL, OutputFormat.CSV);

    @Override
    protected List<OutputFormat> formats() {
        return FORMATS;
    }

    @Override
    public Integer call() throws IOException {
        OutputFormat format = format();
        List<Finding> findings = new ArrayList<>(MachineFindings.all(session().streams()));
        try {
            boolean reachable = true;
            if (root().remote()) {
                reachable = ServerFindings.addTo(findings, RemoteDatabaseProvider.required(root(), "doctor"));
            } else {
                findings.addAll(DirectoryFindings.all(root().directory()));
                findings.addAll(BackupFindings.of(root().directory()));
            }
            if (reachable) {
                findings.addAll(DatabaseFindings.all(database()));
                findings.addAll(
                        root().remote()
                                ? PackingFindings.of(RemoteDatabaseProvider.required(root(), "doctor"))
                                : PackingFindings.of(root().directory()));
            }
            if (!root().remote()) {
                findings.addAll(SignerFindings.all(root().options(), database()));
                findings.addAll(DutyFindings.of(database()));
            } else if (reachable) {
                findings.addAll(ProductionFindings.of(RemoteDatabaseProvider.required(root(), "doctor")));
            }
        } catch (UsageException e) {
            findings.add(Finding.problem("database", "settings", ErrorReport.text(e), "correct or unset it"));
        }
        findings.addAll(SettingFindings.all(root(), session().streams()));
        if (format == OutputFormat.TABLE) {
            table(findings);
        } else {
            try (Rows rows = Rows.of(format, session(), COLUMNS)) {
                for (Finding each : findings) {
                    rows.add(each.section(), each.name(), each.state().toString(), each.text(), each.advice());
                }
            }
        }
        return count(findings, Finding.State.PROBLEM) == 0 ? ExitCode.DONE : ExitCode.NO;
    }

    private void table(List<Finding> findings) throws IOException {
        Style style = session().style();
        int width =
                findings.stream().mapToInt(each -> each.name().length()).max().orElse(0);
        String section = "";
        for (Finding each : findings) {
            if (!each.section().equals(section)) {
                out().line((section.isEmpty() ? "" : "\n") + style.strong(heading(each.section())));
                section = each.section();
            }
            String mark = switch (each.state()) {
                case OK -> style.good("✓");
                case WARNING -> style.strong("!");
                case PROBLEM -> style.bad("✗");
            };
            out().line("  " + mark + " " + each.name()
                    + " ".repeat(width - each.name().length() + 2) + Text.printable(each.text()));
            if (!each.advice().isEmpty()) {
                out().line(" ".repeat(width + 6) + "→ " + each.advice());
            }
        }
        long problems = count(findings, Finding.State.PROBLEM);
        long warnings = count(findings, Finding.State.WARNING);
        out().line("");
        out().line((problems == 0 ? "No problem" : CountFormat.format(problems, "problem")) + ", "
                + CountFormat.format(warnings, "warning") + ".");
    }

    private static String heading(String section) {
        if (section.equals(DutyFindings.SECTION)) {
            return "Background tasks";
        }
        return Character.toUpperCase(section.charAt(0)) + section.substring(1);
    }

    private static long count(List<Finding> findings, Finding.State state) {
        return findings.stream().filter(each -> each.state() == state).count();
    }
}
