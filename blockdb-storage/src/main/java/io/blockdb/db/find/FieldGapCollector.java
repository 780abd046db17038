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
 * Counts the entries in which the fields of a search are missing or cannot be used.
 *
 * <p>Threading: one thread at a time.
 */
public final class FieldGapCollector {
    /** What an entry has in a field. A later constant replaces an earlier one. */
    enum FieldState {
        NOTHING,
        NULL,
        USABLE,
        /** A value of another type or form. It counts also beside usable elements of an array. */
        LEFT_OUT
    }

    private static final int SHOWN_MAX = 100;

    /** The nearest name is looked for in so many values, of about so many bytes, with so many names. */
    private static final int SAMPLES_MAX = 100;

    private static final int SAMPLE_BYTES_MAX = 256 << 10;
    private static final int NAMES_MAX = 500;

    /** So many unknown fields get the nearest name. */
    private static final int SUGGESTED_MAX = 8;

    private List<Count> counts;
    private final List<byte[]> samples = new ArrayList<>();
    private long sampleBytes;
    private long entries;

    /** The state at the last {@link #settle}. */
    private List<Count> settled;

    private long settledEntries;

    /** The counts of one use of a field. */
    private static final class Count {
        final Field field;
        FieldState seen = FieldState.NOTHING;

        /** A value of the current entry that cannot be used. */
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

    /** Keeps or forgets the entries that were counted since the last call. Returns how many are kept in all. */
    long settle(boolean keep) {
        if (entries != settledEntries) {
            settled = keep ? counts : settled;
            settledEntries = keep ? entries : settledEntries;
            counts = settled.stream().map(Count::copy).toList();
            entries = settledEntries;
        }
        return entries;
    }

    /** Begins an entry, or forgets what was seen of it. */
    void begin() {
        for (Count count : counts) {
            count.seen = FieldState.NOTHING;
        }
    }

    /** @param reader stands at the value */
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
     * Counts the entry.
     *
     * @param needed so many of the first fields were needed of it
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

    /** @param examined how many entries the search has read. An index may have vouched for some of them */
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
            // What is not JSON has no more names.
        }
    }

    private static @Nullable String nearest(Field field, Set<String> names) {
        String wanted = new Field(field.path(), Field.Conversion.VALUE).toString();
        return names.stream()
                .filter(name -> !name.equals(wanted))
                .min(nearTo(wanted))
                .orElse(null);
    }

    /** First come names that differ only in case, then those that have the other one in them. */
    private static Comparator<String> nearTo(String field) {
        String wanted = shown(field).toLowerCase(Locale.ROOT);
        return Comparator.comparingInt(name -> {
            String known = name.toLowerCase(Locale.ROOT);
            int edits = Spelling.edits(wanted, known);
            return known.contains(wanted) ? Math.min(edits, 2) : edits;
        });
    }

    /** The gaps of several ledgers together. */
    public static List<Gap> merged(List<Hits> parts) {
        Map<String, Gap> gaps = new LinkedHashMap<>();
        parts.forEach(part -> part.gaps().forEach(gap -> gaps.merge(gap.field(), gap, FieldGapCollector::both)));
        return gaps.values().stream()
                .map(gap -> !gap.unknown() || parts.stream().allMatch(part -> lacks(part, gap.field()))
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

    private static Gap both(Gap a, Gap b) {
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
