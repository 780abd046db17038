package io.blockdb.imports.rows;

import io.blockdb.base.TableName;
import io.blockdb.imports.json.EnvelopeInput;
import io.blockdb.imports.json.InputException;
import io.blockdb.imports.json.JsonInput;
import io.blockdb.imports.json.KeyFields;
import io.blockdb.imports.json.KeyTemplate;
import io.blockdb.imports.json.ObjectParser;
import io.blockdb.imports.xlsx.CellKind;
import io.blockdb.imports.xlsx.Sheet;
import io.blockdb.imports.xlsx.Workbook;
import io.blockdb.text.Encoding;
import io.blockdb.text.UsageException;
import io.blockdb.text.WriteLimits;
import java.io.ByteArrayInputStream;
import java.io.IOException;
import java.io.InputStream;
import java.io.StringReader;
import java.nio.charset.StandardCharsets;
import java.time.InstantSource;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Objects;
import java.util.Set;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;

/**
 * Detects the format, encoding and layout of a file to import, and opens it as a sequence of operations. This class is
 * the entry point of the package. One instance can open the same file several times.
 *
 * <p>Not thread-safe.
 */
public final class ImportedFile {
    /**
     * Matches the horizontal rule in a table that was formatted for display, such as the line that psql prints below
     * the header.
     */
    private static final Pattern TABLE_RULE = Pattern.compile("[+|]?[ :-]*--[ :-]*[+|][ +|:-]*");

    private static final int TABLE_RULE_SEARCH_LINES = 10;

    /**
     * The resource limits for parsing a file, which are stricter in the server than on the command line.
     *
     * @param row the maximum length of a CSV or TSV row, in bytes
     */
    public record Limits(int row, ObjectParser objects, Workbook.Limits workbook) {
        public static final Limits OF_COMMAND_LINE =
                new Limits(LineInput.LINE_MAX, ObjectParser.OF_FILES, Workbook.Limits.OF_COMMAND_LINE);
        public static final Limits OF_SERVER = new Limits(256 << 10, ObjectParser.BOUNDED, Workbook.Limits.OF_SERVER);
    }

    private final FileOptions options;
    private final Limits limits;
    private @Nullable InputText text;
    private @Nullable ImportLayout layout;

    /**
     * The cached content of the chosen sheet, so that a workbook is parsed only once however often it is opened. Null
     * unless the file is a workbook.
     */
    private @Nullable Sheet sheet;

    private List<String> sheets = List.of();
    /**
     * The format-specific check of the file's content that runs before anything is written; null if only the encoding
     * is checked.
     */
    private @Nullable ContentCheck contentCheck;
    /**
     * The detected properties that affect how the file is parsed, such as its encoding and dialect. They are part of
     * the identity of a resumable import; see {@link #meaning}.
     */
    private final List<String> detected = new ArrayList<>();

    public ImportedFile(FileOptions options, Limits limits) {
        this.limits = limits;
        this.options = options;
    }

    /**
     * Opens the file as a sequence of operations.
     *
     * @param file the file name as the user gave it; {@code -} means standard input
     * @param defaultTable the table for operations that do not name one
     * @throws UsageException if the file cannot be parsed, or is ambiguous
     */
    public OperationInput open(LineSource source, String file, TableName defaultTable, InstantSource clock)
            throws IOException {
        KeyTemplate key = options.template();
        boolean workbook = source.isZip();
        DataFormat format = workbook ? DataFormat.XLSX : options.formatOf(file);
        DialectDetector.Shape shape = workbook ? options.sheetShape() : options.shape(format);
        if (options.array() != null && format != DataFormat.JSONL) {
            throw new UsageException("--array is for JSON, but the format is " + format);
        }
        if (key == null && !options.types().names().isEmpty()) {
            throw new UsageException("--type needs --key or --key-template");
        }
        detected.clear();
        contentCheck = null;
        try {
            InputText opened = InputText.open(workbook ? sheetOf(source) : source, options.encoding());
            if (!workbook && (format == DataFormat.XLSX || options.sheet() != null)) {
                throw new UsageException("this is text, not a workbook: leave out --sheet and --format xlsx");
            }
            if (DefinitionsInput.isFirstLine(opened.firstLine())) {
                throw new UsageException(
                        "this export has definitions, such as legal holds and retention rules, which must be preserved: an admin must import it with 'blockdb-cli import --definitions'");
            }
            text = opened;
            if (!opened.charset().equals(StandardCharsets.UTF_8)) {
                detected.add("encoding " + opened.charset());
            }
            layout = new ImportLayout(
                    format, opened.charset(), null, List.of(), List.of(), sheet == null ? null : sheet.name(), null);
            OperationInput operations = format == DataFormat.JSONL
                    ? objects(opened, key, defaultTable, clock)
                    : rows(opened, shape, key, defaultTable, clock);
            // A pipe cannot be read twice, so check only its buffered start. A partial check works for CSV and TSV, but
            // a JSON document can be checked only if the whole document is buffered.
            if (contentCheck != null && !source.isFile() && (opened.whole() || format != DataFormat.JSONL)) {
                contentCheck.read(new ByteArrayInputStream(opened.head()));
            }
            return operations;
        } catch (UsageException e) {
            throw withFileName(file, e);
        }
    }

