package io.blockdb.db;

import io.blockdb.base.RecordText;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import org.jspecify.annotations.Nullable;

/**
 * One page of the results of a {@link Query}. {@link Snapshot#read} returns a hit's entry with its value.
 *
 * @param hits the matching entries, in the query's order; empty if the query only counts or aggregates
 * @param count the number of hits on this page, or the total number of matches if the query only counts or aggregates
 * @param complete whether this is the last page
 * @param examined the number of entries that were read for this page
 * @param index the name of the secondary index that was used; null for a table scan
 * @param gaps the query's fields that were missing or unreadable in some entries
 * @param groups a page of groups, which replaces the hits if the query {@linkplain Query#isGrouped aggregates}
 */
public record Hits(
        List<Hit> hits,
        long count,
        boolean complete,
        long examined,
        @Nullable String index,
        List<Gap> gaps,
        List<Group> groups) {
    /** Creates a page without gaps and groups. */
    public Hits(List<Hit> hits, long count, boolean complete, long examined, @Nullable String index) {
        this(hits, count, complete, examined, index, List.of(), List.of());
    }

    /**
     * Returns the position to pass to {@link Query#after(byte[])} for the next page, or null if this is the last page.
     */
    public byte @Nullable [] next() {
        if (complete || (hits.isEmpty() && groups.isEmpty())) {
            return null;
        }
        return hits.isEmpty()
                ? groups.get(groups.size() - 1).position()
                : hits.get(hits.size() - 1).position();
    }

    /**
     * Reports the entries in which one field of a query was missing or unreadable. For a field in the conditions or the
     * sort order, all examined entries are counted. For a field that is grouped by or aggregated, only the matching
     * entries are. A secondary index skips entries that lack its fields, so use {@link Query#withoutIndex} for complete
     * counts.
     *
     * @param field the field's name, in query syntax
     * @param missing the number of entries in which the field is absent or null, or whose value is erased or not JSON
     * @param unreadable the number of entries in which the field has an unusable value, such as a string where a number
     *     is expected
     * @param key the key of one such entry, preferably an unreadable one, shortened to 100 characters; null if no entry
     *     was counted
     * @param value the field's value in that entry, in quotes if it is a string; null if the field is missing there
     * @param unknown whether none of the examined entries has the field, which suggests a misspelt name
     * @param nearest for an unknown field, the most similar field name in the first entries; otherwise null
     */
    public record Gap(
            String field,
            long missing,
            long unreadable,
            @Nullable String key,
            @Nullable String value,
            boolean unknown,
            @Nullable String nearest) {}

    /**
     * One row of an aggregation: the matching entries that have the same values in the {@link Query#groupBy(String)}
     * fields.
     *
     * @param count the number of entries in the group
     * @param values the grouping values and aggregates, keyed by the names in {@link Query#columns}. Each is a
     *     {@code BigDecimal}, {@code String} or {@code Boolean}, or null if no entry in the group has a value in that
     *     field
     * @param position the position to pass to {@link Query#after(byte[])} to continue after this group
     * @param currencies up to five distinct values for each field that names the currency of a summed amount. A server
     *     sends only the {@linkplain #mixedCurrencies mixed} ones
     */
    public record Group(
            long count, Map<String, @Nullable Object> values, byte[] position, Map<String, List<String>> currencies) {
        /** Creates a group without currency information. */
        public Group(long count, Map<String, @Nullable Object> values, byte[] position) {
            this(count, values, position, Map.of());
        }

        /**
         * Returns the currency fields that have more than one value in this group. Unless the result is empty, a sum
         * may mix currencies.
         */
        public Map<String, List<String>> mixedCurrencies() {
            Map<String, List<String>> mixed = new TreeMap<>(currencies);
            mixed.values().removeIf(each -> each.size() < 2);
            return mixed;
        }

        @Override
        public String toString() {
            return RecordText.of(this);
        }
    }

    /**
     * An array, an object or a very long number that {@link Query#select} has extracted from a value, and returns
     * unparsed.
     *
     * @param text the JSON text
     */
    public record Json(String text) {
        @Override
        public String toString() {
            return text;
        }
    }

    /**
     * An entry that matches a query.
     *
     * @param key the entry's key
     * @param sequence the entry's sequence, for which {@link BlockDb#receipt(long)} returns an inclusion proof
     * @param position the position to pass to {@link Query#after(byte[])} to continue after this entry
     * @param revision the entry with its value; null if the page has many or large values, or was sorted without an
     *     index. {@link Snapshot#read} returns the entry in either case
     */
    public record Hit(
            byte[] key,
            long sequence,
            byte[] position,
            @Nullable Revision revision) {
        @Override
        public String toString() {
            return RecordText.of(this);
        }
    }
}
