package io.blockdb.service;

import io.blockdb.base.TableName;
import io.blockdb.base.TimeText;
import io.blockdb.db.BlockDb;
import java.io.IOException;
import java.time.Instant;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * Reports recording gaps to a program that embeds the database: the intervals in which changes or their authors may be
 * missing. Unlike the rest of this package, this class is part of the public API.
 */
public final class BreakWarnings {
    private BreakWarnings() {}

    /**
     * Returns a warning sentence for each interval in a period during which changes, or their authors, may not have
     * reached the ledger. Show the warnings beside a diff, an activity log or a history.
     *
     * @param table the table to report on; null for all tables
     * @param from the start of the period; null if it has none
     * @param to the end of the period; null for the present
     */
    public static List<String> between(
            BlockDb db, @Nullable TableName table, @Nullable Instant from, @Nullable Instant to) throws IOException {
        return BreakReader.of(List.of(db), from == null ? null : at(from), to == null ? ReadPoint.NOW : at(to))
                .warnings(table, each -> true);
    }

    private static ReadPoint at(Instant time) {
        return ReadPoint.NOW.time(TimeText.parse(time.toString()));
    }
}
