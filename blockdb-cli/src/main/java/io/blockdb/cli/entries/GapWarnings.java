package io.blockdb.cli.entries;

import io.blockdb.base.TimeText;
import io.blockdb.cli.output.ErrorOutput;
import io.blockdb.db.Hits.Gap;
import io.blockdb.db.Query;
import io.blockdb.db.find.TimeConversions;
import io.blockdb.db.find.TimeConversions.Suggestion;
import io.blockdb.service.EntryDetail;
import io.blockdb.service.SearchResultPage;
import io.blockdb.service.StoreSnapshot;
import io.blockdb.text.CountFormat;
import java.io.IOException;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.function.LongFunction;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * Collects and prints a search's warnings: about fields that were missing or unreadable in some entries (called gaps
 * here), and about sums that mix currencies.
 *
 * <p>Threading: not thread-safe.
 */
final class GapWarnings {
    /** The most entries that {@link #complete} reads in an extra full scan to get exact counts for the warnings. */
    private static final long CHECKED_MAX = 10_000;

    private final Query query;

    /**
     * For each field, how many entries lacked it or had an unreadable value, in the page with the most such entries.
     * Counts are not added up, because several pages may read the same entries.
     */
    private final Map<String, Gap> gaps = new LinkedHashMap<>();

    /** For each field, the number of pages in which no entry had that field. */
    private final Map<String, Integer> unknown = new HashMap<>();

    /** The currency values, by field, of the first group that mixes currencies; empty if no group does. */
    private Map<String, List<String>> currencies = Map.of();

    private int pages;

    /** Whether the counts of missing and unreadable fields cover the whole table. */
    private boolean coversWholeTable;

    GapWarnings(Query query) {
        this.query = query;
    }

    void add(SearchResultPage page) {
        coversWholeTable |= page.index() == null
                && (query.isGrouped() || !query.order().isBlank() || (pages == 0 && page.next() == null));
        pages += page.examined() > 0 ? 1 : 0;
        page.groups().forEach(group -> currencies = currencies.isEmpty() ? group.mixedCurrencies() : currencies);
        for (Gap gap : page.gaps()) {
            unknown.merge(gap.field(), gap.unknown() ? 1 : 0, Integer::sum);
            gaps.merge(gap.field(), gap, (a, b) -> isWorse(b, a) ? b : a);
        }
    }

    /** Returns the period by which the query groups a time field, such as {@code :month}, or an empty string. */
    private String periodOf(Gap gap) {
        List<String> groups = List.of(query.groupBy().split(", ", -1));
        String field = gap.field().replaceFirst(":time$", "");
        return Stream.of(":day", ":month", ":year")
                .filter(period -> groups.contains(field + period))
                .findFirst()
                .orElse("");
    }

    private static boolean isWorse(Gap a, Gap b) {
        return a.unreadable() != b.unreadable() ? a.unreadable() > b.unreadable() : a.missing() > b.missing();
    }

    /**
     * Recounts the missing and unreadable fields with a full table scan, if the search did not cover the whole table
     * and the table is small. Returns whether the counts are now complete.
     */
    boolean complete(StoreSnapshot snapshot, Runnable cancellationCheck) throws IOException {
        // Always rescan with --fields, because a server's pages do not report which selected fields exist in no entry.
        if (query.fields().isEmpty() && (coversWholeTable || (query.where() + query.order()).isBlank())) {
            return true;
        }
        try {
            Query all = query.counting().withoutIndex().scanMax(Math.min(CHECKED_MAX, query.scanMax()));
            SearchResultPage counted = snapshot.find(all, EntryDetail.KEY, cancellationCheck);
            gaps.clear();
            unknown.clear();
            pages = 0;
            add(counted);
            coversWholeTable = true;
            return true;
        } catch (IllegalArgumentException e) {
            return coversWholeTable; // The table is too large, or the server is too old for this count.
        }
    }

    void print(ErrorOutput messages) {
        currencies.forEach((field, values) -> messages.warning("a sum mixes currencies, because " + field
                + " has values such as " + String.join(", ", values) + "; add that field to --group-by"));
        for (Gap gap : gaps.values()) {
            boolean nowhere = unknown.getOrDefault(gap.field(), 0) == pages;
            warn(
                    messages,
                    gap,
                    !nowhere ? null : coversWholeTable ? "entry" : "entry that was read",
                    count -> (coversWholeTable ? "" : "at least ") + CountFormat.format(count, "entry"),
                    periodOf(gap));
        }
    }

    /**
     * Prints the warnings for one field that was missing or unreadable.
     *
     * @param absentFrom a noun for the searched items, such as "entry", if none of them has the field; otherwise null
     * @param formatCount formats a number of those items, such as "3 entries"
     */
    static void warn(ErrorOutput messages, Gap gap, @Nullable String absentFrom, LongFunction<String> formatCount) {
        warn(messages, gap, absentFrom, formatCount, "");
    }

    private static void warn(
            ErrorOutput messages,
            Gap gap,
            @Nullable String absentFrom,
            LongFunction<String> formatCount,
            String period) {
        if (gap.field().equals("*")) {
            messages.warning("* found no field to search in " + formatCount.apply(gap.missing()) + ", such as '"
                    + gap.key() + "': it may be erased, withheld or not a JSON object");
            return;
        }
        if (absentFrom != null) {
            messages.warning("no " + absentFrom + " has the field " + gap.field()
                    + (gap.nearest() == null ? "" : " (did you mean " + gap.nearest() + "?)"));
            return;
        }
        String example = ", such as '" + gap.key() + "'";
        if (gap.unreadable() > 0) {
            messages.warning(gap.field() + " has an incompatible type or format in "
                    + formatCount.apply(gap.unreadable()) + "; for example, key '" + gap.key() + "' has the value "
                    + gap.value() + hint(gap, period));
        }
        if (gap.missing() > 0) {
            messages.warning(gap.field() + " is missing in " + formatCount.apply(gap.missing())
                    + (gap.unreadable() > 0 ? "" : example));
        }
    }

    /** @param period the result of {@link #periodOf}, which the advice must keep */
    private static String hint(Gap gap, String period) {
        String value = String.valueOf(gap.value());
        Optional<String> timeField = TimeConversions.pathOf(gap.field());
        Optional<Suggestion> suggestion =
                timeField.flatMap(unused -> TimeConversions.suggest(value.replaceAll("^\"|\"$", "")));
        if (suggestion.isPresent()) {
            return "; use " + timeField.orElseThrow() + suggestion.get().suffix() + period + ", which reads it as "
                    + TimeText.of(suggestion.get().micros());
        }
        if (!value.matches("\".*[0-9].*\"")) {
            return "";
        }
        if (timeField.isPresent()) {
            return "; store times like 2026-06-30T23:59:59Z (for CSV, 'import --type COLUMN=date' converts them)";
        }
        if (gap.field().endsWith(":number")) {
            return "; store numbers like 12400.50 (for CSV, 'import --type COLUMN=number' converts them)";
        }
        return value.matches("\"[-+0-9.,' ]+\"") ? "; " + gap.field() + ":number parses strings as numbers" : "";
    }
}
