package io.blockdb.cli.entries;

import io.blockdb.base.TableName;
import io.blockdb.cli.output.OutputFormat;
import io.blockdb.db.DiffQuery;
import io.blockdb.db.Query;
import io.blockdb.db.RecordChange;
import io.blockdb.text.UsageException;
import java.util.ArrayList;
import java.util.List;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Option;

/** The options of {@code diff} and {@code log} that filter the changes, and select what is shown of them. */
final class ChangeOptions {
    @Option(
            names = "--kind",
            paramLabel = "KIND",
            split = ",",
            description = "Filter by kind of change: added, changed, deleted, erased or (diff only) expired.")
    private List<String> kinds = new ArrayList<>();

    @Option(
            names = "--author",
            paramLabel = "NAME",
            description = "Filter by principal or end user: a name, an id, or PRINCIPAL/USER.")
    private @Nullable String author;

    @Option(
            names = "--where",
            paramLabel = "CONDITIONS",
            description = "Only changes whose old or new value matches these conditions, in the syntax of 'find'.")
    private String where = "";

    @Option(
            names = "--changed-field",
            paramLabel = "FIELD",
            description = "Only changes to this field, including deletes of values that contain it.")
    private String changedField = "";

    @Option(names = "--keys-only", description = "Omit the values.")
    private boolean keysOnly;

    @Option(
            names = "--fields",
            paramLabel = "FIELDS",
            description = "In CSV output, add before and after columns for these fields; '*' selects all fields.")
    private @Nullable String fields;

    DiffQuery query(TableName table) {
        DiffQuery query = DiffQuery.of(table)
                .only(kinds.stream()
                        .map(kind -> parse("--kind", kind, RecordChange.Kind::parse))
                        .toArray(RecordChange.Kind[]::new));
        query = author == null ? query : parse("--author", author, query::by);
        query = parse("--where", where, query::where);
        query = parse("--changed-field", changedField, query::changedField);
        return keysOnly ? query.keysOnly() : query;
    }

    /**
     * Returns the fields that {@code --fields} selects as CSV columns: an empty list for all fields, or null if the
     * option is not given.
     */
    @Nullable
    List<String> fields(OutputFormat format, DiffQuery query) {
        if (fields == null) {
            return null;
        }
        if (format != OutputFormat.CSV || query.output() != DiffQuery.Content.VALUES) {
            throw new UsageException(
                    "--fields needs a list of values in CSV: use --output csv or --for-spreadsheet, without --keys-only, --count or --sum");
        }
        return fields.equals("*")
                ? List.of()
                : parse("--fields", fields, Query.of(query.table())::fields).columns();
    }

    static <T> T parse(String option, String text, Function<String, T> parser) {
        try {
            return parser.apply(text);
        } catch (IllegalArgumentException e) {
            throw new UsageException(option + ": " + e.getMessage());
        }
    }
}