    /** Returns the chosen sheet of a workbook as TSV. Only the first call parses the workbook. */
    private LineSource sheetOf(LineSource source) throws IOException {
        if (sheet == null) {
            try (Workbook workbook = Workbook.open(source.content(), limits.workbook())) {
                sheets = workbook.sheets();
                sheet = workbook.read(options.sheet());
            }
        }
        detected.add("sheet " + sheet.name());
        return new LineSource("the sheet", sheet.text(), true, 0);
    }

    /**
     * Returns the names of the workbook's visible sheets, even if opening failed because no sheet was chosen. The list
     * is empty for other files.
     */
    public List<String> sheets() {
        return sheets;
    }

    private static UsageException withFileName(String file, UsageException e) {
        return new UsageException((file.equals("-") ? "standard input" : file) + ": " + e.getMessage());
    }

    /**
     * Validates the whole file in a separate pass, before anything is written. {@link #open} must have been called.
     *
     * @param again a second stream of the same file, positioned at its start
     * @throws UsageException if the file is invalid in its encoding, is a malformed JSON document, or has an ambiguous
     *     cell
     */
    public void check(String file, InputStream again) throws IOException {
        if (text == null) {
            throw new IllegalStateException("the file is not open");
        }
        try {
            text.check(
                    sheet == null ? LineSource.unpacked(file, again) : sheet.text(),
                    contentCheck == null ? content -> {} : contentCheck);
        } catch (UsageException e) {
            throw withFileName(file, e);
        }
    }

    private OperationInput objects(
            InputText opened, @Nullable KeyTemplate key, TableName defaultTable, InstantSource clock)
            throws IOException {
        rejectIfDelimited(opened);
        String array = options.array();
        String likely = EnvelopeInput.likelyArray(
                new StringReader(new String(opened.head(), StandardCharsets.UTF_8).replace("\ufeff", "")));
        String hint = likely == null || likely.equals(array)
                ? ""
                : "; if the rows are in '" + likely + "', add --array " + likely;
        if (array != null) {
            detected.add("array " + array);
            contentCheck = content -> {
                try {
                    new JsonDocument(Set.of(), "").check(new EnvelopeInput(content, array));
                } catch (EnvelopeInput.MissingArrayException e) {
                    throw new UsageException(e.getMessage() + hint + "; nothing was written");
                }
            };
        } else if (isDocument(opened)) {
            detected.add("document");
            contentCheck = new JsonDocument(key == null ? Set.of("key") : fields(key), hint)::check;
        }
        JsonOperations.Mapping mapping = key == null
                ? new OperationParser(defaultTable, clock, limits.objects(), OperationParser.KEY_ADVICE)::parseAny
                : new KeyedJsonMapping(limits.objects(), defaultTable, key, options.valueField());
        return new JsonOperations(
                new JsonInput(array == null ? opened.content() : new EnvelopeInput(opened.content(), array)),
                mapping,
                array == null ? hint : "");
    }

    /** Returns the names of the fields or columns that the key template and {@code --value} refer to. */
    private Set<String> fields(KeyTemplate key) {
        Set<String> fields = new LinkedHashSet<>();
        key.parts().stream().filter(KeyTemplate.Part::isField).forEach(part -> fields.add(part.text()));
        if (options.valueField() != null) {
            fields.add(options.valueField());
        }
        return fields;
    }

