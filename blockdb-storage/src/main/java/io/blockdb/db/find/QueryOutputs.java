package io.blockdb.db.find;

import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Locale;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;

/**
 * What a search tells about the entries that it finds: some of their fields, or groups with sums and extremes.
 *
 * @param columns in the order of their roles
 */
public record QueryOutputs(List<Column> columns) {
    /** The entries themselves. */
    public static final QueryOutputs NONE = new QueryOutputs(List.of());

    /** The most columns of one role. */
    private static final int COLUMNS_MAX = 64;

    /** What is done with a field. */
    public enum Role {
        SHOW,
        GROUP,
        SUM,
        MIN,
        MAX
    }

    /** The part of a time that makes a group. */
    enum Period {
        DAY(10),
        MONTH(7),
        YEAR(4);

        /** Of 2026-03-31, so many characters name the period. */
        final int length;

        Period(int length) {
            this.length = length;
        }

        String suffix() {
            return ":" + name().toLowerCase(Locale.ROOT);
        }
    }

    record Column(Role role, Field field, @Nullable Period period) {
        String written() {
            return period == null
                    ? field.toString()
                    : new Field(field.path(), Field.Conversion.VALUE) + period.suffix();
        }

        /** Such as {@code date:month} or {@code sum(total)}. */
        String name() {
            return role == Role.SHOW || role == Role.GROUP
                    ? written()
                    : role.name().toLowerCase(Locale.ROOT) + "(" + written() + ")";
        }
    }

    /**
     * The same outputs with other fields in one role.
     *
     * @param fields separated by commas; empty for none
     * @throws IllegalArgumentException if they cannot be read
     */
    public QueryOutputs with(Role role, String fields) {
        List<Column> all = new ArrayList<>();
        if (!fields.isBlank()) {
            QueryTokenizer in = new QueryTokenizer(fields);
            do {
                if (all.size() == COLUMNS_MAX) {
                    throw in.expected("the end after " + COLUMNS_MAX + " fields");
                }
                all.add(column(role, in));
            } while (in.take(","));
            in.expectEnd(role == Role.GROUP ? ":day, :month, :year, a comma or the end" : "a comma or the end");
        }
        columns.stream().filter(column -> column.role != role).forEach(all::add);
        if (all.stream().map(column -> column.role == Role.SHOW).distinct().count() > 1) {
            throw new IllegalArgumentException("a search shows either fields of entries, or groups and sums: not both");
        }
        return new QueryOutputs(all.stream()
                .distinct()
                .sorted(Comparator.comparing(Column::role))
                .toList());
    }

    private static Column column(Role role, QueryTokenizer in) {
        Field field = in.field();
        if (role == Role.SUM && field.as() == Field.Conversion.TIME) {
            throw new IllegalArgumentException("'" + field + "': times have no sum");
        }
        if (role == Role.SHOW && field.as() != Field.Conversion.VALUE) {
            throw new IllegalArgumentException(
                    "'" + field + "': a field is shown as it is stored, so leave out its type");
        }
        for (Period period : Period.values()) {
            if (role == Role.GROUP && field.as() != Field.Conversion.NUMBER && in.take(period.suffix())) {
                return new Column(role, new Field(field.path(), Field.Conversion.TIME), period);
            }
        }
        return new Column(role, field, null);
    }

    /** The fields of a role, as {@link #with} reads them. */
    public String text(Role role) {
        return columns.stream()
                .filter(column -> column.role == role)
                .map(Column::written)
                .collect(Collectors.joining(", "));
    }

    /** The names of the columns. */
    public List<String> names() {
        return columns.stream().map(Column::name).toList();
    }

    /** Whether the answer has groups in place of entries. */
    public boolean isGrouped() {
        return !columns.isEmpty() && columns.get(0).role != Role.SHOW;
    }
}
