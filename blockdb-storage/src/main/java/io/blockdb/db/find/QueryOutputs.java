package io.blockdb.db.find;

import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Locale;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;

/**
 * The output columns of a query, like the SELECT list in SQL: either selected fields of each match, or groups with
 * sums, minimums and maximums.
 *
 * @param columns the columns, sorted by {@link Role}
 */
public record QueryOutputs(List<Column> columns) {
    /** No output columns: the query returns the matching entries themselves. */
    public static final QueryOutputs NONE = new QueryOutputs(List.of());

    /** The maximum number of columns with the same role. */
    private static final int COLUMNS_MAX = 64;

    /** How a query uses an output column: it shows the field, groups by it, or aggregates it. */
    public enum Role {
        SHOW,
        GROUP,
        SUM,
        MIN,
        MAX
    }

    /** The calendar unit to which a time field is truncated for grouping. */
    enum Period {
        DAY(10),
        MONTH(7),
        YEAR(4);

        /** The number of leading characters of an ISO date, such as 2026-03-31, that identify the period. */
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
            if (period == null) {
                return field.toString();
            }
            // A period implies :time, and follows any other conversion.
            return (field.as().isExtendedTime() ? field : new Field(field.path(), Field.Conversion.VALUE))
                    + period.suffix();
        }

        /** Returns the column's name in results, such as {@code date:month} or {@code sum(total)}. */
        String name() {
            return role == Role.SHOW || role == Role.GROUP
                    ? written()
                    : role.name().toLowerCase(Locale.ROOT) + "(" + written() + ")";
        }
    }

    /**
     * Returns a copy in which the columns of one role are replaced.
     *
     * @param fields the new fields, separated by commas; empty for none
     * @throws IllegalArgumentException if the fields cannot be parsed, or shown fields would be mixed with groups or
     *     aggregates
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
        if (role == Role.SUM && field.as().isTime()) {
            throw new IllegalArgumentException("'" + field + "': times have no sum");
        }
        if (role == Role.SHOW && field.as() != Field.Conversion.VALUE) {
            throw new IllegalArgumentException(
                    "'" + field + "': a field is shown as it is stored, so leave out its type");
        }
        for (Period period : Period.values()) {
            if (role == Role.GROUP && field.as() != Field.Conversion.NUMBER && in.take(period.suffix())) {
                Field time = field.as().isTime() ? field : new Field(field.path(), Field.Conversion.TIME);
                return new Column(role, time, period);
            }
        }
        return new Column(role, field, null);
    }

    /** Returns the fields of a role, in the syntax that {@link #with} parses. */
    public String text(Role role) {
        return columns.stream()
                .filter(column -> column.role == role)
                .map(Column::written)
                .collect(Collectors.joining(", "));
    }

    /** Returns the names of the result's columns, in order. */
    public List<String> names() {
        return columns.stream().map(Column::name).toList();
    }

    /** Returns whether the result consists of groups instead of entries. */
    public boolean isGrouped() {
        return !columns.isEmpty() && columns.get(0).role != Role.SHOW;
    }
}
