package io.blockdb.db;

import io.blockdb.base.RecordText;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import org.jspecify.annotations.Nullable;

/**
 * A page of what a {@link Query} has found. {@link Snapshot#read} returns an entry with its value.
 *
 * @param hits the entries found, in order; none if they were only counted
 * @param count how many there are on this page, or in all if they were only counted or grouped
 * @param complete whether no entries or groups follow behind this page
 * @param examined how many entries were read for it
 * @param index the name of the index that was used; null if the table was read
 * @param gaps the fields of the query that could not be read in some entries
 * @param groups a page of groups in place of the entries, if the query {@linkplain Query#isGrouped has groups}
 */
public record Hits(
        List<Hit> hits,
        long count,
        boolean complete,
        long examined,
        @Nullable String index,
        List<Gap> gaps,
        List<Group> groups) {
    /** A page without gaps and groups. */
    public Hits(List<Hit> hits, long count, boolean complete, long examined, @Nullable String index) {
        this(hits, count, complete, examined, index, List.of(), List.of());
    }

    /** The position for {@link Query#after(byte[])} at which the next page begins; null if there is none. */
    public byte @Nullable [] next() {
        if (complete || (hits.isEmpty() && groups.isEmpty())) {
            return null;
        }
        return hits.isEmpty()
                ? groups.get(groups.size() - 1).position()
                : hits.get(hits.size() - 1).position();
    }

    /**
     * What a search could not read in one field. A field of a condition or of the order is counted in all entries that
     * were read. A field of a group, sum or extreme is counted in those that were found. An index leads past the
     * entries that it lacks, and {@link Query#withoutIndex} counts them too.
     *
     * @param field as it is written in a query
     * @param missing the entries without the field, with null there, without JSON, or with an erased value
     * @param unreadable the entries that have something there which the query cannot use, such as a text for a number
     * @param key the key of one such entry, of an unreadable one if there is any; at most 100 characters of it
     * @param value what that entry has in the field, a text in quotes; null if it lacks the field
     * @param unknown whether no entry that was read has the field
     * @param nearest for an unknown field, the most similar name in the first entries; else null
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
     * The entries found that are equal in the fields of {@link Query#groupBy(String)}.
     *
     * @param count how many they are
     * @param values by the names of {@link Query#columns}: a {@code BigDecimal}, {@code String} or {@code Boolean}, or
     *     null if no entry of the group has a value there
     * @param position where the same query can continue behind this group
     * @param currencies up to five values of each field that names the currency of a sum. A server sends only the
     *     {@linkplain #mixedCurrencies mixed} ones
     */
    public record Group(
            long count, Map<String, @Nullable Object> values, byte[] position, Map<String, List<String>> currencies) {
        /** A group without currencies. */
        public Group(long count, Map<String, @Nullable Object> values, byte[] position) {
            this(count, values, position, Map.of());
        }

        /** The currency fields with several values. Unless this is empty, a sum may have added euros to dollars. */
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
     * An array, an object or a very long number that {@link Query#select} has taken from a value.
     *
     * @param text its JSON
     */
    public record Json(String text) {
        @Override
        public String toString() {
            return text;
        }
    }

    /**
     * An entry that was found.
     *
     * @param sequence of the entry, by which {@link BlockDb#receipt(long)} proves it
     * @param position where the same query can continue behind this entry
     * @param revision the entry with its value; null if the page has many or large values, or is sorted without an
     *     index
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
