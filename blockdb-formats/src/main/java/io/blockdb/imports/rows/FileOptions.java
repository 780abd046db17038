package io.blockdb.imports.rows;

import io.blockdb.imports.json.InputException;
import io.blockdb.imports.json.KeyTemplate;
import io.blockdb.imports.rows.RowOperations.Footer;
import io.blockdb.text.CountFormat;
import io.blockdb.text.UsageException;
import java.io.ByteArrayInputStream;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import org.jspecify.annotations.Nullable;

/**
 * The user's options for parsing an imported file. Null means that an option was not given. Error messages refer to the
 * options by their command-line names.
 *
 * @param footerRows the number of trailing rows to skip, or {@link #RECOGNIZED}
 * @param array the field of each top-level JSON object that contains the array of rows
 */
public record FileOptions(
        @Nullable DataFormat inputFormat,
        @Nullable String keyField,
        @Nullable String keyTemplate,
        @Nullable String valueField,
        @Nullable String separator,
        @Nullable String encoding,
        @Nullable Long headerLine,
        @Nullable String columns,
        boolean pad,
        boolean escapes,
        TypeOptions types,
        @Nullable String footerRows,
        @Nullable String sheet,
        @Nullable String array) {
    /**
     * The value of {@code footerRows} that skips the rows that are detected as totals or footers, instead of a fixed
     * number.
     */
    public static final String RECOGNIZED = "auto";

    DataFormat formatOf(String file) {
        DataFormat format = DataFormat.of(inputFormat, file);
        boolean table = separator != null || headerLine != null || columns != null || pad || escapes;
        boolean hasFooterOption = !footer().equals(Footer.UNKNOWN);
        boolean typed = !types.names().isEmpty();
        if (format != DataFormat.JSONL || !table && !hasFooterOption && !typed) {
            return format;
        }
        if (inputFormat != null || file.toLowerCase(Locale.ROOT).matches(".*\\.(json|jsonl|ndjson)(\\.gz)?")) {
            throw new UsageException(
                    (table ? "--separator, --header-line, --columns, --pad and --escapes" : "--type and --skip-footer")
                            + " are for --format csv and tsv");
        }
        return DataFormat.CSV;
    }

    DialectDetector.Shape shape(DataFormat format) throws IOException {
        if (headerLine != null && headerLine < 1) {
            throw new UsageException("--header-line must be at least 1, is " + headerLine);
        }
        return new DialectDetector.Shape(
                separator == null ? null : Dialect.separator(separator),
                format == DataFormat.TSV ? '\t' : ',',
                escapes,
                headerLine == null ? 0 : headerLine,
                columns == null ? null : items("--columns", "names such as id,text,amount", columns),
                pad);
    }

    /**
     * Returns the layout options for a workbook's sheet, which is parsed as TSV with escapes.
     *
     * @throws UsageException if an option was given that applies only to text files
     */
    DialectDetector.Shape sheetShape() throws IOException {
        if (separator != null || encoding != null || escapes) {
            throw new UsageException("this is a workbook: leave out --separator, --encoding and --escapes");
        }
        DialectDetector.Shape given = shape(DataFormat.XLSX);
        return new DialectDetector.Shape('\t', '\t', true, given.headerLine(), given.columns(), pad);
    }

    /**
     * Splits an option's value into items, by parsing it as one row of CSV. The option's name and the description of
     * what is expected appear in the error message.
     */
    public static List<String> items(String option, String expected, String given) throws IOException {
        byte[] row = given.getBytes(StandardCharsets.UTF_8);
        try (DelimitedInput names = new DelimitedInput(new ByteArrayInputStream(row), Dialect.CSV)) {
            if (!names.next() || names.problem() != null) {
                throw new UsageException(option + ": expected " + expected + ", found '" + given + "'");
            }
            List<String> columns = new ArrayList<>();
            for (int i = 0; i < names.count(); i++) {
                columns.add(String.valueOf(names.text(i)));
            }
            return columns;
        }
    }

    @Nullable
    KeyTemplate template() {
        if (keyField != null && keyTemplate != null) {
            throw new UsageException("--key and --key-template are mutually exclusive");
        }
        if (valueField != null && keyField == null && keyTemplate == null) {
            throw new UsageException("--value needs --key or --key-template");
        }
        try {
            return keyField != null
                    ? KeyTemplate.ofField(keyField)
                    : keyTemplate != null ? KeyTemplate.parse("--key-template", keyTemplate) : null;
        } catch (InputException e) {
            throw new UsageException(String.valueOf(e.getMessage()));
        }
    }

    /**
     * Parses the value of {@code --skip-footer}.
     *
     * @throws UsageException if the value is neither {@link #RECOGNIZED} nor a permitted number of rows
     */
    Footer footer() {
        if (footerRows == null) {
            return Footer.UNKNOWN;
        }
        if (footerRows.equals(RECOGNIZED)) {
            return Footer.RECOGNIZED;
        }
        if (!footerRows.matches("[0-9]{1,9}") || Integer.parseInt(footerRows) > RowOperations.FOOTER_MAX) {
            throw new UsageException("--skip-footer '" + footerRows + "': expected 0 to "
                    + CountFormat.format(RowOperations.FOOTER_MAX) + " rows, or no number");
        }
        return new Footer(true, Integer.parseInt(footerRows));
    }
}
