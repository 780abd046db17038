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
 * What a follower knows about one table of the ledger. It has a record of its own, so a migration writes only that.
 *
 * @param events whether it is an outbox
 * @param oids PostgreSQL's tables that were followed into it, the present one first. Only an id decides where a change
 *     goes
 * @param names the names that these have had in PostgreSQL, the present one first
 * @param membership the id of its place in the publication. After any change of it, the log may lack changes
 * @param definition the newest that was read. It may be ahead of the position
 * @param choice its numbers are those of the definition
 * @param awaitsRestored whether its successor is the same table after a restore, and nobody has chosen columns since
 * @param doubt null if each record equals its row at the position, apart from appended nulls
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

    /** The field of a stored state that has the definition. Ledgers have this name, so it never changes. */
    static final String DEFINITION_FIELD = "stamp";

    /** The id of a table that the present database does not have. */
    public static final long NO_OID = 0;

    /** The place of a table that was published only before a restore. */
    private static final long LOST_MEMBERSHIP = -1;

    public enum Status {
        FOLLOWED,
        /**
         * It was dropped or replaced by a restore, and the ledger has its last change. A new table of its name
         * continues it.
         */
        DROPPED,
        /** By {@code --remove}. */
        REMOVED
    }

    /** A table that is about to be copied, perhaps in the place of a former one. */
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

    /** False for a table of a schema that was removed before it was ever followed. */
    public boolean wasPublished() {
        return status != Status.REMOVED || membership != 0;
    }

    public String sourceName() {
        return names.get(0);
    }

    /** Whether a restore has taken its id, and this was its last name. */
    public boolean isUnbound(String name) {
        return oid() == NO_OID && sourceName().equals(name);
    }

    /** Takes the name and the definition of a new reading. The caller decides whether that starts a doubt. */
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

    /** Begins a doubt, or keeps the beginning of the present one. */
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

    /** @param ids takes the place of {@link #oids} */
    public TableState boundTo(List<Long> ids, long place) {
        return new TableState(events, ids, names, status, place, definition, choice, awaitsRestored, doubt);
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
     * Binds it to a restored database. If its choice of columns is in doubt there, it ends, and the table waits as its
     * successor.
     *
     * @param found null if that database lacks it
     */
    public TableState restoredAs(@Nullable SourceTable found) {
        // The old id of its place may now be that of another table's, which a removal would take out.
        long place = found != null && found.membership() != 0 ? found.membership() : LOST_MEMBERSHIP;
        TableState unbound = new TableState(
                events,
                List.of(NO_OID),
                found == null ? names : first(found.name(), names),
                status,
                wasPublished() ? place : 0,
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
        // pg_upgrade can keep the slot. Its changes are only readable if the numbers of dropped columns stay ruled out.
        if (doubt == null && found.definition().numberedColumns().containsAll(definition.numberedColumns())) {
            bound = bound.settled(definition.numberedColumns());
        }
        // The definition keeps its names and types, so that the next reading records what else has changed.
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

    /** Its choice for the same table or a successor. What was left out stays out. */
    public ColumnChoice choiceFor(SourceTable table) {
        return table.oid() == oid()
                ? choice.learn(table.definition().numberedColumns())
                : binding(table).choice();
    }

    /**
     * The columns of the same table or a successor that would be recorded, and whose names are new and suggest a
     * secret.
     */
    public List<String> newSecretsIn(SourceTable table) {
        return table.suspiciousColumns(choiceFor(table)).stream()
                .filter(name -> !definition.hasColumn(name))
                .toList();
    }

    /**
     * As {@link #choiceFor}, but new secrets wait. A key that was only renamed does not, because the ledger has its
     * values.
     */
    public ColumnChoice cautiousChoiceFor(SourceTable table) {
        List<String> secrets = new ArrayList<>(choice.takesNewColumns() ? newSecretsIn(table) : List.of());
        if (table.oid() == oid() && table.definition().hasKeyOf(definition)) {
            secrets.removeAll(table.definition().key());
        }
        return choiceFor(table).awaitingDecision(secrets, table.definition().numberedColumns());
    }

    /** Names the columns that wait for an operator, and the options for both answers. Null if none waits. */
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
     * What a new database without the records keeps of it: the choice of columns, for the table that has its present
     * name.
     */
    TableState onlyChoice() {
        return new TableState(
                events, List.of(NO_OID), List.of(sourceName()), Status.REMOVED, 0, definition, choice, false, null);
    }

    /** Whether it comes from {@link #onlyChoice}, so that nobody has removed the table from this follower. */
    public boolean isOnlyChoice() {
        return !wasPublished() && !choice.isAll();
    }

    /** The present names of the recorded columns that a choice for the same table or a successor leaves out. */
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

    /** Why a table may not take over its choice until a person acts; null if it may. */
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
        // A rebuilt table may have any order. With the same shape, it may be a restored one with swapped names.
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
