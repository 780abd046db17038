package io.blockdb.db.find;

import io.blockdb.base.ByteWriter;
import io.blockdb.base.TimeText;
import io.blockdb.db.Hits;
import io.blockdb.db.find.QueryOutputs.Column;
import io.blockdb.db.find.QueryOutputs.Role;
import java.math.BigDecimal;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Collections;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.NavigableMap;
import java.util.TreeMap;
import org.jspecify.annotations.Nullable;

/**
 * Computes one page of a GROUP BY query, with counts, sums, minimums and maximums, in bounded memory. It keeps only the
 * first groups after the page's start position, however many groups exist. An evicted group is never readmitted, so
 * each group on the page includes all its entries.
 *
 * <p>A column's value is a {@code BigDecimal}, a {@code String} or a {@code Boolean}.
 *
 * <p>Threading: not thread-safe.
 */
public final class GroupAggregator {
    /**
     * The maximum number of digits on each side of a number's decimal point. Without it, adding 1 to 1e999999 would
     * exhaust the memory.
     */
    private static final int DIGITS_MAX = 100;

    /**
     * The maximum length of an encoded value, in bytes. It is limited because a group's values become part of the page
     * cursor.
     */
    private static final int LENGTH_MAX = 1000;

    private static final long BYTES_MAX = 8 << 20;
    private static final int BYTES_OF_GROUP = 220;
    private static final int BYTES_OF_NUMBER = 200;

    /** The byte that stands for a missing value in a group's position. It sorts after all values. */
    private static final int ABSENT = 0xff;

    private final List<Column> columns;
    private final int maxGroups;
    private final byte @Nullable [] after;
    private final NavigableMap<byte[], Accumulator> groups = new TreeMap<>(Arrays::compareUnsigned);

    /** An upper bound for the heap size of one group in bytes, excluding the values that it is grouped by. */
    private final int groupBytes;

    /** The current entry's value for each column, or null where it has none. */
    private final @Nullable Object[] entry;

    private final Currencies currenciesOfEntry = new Currencies();

    /** For each grouping column, whether the current entry has already supplied a value. */
    private final boolean[] hasValue;

    /** The position of the first group that did not fit on the page, or null if all have so far. */
    private byte @Nullable [] end;

    private long bytes;

    private static final class Accumulator {
        final @Nullable Object[] values;
        final Currencies currencies = new Currencies();
        long count;

        Accumulator(int columns) {
            this.values = new Object[columns];
        }
    }

    /**
     * Creates an empty page of groups.
     *
     * @param maxGroups the maximum number of groups on the page
     * @param after the position of the previous page's last group, or null for the first page
     */
    GroupAggregator(QueryOutputs outputs, int maxGroups, byte @Nullable [] after) {
        this.columns = outputs.columns();
        this.maxGroups = maxGroups;
        this.after = after;
        this.entry = new Object[columns.size()];
        this.hasValue = new boolean[columns.size()];
        this.groupBytes = BYTES_OF_GROUP
                + columns.stream()
                        .mapToInt(column ->
                                column.role() == Role.MIN || column.role() == Role.MAX ? LENGTH_MAX : BYTES_OF_NUMBER)
                        .sum();
        if (columns.get(0).role() != Role.GROUP) {
            add(entry, 0); // As in SQL, an aggregate without grouping has one row even with no entries.
        }
    }

    /**
     * Merges the pages of groups from several shards into one. The result ends where the shortest incomplete page ends,
     * because later groups may lack entries.
     *
     * @return a result in which only the groups and the completeness flag are set
     */
    public static Hits merged(QueryOutputs outputs, int maxGroups, List<Hits> shardResults) {
        GroupAggregator all = new GroupAggregator(outputs, maxGroups, null);
        List<String> names = outputs.names();
        for (Hits part : shardResults) {
            if (!part.complete()) {
                byte[] last = part.groups().get(part.groups().size() - 1).position();
                byte[] successor = Arrays.copyOf(last, last.length + 1);
                all.end = all.end == null || Arrays.compareUnsigned(successor, all.end) < 0 ? successor : all.end;
            }
        }
        for (Hits part : shardResults) {
            for (Hits.Group group : part.groups()) {
                all.begin();
                group.currencies().forEach((field, values) -> values.forEach(value -> all.takeCurrency(field, value)));
                all.add(names.stream().map(group.values()::get).toArray(), group.count());
            }
        }
        return new Hits(List.of(), 0, all.isComplete(), 0, null, List.of(), all.groups());
    }

    /** Begins a new entry, and discards the values of the previous one. */
    void begin() {
        Arrays.fill(entry, null);
        Arrays.fill(hasValue, false);
        currenciesOfEntry.clear();
    }

    void takeCurrency(String field, String text) {
        currenciesOfEntry.add(field, text);
    }

    /**
     * Records a value of the current entry for the column with the given index. Returns false if the column cannot use
     * it.
     *
     * @param text the value as it is written in the JSON
     */
    boolean take(int number, byte[] encoded, String text) {
        Column column = columns.get(number);
        Object value = encoded.length > LENGTH_MAX ? null : value(column, encoded, text);
        if (column.role() == Role.GROUP) {
            // An entry must belong to only one group, or the groups' sums would count it twice.
            boolean unique = !hasValue[number] || (value != null && value.equals(entry[number]));
            hasValue[number] = true;
            entry[number] = unique ? value : null;
            return entry[number] != null;
        }
        entry[number] = combined(column, entry[number], value);
        return value != null;
    }

