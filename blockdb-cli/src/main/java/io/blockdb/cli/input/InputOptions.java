package io.blockdb.cli.input;

import io.blockdb.base.TableName;
import io.blockdb.cli.input.RowOperations.Footer;
import io.blockdb.cli.output.UsageException;
import io.blockdb.input.InputException;
import io.blockdb.input.JsonInput;
import io.blockdb.input.KeyTemplate;
import java.io.ByteArrayInputStream;
import java.io.IOException;
import java.io.InputStream;
import java.nio.charset.StandardCharsets;
import java.time.InstantSource;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Locale;
import java.util.Objects;
import java.util.Set;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;

/** The options for the format of an imported file, and for the fields that are its key and value. */
public final class InputOptions {
    /** The line below the header in a table that is drawn with characters, as psql prints it. */
    private static final Pattern DRAWN = Pattern.compile("[+|]?[ :-]*--[ :-]*[+|][ +|:-]*");

    private static final int DRAWN_LINES = 10;

    @Option(
            names = "--format",
            paramLabel = "FORMAT",
            description = "jsonl, csv or tsv; default: by the file's ending.")
    private @Nullable DataFormat inputFormat;

    @Option(
            names = "--key",
            paramLabel = "FIELD",
            description = "The field that is the key; a.b is the field b in the object a.")
    private @Nullable String keyField;

    @Option(
            names = "--key-template",
            paramLabel = "TEMPLATE",
            description = "A key of several fields, such as 'order/{year}/{id}'; {{ is a brace.")
    private @Nullable String keyTemplate;

    @Option(names = "--value", paramLabel = "FIELD", description = "The field that is the value; default: all fields.")
    private @Nullable String valueField;

    @Option(
            names = "--separator",
            paramLabel = "CHAR",
            description = "The character between two columns, or tab; default: recognized.")
    private @Nullable String separator;

    @Option(
            names = "--encoding",
            paramLabel = "NAME",
            description = "The encoding of the text, such as windows-1252; default: UTF-8 or UTF-16.")
    private @Nullable String encoding;

    @Option(
            names = "--header-line",
            paramLabel = "LINE",
            description =
                    "The line with the names of the columns; default: the first line that has the columns you name.")
    private @Nullable Long headerLine;

    @Option(
            names = "--columns",
            paramLabel = "NAMES",
            description = "The names of the columns, as in id,text,amount, for a file without a header.")
    private @Nullable String columns;

    @Option(
            names = "--pad",
            description = "Treat missing cells at the end of a row as empty, and ignore further empty ones.")
    private boolean pad;

    @Option(
            names = "--escapes",
            description = "Treat \\t, \\n, \\r and \\\\ in cells as escapes, and quotes as ordinary characters.")
    private boolean escapes;

    @Mixin
    private TypeOptions types;

    @Mixin
    private FooterOption footer;

    private @Nullable InputText text;
    private @Nullable Layout layout;
    /** Checks the text before anything is written; null if only its encoding is checked. */
    private @Nullable ContentCheck furtherCheck;
    /** What was recognized in the file and decides how it is read. */
    private final List<String> found = new ArrayList<>();

    /**
     * Opens the file as a sequence of operations.
     *
     * @param file the name that the user gave; {@code -} is standard input
     * @param name the table of operations that name no table
     * @throws UsageException if the file cannot be read, or can be read in two ways
     */
    public OperationInput open(LineSource source, String file, TableName name, InstantSource clock) throws IOException {
        KeyTemplate key = key();
        DataFormat format = format(file);
        TableSearch.Shape shape = shape(format);
        if (key == null && !types.names().isEmpty()) {
            throw new UsageException("--type needs --key or --key-template");
        }
        found.clear();
        furtherCheck = null;
        try {
            InputText opened = InputText.open(source, encoding);
            text = opened;
            if (!opened.charset().equals(StandardCharsets.UTF_8)) {
                found.add("encoding " + opened.charset());
            }
            layout = new Layout(format, opened.charset(), null, List.of(), List.of());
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
            text.check(LineSource.unpacked(file, again), furtherCheck == null ? content -> {} : furtherCheck);
        } catch (UsageException e) {
            throw about(file, e);
        }
    }

    private OperationInput objects(InputText opened, @Nullable KeyTemplate key, TableName name, InstantSource clock)
            throws IOException {
        refuseRows(opened);
        if (isDocument(opened)) {
            found.add("document");
            furtherCheck = new JsonDocument(key == null ? Set.of("key") : fields(key))::check;
        }
        JsonOperations.Mapping mapping =
                key == null ? new OperationParser(name, clock)::parseAny : new KeyedLines(name, key, valueField);
        return new JsonOperations(new JsonInput(opened.content()), mapping);
    }

