package io.blockdb.db.find;

import com.fasterxml.jackson.core.JsonParser;
import com.fasterxml.jackson.core.JsonToken;
import io.blockdb.base.Spelling;
import io.blockdb.db.Hits;
import io.blockdb.db.Hits.Gap;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Comparator;
import java.util.LinkedHashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/**
 * Counts, for each field of a query, the entries in which that field is missing or has an unusable value. These counts
 * are the query's <i>gaps</i>, which have nothing to do with recording gaps.
 *
 * <p>Threading: not thread-safe.
 */
public final class FieldGapCollector {
    /**
     * What one entry contains in a field. If the field occurs several times, the last applicable constant in this list
     * wins.
     */
    enum FieldState {
        NOTHING,
        NULL,
        USABLE,
        /** A value of the wrong type or format. It is counted even if other elements of the same array are usable. */
        LEFT_OUT
    }

    private static final int SHOWN_MAX = 100;

    /**
     * The maximum number of values that are sampled to suggest a name for a misspelt field. {@link #SAMPLE_BYTES_MAX}
     * limits their total size, and {@link #NAMES_MAX} the number of field names taken from them.
     */
    private static final int SAMPLES_MAX = 100;

    private static final int SAMPLE_BYTES_MAX = 256 << 10;
    private static final int NAMES_MAX = 500;

    /** The maximum number of unknown fields for which a similar name is suggested. */
    private static final int SUGGESTED_MAX = 8;

    private List<Count> counts;
    private final List<byte[]> samples = new ArrayList<>();
    private long sampleBytes;
    private long entries;

    /** The counts at the last call of {@link #settle}, to which the next call may roll back. */
    private List<Count> settled;

    private long settledEntries;

    /** The counts of missing and unusable values for one use of a field in the query. */
    private static final class Count {
        final Field field;
        FieldState seen = FieldState.NOTHING;

        /** The current entry's unusable value in this field, shortened for display. */
        @Nullable
        String odd;

        boolean known;
        long missing;
        long unreadable;

        @Nullable
        String key;

        @Nullable
        String value;

        Count(Field field) {
            this.field = field;
        }

        Count copy() {
            Count copy = new Count(field);
            copy.known = known;
            copy.missing = missing;
            copy.unreadable = unreadable;
            copy.key = key;
            copy.value = value;
            return copy;
        }
    }

    FieldGapCollector(List<Field> fields) {
        this.counts = fields.stream().map(Count::new).toList();
        this.settled = fields.stream().map(Count::new).toList();
    }

    /**
     * Commits or, if {@code keep} is false, rolls back the counts since the last call. Returns the total number of
     * entries that remain counted.
     */
    long settle(boolean keep) {
        if (entries != settledEntries) {
            settled = keep ? counts : settled;
            settledEntries = keep ? entries : settledEntries;
            counts = settled.stream().map(Count::copy).toList();
            entries = settledEntries;
        }
        return entries;
    }

    /** Begins a new entry, or discards what was observed of the current one. */
    void begin() {
        for (Count count : counts) {
            count.seen = FieldState.NOTHING;
        }
    }

    /**
     * Records one occurrence of a field in the current entry.
     *
     * @param reader positioned at the field's value
     */
    void observe(int field, FieldState seen, FieldReader reader) throws IOException {
        Count count = counts.get(field);
        if (seen.compareTo(count.seen) > 0) {
            count.seen = seen;
            if (count.value == null && seen == FieldState.LEFT_OUT) {
                count.odd = reader.isAtText() ? '"' + shown(reader.text()) + '"' : shown(reader.text());
            }
        }
    }

    private static String shown(String text) {
        return text.codePointCount(0, text.length()) > SHOWN_MAX
                ? text.substring(0, text.offsetByCodePoints(0, SHOWN_MAX)) + "…"
                : text;
    }

    /**
     * Finishes the current entry, and adds its missing and unusable fields to the counts.
     *
     * @param needed the number of leading fields that the query needed from this entry. Later fields cause no gap
     */
    void count(byte[] key, byte @Nullable [] value, int needed) {
        entries++;
        if (value != null && samples.size() < SAMPLES_MAX && sampleBytes < SAMPLE_BYTES_MAX) {
            samples.add(value);
            sampleBytes += value.length;
        }
        for (int i = 0; i < counts.size(); i++) {
            Count count = counts.get(i);
            count.known |= count.seen != FieldState.NOTHING;
            if (i >= needed || count.seen == FieldState.USABLE || count.field.as() == Field.Conversion.PRESENCE) {
                continue;
            }
            boolean missing = count.seen == FieldState.NOTHING || count.seen == FieldState.NULL;
            if (missing ? count.key == null : count.value == null) {
                count.key = shown(new String(key, StandardCharsets.UTF_8));
                count.value = missing ? null : count.odd;
            }
            count.missing += missing ? 1 : 0;
            count.unreadable += missing ? 0 : 1;
        }
    }

