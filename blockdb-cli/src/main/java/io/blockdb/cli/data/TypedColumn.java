package io.blockdb.cli.data;

import io.blockdb.cli.UsageException;
import java.util.Locale;
import java.util.function.UnaryOperator;

/**
 * A column whose cells are converted before they are stored.
 *
 * @param index its place in the header, from 0
 * @param conversion converts a cell that is not empty
 */
record TypedColumn(int index, String name, Type type, UnaryOperator<String> conversion) {
    /** What {@code --type} accepts. */
    enum Type {
        TEXT,
        NUMBER,
        DATE;

        @Override
        public String toString() {
            return name().toLowerCase(Locale.ROOT);
        }
    }

    /**
     * Converts the cell of this column. A blank cell gives an empty text.
     *
     * @throws UsageException if the cell does not fit the type
     * @throws UndecidedException if it can mean two things
     */
    String convert(DelimitedInput row) {
        String cell = Cells.plain(String.valueOf(row.text(index)));
        try {
            return cell.isEmpty() ? cell : conversion.apply(cell);
        } catch (UsageException e) {
            throw new UsageException("column '" + name + "': " + e.getMessage());
        } catch (UndecidedException e) {
            throw new UndecidedException("column '" + name + "': " + e.getMessage());
        }
    }

    /** The JSON for what {@link #convert} returned. */
    String json(String converted) {
        return converted.isEmpty() ? "null" : type == Type.NUMBER ? converted : '"' + converted + '"';
    }
}
