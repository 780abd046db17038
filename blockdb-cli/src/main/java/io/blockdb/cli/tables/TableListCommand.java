package io.blockdb.cli.tables;

import io.blockdb.base.TableName;
import io.blockdb.cli.backend.Database;
import io.blockdb.cli.options.RecordsCommand;
import io.blockdb.cli.output.Column;
import io.blockdb.cli.output.ExitCode;
import io.blockdb.cli.output.OutputFormat;
import io.blockdb.cli.output.Rows;
import io.blockdb.db.RetentionRule;
import io.blockdb.db.TableInfo;
import io.blockdb.db.TableRules;
import io.blockdb.db.TableSize;
import io.blockdb.service.StoreSnapshot;
import io.blockdb.text.CountFormat;
import java.io.IOException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;

/** {@code table list}: lists the tables. */
@Command(
        name = "list",
        description = "List the tables.",
        footer = {
            "",
            "ENTRIES counts every write of every key, including deletes. A number with a ~ is an estimate.",
            "'scan --count' counts the keys that exist.",
            "",
            "Examples:",
            "  blockdb-cli table list",
            "  blockdb-cli table list --output csv"
        })
final class TableListCommand extends RecordsCommand {
    private static final List<Column> SHOWN = List.of(
            Column.text("name", "NAME"),
            Column.text("policy", "POLICY"),
            Column.flag("erasable", "ERASABLE"),
            Column.text("created", "CREATED BY"),
            Column.text("entries", "ENTRIES"));

    /**
     * The number of columns in raw output. Raw output omits the table sizes, because existing scripts do not expect
     * them.
     */
    private static final int RAW_COLUMNS = 4;

    private static final List<Column> COLUMNS = List.of(
            Column.text("name", "NAME"),
            Column.text("policy", "POLICY"),
            Column.flag("erasable", "ERASABLE"),
            Column.flag("declared", "DECLARED"),
            Column.number("entries", "ENTRIES"),
            Column.flag("entries_estimated", "ESTIMATED"));

    private static final List<Column> PERIODS =
            List.of(Column.text("keep", "KEEP"), Column.text("erase_after", "ERASE AFTER"));

    @Override
    public Integer call() throws IOException {
        OutputFormat format = format();
        return database().reading(db -> list(db, format));
    }

    private int list(Database db, OutputFormat format) throws IOException {
        StoreSnapshot now = db.now();
        List<StoreSnapshot.Table> tables = now.tables(true);
        TableRules rules = now.rules();
        boolean shown = format == OutputFormat.TABLE;
        List<Column> columns = format == OutputFormat.RAW ? COLUMNS.subList(0, RAW_COLUMNS) : COLUMNS;
        // Add the retention columns only if some table has a retention period.
        boolean periods = format != OutputFormat.RAW
                && tables.stream().anyMatch(table -> !table.retention().equals(RetentionRule.NONE));
        List<Column> all = new ArrayList<>(shown ? SHOWN : columns);
        if (periods) {
            all.addAll(PERIODS);
        }
        boolean proved = format != OutputFormat.RAW && tables.stream().anyMatch(StoreSnapshot.Table::proved);
        if (proved) {
            all.add(Column.flag("proved", "PROVED"));
        }
        boolean required = format != OutputFormat.RAW && !rules.conditions().isEmpty();
        if (required) {
            all.add(Column.text("require", "REQUIRE"));
        }
        try (Rows rows = Rows.of(format, session(), all)) {
            for (StoreSnapshot.Table listed : tables) {
                TableInfo table = listed.info();
                TableSize size = listed.size();
                List<@Nullable Object> row = new ArrayList<>(
                        List.of(table.name().toString(), table.policy().toString(), table.erasable()));
                row.add(shown ? creation(table) : table.declared());
                if (shown) {
                    row.add(size == null ? null : text(size));
                } else if (format != OutputFormat.RAW) {
                    row.add(size == null ? null : size.entries());
                    row.add(size == null ? null : size.estimated());
                }
                if (periods) {
                    row.add(text(listed.retention().keep()));
                    row.add(text(listed.retention().eraseAfter()));
                }
                if (proved) {
                    row.add(listed.proved());
                }
                if (required) {
                    row.add(rules.conditions().get(table.name()));
                }
                rows.add(row.toArray());
            }
        }
        if (now.cut().isOfFirstShard()) {
            session()
                    .messages()
                    .note("a shard has no quorum, so this list has no sizes and may omit implicitly created tables");
        }
        if (!rules.implicitTables()) {
            session().messages().note("implicit tables are off");
        }
        return ExitCode.DONE;
    }

    private static @Nullable String creation(TableInfo table) {
        return table.declared() ? "table create" : table.name().equals(TableName.DEFAULT) ? null : "first write";
    }

    private static String text(TableSize size) {
        return (size.estimated() ? "~" : "") + CountFormat.format(size.entries());
    }

    private static @Nullable String text(Duration period) {
        return period.isZero() ? null : RetentionRule.text(period);
    }
}
