package io.blockdb.postgres.changes;

import io.blockdb.base.TableName;
import io.blockdb.postgres.columns.ColumnFilter;
import io.blockdb.postgres.columns.HashSecret;
import io.blockdb.postgres.records.Doubt;
import io.blockdb.postgres.records.RowStore;
import io.blockdb.postgres.records.TableState;
import io.blockdb.postgres.rows.LogMessage;
import io.blockdb.postgres.rows.RowFormat;
import io.blockdb.postgres.rows.TypeConverters;
import io.blockdb.postgres.source.Source;
import io.blockdb.postgres.source.SourceDefinition;
import io.blockdb.postgres.source.SourceTable;
import java.io.IOException;
import java.sql.SQLException;
import java.util.ArrayList;
import java.util.Collections;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * Turns pgoutput's Relation messages into the row formats with which changes are decoded. pgoutput describes a table
 * before its first change, and again after each {@code ALTER TABLE}. That description dates from the time of the
 * change, while the catalog definition was read later. If the two disagree, a migration happened in between, even if it
 * was undone. The table is then put <i>in doubt</i>: it must be compared with PostgreSQL.
 *
 * <p>Threading: not thread-safe.
 */
final class RelationDecoder {

    private final MigrationWatcher watcher;
    private final RowStore store;
    private final TypeConverters types;
    private final HashSecret secret;
    private final Map<Long, LogMessage.Relation> relations = new HashMap<>();
    private final Map<Long, Target> targets = new HashMap<>();

    /**
     * The OIDs of the partitions that pgoutput described without {@code REPLICA IDENTITY FULL}, by the OID of their
     * partition root.
     */
    private final Map<Long, Set<Long>> keyOnlyPartitions = new HashMap<>();

    /**
     * The Relation messages received since the last change. Before a change in a partition, pgoutput can send two: one
     * for the partitioned table, and then one for the partition.
     */
    private final List<LogMessage.Relation> pendingRelations = new ArrayList<>();

    /**
     * How to decode the changes of one PostgreSQL table, and which ledger table receives them.
     *
     * @param state the table state from which this target was built
     * @param format null if the key columns cannot be identified, or include an excluded column
     * @param compositesAsText whether composite values stay strings, because a type was altered and the rows may have
     *     its former attributes
     * @param wholeOldRows whether each update and delete carries the complete old row ({@code REPLICA IDENTITY FULL})
     * @param keysMayRepeat whether the key is deferrable
     */
    record Target(
            TableName name,
            TableState state,
            @Nullable RowFormat format,
            boolean compositesAsText,
            boolean partitioned,
            boolean wholeOldRows,
            boolean keysMayRepeat) {}

    RelationDecoder(Source source, MigrationWatcher watcher, RowStore store, HashSecret secret) {
        this.watcher = watcher;
        this.store = store;
        this.types = new TypeConverters(source);
        this.secret = secret;
    }

    void define(LogMessage.Relation relation) {
        relations.put(relation.oid(), relation);
        targets.remove(relation.oid());
        pendingRelations.add(relation);
    }

    void define(LogMessage.Type type) {
        types.announce(type);
    }

    /** Processes the Relation messages that precede a skipped change, because pgoutput does not send them again. */
    void pass(long relation) {
        notePartitions(relation);
    }

    /**
     * Notes the replica identity of the partitions that pgoutput has described since the last change, and returns their
     * OIDs.
     */
    private List<Long> notePartitions(long root) {
        if (pendingRelations.isEmpty()) {
            return List.of();
        }
        List<Long> partitions = new ArrayList<>();
        for (LogMessage.Relation relation : pendingRelations) {
            if (relation.oid() != root) {
                partitions.add(relation.oid());
                Set<Long> keyOnly = keyOnlyPartitions.computeIfAbsent(root, unused -> new HashSet<>());
                if (relation.fullIdentity() ? keyOnly.remove(relation.oid()) : keyOnly.add(relation.oid())) {
                    targets.remove(root);
                }
            }
        }
        pendingRelations.clear();
        return Collections.unmodifiableList(partitions);
    }

    /**
     * Discards the Relation messages that precede a Truncate message. They describe the truncated tables, and must not
     * be mistaken for partitions.
     */
    void passTruncation() {
        pendingRelations.clear();
    }

    /**
     * Returns the {@link Target} that decoded a table's previous change, or null. It may be outdated, so it serves only
     * to predict keys for prefetching.
     */
    @Nullable
    Target lastTarget(long relation) {
        return targets.get(relation);
    }

    /**
     * Returns the {@link Target} that decodes a change. If the change contradicts the table's definition, the table is
     * put in doubt. The caller must have read that definition in a snapshot that includes the change.
     */
    Target targetOf(TableName name, LogMessage.Change change) throws IOException, SQLException {
        List<Long> partitions = notePartitions(change.relation());
        SourceTable found = watcher.found(name);
        if (found != null && !found.members().containsAll(partitions)) {
            // The row's partition was attached and removed again between two catalog reads. Its rows left the table
            // without any delete in the WAL.
            watcher.doubt(name, Doubt.Cause.MIGRATION);
        }
        Target target = targets.get(change.relation());
        while (target == null || !isCurrent(target)) {
            target = build(name, Objects.requireNonNull(relations.get(change.relation())));
            targets.put(change.relation(), target);
            if (!target.state().definition().composites().isEmpty()) {
                // The attributes of the composite types were read later than the table's definition. Reread the
                // definition, to detect a type that was altered in between.
                watcher.read(List.of(name));
            }
        }
        RowFormat format = target.format();
        if (format != null
                && !target.state().definition().labels().isEmpty()
                && format.hasUnknownLabel(change.after())) {
            // The row has an enum label that was added, used and renamed between two catalog reads. The definitions
            // show only an added label, which by itself causes no comparison.
            watcher.doubt(name, Doubt.Cause.MIGRATION);
        }
        return target;
    }