    private static @Nullable Object value(Column column, byte[] encoded, String text) {
        boolean isGrouping = column.role() == Role.GROUP;
        if (encoded[0] == OrderedEncoding.NUMBER) {
            BigDecimal number = bounded(new BigDecimal(text.strip()));
            return number != null && isGrouping ? bounded(number.stripTrailingZeros()) : number;
        }
        if (column.role() == Role.SUM) {
            return null;
        }
        // Only :time shows a minimum or maximum as it is stored. The other conversions show it in ISO 8601.
        if (encoded[0] == OrderedEncoding.TIME
                && (isGrouping || column.field().as().isExtendedTime())) {
            String time = TimeText.of(OrderedEncoding.micros(encoded));
            QueryOutputs.Period period = column.period();
            // Measure from the T, because the year may have a sign and more than four digits.
            return period == null
                    ? time
                    : time.substring(0, time.indexOf('T') - QueryOutputs.Period.DAY.length + period.length);
        }
        return encoded[0] == OrderedEncoding.BOOLEAN ? (Object) Boolean.valueOf(text) : text;
    }

    /**
     * Returns the number with a non-negative scale, or null if writing it without an exponent would take too many
     * digits.
     */
    static @Nullable BigDecimal bounded(BigDecimal number) {
        return number.scale() > DIGITS_MAX || number.precision() - (long) number.scale() > DIGITS_MAX
                ? null
                : number.setScale(Math.max(0, number.scale()));
    }

    private static byte[] encoded(Column column, Object value) {
        if (value instanceof BigDecimal number) {
            return OrderedEncoding.number(number);
        }
        if (value instanceof Boolean truth) {
            return OrderedEncoding.bool(truth);
        }
        return column.field().as().isTime() && column.period() == null
                ? OrderedEncoding.time(FieldTimeParser.micros((String) value))
                : OrderedEncoding.text((String) value);
    }

    private static @Nullable Object combined(Column column, @Nullable Object before, @Nullable Object value) {
        if (before == null || value == null || column.role() == Role.GROUP) {
            return before == null ? value : before;
        }
        if (column.role() == Role.SUM) {
            return ((BigDecimal) before).add((BigDecimal) value);
        }
        int order = before instanceof BigDecimal a && value instanceof BigDecimal b
                ? b.compareTo(a)
                : Arrays.compareUnsigned(encoded(column, value), encoded(column, before));
        return (column.role() == Role.MIN ? order < 0 : order > 0) ? value : before;
    }

    /** Adds the current entry to its group, unless that group lies outside the page. */
    void add() {
        add(entry, 1);
    }

    private void add(@Nullable Object[] values, long count) {
        byte[] position = position(values);
        if ((after != null && Arrays.compareUnsigned(position, after) <= 0)
                || (end != null && Arrays.compareUnsigned(position, end) >= 0)) {
            return;
        }
        Accumulator accumulator = groups.get(position);
        if (accumulator == null) {
            accumulator = new Accumulator(values.length);
            groups.put(position, accumulator);
            bytes += size(position);
        }
        accumulator.count += count;
        boolean summed = false;
        for (int i = 0; i < values.length; i++) {
            accumulator.values[i] = combined(columns.get(i), accumulator.values[i], values[i]);
            summed |= values[i] != null && columns.get(i).role() == Role.SUM;
        }
        if (summed) {
            bytes -= accumulator.currencies.bytes();
            accumulator.currencies.addAll(currenciesOfEntry);
            bytes += accumulator.currencies.bytes();
        }
        while (groups.size() > maxGroups || (groups.size() > 1 && bytes > BYTES_MAX)) {
            Map.Entry<byte[], Accumulator> last = groups.pollLastEntry();
            bytes -= size(last.getKey()) + last.getValue().currencies.bytes();
            end = last.getKey();
        }
    }

    private long size(byte[] position) {
        return groupBytes + 3L * position.length;
    }

    private byte[] position(@Nullable Object[] values) {
        ByteWriter position = new ByteWriter(32).u8(SearchPosition.OF_GROUPS);
        for (int i = 0; i < values.length && columns.get(i).role() == Role.GROUP; i++) {
            Object value = values[i];
            if (value == null) {
                position.u8(ABSENT);
            } else {
                position.bytes(encoded(columns.get(i), value));
            }
        }
        return position.toBytes();
    }

    /** Returns whether this is the last page of groups. */
    boolean isComplete() {
        return end == null;
    }

    List<Hits.Group> groups() {
        List<String> names = new QueryOutputs(columns).names();
        List<Hits.Group> page = new ArrayList<>();
        groups.forEach((position, accumulator) -> {
            Map<String, @Nullable Object> values = new LinkedHashMap<>();
            for (int i = 0; i < names.size(); i++) {
                values.put(names.get(i), accumulator.values[i]);
            }
            page.add(new Hits.Group(
                    accumulator.count,
                    Collections.unmodifiableMap(values),
                    position,
                    accumulator.currencies.byField()));
        });
        return page;
    }
}
