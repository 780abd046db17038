package io.blockdb.imports.rows;

import io.blockdb.text.UsageException;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.function.UnaryOperator;
import org.jspecify.annotations.Nullable;

/**
 * The options that specify the types of an imported file's columns, and the notation of its numbers and dates.
 *
 * @param types the values of {@code --type}, such as {@code amount=number}
 */
public record TypeOptions(
        List<String> types,
        boolean decimalComma,
        boolean decimalPoint,
        @Nullable String dateFormat) {
    /**
     * Validates the options, and returns the names of the columns that {@code --type} refers to.
     *
     * @throws UsageException if an option is malformed, or would have no effect
     */
    public List<String> names() {
        List<ColumnType> given = types.stream().map(TypeOptions::type).toList();
        if (decimalComma && decimalPoint) {
            throw new UsageException("--decimal-comma and --decimal-point are mutually exclusive");
        }
        if (mark() != null && !given.contains(ColumnType.NUMBER)) {
            throw new UsageException((decimalComma ? "--decimal-comma" : "--decimal-point")
                    + " needs a column of numbers, such as --type amount=number");
        }
        if (dateFormat != null && !given.contains(ColumnType.DATE)) {
            throw new UsageException("--date-format needs a column of dates, such as --type booked=date");
        }
        return types.stream().map(TypeOptions::name).toList();
    }

    /**
     * Returns the number and date columns, in file order, each with a new converter.
     *
     * @throws UsageException if a column does not exist, or was given two types
     */
    List<TypedColumn> columns(Header header) {
        Map<Integer, ColumnType> byIndex = new TreeMap<>();
        for (String given : types) {
            ColumnType type = type(given);
            ColumnType other = byIndex.put(header.index("--type", name(given)), type);
            if (other != null && other != type) {
                throw new UsageException("--type: column '" + name(given) + "' is both " + other + " and " + type);
            }
        }
        List<TypedColumn> columns = new ArrayList<>();
        byIndex.forEach((index, type) -> {
            if (type != ColumnType.TEXT) {
                UnaryOperator<String> conversion = type == ColumnType.NUMBER
                        ? new NumberCellConverter(mark())::convert
                        : new DateCellConverter(dateFormat)::convert;
                columns.add(new TypedColumn(index, header.names().get(index), type, conversion));
            }
        });
        return columns;
    }

    /** Returns the sorted indexes of the columns that {@code --type} explicitly declares as text. */
    List<Integer> texts(Header header) {
        return types.stream()
                .filter(given -> type(given) == ColumnType.TEXT)
                .map(given -> header.index("--type", name(given)))
                .sorted()
                .toList();
    }

    /**
     * Returns a canonical description of how the given columns are converted, which does not depend on the order of the
     * options. It is empty if there are no such columns.
     */
    String meaning(List<TypedColumn> columns) {
        StringBuilder meaning = new StringBuilder();
        columns.forEach(column -> meaning.append(column.index() + "=" + column.type() + " "));
        return columns.isEmpty() ? "" : meaning + (decimalComma ? "comma " : "point ") + dateFormat;
    }

    private NumberCellConverter.@Nullable Mark mark() {
        return decimalComma ? NumberCellConverter.Mark.COMMA : decimalPoint ? NumberCellConverter.Mark.POINT : null;
    }

    private static String name(String given) {
        return given.substring(0, given.lastIndexOf('='));
    }

    private static ColumnType type(String given) {
        int equals = given.lastIndexOf('=');
        for (ColumnType type : ColumnType.values()) {
            if (equals > 0 && given.substring(equals + 1).strip().equalsIgnoreCase(type.toString())) {
                return type;
            }
        }
        throw new UsageException("--type '" + given + "': expected COLUMN=number, COLUMN=date or COLUMN=text");
    }
}
