package io.blockdb.postgres.columns;

import static java.nio.charset.StandardCharsets.UTF_8;

import com.fasterxml.jackson.core.JsonGenerator;
import io.blockdb.client.wire.JsonTree;
import io.blockdb.client.wire.ResponseFields;
import io.blockdb.text.UsageException;
import java.io.IOException;
import java.util.BitSet;
import java.util.Collection;
import java.util.Collections;
import java.util.List;
import java.util.Set;
import java.util.TreeSet;
import java.util.function.Predicate;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * A table's column selection: which columns are recorded in the ledger, and whether its keys are hashed. It is stored
 * with the table's state, so a restart without options leaks nothing.
 *
 * <p>A column is identified by both name and number ({@code attnum}), and a match of either excludes it. The number
 * survives a rename, and the name catches a column that is dropped and added again. Numbers are valid only within one
 * table: {@link ColumnBinding} carries a selection over to a restored or rebuilt table.
 *
 * @param revision incremented whenever the selection changes; 0 for the default of recording everything
 * @param excluded the columns that are not recorded
 * @param listed the columns of {@code --columns}. If there are any, all other columns are excluded too
 * @param secretId the fingerprint of the secret that hashes the keys; empty if they are not hashed
 * @param settledNumbers the table's column numbers at some time before every change that the connector has yet to read;
 *     empty if unknown
 * @param undecided the excluded columns that the connector excluded by itself as possible secrets, pending an
 *     operator's decision
 */
