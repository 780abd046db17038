package io.blockdb.cli.tables;

import io.blockdb.base.TableName;
import io.blockdb.cli.backend.Database;
import io.blockdb.cli.options.CliSession;
import io.blockdb.cli.options.Confirmation;
import io.blockdb.db.DueCount;
import io.blockdb.db.RetentionRule;
import io.blockdb.service.TableDefinitions;
import io.blockdb.text.CountFormat;
import io.blockdb.text.Text;
import java.io.IOException;
import java.time.Duration;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Option;

/**
 * The options {@code --keep} and {@code --erase-after}, which set a table's minimum retention period and its age-based
 * erasure.
 */
final class RetentionOptions {
    @Option(
            names = "--keep",
            paramLabel = "PERIOD",
            description = "Minimum retention period, during which values cannot be erased, such as 10y, 90d or 12h."
                    + " Cannot be shortened later.")
    private @Nullable String keep;

    @Option(
            names = "--erase-after",
            paramLabel = "PERIOD",
            description = "Permanently erase values older than this period; 'off' disables this. With 'alter', also"
                    + " applies to existing values.")
    private @Nullable String eraseAfter;

    @Option(names = "--yes", description = "With --erase-after: do not prompt for confirmation.")
    private boolean yes;

    boolean given() {
        return keep != null || eraseAfter != null;
    }

    @Nullable
    Duration keep() {
        return TableDefinitions.period("--keep", keep);
    }

    @Nullable
    Duration eraseAfter() {
        return TableDefinitions.period("--erase-after", eraseAfter);
    }

    /**
     * Confirms a new or shorter {@code --erase-after} period for an existing table. It prints how many values would be
     * erased at once, and prompts on a terminal unless {@code --yes} is given.
     *
     * @return whether to proceed with the change
     */
    boolean confirm(CliSession session, Database db, TableName table) throws IOException {
        Duration period = eraseAfter();
        if (period == null
                || period.isZero()
                || db.now().tables(false).stream()
                        .filter(each -> each.info().name().equals(table))
                        .map(each -> each.retention().eraseAfter())
                        .noneMatch(before -> before.isZero() || period.compareTo(before) < 0)) {
            return true;
        }
        String due;
        try {
            DueCount count = db.store().countDue(table, period);
            due = (count.complete() ? "" : "at least ") + CountFormat.format(count.values(), "value");
        } catch (IOException e) {
            // An older server cannot count the due values, but the change must still go ahead.
            due = "an unknown number of values (" + Text.printable(String.valueOf(e.getMessage())) + ")";
        }
        session.messages()
                .line("Due now in table '" + table + "': " + due
                        + ". Erasing cannot be undone, and also applies to the continuous backup");
        String effect = "values after " + RetentionRule.text(period);
        if (yes
                || !Confirmation.isOnTerminal(session)
                || Confirmation.ask(session, "Erase " + effect + "?", "this would erase " + effect)) {
            return true;
        }
        session.messages().line("Nothing was changed");
        return false;
    }
}
