package io.blockdb.postgres.records;

import io.blockdb.client.rows.JsonText;
import io.blockdb.client.wire.JsonTree;
import io.blockdb.client.wire.ResponseFields;
import io.blockdb.postgres.columns.ColumnBinding;
import io.blockdb.postgres.columns.ColumnChoice;
import io.blockdb.postgres.columns.SourceColumn;
import io.blockdb.postgres.source.FollowException;
import io.blockdb.postgres.source.SourceDefinition;
import io.blockdb.postgres.source.SourceTable;
import java.io.IOException;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Locale;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * A connector's persistent state for one ledger table. Each table has its own record in the position table, so a
 * migration rewrites only that record.
 *
 * @param events whether the table is an outbox
 * @param oids the OIDs of the PostgreSQL tables that have been captured into this table, the current one first. Changes
 *     are routed only by OID
 * @param names the names that those tables have had in PostgreSQL, the current one first
 * @param membership the OID of the table's row in {@code pg_publication_rel}. If it changes, the stream may lack
 *     changes
 * @param definition the most recently read definition, which may be newer than the position
 * @param choice the column selection, whose column numbers are those of {@code definition}
 * @param awaitsRestored whether the next table with this name is the same table after a restore, and no columns have
 *     been selected since
 * @param doubt why the table awaits a comparison; null if each record equals its row at the position, apart from
 *     appended null columns
 */