public record ColumnChoice(
        long revision,
        Columns excluded,
        Columns listed,
        String secretId,
        Set<Integer> settledNumbers,
        Columns undecided) {

    public static final ColumnChoice ALL = new ColumnChoice(0, Columns.NONE, Columns.NONE, "", Set.of(), Columns.NONE);

    /** A set of columns. A column belongs to it if either its name or its number ({@code attnum}) is listed. */
    public record Columns(Set<String> names, Set<Integer> numbers) {

        static final Columns NONE = new Columns(Set.of(), Set.of());

        boolean has(int number, String name) {
            return (number != SourceColumn.NO_NUMBER && numbers.contains(number)) || names.contains(name);
        }

        Columns plus(List<SourceColumn> columns, Predicate<SourceColumn> wanted) {
            Set<String> moreNames = new TreeSet<>(names);
            Set<Integer> moreNumbers = new TreeSet<>(numbers);
            for (SourceColumn column : columns) {
                if (wanted.test(column)) {
                    moreNames.add(column.name());
                    moreNumbers.add(column.number());
                }
            }
            return new Columns(moreNames, moreNumbers);
        }

        Columns upTo(int lastNumber) {
            return new Columns(names, new TreeSet<>(numbers).headSet(lastNumber, true));
        }

        Columns minus(List<SourceColumn> columns) {
            Set<String> fewerNames = new TreeSet<>(names);
            Set<Integer> fewerNumbers = new TreeSet<>(numbers);
            for (SourceColumn column : columns) {
                fewerNames.remove(column.name());
                fewerNumbers.remove(column.number());
            }
            return new Columns(fewerNames, fewerNumbers);
        }
    }

    /** Returns whether this is the default selection, which has never excluded a column or hashed a key. */
    public boolean isAll() {
        return revision == 0;
    }

    public boolean hashesKeys() {
        return !secretId.isEmpty();
    }

    /**
     * Returns whether two versions of a table's selection have the same revision, and so exclude the same columns. If
     * not, the table needs a comparison.
     */
    public boolean hidesSameAs(ColumnChoice other) {
        return revision == other.revision;
    }

    public boolean hides(SourceColumn column) {
        return hides(column.number(), column.name());
    }

    private boolean hides(int number, String name) {
        return excluded.has(number, name) || (!listed.names().isEmpty() && !listed.has(number, name));
    }

    /**
     * Returns this selection extended with the current names and numbers of its columns, so that it keeps matching them
     * after renames.
     */
    public ColumnChoice learn(List<SourceColumn> columns) {
        // Listed columns gain only numbers. Their names stay as the operator gave them, so that the same --columns
        // option is recognised at the next start.
        Columns found = listed.plus(columns, column -> listed.names().contains(column.name()));
        return new ColumnChoice(
                revision,
                excluded.plus(columns, column -> excluded.has(column.number(), column.name())),
                found,
                secretId,
                settledNumbers,
                undecided.plus(columns, this::isUndecided));
    }

    /**
     * Returns this selection with the numbers of {@code columns} as its {@link #settledNumbers}. The table must have
     * had these columns before every change that the connector has yet to read.
     */
    public ColumnChoice settled(List<SourceColumn> columns) {
        return isAll() ? this : new ColumnChoice(revision, excluded, listed, secretId, numbers(columns), undecided);
    }

    /**
     * Returns this selection without the column numbers above {@code lastNumber}. The table has not assigned those yet,
     * so they would match whichever columns are added next.
     */
    public ColumnChoice upTo(int lastNumber) {
        return new ColumnChoice(
                revision, excluded.upTo(lastNumber), listed.upTo(lastNumber), secretId, settledNumbers, undecided);
    }

    /**
     * Describes how the recorded columns differ from the {@code --columns} list, ignoring renames. Returns null if they
     * do not differ, or there is no list.
     */
    public @Nullable String differenceFromList(List<SourceColumn> columns) {
        long found = columns.stream()
                .filter(column -> !hides(column) || listed.names().contains(column.name()))
                .count();
        boolean surplus = found > listed.names().size();
        List<String> unnamed = columns.stream()
                .filter(column -> hides(column) != surplus)
                .map(SourceColumn::name)
                .filter(name ->
                        !listed.names().contains(name) && !excluded.names().contains(name))
                .toList();
        if (listed.names().isEmpty() || found == listed.names().size() || unnamed.isEmpty()) {
            return null;
        }
        return "--columns names " + listed.names()
                + (surplus
                        ? ", but the ledger also gets " + unnamed
                        : ", but the table lacks some of them, and the ledger does not get " + unnamed);
    }

    /** Returns a selection that also excludes the columns with these names. */
    ColumnChoice excluding(Collection<String> names, List<SourceColumn> columns) {
        Columns more = excluded.plus(columns, column -> names.contains(column.name()));
        return excluded.names().containsAll(names)
                ? this
                : new ColumnChoice(revision + 1, more, listed, secretId, settledNumbers, undecided);
    }

    /**
     * Returns a selection that excludes the columns with these names until an operator decides whether to record them.
     */
    public ColumnChoice awaitingDecision(Collection<String> names, List<SourceColumn> columns) {
        return excluding(names, columns)
                .withUndecided(undecided.plus(columns, column -> names.contains(column.name())));
    }

    /**
     * Returns the recorded columns that may be a renamed secret. The rows in the WAL would have such a column under an
     * earlier, secret-looking name, which is excluded pending an operator's decision.
     *
     * @param definition the table's columns at a time after the rows were written
     * @param lastNumber the highest column number assigned by that time
     * @param names the column names of the rows in the WAL
     */
    public List<SourceColumn> possiblyRenamedFromUndecided(
            List<SourceColumn> definition, int lastNumber, List<String> names) {
        if (Collections.indexOfSubList(
                        definition.stream().map(SourceColumn::name).toList(), names)
                == 0) {
            return List.of();
        }
        ColumnPositions positions = new ColumnPositions(settledNumbers, numbers(definition), lastNumber, names.size());
        return definition.stream()
                .filter(column -> !hides(column))
                .filter(column -> IntStream.of(positions.of(column.number()))
                        .mapToObj(names::get)
                        .anyMatch(undecided.names()::contains))
                .toList();
    }

    /**
     * Returns a selection in which these columns are no longer undecided, because an operator has confirmed their
     * exclusion. No record changes, so the revision stays the same.
     */
    ColumnChoice confirming(Collection<String> names, List<SourceColumn> columns) {
        return withUndecided(undecided.minus(
                columns.stream().filter(column -> names.contains(column.name())).toList()));
    }

    private ColumnChoice withUndecided(Columns columns) {
        return new ColumnChoice(revision, excluded, listed, secretId, settledNumbers, columns);
    }

    public boolean isUndecided(SourceColumn column) {
        return undecided.has(column.number(), column.name()) && hides(column);
    }

    /**
     * Returns whether columns added in future are recorded, which is the case unless there is a {@code --columns} list.
     */
    public boolean takesNewColumns() {
        return listed.names().isEmpty();
    }

    /**
     * Returns a selection that records only the named columns. An excluded column is recorded again only if the
     * previous {@code --columns} list did not have its name.
     */
    ColumnChoice listing(Set<String> names, List<SourceColumn> columns) {
        if (names.equals(listed.names())) {
            return this;
        }
        List<SourceColumn> added = columns.stream()
                .filter(column ->
                        names.contains(column.name()) && !listed.names().contains(column.name()))
                .toList();
        return new ColumnChoice(
                revision + 1,
                // Exclude all other columns explicitly, so that renaming one to a listed name does not get it recorded.
                excluded.minus(added).plus(columns, column -> !names.contains(column.name())),
                Columns.NONE.plus(columns, column -> names.contains(column.name())),
                secretId,
                settledNumbers,
                Columns.NONE);
    }

    ColumnChoice hashing(HashSecret secret) {
        return new ColumnChoice(revision + 1, excluded, listed, secret.id(), settledNumbers, undecided);
    }

    /**
     * Throws if the table's keys are hashed with a secret other than {@code secret}. Changing the secret would give
     * every row a second record.
     *
     * @param table the table's name, for the error message
     */
    public void requireSecret(HashSecret secret, Object table) {
        if (hashesKeys() && !secretId.equals(secret.id())) {
            throw new UsageException("the keys of " + table + " are hashed with the secret " + secretId + ", but "
                    + (secret == HashSecret.NONE ? "the command names none" : "--secret-file has " + secret.id())
                    + ". Give --secret-file with the file of the initial load");
        }
    }

    /** Returns the column filter for rows that a query has read, whose column numbers are known. */
    public ColumnFilter forRows(List<SourceColumn> columns, List<String> keyColumns, HashSecret secret) {
        BitSet hidden = new BitSet();
        for (int i = 0; i < columns.size(); i++) {
            hidden.set(i, hides(columns.get(i)));
        }
        return filter(columns.stream().map(SourceColumn::name).toList(), hidden, new BitSet(), keyColumns, secret);
    }

    /**
     * Returns the column filter for rows from the WAL. pgoutput gives only column names, which may date from between
     * two unobserved renames. So this computes the column numbers that each position in the row can have, and records a
     * position only if none of them is excluded.
     *
     * @param definition the table's columns at a time after the rows were written. For a dropped table, the last known
     *     columns
     * @param lastNumber the highest column number assigned by that time; -1 for a dropped table
     * @param names the column names of the rows in the WAL
     */
    public ColumnFilter forLog(
            List<SourceColumn> definition,
            int lastNumber,
            List<String> names,
            List<String> keyColumns,
            HashSecret secret) {
        if (isAll()) {
            return ColumnFilter.NONE;
        }
        Set<Integer> survivors = numbers(definition);
        int last = lastNumber;
        if (lastNumber < 0) {
            // The table was dropped, so its final columns are unknown. If the rows begin with the last known column
            // names, assume that all those columns survived. Otherwise assume that only the key columns did.
            last = Stream.concat(survivors.stream(), settledNumbers.stream()).reduce(0, Math::max) + names.size();
            List<String> known = definition.stream().map(SourceColumn::name).toList();
            if (Collections.indexOfSubList(names, known) != 0) {
                survivors = numbers(definition.stream()
                        .filter(column -> keyColumns.contains(column.name()))
                        .toList());
            }
        }
        ColumnPositions positions = new ColumnPositions(settledNumbers, survivors, last, names.size());
        BitSet hidden = new BitSet();
        BitSet shown = new BitSet();
        for (int number = 1; number <= last; number++) {
            for (int position : positions.of(number)) {
                (hides(number, names.get(position)) ? hidden : shown).set(position);
            }
        }
        // Record the value at a position as unknown ("obscured") if it could belong to either an excluded or a recorded
        // column. Do the same if no column can be at that position, which means that the row contradicts the catalog.
        BitSet obscured = new BitSet();
        for (int i = 0; i < names.size(); i++) {
            obscured.set(i, hidden.get(i) == shown.get(i));
        }
        hidden.andNot(shown);
        return filter(names, hidden, obscured, keyColumns, secret);
    }

    private ColumnFilter filter(
            List<String> names, BitSet omitted, BitSet obscured, List<String> keyColumns, HashSecret secret) {
        requireSecret(secret, "a table");
        boolean exposed = false;
        for (int i = 0; i < names.size(); i++) {
            if (keyColumns.contains(names.get(i))) {
                exposed |= omitted.get(i) || obscured.get(i);
                omitted.set(i, omitted.get(i) || hashesKeys());
            }
        }
        obscured.andNot(omitted);
        return new ColumnFilter(omitted, obscured, hashesKeys() ? secret : HashSecret.NONE, exposed && !hashesKeys());
    }

    private static Set<Integer> numbers(List<SourceColumn> columns) {
        return columns.stream().map(SourceColumn::number).collect(Collectors.toCollection(TreeSet::new));
    }

    public String toJson() {
        return new String(
                JsonTree.write(json -> {
                    json.writeNumberField("revision", revision);
                    write(json, "excluded", excluded);
                    write(json, "listed", listed);
                    json.writeStringField("secret_id", secretId);
                    write(json, "settled", settledNumbers);
                    write(json, "undecided", undecided);
                }),
                UTF_8);
    }

    private static void write(JsonGenerator json, String field, Columns columns) throws IOException {
        json.writeFieldName(field);
        json.writeArray(
                new TreeSet<>(columns.names()).toArray(String[]::new),
                0,
                columns.names().size());
        write(json, field + "_numbers", columns.numbers());
    }

    private static void write(JsonGenerator json, String field, Set<Integer> numbers) throws IOException {
        json.writeFieldName(field);
        json.writeArray(numbers.stream().mapToInt(Integer::intValue).sorted().toArray(), 0, numbers.size());
    }

    public static ColumnChoice parse(ResponseFields json) throws IOException {
        return new ColumnChoice(
                json.number("revision"),
                parseColumns(json, "excluded"),
                parseColumns(json, "listed"),
                json.text("secret_id"),
                parseNumbers(json, "settled"),
                json.has("undecided") ? parseColumns(json, "undecided") : Columns.NONE);
    }

    private static Columns parseColumns(ResponseFields json, String field) throws IOException {
        return new Columns(new TreeSet<>(json.items(field, String.class)), parseNumbers(json, field + "_numbers"));
    }

    private static Set<Integer> parseNumbers(ResponseFields json, String field) throws IOException {
        return json.items(field, Long.class).stream().map(Long::intValue).collect(Collectors.toSet());
    }
}