    /** The fields that the key and the value need. */
    private Set<String> fields(KeyTemplate key) {
        Set<String> fields = new LinkedHashSet<>();
        key.parts().stream().filter(KeyTemplate.Part::isField).forEach(part -> fields.add(part.text()));
        if (valueField != null) {
            fields.add(valueField);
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
            InputText opened, TableSearch.Shape shape, @Nullable KeyTemplate key, TableName name, InstantSource clock)
            throws IOException {
        String first = opened.firstLine();
        if (first.matches("\\[?\\s*\\{\\s*(\".*|)") || first.equals("[")) {
            throw new UsageException("this looks like JSON: --format jsonl");
        }
        if (new String(opened.head(), StandardCharsets.UTF_8)
                .lines()
                .limit(DRAWN_LINES)
                .anyMatch(DRAWN.asMatchPredicate())) {
            throw new UsageException("this is a table drawn with characters, for people to read:"
                    + " 'psql --csv' and 'mysql -B' write tables for programs");
        }
        Set<String> named = key == null ? Set.of("key") : fields(key);
        Set<String> wanted = named.isEmpty() ? Set.copyOf(types.names()) : named;
        TableSearch.Table table = new TableSearch(
                        opened.head(),
                        shape,
                        header -> key == null
                                ? ExportedRows.fits(header)
                                : wanted.stream().allMatch(header::has))
                .find();
        if (table.line() != 1 || !table.dialect().equals(shape.usual() == ',' ? Dialect.CSV : Dialect.EXPORTED_TSV)) {
            found.add("line " + table.line() + ", " + table.dialect());
        }
        Header header = table.header();
        RowMapping mapping = key == null
                ? new ExportedRows(name, clock, header)
                : new KeyedRows(name, header, key, valueField, types.columns(header));
        // Somebody who writes --key 1 may mean the first column of a file without a header.
        if (table.line() > 0 && shape.headerLine() == 0 && wanted.stream().allMatch(Cells::isFigure)) {
            HeaderCheck.require(table);
        }
        List<TypedColumn> typed = types.columns(header);
        Totals totals = key == null ? null : new Totals(header, table.body());
        layout = new Layout(
                layout().format(), opened.charset(), table, typed, opened.titles(table.lines(), table.line()));
        if (key != null && !typed.isEmpty()) {
            RowMapping checked = new KeyedRows(name, header, key, valueField, typed);
            furtherCheck = content -> refuseUndecided(rows(content, table, checked, totals));
        }
        return rows(opened.content(), table, mapping, totals);
    }

    private RowOperations rows(
            InputStream content, TableSearch.Table table, RowMapping mapping, @Nullable Totals totals)
            throws IOException {
        DelimitedInput rows = new DelimitedInput(content, table.dialect());
        rows.skipTo(table.offset(), table.lines());
        return new RowOperations(rows, table, mapping, totals, footer.footer());
    }

    private static void refuseUndecided(OperationInput rows) throws IOException {
        while (rows.next()) {
            try {
                rows.read();
            } catch (UndecidedException e) {
                throw new UsageException("line " + rows.line() + ": " + e.getMessage() + "; nothing was written");
            } catch (UsageException e) {
                // Only this row fails. The import reports it.
            }
        }
    }

    /** How the file that was opened last is read. */
    public Layout layout() {
        return Objects.requireNonNull(layout);
    }

    /** Everything that decides how cells are converted; empty if none is. */
    public String typeMeaning() {
        return types.meaning(layout().typed());
    }

    /** Everything that decides how a line is split. An interrupted import continues only if all of this is the same. */
    public List<String> meaning(String file, TableName name) {
        List<String> meaning = new ArrayList<>(Arrays.asList(
                format(file).toString(),
                name.toString(),
                "key " + keyField,
                "template " + keyTemplate,
                "value " + valueField));
        if (pad) {
            meaning.add("pad");
        }
        if (columns != null) {
            meaning.add("columns " + columns);
        }
        meaning.addAll(found);
        return meaning;
    }

    private DataFormat format(String file) {
        DataFormat format = DataFormat.of(inputFormat, file);
        boolean table = separator != null || headerLine != null || columns != null || pad || escapes;
        boolean footed = !footer.footer().equals(Footer.UNKNOWN);
        boolean typed = !types.names().isEmpty();
        if (format != DataFormat.JSONL || !table && !footed && !typed) {
            return format;
        }
        if (inputFormat != null || file.toLowerCase(Locale.ROOT).matches(".*\\.(json|jsonl|ndjson)(\\.gz)?")) {
            throw new UsageException(
                    (table ? "--separator, --header-line, --columns, --pad and --escapes" : "--type and --skip-footer")
                            + " are for --format csv and tsv");
        }
        return DataFormat.CSV;
    }

    private TableSearch.Shape shape(DataFormat format) throws IOException {
        if (headerLine != null && headerLine < 1) {
            throw new UsageException("--header-line must be at least 1, is " + headerLine);
        }
        return new TableSearch.Shape(
                separator == null ? null : Dialect.separator(separator),
                format == DataFormat.TSV ? '\t' : ',',
                escapes,
                headerLine == null ? 0 : headerLine,
                columns == null ? null : columns(columns),
                pad);
    }

    /** Parses the names in {@code --columns}, which are a row of CSV. */
    private static List<String> columns(String given) throws IOException {
        byte[] row = given.getBytes(StandardCharsets.UTF_8);
        try (DelimitedInput names = new DelimitedInput(new ByteArrayInputStream(row), Dialect.CSV)) {
            if (!names.next() || names.problem() != null) {
                throw new UsageException("--columns: expected names such as id,text,amount, found '" + given + "'");
            }
            List<String> columns = new ArrayList<>();
            for (int i = 0; i < names.count(); i++) {
                columns.add(String.valueOf(names.text(i)));
            }
            return columns;
        }
    }

    private @Nullable KeyTemplate key() {
        if (keyField != null && keyTemplate != null) {
            throw new UsageException("--key and --key-template are both given; give one of them");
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
}
