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
import java.util.regex.Pattern;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * Writes changes as CSV with two columns for each field: before and after. The first line names the fields. So unless
 * the user has named them, all changes wait in memory.
 *
 * <p>Threading: one thread; used once.
 */
final class FieldCsv {
    /** Excel takes 16,384 columns. */
    private static final int FIELDS_MAX = 8000;

    private static final int BYTES_OF_OBJECTS = 512;
    private static final int CELL_LENGTH_MAX = 32_767;
    private static final Pattern LOSES_DIGITS = Pattern.compile("0\\d+|-?\\d{16,}");
    private static final JsonFactory JSON = new JsonFactory();

    private final ChangeFormat shown;
    private final List<String> leading;
    private final List<String> named;
    private final Set<String> found = new TreeSet<>();
    private final List<Line> waiting = new ArrayList<>();
    private long room = Runtime.getRuntime().maxMemory() / 4;
    private @Nullable Rows rows;
    private long longCells;
    private long withSteps;
    private long withoutFields;
    private String example = "";

    private record Line(
            List<@Nullable Object> cells, RecordChange change, byte @Nullable [] before, byte @Nullable [] after) {}

    /**
     * @param leading the names of further columns, which come first
     * @param named empty for all fields
     */
    FieldCsv(ChangeFormat shown, List<String> leading, List<String> named) {
        this.shown = shown;
        this.leading = leading;
        this.named = named;
    }

    /** Whether some changes were added and are not written yet. */
    boolean isBehind() {
        return !waiting.isEmpty();
    }

    void add(List<@Nullable Object> first, RecordChange change, Map<String, String> names) throws IOException {
        RecordChange.Event last = change.events().get(change.events().size() - 1);
        withSteps += change.eventCount() > 1 ? 1 : 0;
        Author author = Author.parse(last.author());
        Line line = new Line(new ArrayList<>(first), change, shown.bytes(change.before()), shown.bytes(change.after()));
        Collections.addAll(
                line.cells,
                change.key(),
                change.kind(),
                TimeText.of(last.timestamp()),
                names.getOrDefault(last.author(), author.principal()),
                author.endUser(),
                author.reference(),
                change.eventCount(),
                shown.state(change.before()),
                shown.stateAfter(change));
        if (!named.isEmpty() || !shown.showsValues()) {
            write(line);
            return;
        }
        found.addAll(fieldsOf(line.before).keySet());
        found.addAll(fieldsOf(line.after).keySet());
        waiting.add(line);
        room -= (long) BYTES_OF_OBJECTS * change.events().size()
                + Stream.of(change.key(), line.before, line.after, shown.bytes(change.previous()))
                        .mapToLong(bytes -> bytes == null ? 0 : bytes.length)
                        .sum();
        if (room < 0 || found.size() > FIELDS_MAX) {
            throw new UsageException(
                    CountFormat.format(waiting.size(), "change") + " with " + CountFormat.format(found.size(), "field")
                            + " are too large to give every field a column: select the fields with --fields, or narrow"
                            + " the list");
        }
    }

    /** Completes the output. */
    void end() throws IOException {
        for (Line line : waiting) {
            write(line);
        }
        waiting.clear();
        ErrorOutput messages = shown.session().messages();
        if (withoutFields > 0) {
            messages.warning(
                    "the columns of fields lack " + CountFormat.format(withoutFields, "value") + ", such as that of '"
                            + example + "': it is not shown, is not a JSON object, or has a field twice");
        }
        if (withSteps > 0) {
            messages.note(
                    "for " + CountFormat.format(withSteps, "record")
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
                    shown.session(),
                    Stream.concat(names.stream().map(name -> Column.text(name, "")), whole)
                            .toList());
        }
        return rows;
    }

    /** A value without fields is written whole. */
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
        if (shown.session().forSpreadsheet()) {
            cells.replaceAll(cell -> allText || !(cell instanceof byte[]) ? guarded(cell) : cell);
        }
        rows().add(cells.toArray());
    }

    private static Map<String, String> fieldsOf(byte @Nullable [] value) {
        return Objects.requireNonNullElse(value == null ? null : FieldChange.fieldsOf(value), Map.of());
    }

    private void countIfEmpty(RecordChange change, RecordChange.@Nullable Value value, Map<String, String> fields) {
        if (value != null && fields.isEmpty() && shown.showsValues() && withoutFields++ == 0) {
            example = Text.shown(change.key());
        }
    }

    /** Keeps a spreadsheet from dropping digits. */
    private @Nullable Object guarded(@Nullable Object cell) {
        String text = cell instanceof byte[] bytes ? new String(bytes, UTF_8) : String.valueOf(cell);
        longCells += text.length() > CELL_LENGTH_MAX ? 1 : 0;
        if (!LOSES_DIGITS.matcher(text).matches()) {
            return cell;
        }
        return cell instanceof byte[] ? ("'" + text).getBytes(UTF_8) : "'" + text;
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
