package io.blockdb.service;

import io.blockdb.db.DiffQuery;
import java.util.Base64;
import java.util.List;
import java.util.Objects;
import org.jspecify.annotations.Nullable;

/**
 * Where a list of changes continues, on any member and at any later time.
 *
 * @param from where its period begins, or null
 * @param to where its period ends
 * @param position where the next page begins
 */
public record DiffCursor(@Nullable DatedCut from, DatedCut to, byte[] position) {
    /**
     * The text of the cursor behind a page; null if it is the last one.
     *
     * @param ledgers the ids of all ledgers
     */
    public static @Nullable String text(DiffResult result, DiffQuery query, List<String> ledgers) {
        byte[] next = result.page().next();
        return next == null
                ? null
                : String.join(
                        "~",
                        owner(query, ledgers),
                        Objects.toString(result.from(), ""),
                        result.to().toString(),
                        Base64.getUrlEncoder().withoutPadding().encodeToString(next));
    }

    /** Totals have other positions than records. */
    private static String owner(DiffQuery query, List<String> ledgers) {
        return (query.output() == DiffQuery.Content.TOTALS ? "t" : "r") + ledgers.get(0);
    }

    /**
     * Parses what {@link #text} has returned.
     *
     * @throws IllegalArgumentException if it is no cursor of such a query in this database
     */
    public static DiffCursor parse(String text, DiffQuery query, List<String> ledgers) {
        String[] parts = text.split("~", -1);
        if (parts.length == 4
                && parts[0].equals(owner(query, ledgers))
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

    /** The beginning of the period. */
    public @Nullable ReadPoint start() {
        return from == null ? null : from.in(ReadPoint.NOW);
    }
}