    /**
     * Returns whether the file is a single JSON document, such as an array or a multi-line object, as opposed to one
     * object per line.
     */
    private static boolean isDocument(InputText opened) throws IOException {
        try (JsonInput head = new JsonInput(new ByteArrayInputStream(opened.head()))) {
            return head.next() && (head.isDocument() || head.offset() == opened.head().length && isNested(head.text()));
        } catch (InputException e) {
            throw new UsageException(String.valueOf(e.getMessage()));
        }
    }

    private static boolean isNested(String object) {
        return object.indexOf('{', 1) > 0 || object.indexOf('[', 1) > 0;
    }

    /**
     * Rejects a file that is about to be parsed as JSON, but looks like CSV or TSV. Otherwise every line would fail
     * with its own error.
     */
    private void rejectIfDelimited(InputText opened) {
        String first = opened.firstLine();
        boolean json = new String(opened.head(), StandardCharsets.UTF_8)
                .lines()
                .map(line -> line.replace("\ufeff", "").strip())
                .anyMatch(line -> line.startsWith("{") || line.startsWith("["));
        if (!json && Dialect.SEPARATORS.stream().anyMatch(each -> first.indexOf(each) >= 0)) {
            boolean tabs = first.indexOf('\t') >= 0;
            throw new UsageException("expected JSON objects, found '" + shortened(first) + "': this looks like "
                    + (tabs ? "TSV: --format tsv" : "CSV: --format csv"));
        }
    }

    private static String shortened(String line) {
        return line.length() <= 40 ? line : line.substring(0, 40) + "...";
    }

    private OperationInput rows(
            InputText opened,
            DialectDetector.Shape shape,
            @Nullable KeyTemplate key,
            TableName name,
            InstantSource clock)
            throws IOException {
        String first = opened.firstLine();
        if (first.matches("\\[?\\s*\\{\\s*(\".*|)") || first.equals("[")) {
            throw new UsageException("this looks like JSON: --format jsonl");
        }
        if (sheet == null
                && new String(opened.head(), StandardCharsets.UTF_8)
                        .lines()
                        .limit(TABLE_RULE_SEARCH_LINES)
                        .anyMatch(TABLE_RULE.asMatchPredicate())) {
            throw new UsageException(
                    "this is a table formatted for display: export it with 'psql --csv' or 'mysql -B' instead");
        }
        Set<String> named = key == null ? Set.of("key") : fields(key);
        Set<String> wanted = named.isEmpty() ? Set.copyOf(options.types().names()) : named;
        DialectDetector.Table table = new DialectDetector(
                        opened.head(),
                        shape,
                        header -> key == null
                                ? ExportedRowMapping.fits(header)
                                : wanted.stream().allMatch(header::has))
                .find();
        if (table.line() != 1 || !table.dialect().equals(shape.usual() == ',' ? Dialect.CSV : Dialect.EXPORTED_TSV)) {
            detected.add("line " + table.line() + ", " + table.dialect());
        }
        Header header = table.header();
        KeyedRowMapping.CellKinds kinds = kinds(header);
        RowMapping mapping = key == null
                ? new ExportedRowMapping(name, clock, header)
                : new KeyedRowMapping(
                        name, header, key, options.valueField(), options.types().columns(header), kinds);
        // The options name no column, or only numeric ones as in --key 1, so the file may have no header at all.
        if (table.line() > 0 && shape.headerLine() == 0 && wanted.stream().allMatch(Cells::isFigure)) {
            HeaderCheck.require(table);
        }
        List<TypedColumn> typed = options.types().columns(header);
        FooterDetector footerDetector = key == null ? null : new FooterDetector(header, table.body());
        layout = new ImportLayout(
                layout().format(),
                opened.charset(),
                table,
                typed,
                opened.titles(table.lines(), table.line()),
                layout().sheet(),
                sheet == null ? null : sheet.hidden(table.line()));
        rejectMixedCurrencies(table, typed);
        if (key != null && !typed.isEmpty()) {
            RowMapping checked = new KeyedRowMapping(name, header, key, options.valueField(), typed, kinds);
            contentCheck = content -> rejectAmbiguousCells(rows(content, table, checked, footerDetector));
        }
        return rows(opened.content(), table, mapping, footerDetector);
    }