public record TableState(
        boolean events,
        List<Long> oids,
        List<String> names,
        Status status,
        long membership,
        SourceDefinition definition,
        ColumnChoice choice,
        boolean awaitsRestored,
        @Nullable Doubt doubt) {

    /**
     * The JSON field of a stored state that holds the definition. Existing ledgers use this name, so it must not
     * change.
     */
    static final String DEFINITION_FIELD = "stamp";

    /** The OID stored for a table that has no counterpart in the current PostgreSQL database. */
    public static final long NO_OID = 0;

    /** The {@link #membership} of a table that was in the publication only before a restore. */
    private static final long LOST_MEMBERSHIP = -1;

    public enum Status {
        FOLLOWED,
        /**
         * The table was dropped, or replaced by a restore, and the ledger has its last change. A new table with its
         * name continues its history.
         */
        DROPPED,
        /** The operator has stopped capturing the table with {@code --remove}. */
        REMOVED
    }

    /**
     * Returns the state of a newly added table, which is in doubt until its initial load completes. It keeps the OIDs
     * and names of {@code former}, the table that it replaces, if any.
     */
    public static TableState admitted(
            SourceTable found, boolean events, ColumnChoice choice, @Nullable TableState former, Doubt.Cause cause) {
        return new TableState(
                events,
                first(found.oid(), former == null ? List.of() : former.oids),
                first(found.name(), former == null ? List.of() : former.names),
                Status.FOLLOWED,
                found.membership(),
                found.definition(),
                choice,
                false,
                new Doubt(cause, 0, former == null ? found.definition() : former.definition, ""));
    }

    private static <T> List<T> first(T newest, List<T> older) {
        return Stream.concat(Stream.of(newest), older.stream()).distinct().toList();
    }

    public long oid() {
        return oids.get(0);
    }

    /**
     * Returns whether this connector has ever captured the table. The result is false if the table was removed before
     * it could be added, or if the state only holds an inherited column selection.
     */
    public boolean wasPublished() {
        return status != Status.REMOVED || membership != 0;
    }

    public String sourceName() {
        return names.get(0);
    }

    /** Returns whether the table lost its OID in a restore, and {@code name} was its last name in PostgreSQL. */
    public boolean isUnbound(String name) {
        return oid() == NO_OID && sourceName().equals(name);
    }

    /**
     * Returns this state with the name and definition from a new catalog read. The caller decides whether that puts the
     * table in doubt.
     */
    public TableState seenAs(SourceTable found) {
        SourceDefinition now = found.definition();
        return new TableState(
                events,
                oids,
                first(found.name(), names),
                status,
                membership,
                now,
                choice.learn(now.numberedColumns()),
                awaitsRestored,
                doubt);
    }

    /**
     * Returns this state with the table in doubt. If the table is already in doubt, the doubt keeps its start time, and
     * takes the cause with the higher precedence.
     */
    public TableState doubted(Doubt.Cause cause, long since) {
        return with(
                doubt == null
                        ? new Doubt(cause, since, definition, "")
                        : new Doubt(
                                Collections.max(List.of(cause, doubt.cause())),
                                doubt.since(),
                                doubt.before(),
                                doubt.halt()));
    }

    public TableState with(@Nullable Doubt changed) {
        return new TableState(events, oids, names, status, membership, definition, choice, awaitsRestored, changed);
    }

    public TableState with(ColumnChoice changed) {
        return new TableState(
                events,
                oids,
                names,
                status,
                membership,
                definition,
                changed,
                awaitsRestored && changed.hidesSameAs(choice),
                doubt);
    }

    /**
     * Returns this state with other OIDs and another publication membership.
     *
     * @param ids replaces {@link #oids}
     */
    public TableState boundTo(List<Long> ids, long newMembership) {
        return new TableState(events, ids, names, status, newMembership, definition, choice, awaitsRestored, doubt);
    }

    public TableState ended(Status end) {
        return new TableState(
                events,
                oids,
                names,
                end,
                membership,
                definition,
                choice,
                awaitsRestored && end != Status.REMOVED,
                null);
    }

    /**
     * Returns this state with the OID and column numbers that the table has in a restored database. If the column
     * selection is ambiguous there, the table is marked as dropped instead, and the restored table must be added as its
     * replacement.
     *
     * @param found the table in the restored database, or null if that database lacks it
     */
    public TableState restoredAs(@Nullable SourceTable found) {
        // Discard the old OID of the table's pg_publication_rel row. That OID may now belong to another table, which
        // --remove would then take out of the publication.
        long newMembership = found != null && found.membership() != 0 ? found.membership() : LOST_MEMBERSHIP;
        TableState unbound = new TableState(
                events,
                List.of(NO_OID),
                found == null ? names : first(found.name(), names),
                status,
                wasPublished() ? newMembership : 0,
                definition,
                choice,
                awaitsRestored || (status == Status.FOLLOWED && !choice.isAll()),
                doubt);
        if (found == null) {
            return unbound;
        } else if (choice.isAll()) {
            return boundTo(List.of(found.oid()), membership);
        } else if (unbound.objectionTo(found) != null) {
            return status == Status.FOLLOWED ? unbound.ended(Status.DROPPED) : unbound;
        }
        ColumnChoice bound = unbound.choiceFor(found);
        // pg_upgrade can keep the slot, with its pending changes. To match their columns, keep the baseline of column
        // numbers, which shows that the columns dropped earlier cannot be in those rows.
        if (doubt == null && found.definition().numberedColumns().containsAll(definition.numberedColumns())) {
            bound = bound.settled(definition.numberedColumns());
        }
        // Update only the column numbers in the definition. Keep the old names and types, so that the next catalog read
        // detects and records any other change.
        return new TableState(
                events,
                List.of(found.oid()),
                names,
                status,
                membership,
                definition.numberedAs(found.definition()),
                bound,
                false,
                doubt);
    }

    /**
     * Returns this table's column selection, applied to its current definition or to a table that replaces it. Excluded
     * columns stay excluded.
     */
    public ColumnChoice choiceFor(SourceTable table) {
        return table.oid() == oid()
                ? choice.learn(table.definition().numberedColumns())
                : binding(table).choice();
    }

    /**
     * Returns the columns of this table, or of its replacement, that would be recorded although their names are new and
     * suggest a secret.
     */
    public List<String> newSecretsIn(SourceTable table) {
        return table.suspiciousColumns(choiceFor(table)).stream()
                .filter(name -> !definition.hasColumn(name))
                .toList();
    }

    /**
     * Returns the column selection of {@link #choiceFor}, with new secret-looking columns excluded until an operator
     * decides. A key column that was only renamed is not excluded, because the ledger already has its values.
     */
    public ColumnChoice cautiousChoiceFor(SourceTable table) {
        List<String> secrets = new ArrayList<>(choice.takesNewColumns() ? newSecretsIn(table) : List.of());
        if (table.oid() == oid() && table.definition().hasKeyOf(definition)) {
            secrets.removeAll(table.definition().key());
        }
        return choiceFor(table).awaitingDecision(secrets, table.definition().numberedColumns());
    }

    /**
     * Returns a message that names the columns awaiting an operator's decision, and the options that exclude or record
     * them. Returns null if there are none.
     */
    public @Nullable String openDecision() {
        List<SourceColumn> waiting = definition.numberedColumns().stream()
                .filter(choice::isUndecided)
                .toList();
        if (status != Status.FOLLOWED || waiting.isEmpty()) {
            return null;
        }
        Stream<SourceColumn> all = definition.numberedColumns().stream()
                .filter(column -> !choice.hides(column) || waiting.contains(column));
        return "the new columns " + waiting.stream().map(SourceColumn::name).toList() + " of " + sourceName()
                + " may hold secrets, and are left out until you choose. Start the connector with --exclude "
                + asOption(waiting.stream()) + " to keep them out, or with --columns " + asOption(all)
                + " to record them";
    }

    private String asOption(Stream<SourceColumn> columns) {
        return columns.map(SourceColumn::name)
                .map(name -> name.matches(".*[.,].*") ? '"' + name + '"' : name)
                .collect(Collectors.joining(",", sourceName() + ".", ""));
    }

    /**
     * Returns the state that a new BlockDB database inherits if it starts without this table's records. That state has
     * only the column selection, which will apply to any PostgreSQL table with the current name.
     */
    TableState onlyChoice() {
        return new TableState(
                events, List.of(NO_OID), List.of(sourceName()), Status.REMOVED, 0, definition, choice, false, null);
    }

    /**
     * Returns whether this state comes from {@link #onlyChoice}. Its status is then {@code REMOVED}, although nobody
     * has removed the table from this connector.
     */
    public boolean isOnlyChoice() {
        return !wasPublished() && !choice.isAll();
    }

    /**
     * Returns the current names of the columns that have been recorded so far, but that the column selection
     * {@code next} excludes.
     *
     * @param table the PostgreSQL table as it is now. If it has replaced the captured table (its OID differs), columns
     *     cannot be matched reliably, so the result also has excluded columns that only may have been recorded
     */
    public List<String> columnsLostIn(SourceTable table, ColumnChoice next) {
        if (!wasPublished()) {
            return List.of();
        } else if (table.oid() != oid()) {
            return binding(table).possiblyLostBy(next);
        }
        List<Integer> recorded = definition.numberedColumns().stream()
                .filter(column -> !choice.hides(column))
                .map(SourceColumn::number)
                .toList();
        return table.definition().numberedColumns().stream()
                .filter(column -> next.hides(column) && recorded.contains(column.number()))
                .map(SourceColumn::name)
                .toList();
    }

    /**
     * Returns why a replacement table may not inherit this column selection until an operator intervenes, or null if it
     * may.
     */
    public @Nullable FollowException objectionTo(SourceTable table) {
        if (table.oid() == oid()) {
            return null;
        }
        ColumnBinding binding = binding(table);
        boolean listed = !choice.listed().names().isEmpty();
        String problem =
                binding.doubtAboutNames(definition.key(), table.definition().key());
        if (problem != null) {
            return FollowException.refusal(
                    problem,
                    listed
                            ? "Start the connector with --columns and the present names"
                            : "Start the connector with --exclude for their new names. If they have none, start it"
                                    + " with --columns");
        }
        // Check the column order only if the table may have been restored, because a restore keeps the order and a
        // rebuild need not. A replacement with the same column types and names counts as possibly restored: two of its
        // columns may have swapped names.
        boolean sameShape = status == Status.DROPPED && definition.hasShapeOf(table.definition());
        problem = awaitsRestored || sameShape ? binding.doubtAboutOrder() : null;
        return problem == null
                ? null
                : FollowException.refusal(
                        problem,
                        "Start the connector with --exclude for that name. If the chosen names are still right,"
                                + " run --remove --table " + table.name() + ", and add it again with "
                                + (events ? "--events" : "--table"));
    }

    private ColumnBinding binding(SourceTable table) {
        return new ColumnBinding(
                choice, definition.numberedColumns(), table.definition().numberedColumns());
    }

    public byte[] toJson() {
        return JsonTree.write(json -> {
            json.writeStringField("status", status.name().toLowerCase(Locale.ROOT));
            json.writeBooleanField("events", events);
            json.writeFieldName("oids");
            json.writeRawValue(oids.toString());
            JsonText.writeStrings(json, "names", names);
            json.writeNumberField("membership", membership);
            json.writeFieldName(DEFINITION_FIELD);
            json.writeRawValue(definition.toJson());
            if (!choice.isAll()) {
                json.writeFieldName("choice");
                json.writeRawValue(choice.toJson());
            }
            if (awaitsRestored) {
                json.writeBooleanField("awaits_restored", true);
            }
            if (doubt != null) {
                json.writeObjectFieldStart("doubt");
                doubt.write(json);
                json.writeEndObject();
            }
        });
    }

    public static TableState parse(ResponseFields json) throws IOException {
        return new TableState(
                json.isTrue("events"),
                json.items("oids", Long.class),
                json.items("names", String.class),
                Status.valueOf(json.text("status").toUpperCase(Locale.ROOT)),
                json.number("membership"),
                SourceDefinition.parse(json.object(DEFINITION_FIELD)),
                json.has("choice") ? ColumnChoice.parse(json.object("choice")) : ColumnChoice.ALL,
                json.isTrue("awaits_restored"),
                json.has("doubt") ? Doubt.parse(json.object("doubt")) : null);
    }
}
