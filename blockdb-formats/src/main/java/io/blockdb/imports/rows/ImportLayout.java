package io.blockdb.imports.rows;

import java.nio.charset.Charset;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/**
 * Describes how an imported file is parsed, as determined from the options and the file's content.
 *
 * @param table the dialect and header; null for JSON
 * @param typed the columns that are converted to numbers or dates
 * @param titles the skipped lines above the data rows, excluding the header
 * @param sheet the name of the imported sheet; null unless the file is a workbook
 * @param hidden a warning that the import includes hidden rows or columns of the sheet; null if it does not
 */
public record ImportLayout(
        DataFormat format,
        Charset encoding,
        DialectDetector.@Nullable Table table,
        List<TypedColumn> typed,
        List<SkippedLine> titles,
        @Nullable String sheet,
        @Nullable String hidden) {
    /** Returns the name and type of each column, in file order. The map is empty for JSON. */
    public Map<String, ColumnType> columns() {
        Map<String, ColumnType> columns = new LinkedHashMap<>();
        if (table != null) {
            table.header().names().stream()
                    .limit(table.header().named())
                    .forEach(name -> columns.put(name, ColumnType.TEXT));
            typed.forEach(column -> columns.put(column.name(), column.type()));
        }
        return columns;
    }
}