    /**
     * Returns a report for each field that was missing or unusable in some entry, with a suggested name if no entry had
     * it.
     *
     * @param examined the number of entries that the query read. It includes entries that a secondary index matched
     *     without their values being parsed
     */
    List<Gap> gaps(long examined) {
        Map<Field, Gap> gaps = new LinkedHashMap<>();
        Set<String> names = new LinkedHashSet<>();
        int suggested = 0;
        for (Count count : counts) {
            boolean unknown = !count.known && entries > 0 && entries >= examined;
            if (gaps.containsKey(count.field) || !(unknown || count.key != null)) {
                continue;
            }
            if (unknown && suggested == 0) {
                samples.forEach(sample -> addNames(sample, names));
            }
            String nearest = unknown && ++suggested <= SUGGESTED_MAX ? nearest(count.field, names) : null;
            gaps.put(
                    count.field,
                    new Gap(
                            count.field.toString(),
                            count.missing,
                            count.unreadable,
                            count.key,
                            count.value,
                            unknown,
                            nearest));
        }
        return List.copyOf(gaps.values());
    }

    private static void addNames(byte[] value, Set<String> names) {
        try (JsonParser json = FieldReader.parser(value)) {
            List<String> path = new ArrayList<>();
            for (JsonToken token; names.size() < NAMES_MAX && (token = json.nextToken()) != null; ) {
                if (token == JsonToken.START_OBJECT) {
                    path.add("");
                } else if (token == JsonToken.END_OBJECT) {
                    path.remove(path.size() - 1);
                } else if (token == JsonToken.FIELD_NAME) {
                    path.set(path.size() - 1, json.currentName());
                    if (path.stream().mapToInt(name -> name.length() + 1).sum() <= SHOWN_MAX) {
                        names.add(new Field(path, Field.Conversion.VALUE).toString());
                    }
                }
            }
        } catch (IOException ignored) {
            // The sample is not JSON from here on. Keep the names found so far.
        }
    }

    private static @Nullable String nearest(Field field, Set<String> names) {
        String wanted = new Field(field.path(), Field.Conversion.VALUE).toString();
        return names.stream()
                .filter(name -> !name.equals(wanted))
                .min(nearTo(wanted))
                .orElse(null);
    }

    /**
     * Returns a comparator that orders names by their case-insensitive edit distance from a field. A name that contains
     * the field has a distance of at most 2.
     */
    private static Comparator<String> nearTo(String field) {
        String wanted = shown(field).toLowerCase(Locale.ROOT);
        return Comparator.comparingInt(name -> {
            String known = name.toLowerCase(Locale.ROOT);
            int edits = Spelling.edits(wanted, known);
            return known.contains(wanted) ? Math.min(edits, 2) : edits;
        });
    }

    /** Merges the reports of missing and unusable fields in the results of several shards. */
    public static List<Gap> merged(List<Hits> shardResults) {
        Map<String, Gap> gaps = new LinkedHashMap<>();
        shardResults.forEach(
                part -> part.gaps().forEach(gap -> gaps.merge(gap.field(), gap, FieldGapCollector::merge)));
        return gaps.values().stream()
                .map(gap -> !gap.unknown() || shardResults.stream().allMatch(part -> lacks(part, gap.field()))
                        ? gap
                        : new Gap(gap.field(), gap.missing(), gap.unreadable(), gap.key(), gap.value(), false, null))
                .filter(gap -> gap.unknown() || gap.key() != null)
                .toList();
    }

    private static boolean lacks(Hits part, String field) {
        return part.examined() == 0
                || part.gaps().stream()
                        .anyMatch(gap -> gap.unknown() && gap.field().equals(field));
    }

    private static Gap merge(Gap a, Gap b) {
        Gap example = a.key() == null || (a.value() == null && b.value() != null) ? b : a;
        boolean unknown = a.unknown() && b.unknown();
        String nearest = Arrays.stream(new String[] {a.nearest(), b.nearest()})
                .filter(name -> unknown && name != null)
                .min(nearTo(a.field()))
                .orElse(null);
        return new Gap(
                a.field(),
                a.missing() + b.missing(),
                a.unreadable() + b.unreadable(),
                example.key(),
                example.value(),
                unknown,
                nearest);
    }
}
