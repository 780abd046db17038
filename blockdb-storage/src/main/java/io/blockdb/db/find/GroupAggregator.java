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
 * A page of groups with their sums and extremes: the first groups behind a position, however many there are. A group
 * that leaves the page never returns to it, so each group of the page has all its entries.
 *
 * <p>A value is a {@code BigDecimal}, a {@code String} or a {@code Boolean}.
 *
 * <p>Threading: one thread at a time.
 */
public final class GroupAggregator {
    /** The most digits of a number on each side of the point. The sum of 1e999999 and 1 would fill the memory. */
    private static final int DIGITS_MAX = 100;

    /** The longest encoding of a value. The values of a group are in the cursor of its page. */
    private static final int LENGTH_MAX = 1000;

    private static final long BYTES_MAX = 8 << 20;
    private static final int BYTES_OF_GROUP = 220;
    private static final int BYTES_OF_NUMBER = 200;

    /** In a position, in place of a value. It comes behind all of them. */
    private static final int ABSENT = 0xff;

    private final List<Column> columns;
    private final int most;
    private final byte @Nullable [] after;
    private final NavigableMap<byte[], Accumulator> groups = new TreeMap<>(Arrays::compareUnsigned);

    /** The most memory of a group, without the values that name it. */
    private final int groupBytes;

    /** The values of the entry that is being read. */
    private final @Nullable Object[] entry;

    private final Currencies currenciesOfEntry = new Currencies();

    /** For each column, whether that entry has had a value in it. */
    private final boolean[] taken;

    /** The first position that was left out, or null. */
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

    /** @param most the most groups of the page */
    GroupAggregator(QueryOutputs outputs, int most, byte @Nullable [] after) {
        this.columns = outputs.columns();
        this.most = most;
        this.after = after;
        this.entry = new Object[columns.size()];
        this.taken = new boolean[columns.size()];
        this.groupBytes = BYTES_OF_GROUP
                + columns.stream()
                        .mapToInt(column ->
                                column.role() == Role.MIN || column.role() == Role.MAX ? LENGTH_MAX : BYTES_OF_NUMBER)
                        .sum();
        if (columns.get(0).role() != Role.GROUP) {
            add(entry, 0); // As in SQL, a sum of nothing is an answer too.
        }
    }

    /**
     * One page of groups from those of several ledgers. It ends where the first of them ends.
     *
     * @return the groups, and whether no more follow, in an answer that has nothing else
     */
    public static Hits merged(QueryOutputs outputs, int most, List<Hits> parts) {
        GroupAggregator all = new GroupAggregator(outputs, most, null);
        List<String> names = outputs.names();
        for (Hits part : parts) {
            if (!part.complete()) {
                byte[] last = part.groups().get(part.groups().size() - 1).position();
                byte[] behind = Arrays.copyOf(last, last.length + 1);
                all.end = all.end == null || Arrays.compareUnsigned(behind, all.end) < 0 ? behind : all.end;
            }
        }
        for (Hits part : parts) {
            for (Hits.Group group : part.groups()) {
                all.begin();
                group.currencies().forEach((field, values) -> values.forEach(value -> all.takeCurrency(field, value)));
                all.add(names.stream().map(group.values()::get).toArray(), group.count());
            }
        }
        return new Hits(List.of(), 0, all.isComplete(), 0, null, List.of(), all.groups());
    }

    /** Begins an entry. */
    void begin() {
        Arrays.fill(entry, null);
        Arrays.fill(taken, false);
        currenciesOfEntry.clear();
    }

    void takeCurrency(String field, String text) {
        currenciesOfEntry.add(field, text);
    }

    /**
     * Takes a value of the entry. Returns false if the column cannot use it.
     *
     * @param text the value as it is written
     */
    boolean take(int number, byte[] encoded, String text) {
        Column column = columns.get(number);
        Object value = encoded.length > LENGTH_MAX ? null : value(column, encoded, text);
        if (column.role() == Role.GROUP) {
            // An entry is in one group, or sums of groups would count it twice.
            boolean unique = !taken[number] || (value != null && value.equals(entry[number]));
            taken[number] = true;
            entry[number] = unique ? value : null;
            return entry[number] != null;
        }
        entry[number] = combined(column, entry[number], value);
        return value != null;
    }

    private static @Nullable Object value(Column column, byte[] encoded, String text) {
        boolean names = column.role() == Role.GROUP;
        if (encoded[0] == OrderedEncoding.NUMBER) {
            BigDecimal number = bounded(new BigDecimal(text.strip()));
            return number != null && names ? bounded(number.stripTrailingZeros()) : number;
        }
        if (column.role() == Role.SUM) {
            return null;
        }
        if (encoded[0] == OrderedEncoding.TIME && names) {
            String time = TimeText.of(FieldTimeParser.micros(text));
            QueryOutputs.Period period = column.period();
            // The year may have a sign and more digits.
            return period == null
                    ? time
                    : time.substring(0, time.indexOf('T') - QueryOutputs.Period.DAY.length + period.length);
        }
        return encoded[0] == OrderedEncoding.BOOLEAN ? (Object) Boolean.valueOf(text) : text;
    }

    /** A number without an exponent, or null if that takes too many digits. */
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
        return column.field().as() == Field.Conversion.TIME && column.period() == null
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

    /** Adds the entry to its group. */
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
        while (groups.size() > most || (groups.size() > 1 && bytes > BYTES_MAX)) {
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

    /** Whether no groups follow behind the page. */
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
