package io.blockdb.cli.entries;

import static java.nio.charset.StandardCharsets.UTF_8;

import com.fasterxml.jackson.core.JsonFactory;
import com.fasterxml.jackson.core.JsonParser;
import io.blockdb.base.Author;
import io.blockdb.base.TimeText;
import io.blockdb.cli.output.Column;
import io.blockdb.cli.output.ErrorOutput;
import io.blockdb.cli.output.OutputFormat;
import io.blockdb.cli.output.Rows;
import io.blockdb.db.FieldChange;
import io.blockdb.db.RecordChange;
import io.blockdb.text.CountFormat;
import io.blockdb.text.Text;
import io.blockdb.text.UsageException;
import java.io.IOException;
import java.util.ArrayList;
import java.util.Collection;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.TreeSet;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * Writes changes as CSV with two columns for each JSON field: before and after. The header line must list all fields.
 * Unless the user has named them, all changes are therefore buffered in memory, up to about a quarter of the heap.
 *
 * <p>Threading: not thread-safe. An instance prints one result.
 */
final class FieldCsv {
    /** The maximum number of fields. Each needs two columns, and Excel allows 16,384. */
    private static final int FIELDS_MAX = 8000;

    private static final int OVERHEAD_BYTES_PER_EVENT = 512;
    private static final int CELL_LENGTH_MAX = 32_767;
    private static final JsonFactory JSON = new JsonFactory();

    private final ChangeFormat formatter;
    private final List<String> leading;
    private final List<String> named;
    private final Set<String> found = new TreeSet<>();
    private final List<Line> buffered = new ArrayList<>();
    private long remainingBytes = Runtime.getRuntime().maxMemory() / 4;
    private @Nullable Rows rows;
    private long longCells;
    private long withSeveralEvents;
    private long withoutFields;
    private String example = "";

    private record Line(
            List<@Nullable Object> cells, RecordChange change, byte @Nullable [] before, byte @Nullable [] after) {}

    /**
     * Creates a writer for one result.
     *
     * @param leading the names of additional columns, which come first
     * @param named the fields that get columns; empty for all fields
     */
    FieldCsv(ChangeFormat formatter, List<String> leading, List<String> named) {
        this.formatter = formatter;
        this.leading = leading;
        this.named = named;
    }

    /** Returns whether any changes are buffered, and have not been written yet. */
    boolean isBehind() {
        return !buffered.isEmpty();
    }

    void add(List<@Nullable Object> first, RecordChange change, Map<String, String> names) throws IOException {
        RecordChange.Event last = change.events().get(change.events().size() - 1);
        withSeveralEvents += change.eventCount() > 1 ? 1 : 0;
        Author author = Author.parse(last.author());
        Line line = new Line(
                new ArrayList<>(first), change, formatter.bytes(change.before()), formatter.bytes(change.after()));
        Collections.addAll(
                line.cells,
                change.key(),
                change.kind(),
                TimeText.of(last.timestamp()),
                names.getOrDefault(last.author(), author.principal()),
                author.endUser(),
                author.reference(),
                change.eventCount(),
                formatter.state(change.before()),
                formatter.stateAfter(change));
        if (!named.isEmpty() || !formatter.showsValues()) {
            write(line);
            return;
        }
        found.addAll(fieldsOf(line.before).keySet());
        found.addAll(fieldsOf(line.after).keySet());
        buffered.add(line);
        remainingBytes -= (long) OVERHEAD_BYTES_PER_EVENT * change.events().size()
                + Stream.of(change.key(), line.before, line.after, formatter.bytes(change.previous()))
                        .mapToLong(bytes -> bytes == null ? 0 : bytes.length)
                        .sum();
        if (remainingBytes < 0 || found.size() > FIELDS_MAX) {
            throw new UsageException(
                    CountFormat.format(buffered.size(), "change") + " with " + CountFormat.format(found.size(), "field")
                            + " are too large to give every field a column: select the fields with --fields, or narrow"
                            + " the list");
        }
    }

