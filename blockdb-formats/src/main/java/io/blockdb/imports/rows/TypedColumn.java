package io.blockdb.imports.rows;

import io.blockdb.text.UsageException;
import java.util.function.UnaryOperator;

/**
 * A column whose cells are converted before they are stored.
 *
 * @param index its place in the header, from 0
 * @param conversion converts a cell that is not empty
 */
public record TypedColumn(int index, String name, ColumnType type, UnaryOperator<String> conversion) {
    /**
     * Converts the cell of this column. A blank cell gives an empty text.
     *
     * @throws UsageException if the cell does not fit the type
     * @throws AmbiguousCellException if it can mean two things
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

    /** The JSON for what {@link #convert} returned. */
    String json(String converted) {
        return converted.isEmpty() ? "null" : type == ColumnType.NUMBER ? converted : '"' + converted + '"';
    }
}
