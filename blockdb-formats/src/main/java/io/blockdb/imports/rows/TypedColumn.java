package io.blockdb.imports.rows;

import io.blockdb.text.UsageException;
import java.util.function.UnaryOperator;

/**
 * A number or date column, whose cells are converted before they are stored.
 *
 * @param index the 0-based position of the column in the header
 * @param conversion converts a non-empty cell
 */
public record TypedColumn(int index, String name, ColumnType type, UnaryOperator<String> conversion) {
    /**
     * Returns the converted value of this column in the current row, or an empty string if the cell is blank.
     *
     * @throws UsageException if the cell is not valid for the column's type
     * @throws AmbiguousCellException if the cell has two possible meanings
     */
    String convert(DelimitedInput row) {
        String cell = Cells.plain(String.valueOf(row.text(index)));
        try {
            return cell.isEmpty() ? cell : conversion.apply(cell);
        } catch (UsageException e) {
            throw new UsageException("column '" + name + "': " + e.getMessage());
        } catch (AmbiguousCellException e) {
            throw new AmbiguousCellException("column '" + name + "': " + e.getMessage());
        }
    }

    /** Formats a result of {@link #convert} as JSON: null for an empty cell, a number, or a date in quotes. */
    String json(String converted) {
        return converted.isEmpty() ? "null" : type == ColumnType.NUMBER ? converted : '"' + converted + '"';
    }
}
