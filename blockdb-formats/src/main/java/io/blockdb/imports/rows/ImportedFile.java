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
 * Finds out how a file must be read, and opens it so.
 *
 * <p>Threading: one thread at a time.
 */
public final class ImportedFile {
    /** The line below the header in a table that is drawn with characters, as psql prints it. */
    private static final Pattern DRAWN = Pattern.compile("[+|]?[ :-]*--[ :-]*[+|][ +|:-]*");

    private static final int DRAWN_LINES = 10;

    /**
     * What reading a file may take.
     *
     * @param row the length of the longest row of CSV or TSV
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

    /** Null unless the file is a workbook. It is read once, however often the file is opened. */
    private @Nullable Sheet sheet;

    private List<String> sheets = List.of();
    /** Checks the text before anything is written; null if only its encoding is checked. */
    private @Nullable ContentCheck furtherCheck;
    /** What was recognized in the file and decides how it is read. */
    private final List<String> found = new ArrayList<>();

    public ImportedFile(FileOptions options, Limits limits) {
        this.limits = limits;
        this.options = options;
    }

    /**
     * Opens the file as a sequence of operations.
     *
     * @param file the name that the user gave; {@code -} is standard input
     * @param name the table of operations that name no table
     * @throws UsageException if the file cannot be read, or can be read in two ways
     */
    public OperationInput open(LineSource source, String file, TableName name, InstantSource clock) throws IOException {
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
        found.clear();
        furtherCheck = null;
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
                found.add("encoding " + opened.charset());
            }
            layout = new ImportLayout(
                    format, opened.charset(), null, List.of(), List.of(), sheet == null ? null : sheet.name(), null);
            OperationInput operations = format == DataFormat.JSONL
                    ? objects(opened, key, name, clock)
                    : rows(opened, shape, key, name, clock);
            // A pipe cannot be read twice. The beginning of a table can be checked, but not that of a JSON text.
            if (furtherCheck != null && !source.isFile() && (opened.whole() || format != DataFormat.JSONL)) {
                furtherCheck.read(new ByteArrayInputStream(opened.head()));
            }
            return operations;
        } catch (UsageException e) {
            throw about(file, e);
        }
    }

    /** The text of the chosen sheet. */
    private LineSource sheetOf(LineSource source) throws IOException {
        if (sheet == null) {
            try (Workbook workbook = Workbook.open(source.content(), limits.workbook())) {
                sheets = workbook.sheets();
                sheet = workbook.read(options.sheet());
            }
        }
        found.add("sheet " + sheet.name());
        return new LineSource("the sheet", sheet.text(), true, 0);
    }

    /** The sheets of a workbook, also if it was refused because none was chosen; empty for other files. */
    public List<String> sheets() {
        return sheets;
    }

    private static UsageException about(String file, UsageException e) {
        return new UsageException((file.equals("-") ? "standard input" : file) + ": " + e.getMessage());
    }

    /**
     * Reads the whole file once more, to check it before anything is written.
     *
     * @param again the same file, from its beginning
     * @throws UsageException if the text does not fit the encoding, is not valid JSON, or has a cell that can
     *     mean two things
     */
    public void check(String file, InputStream again) throws IOException {
        if (text == null) {
            throw new IllegalStateException("the file is not open");
        }
        try {
            text.check(
                    sheet == null ? LineSource.unpacked(file, again) : sheet.text(),
                    furtherCheck == null ? content -> {} : furtherCheck);
        } catch (UsageException e) {
            throw about(file, e);
        }
    }

    private OperationInput objects(InputText opened, @Nullable KeyTemplate key, TableName name, InstantSource clock)
            throws IOException {
        refuseRows(opened);
        String array = options.array();
        String likely = EnvelopeInput.likelyArray(
                new StringReader(new String(opened.head(), StandardCharsets.UTF_8).replace("\ufeff", "")));
        String hint = likely == null || likely.equals(array)
                ? ""
                : "; if the rows are in '" + likely + "', add --array " + likely;
        if (array != null) {
            found.add("array " + array);
            furtherCheck = content -> {
                try {
                    new JsonDocument(Set.of(), "").check(new EnvelopeInput(content, array));
                } catch (EnvelopeInput.MissingArrayException e) {
                    throw new UsageException(e.getMessage() + hint + "; nothing was written");
                }
            };
        } else if (isDocument(opened)) {
            found.add("document");
            furtherCheck = new JsonDocument(key == null ? Set.of("key") : fields(key), hint)::check;
        }
        JsonOperations.Mapping mapping = key == null
                ? new OperationParser(name, clock, limits.objects(), OperationParser.KEY_ADVICE)::parseAny
                : new KeyedJsonMapping(limits.objects(), name, key, options.valueField());
        return new JsonOperations(
                new JsonInput(array == null ? opened.content() : new EnvelopeInput(opened.content(), array)),
                mapping,
                array == null ? hint : "");
    }

    /** The fields that the key and the value need. */
    private Set<String> fields(KeyTemplate key) {
        Set<String> fields = new LinkedHashSet<>();
        key.parts().stream().filter(KeyTemplate.Part::isField).forEach(part -> fields.add(part.text()));
        if (options.valueField() != null) {
            fields.add(options.valueField());
        }
        return fields;
    }

    /**
     * Whether the file is one JSON text, such as an array or an object over several lines, and not an object per line.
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

    /** Refuses CSV and TSV in a file whose name does not say so. Read as JSON, each line would be an error. */
    private void refuseRows(InputText opened) {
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
                        .limit(DRAWN_LINES)
                        .anyMatch(DRAWN.asMatchPredicate())) {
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
            found.add("line " + table.line() + ", " + table.dialect());
        }
        Header header = table.header();
        KeyedRowMapping.CellKinds kinds = kinds(header);
        RowMapping mapping = key == null
                ? new ExportedRowMapping(name, clock, header)
                : new KeyedRowMapping(
                        name, header, key, options.valueField(), options.types().columns(header), kinds);
        // Somebody who writes --key 1 may mean the first column of a file without a header.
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
        refuseMixedCurrencies(table, typed);
        if (key != null && !typed.isEmpty()) {
            RowMapping checked = new KeyedRowMapping(name, header, key, options.valueField(), typed, kinds);
            furtherCheck = content -> refuseUndecided(rows(content, table, checked, footerDetector));
        }
        return rows(opened.content(), table, mapping, footerDetector);
    }

    /** A workbook may have the currency only in the format of a cell, which is not stored. */
    private void refuseMixedCurrencies(DialectDetector.Table table, List<TypedColumn> typed) {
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

    private static void refuseUndecided(OperationInput rows) throws IOException {
        while (rows.next()) {
            try {
                rows.read();
            } catch (AmbiguousCellException e) {
                throw new UsageException("line " + rows.line() + ": " + e.getMessage() + "; nothing was written");
            } catch (UsageException e) {
                // Only this row fails. The import reports it.
            }
        }
    }

    /** How the file that was opened last is read. */
    public ImportLayout layout() {
        return Objects.requireNonNull(layout);
    }

    /** Everything that decides how cells are converted; empty if none is. */
    public String typeMeaning() {
        DialectDetector.Table table = layout().table();
        return options.types().meaning(layout().typed())
                + (sheet == null || table == null
                        ? ""
                        : " texts " + options.types().texts(table.header()));
    }

    /** Everything that decides how a line is split. An interrupted import continues only if all of this is the same. */
    public List<String> meaning(TableName name) {
        List<String> meaning = new ArrayList<>(Arrays.asList(
                layout().format().toString(),
                name.toString(),
                "key " + options.keyField(),
                "template " + options.keyTemplate(),
                "value " + options.valueField()));
        if (options.pad()) {
            meaning.add("pad");
        }
        if (options.columns() != null) {
            meaning.add("columns " + options.columns());
        }
        meaning.addAll(found);
        return meaning;
    }

    /**
     * Reads JSON objects with any fields. The key is made of some fields. The value is one field, or the whole object
     * as it is written.
     *
     * <p>Threading: one thread at a time.
     */
    private static final class KeyedJsonMapping implements JsonOperations.Mapping {
        private final TableName table;
        private final KeyFields fields;
        private final @Nullable String valueField;

        /** @param valueField the field that is the value; null: the whole object */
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
