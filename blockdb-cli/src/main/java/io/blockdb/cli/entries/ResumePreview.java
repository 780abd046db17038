package io.blockdb.cli.entries;

import io.blockdb.base.TableName;
import io.blockdb.cli.backend.Database;
import io.blockdb.cli.output.ErrorOutput;
import io.blockdb.db.DueCount;
import io.blockdb.db.Hold;
import io.blockdb.db.RetentionRule;
import io.blockdb.service.StoreSnapshot;
import io.blockdb.text.CountFormat;
import io.blockdb.text.Text;
import java.io.IOException;
import java.time.Duration;
import java.util.List;

/**
 * Prints what an admin should review before {@code erase --resume}: why age-based erasure is paused, how many values
 * are due, and which legal holds are active.
 */
final class ResumePreview {
    private ResumePreview() {}

    /** Prints the preview if age-based erasure is paused, and returns whether it is. */
    static boolean print(Database db, ErrorOutput messages) throws IOException {
        List<String> pauseReasons = db.maintenance().resumeErasure(true, "");
        if (pauseReasons.isEmpty()) {
            return false;
        }
        pauseReasons.forEach(sentence -> messages.line(Text.printable(sentence)));
        StoreSnapshot now = db.now();
        List<Hold> holds = now.holds();
        for (var table : now.tables(false)) {
            TableName name = table.info().name();
            Duration period = table.retention().eraseAfter();
            if (!period.isZero()) {
                DueCount due = db.store().countDue(name, period);
                List<String> held = holds.stream()
                        .filter(hold -> hold.table().equals(name))
                        .map(Hold::name)
                        .toList();
                messages.line(
                        Text.printable("Table '" + name + "' erases after " + RetentionRule.text(period) + ". Due now: "
                                + (due.complete() ? "" : "at least ") + CountFormat.format(due.values(), "value")
                                + ". Holds: " + (held.isEmpty() ? "none" : String.join(", ", held))));
            }
        }
        messages.line("If a legal hold or a retention extension is missing, first repeat it with 'hold place'"
                + " or 'table alter'");
        return true;
    }
}
