package io.blockdb.cli.imports;

import io.blockdb.imports.rows.DataFormat;
import io.blockdb.imports.rows.FileOptions;
import io.blockdb.imports.rows.TypeOptions;
import io.blockdb.text.UsageException;
import java.util.ArrayList;
import java.util.List;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;

/** The picocli mixin with the options that describe an imported file's format, and select its key and value fields. */
final class InputOptions {
    @Option(
            names = "--format",
            paramLabel = "FORMAT",
            description = "jsonl, csv, tsv or xlsx; default: by file extension.")
    private @Nullable DataFormat inputFormat;

    @Option(
            names = "--sheet",
            paramLabel = "NAME",
            description = "The sheet of a workbook, by name or number; default: the only one.")
    private @Nullable String sheet;

    @Option(
            names = "--array",
            paramLabel = "FIELD",
            description = "The field of an enclosing JSON object that contains the rows.")
    private @Nullable String array;

    @Option(names = "--key", paramLabel = "FIELD", description = "The key field; use a.b for a nested field.")
    private @Nullable String keyField;

    @Option(
            names = "--key-template",
            paramLabel = "TEMPLATE",
            description = "A composite key, such as 'order/{year}/{id}'; {{ is a brace.")
    private @Nullable String keyTemplate;

    @Option(
            names = "--value",
            paramLabel = "FIELD",
            description = "The field to store as the value; default: all fields.")
    private @Nullable String valueField;

    @Option(
            names = "--separator",
            paramLabel = "CHAR",
            description = "The column separator: a character, or tab; default: detected.")
    private @Nullable String separator;

    @Option(
            names = "--encoding",
            paramLabel = "NAME",
            description = "The character encoding, such as windows-1252; default: UTF-8 or UTF-16.")
    private @Nullable String encoding;

    @Option(
            names = "--header-line",
            paramLabel = "LINE",
            description = "The header's line number; default: the first line containing the specified columns.")
    private @Nullable Long headerLine;

    @Option(
            names = "--columns",
            paramLabel = "NAMES",
            description = "Column names, such as id,text,amount, for a file without a header.")
    private @Nullable String columns;

    @Option(
            names = "--pad",
            description = "Treat missing cells at the end of a row as empty, and ignore further empty ones.")
    private boolean pad;

    @Option(
            names = "--escapes",
            description = "Treat \\t, \\n, \\r and \\\\ in cells as escapes, and quotes as ordinary characters.")
    private boolean escapes;

    @Option(
            names = "--type",
            paramLabel = "COLUMN=TYPE",
            description = "Store a column as a number, a date or, by default, as text. Repeat it for each column.")
    private List<String> types = new ArrayList<>();

    @Option(names = "--decimal-comma", description = "Numbers are written as 1.234,50.")
    private boolean decimalComma;

    @Option(names = "--decimal-point", description = "Numbers are written as 1,234.50.")
    private boolean decimalPoint;

    @Option(
            names = "--date-format",
            paramLabel = "PATTERN",
            description = "The date format, such as dd.MM.yyyy, MM/dd/yy or 'EEE MMM dd HH:mm:ss yyyy'.")
    private @Nullable String dateFormat;

    @Mixin
    private FooterOption footer;

    FileOptions given() {
        return new FileOptions(
                inputFormat,
                keyField,
                keyTemplate,
                valueField,
                separator,
                encoding,
                headerLine,
                columns,
                pad,
                escapes,
                new TypeOptions(types, decimalComma, decimalPoint, dateFormat),
                footer.rows(),
                sheet,
                array);
    }

    /** Returns warnings about the options that a workbook ignores. With a text file, they apply or are rejected. */
    List<String> ignoredByWorkbook() {
        List<String> warnings = new ArrayList<>();
        if (inputFormat != null && inputFormat != DataFormat.XLSX) {
            warnings.add("--format has no effect, because the file is a workbook");
        }
        try {
            List<String> unused = given().types().names();
        } catch (UsageException e) {
            warnings.add("an option has no effect: " + e.getMessage());
        }
        return warnings;
    }
}
