package io.blockdb.cli.doctor;

import io.blockdb.cli.backend.DatabaseStatistics;
import io.blockdb.cli.options.RecordsCommand;
import io.blockdb.cli.output.Column;
import io.blockdb.cli.output.ExitCode;
import io.blockdb.cli.output.OutputFormat;
import io.blockdb.cli.output.Rows;
import io.blockdb.text.Statistic;
import io.blockdb.text.UsageException;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Option;

/** The {@code stats} command, which prints the database's settings, sizes and counters. */
@Command(
        name = "stats",
        description = "Print database settings and statistics.",
        footer = {
            "",
            "Creates an empty database if none exists, except with --watch. --watch refreshes the display on a",
            "terminal, and prints one line per interval to a pipe or file.",
            "",
            "Entries includes system entries, so it is not zero in a new database. Tables counts only explicitly",
            "created tables; 'table list' shows all tables.",
            "",
            "On a data directory, the settings shown are those of this command, which does not read blockdb.toml.",
            "Another process can write concurrently, but its flushes, compactions and write stalls are not counted.",
            "With --url, the command shows the server's settings and statistics, summed over all shards. Text and",
            "JSON output also list each shard.",
            "",
            "Examples:",
            "  blockdb-cli stats",
            "  blockdb-cli -d /var/lib/blockdb stats --output json",
            "  blockdb-cli stats --watch 5 --output csv >> figures.csv"
        })
public final class StatsCommand extends RecordsCommand {
    @Option(
            names = "--watch",
            arity = "0..1",
            fallbackValue = "2",
            paramLabel = "SECONDS",
            description = "Refresh every SECONDS (default: 2) and show per-second rates, until Ctrl-C.")
    private @Nullable Double watch;

    @Option(names = "--count", paramLabel = "N", description = "With --watch: stop after N samples.")
    private @Nullable Long count;

    /** Defaults to text even when the output is a pipe, because existing scripts parse that text. */
    @Override
    protected OutputFormat usualFormat() {
        return OutputFormat.TABLE;
    }

    @Override
    public Integer call() throws IOException {
        OutputFormat format = format();
        if (watch != null) {
            watch(format, watch);
            return ExitCode.DONE;
        }
        if (count != null) {
            throw new UsageException("--count needs --watch");
        }
        DatabaseStatistics stats = database().stats();
        if (format == OutputFormat.TABLE) {
            for (String line : StatsText.lines(stats)) {
                out().line(line);
            }
            if (!root().remote() && hasServerConfiguration()) {
                messages()
                        .note("the settings shown are those of this command, which does not read the server's"
                                + " configuration file. Use --url to see the settings of a running server");
            }
            return ExitCode.DONE;
        }
        Map<Column, @Nullable Object> figures = figures(stats);
        if (format == OutputFormat.RAW) {
            for (Map.Entry<Column, @Nullable Object> figure : figures.entrySet()) {
                out().line(figure.getKey().name() + "\t" + figure.getValue());
            }
            return ExitCode.DONE;
        }
        List<Column> columns = new ArrayList<>(figures.keySet());
        List<@Nullable Object> row = new ArrayList<>(figures.values());
        if (format != OutputFormat.CSV && !stats.shards().isEmpty()) {
            columns.add(new Column("shards", "", Column.Kind.OBJECT));
            row.add(stats.shards().stream().map(StatsCommand::fields).toList());
        }
        try (Rows rows =
                format == OutputFormat.CSV ? Rows.of(format, session(), columns) : Rows.object(out(), columns, false)) {
            rows.add(row.toArray());
        }
        return ExitCode.DONE;
    }

    /**
     * Returns whether a server configuration file seems to exist. Looks where a server would, and beside the data
     * directory, where {@code init} creates the file.
     */
    private boolean hasServerConfiguration() {
        Path file = Path.of("blockdb.toml");
        return !session().streams().variable("BLOCKDB_CONFIG").isEmpty()
                || Files.exists(file)
                || Files.exists(root().directory().resolveSibling(file));
    }

    private static Map<String, Object> fields(DatabaseStatistics.Shard shard) {
        Map<String, Object> fields = new LinkedHashMap<>();
        String node = shard.nodeId();
        fields.put("shard", shard.shard());
        fields.put("ledger_id", shard.ledgerId());
        fields.put("available", node != null);
        if (node != null) {
            fields.put("node_id", node);
            fields.put("blocks", shard.blocks());
            fields.put("entries", shard.entries());
            fields.put("total_bytes", shard.bytes());
        }
        return fields;
    }

    private void watch(OutputFormat format, double seconds) throws IOException {
        if (!(seconds >= 0.1 && seconds <= 86_400)) {
            throw new UsageException("--watch takes 0.1 to 86,400 seconds");
        }
        if (count != null && count < 1) {
            throw new UsageException("--count must be at least 1");
        }
        boolean repaint = format == OutputFormat.TABLE
                && session().streams().outIsTerminal()
                && !session().streams().variable("TERM").equals("dumb");
        new StatsWatch(session(), database(), format, repaint).run(seconds, count == null ? 0 : count);
    }

    private static Map<Column, @Nullable Object> figures(DatabaseStatistics of) {
        Map<Column, @Nullable Object> figures = new LinkedHashMap<>();
        for (Statistic each : Statistic.ALL) {
            Column column = switch (each.cell()) {
                case TEXT -> Column.text(each.column(), "");
                case NUMBER -> Column.number(each.column(), "");
                case TIME -> Column.time(each.column(), "");
                case NONE -> null;
            };
            if (column != null) {
                figures.put(column, each.value().apply(of.stats()));
            }
            if (each.column().equals("signed_blocks")) {
                figures.put(Column.time("signed_at", ""), of.signedAt());
            }
        }
        figures.put(Column.text("recovery", ""), String.join(" ", of.stats().recoveryNotes()));
        return figures;
    }
}
