package io.blockdb.cli.tables;

import io.blockdb.base.TableName;
import io.blockdb.cli.database.Database;
import io.blockdb.cli.frame.BaseCommand;
import io.blockdb.cli.output.Column;
import io.blockdb.cli.output.Counts;
import io.blockdb.cli.output.ExitCode;
import io.blockdb.cli.output.OutputFormat;
import io.blockdb.cli.output.Rows;
import io.blockdb.db.TableInfo;
import io.blockdb.db.TableSize;
import io.blockdb.service.Moment;
import java.io.IOException;
import java.util.List;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;

/** {@code table list}: lists the tables. */
@Command(
        name = "list",
        description = "List the tables.",
        footer = {
            "",
            "ENTRIES counts every revision of every key, including deletes. A number with a ~ is an estimate.",
            "'scan --count' counts the keys that exist.",
            "",
            "Examples:",
            "  blockdb-cli table list",
            "  blockdb-cli table list --output csv"
        })
final class TableListCommand extends BaseCommand {
    private static final List<Column> SHOWN = List.of(
            Column.text("name", "NAME"),
            Column.text("policy", "POLICY"),
            Column.flag("erasable", "ERASABLE"),
            Column.text("created", "CREATED BY"),
            Column.text("entries", "ENTRIES"));

    /** Without the sizes, which scripts that read these columns do not expect. */
    private static final int RAW_COLUMNS = 4;

    private static final List<Column> COLUMNS = List.of(
            Column.text("name", "NAME"),
            Column.text("policy", "POLICY"),
            Column.flag("erasable", "ERASABLE"),
            Column.flag("declared", "DECLARED"),
            Column.number("entries", "ENTRIES"),
            Column.flag("entries_estimated", "ESTIMATED"));

    @Override
    protected List<OutputFormat> formats() {
        return RECORDS;
    }

    @Override
    public Integer call() throws IOException {
        OutputFormat format = format();
        return database().reading(db -> list(db, format));
    }

    private int list(Database db, OutputFormat format) throws IOException {
        List<Moment.Table> tables = db.now().tables(true);
        boolean shown = format == OutputFormat.TABLE;
        List<Column> columns = format == OutputFormat.RAW ? COLUMNS.subList(0, RAW_COLUMNS) : COLUMNS;
        try (Rows rows = Rows.of(format, session(), shown ? SHOWN : columns)) {
            for (Moment.Table listed : tables) {
                TableInfo table = listed.info();
                String name = table.name().toString();
                String policy = table.policy().toString();
                TableSize size = listed.size();
                if (shown) {
                    rows.add(name, policy, table.erasable(), creation(table), size == null ? null : text(size));
                } else if (format == OutputFormat.RAW) {
                    rows.add(name, policy, table.erasable(), table.declared());
                } else {
                    rows.add(
                            name,
                            policy,
                            table.erasable(),
                            table.declared(),
                            size == null ? null : size.entries(),
                            size == null ? null : size.estimated());
                }
            }
        }
        return ExitCode.DONE;
    }

    private static @Nullable String creation(TableInfo table) {
        return table.declared() ? "table create" : table.name().equals(TableName.DEFAULT) ? null : "first write";
    }

    private static String text(TableSize size) {
        return (size.estimated() ? "~" : "") + Counts.format(size.entries());
    }
}
