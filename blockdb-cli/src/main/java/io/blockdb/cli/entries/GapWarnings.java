package io.blockdb.cli.entries;

import io.blockdb.cli.output.ErrorOutput;
import io.blockdb.db.Hits.Gap;
import io.blockdb.db.Query;
import io.blockdb.service.EntryDetail;
import io.blockdb.service.SearchResultPage;
import io.blockdb.service.StoreSnapshot;
import io.blockdb.text.CountFormat;
import java.io.IOException;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.function.LongFunction;
import org.jspecify.annotations.Nullable;

/**
 * Warns of the entries in which a search could not read a field, and of sums that mix currencies.
 *
 * <p>Threading: one thread at a time.
 */
final class GapWarnings {
    /** A table of up to this many entries is read once more, if no page has seen all of it. */
    private static final long CHECKED_MAX = 10_000;

    private final Query query;

    /** Pages may read the same entries. So their counts are not added, and each field keeps its worst page. */
    private final Map<String, Gap> gaps = new LinkedHashMap<>();

    /** For each field, the number of pages in which no entry had it. */
    private final Map<String, Integer> unknown = new HashMap<>();

    /** The currencies of the first group that has several. */
    private Map<String, List<String>> currencies = Map.of();

    private int pages;

    /** Whether the gaps are those of the whole table. */
    private boolean whole;

    GapWarnings(Query query) {
        this.query = query;
    }

    void add(SearchResultPage page) {
        whole |= page.index() == null
                && (query.isGrouped() || !query.order().isBlank() || (pages == 0 && page.next() == null));
        pages += page.examined() > 0 ? 1 : 0;
        page.groups().forEach(group -> currencies = currencies.isEmpty() ? group.mixedCurrencies() : currencies);
        for (Gap gap : page.gaps()) {
            unknown.merge(gap.field(), gap.unknown() ? 1 : 0, Integer::sum);
            gaps.merge(gap.field(), gap, (a, b) -> isWorse(b, a) ? b : a);
        }
    }

    private static boolean isWorse(Gap a, Gap b) {
        return a.unreadable() != b.unreadable() ? a.unreadable() > b.unreadable() : a.missing() > b.missing();
    }

    /** Counts the gaps of the whole table, if that is missing and quick. Returns whether they are known now. */
    boolean complete(StoreSnapshot moment, Runnable goingOn) throws IOException {
        // A page from a server does not say which of the chosen fields are unknown.
        if (query.fields().isEmpty() && (whole || (query.where() + query.order()).isBlank())) {
            return true;
        }
        try {
            Query all = query.counting().withoutIndex().scanMax(Math.min(CHECKED_MAX, query.scanMax()));
            SearchResultPage counted = moment.find(all, EntryDetail.KEY, goingOn);
            gaps.clear();
            unknown.clear();
            pages = 0;
            add(counted);
            whole = true;
            return true;
        } catch (IllegalArgumentException e) {
            return whole; // The table is too large, or the server is of a release that counts no gaps.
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
                    !nowhere ? null : whole ? "entry" : "entry that was read",
                    count -> (whole ? "" : "at least ") + CountFormat.format(count, "entry"));
        }
    }

    /**
     * @param none null, unless none of these things has the field
     * @param counted words for a number of them
     */
    static void warn(ErrorOutput messages, Gap gap, @Nullable String none, LongFunction<String> counted) {
        if (gap.field().equals("*")) {
            messages.warning("* found no field to search in " + counted.apply(gap.missing()) + ", such as '" + gap.key()
                    + "': it may be erased, withheld or not a JSON object");
            return;
        }
        if (none != null) {
            messages.warning("no " + none + " has the field " + gap.field()
                    + (gap.nearest() == null ? "" : " (did you mean " + gap.nearest() + "?)"));
            return;
        }
        String example = ", such as '" + gap.key() + "'";
        if (gap.unreadable() > 0) {
            messages.warning(gap.field() + " has an incompatible type or format in " + counted.apply(gap.unreadable())
                    + "; for example, key '" + gap.key() + "' has the value " + gap.value() + hint(gap));
        }
        if (gap.missing() > 0) {
            messages.warning(gap.field() + " is missing in " + counted.apply(gap.missing())
                    + (gap.unreadable() > 0 ? "" : example));
        }
    }

    private static String hint(Gap gap) {
        String value = String.valueOf(gap.value());
        if (!value.matches("\".*[0-9].*\"")) {
            return "";
        }
        if (gap.field().endsWith(":number") || gap.field().endsWith(":time")) {
            return "; 'import --type' converts such strings";
        }
        return value.matches("\"[-+0-9.,' ]+\"") ? "; " + gap.field() + ":number parses strings as numbers" : "";
    }
}