    /** Writes the buffered changes, prints any warnings, and finishes the CSV. */
    void end() throws IOException {
        for (Line line : buffered) {
            write(line);
        }
        buffered.clear();
        ErrorOutput messages = formatter.session().messages();
        if (withoutFields > 0) {
            messages.warning(
                    "the columns of fields lack " + CountFormat.format(withoutFields, "value") + ", such as that of '"
                            + example + "': it is not shown, is not a JSON object, or has a field twice");
        }
        if (withSeveralEvents > 0) {
            messages.note(
                    "for " + CountFormat.format(withSeveralEvents, "record")
                            + " with several steps, the CSV has only the net effect and the last author: 'log' writes each step");
        }
        if (longCells > 0) {
            messages.warning("Excel cannot hold " + CountFormat.format(longCells, "cell")
                    + " of more than 32,767 characters: choose other --fields");
        }
        for (String field : named) {
            if (rows != null && !found.contains(field)) {
                messages.warning("the columns of " + field
                        + " are empty: no value has this field, or it is an object. --fields '*' shows all fields");
            }
        }
        rows().close();
    }

    private Collection<String> fields() {
        return named.isEmpty() ? found : named;
    }

    private Rows rows() {
        if (rows == null) {
            List<String> names = new ArrayList<>(leading);
            Collections.addAll(names, "key", "kind", "time", "author", "end_user", "reference", "event_count");
            Collections.addAll(names, "before_state", "after_state");
            fields().forEach(field -> Collections.addAll(names, "before(" + field + ")", "after(" + field + ")"));
            Stream<Column> whole = Stream.of(Column.bytes("before", ""), Column.bytes("after", ""));
            rows = Rows.of(
                    OutputFormat.CSV,
                    formatter.session(),
                    Stream.concat(names.stream().map(name -> Column.text(name, "")), whole)
                            .toList());
        }
        return rows;
    }

    /**
     * Writes the row of one change. A value that has no JSON fields is written whole, in the column {@code before} or
     * {@code after}.
     */
    private void write(Line line) throws IOException {
        Map<String, String> before = fieldsOf(line.before);
        Map<String, String> after = fieldsOf(line.after);
        countIfEmpty(line.change, line.change.before(), before);
        countIfEmpty(line.change, line.change.after(), after);
        named.stream()
                .filter(field -> before.containsKey(field) || after.containsKey(field))
                .forEach(found::add);
        List<@Nullable Object> cells = new ArrayList<>(line.cells);
        for (String field : fields()) {
            cells.add(unquoted(before.getOrDefault(field, "")));
            cells.add(unquoted(after.getOrDefault(field, "")));
        }
        cells.add(before.isEmpty() ? line.before : null);
        cells.add(after.isEmpty() ? line.after : null);
        boolean allText = Rows.allText(cells.toArray());
        if (formatter.session().forSpreadsheet()) {
            longCells += cells.stream()
                    .filter(cell -> (allText || !(cell instanceof byte[])) && isTooLongForExcel(cell))
                    .count();
        }
        rows().add(cells.toArray());
    }

    private static Map<String, String> fieldsOf(byte @Nullable [] value) {
        return Objects.requireNonNullElse(value == null ? null : FieldChange.fieldsOf(value), Map.of());
    }

    private void countIfEmpty(RecordChange change, RecordChange.@Nullable Value value, Map<String, String> fields) {
        if (value != null && fields.isEmpty() && formatter.showsValues() && withoutFields++ == 0) {
            example = Text.shown(change.key());
        }
    }

    private static boolean isTooLongForExcel(@Nullable Object cell) {
        String text = cell instanceof byte[] bytes ? new String(bytes, UTF_8) : String.valueOf(cell);
        return text.length() > CELL_LENGTH_MAX;
    }

    private static String unquoted(String json) throws IOException {
        if (!json.startsWith("\"")) {
            return json;
        }
        try (JsonParser text = JSON.createParser(json)) {
            return text.nextTextValue();
        }
    }
}
