package io.blockdb.service;

import io.blockdb.db.DiffQuery;
import java.util.Base64;
import java.util.List;
import java.util.Objects;
import org.jspecify.annotations.Nullable;

/**
 * The pagination cursor of a diff. It pins the period, so it is valid on any member and at any later time.
 *
 * @param from the start of the period; null if the period starts before the first entry
 * @param to the end of the period
 * @param position the position at which the next page begins
 */
public record DiffCursor(@Nullable DatedCut from, DatedCut to, byte[] position) {
    /**
     * Encodes the cursor for the page that follows {@code result}. Returns null if {@code result} is the last page.
     *
     * @param ledgers the ids of all ledgers, in shard order
     */
    public static @Nullable String text(DiffResult result, DiffQuery query, List<String> ledgers) {
        byte[] next = result.page().next();
        return next == null
                ? null
                : String.join(
                        "~",
                        prefix(query, ledgers),
                        Objects.toString(result.from(), ""),
                        result.to().toString(),
                        Base64.getUrlEncoder().withoutPadding().encodeToString(next));
    }

    /**
     * Returns the prefix that binds a cursor to its database and kind of query. A query for totals uses different
     * positions from a query for records.
     */
    private static String prefix(DiffQuery query, List<String> ledgers) {
        return (query.output() == DiffQuery.Content.TOTALS ? "t" : "r") + ledgers.get(0);
    }

    /**
     * Parses a cursor that {@link #text} has encoded.
     *
     * @throws IllegalArgumentException if the cursor is malformed, or was issued for another database or kind of query
     */
    public static DiffCursor parse(String text, DiffQuery query, List<String> ledgers) {
        String[] parts = text.split("~", -1);
        if (parts.length == 4
                && parts[0].equals(prefix(query, ledgers))
                && parts[3].matches("[\\w-]+")
                && parts[3].length() % 4 != 1) {
            DatedCut from = DatedCut.parse(parts[1], ledgers.size());
            DatedCut to = DatedCut.parse(parts[2], ledgers.size());
            if (to != null && (from != null || parts[1].isEmpty())) {
                return new DiffCursor(from, to, Base64.getUrlDecoder().decode(parts[3]));
            }
        }
        throw new IllegalArgumentException(
                "this cursor was not issued for this list of changes: start again without a cursor");
    }

    /** Returns the start of the period as a read point; null if the period starts before the first entry. */
    public @Nullable ReadPoint start() {
        return from == null ? null : from.in(ReadPoint.NOW);
    }
}