    @SuppressWarnings("ReferenceEquality") // Runs per row; unchanged definitions and choices stay the same objects.
    private boolean isCurrent(Target target) {
        TableState state = store.state().table(target.name());
        return state.definition() == target.state().definition()
                && state.choice() == target.state().choice()
                && hasOtherComposites(target.name(), state) == target.compositesAsText();
    }

    private boolean hasOtherComposites(TableName name, TableState state) {
        Doubt doubt = state.doubt();
        return doubt != null
                && !Objects.requireNonNull(watcher.freshness(name)).isPastCut()
                && (watcher.found(name) == null
                        || !doubt.before()
                                .composites()
                                .equals(state.definition().composites()));
    }

    private Target build(TableName name, LogMessage.Relation relation) throws IOException, SQLException {
        TableState state = store.state().table(name);
        SourceDefinition definition = state.definition();
        List<RowFormat.Column> columns = relation.columns();
        List<String> key = findKey(relation, state);
        if (!isPrefix(columns, definition) || key.isEmpty() || !key.equals(definition.key())) {
            watcher.doubt(name, Doubt.Cause.MIGRATION);
        }
        SourceTable found = watcher.found(name);
        List<String> names = columns.stream().map(RowFormat.Column::name).toList();
        watcher.leaveOutUnseenSecrets(name, names, key);
        state = store.state().table(name);
        ColumnFilter filter = state.choice()
                .forLog(definition.numberedColumns(), found == null ? -1 : definition.lastNumber(), names, key, secret);
        boolean asText = hasOtherComposites(name, store.state().table(name));
        types.forgetUserTypes(asText);
        Set<Long> keyOnly = keyOnlyPartitions.get(relation.oid());
        return new Target(
                name,
                state,
                key.isEmpty() || filter.exposesKey() ? null : new RowFormat(columns, key, types, filter),
                asText,
                // Treat a dropped table as partitioned, so that an erased row stays erased if it moved between
                // partitions.
                found == null || found.partitioned(),
                // If a partition lacks its root's REPLICA IDENTITY FULL, its old rows have nulls for the columns that
                // were not logged.
                relation.fullIdentity() && (keyOnly == null || keyOnly.isEmpty()),
                relation.fullIdentity() && found != null && found.deferrable());
    }

    /**
     * Returns whether the columns in the WAL are a prefix of the definition's columns. That is the case if the only
     * change since the row was written is that columns were appended.
     */
    private static boolean isPrefix(List<RowFormat.Column> columns, SourceDefinition definition) {
        return columns.size() <= definition.columns().size()
                && RowFormat.columnsOf(definition).subList(0, columns.size()).equals(columns);
    }

    /**
     * Returns the key columns in key order, under their names in the Relation message, or an empty list if they cannot
     * be identified.
     */
    private static List<String> findKey(LogMessage.Relation relation, TableState state) {
        List<String> names =
                relation.columns().stream().map(RowFormat.Column::name).toList();
        Doubt doubt = state.doubt();
        List<SourceDefinition> definitions = Stream.of(
                        state.definition(), doubt == null ? state.definition() : doubt.before())
                .filter(definition -> !definition.key().isEmpty())
                .toList();
        // pgoutput flags the replica identity's columns, but not their order in the key. With REPLICA IDENTITY FULL it
        // flags all columns.
        List<String> flagged =
                names.stream().filter(relation.identity()::contains).toList();
        for (SourceDefinition definition : definitions) {
            if (flagged.containsAll(definition.key())
                    && (relation.fullIdentity()
                            || flagged.size() == definition.key().size())) {
                return definition.key();
            }
        }
        for (SourceDefinition definition : definitions) {
            List<Integer> positions = definition.keyPositions();
            if (!relation.fullIdentity() && positions.size() == flagged.size()) {
                // The key columns were renamed. A rename keeps the column order, so match them by position.
                List<Integer> sorted = positions.stream().sorted().toList();
                return positions.stream().map(sorted::indexOf).map(flagged::get).toList();
            } else if (relation.fullIdentity() && hasKeyAt(relation, definition)) {
                return positions.stream().map(names::get).toList();
            }
        }
        return relation.fullIdentity() ? List.of() : flagged;
    }

    /**
     * Returns whether the Relation message has the definition's column types up to the last key column, so that these
     * columns can differ only in name.
     */
    private static boolean hasKeyAt(LogMessage.Relation relation, SourceDefinition definition) {
        int length = Collections.max(definition.keyPositions()) + 1;
        return definition.lastNumber() > 0
                && length <= relation.columns().size()
                && IntStream.range(0, length)
                        .allMatch(i -> relation.columns().get(i).type()
                                == definition.columns().get(i).type());
    }
}