    /**
     * Rejects a sheet in which one column is formatted with different currencies, unless {@code --type} converts that
     * column. Cell formats are not imported, so the amounts would lose their currencies.
     */
    private void rejectMixedCurrencies(DialectDetector.Table table, List<TypedColumn> typed) {
        List<String> names = table.header().names();
        for (int i = 0; sheet != null && i < names.size(); i++) {
            String mixed = sheet.mixedCurrencies(table.line(), i);
            String name = names.get(i);
            if (mixed != null
                    && !name.isBlank()
                    && typed.stream().noneMatch(column -> column.name().equals(name))) {
                throw new UsageException("column '" + name + "': " + mixed
                        + ", and a number has no currency: put it into a column of its own, then remove it from"
                        + " the formats of the cells or add --type '"
                        + name + "=number'; nothing was written");
            }
        }
    }

    private KeyedRowMapping.CellKinds kinds(Header header) {
        Sheet typed = sheet;
        if (typed == null) {
            return (line, column) -> CellKind.TEXT;
        }
        Set<Integer> texts = Set.copyOf(options.types().texts(header));
        return (line, column) -> texts.contains(column) && typed.kind(line, column) != CellKind.UNCALCULATED
                ? CellKind.TEXT
                : typed.kind(line, column);
    }

    private RowOperations rows(
            InputStream content,
            DialectDetector.Table table,
            RowMapping mapping,
            @Nullable FooterDetector footerDetector)
            throws IOException {
        DelimitedInput rows = new DelimitedInput(content, table.dialect(), DelimitedInput.READ_SIZE, limits.row());
        rows.skipTo(table.offset(), table.lines());
        return new RowOperations(rows, table, mapping, footerDetector, options.footer());
    }

    private static void rejectAmbiguousCells(OperationInput rows) throws IOException {
        while (rows.next()) {
            try {
                rows.read();
            } catch (AmbiguousCellException e) {
                throw new UsageException("line " + rows.line() + ": " + e.getMessage() + "; nothing was written");
            } catch (UsageException e) {
                // Only this row is invalid, which does not reject the file. The import will report the row.
            }
        }
    }

    /** Returns how the file is parsed, as determined by the last call to {@link #open}. */
    public ImportLayout layout() {
        return Objects.requireNonNull(layout);
    }

    /**
     * Returns a string that describes all options that affect the conversion of cells, to compare with those of an
     * earlier import. It is empty for a text file without converted columns.
     */
    public String typeMeaning() {
        DialectDetector.Table table = layout().table();
        return options.types().meaning(layout().typed())
                + (sheet == null || table == null
                        ? ""
                        : " texts " + options.types().texts(table.header()));
    }

    /**
     * Returns the options and detected properties, except column types, that determine how lines become operations. An
     * interrupted import is resumed only if all of them are unchanged.
     */
    public List<String> meaning(TableName defaultTable) {
        List<String> meaning = new ArrayList<>(Arrays.asList(
                layout().format().toString(),
                defaultTable.toString(),
                "key " + options.keyField(),
                "template " + options.keyTemplate(),
                "value " + options.valueField()));
        if (options.pad()) {
            meaning.add("pad");
        }
        if (options.columns() != null) {
            meaning.add("columns " + options.columns());
        }
        meaning.addAll(detected);
        return meaning;
    }

    /**
     * Converts JSON objects with arbitrary fields to puts. The key is built from some of the fields. The value is
     * either one field or the text of the whole object.
     *
     * <p>Not thread-safe.
     */
    private static final class KeyedJsonMapping implements JsonOperations.Mapping {
        private final TableName table;
        private final KeyFields fields;
        private final @Nullable String valueField;

        /**
         * Creates a mapping that puts all objects into one table.
         *
         * @param valueField the field to store as the value; null to store the whole object
         */
        KeyedJsonMapping(ObjectParser objects, TableName table, KeyTemplate key, @Nullable String valueField) {
            this.table = table;
            this.fields = new KeyFields(objects, key, valueField);
            this.valueField = valueField;
        }

        @Override
        public InputLine map(long number, String line) throws IOException {
            String key = fields.key(number, line);
            String value = valueField == null ? line.strip() : fields.required(valueField);
            return new OperationLine(
                    number,
                    false,
                    table,
                    WriteLimits.key(Encoding.TEXT.decode("the key", key)),
                    WriteLimits.value(Encoding.TEXT.decode("the value", value)),
                    0);
        }
    }
}
