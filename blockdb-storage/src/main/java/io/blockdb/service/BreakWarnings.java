package io.blockdb.service;

import io.blockdb.base.TableName;
import io.blockdb.base.TimeText;
import io.blockdb.db.BlockDb;
import java.io.IOException;
import java.time.Instant;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * Tells a program that embeds the database when changes may be missing. Unlike the rest of this package, it is part of
 * the API.
 */
public final class BreakWarnings {
    private BreakWarnings() {}

    /**
     * A sentence for each time of a period in which changes, or their authors, may not have reached the ledger. Show
     * them beside a diff, an activity or a history.
     *
     * @param table null for all tables
     * @param from null if the period has no start
     * @param to null for the present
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
