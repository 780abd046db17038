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
 * Decides how the rows in the log are read. The log describes a table before its first change, and again after each
 * {@code ALTER TABLE}. That description is from the time of the change, while the definition is from some time after
 * it. Where they disagree, a migration lies between them, even one that was undone.
 *
 * <p>Threading: one thread at a time.
 */
final class RelationDecoder {

    private final MigrationWatcher watcher;
    private final RowStore store;
    private final TypeConverters types;
    private final HashSecret secret;
    private final Map<Long, LogMessage.Relation> relations = new HashMap<>();
    private final Map<Long, Target> targets = new HashMap<>();

    /** The partitions that were described without whole old rows, by their roots. */
    private final Map<Long, Set<Long>> keyOnlyPartitions = new HashMap<>();

    /** The descriptions since the last change: of its table, and then of its partition. */
    private final List<LogMessage.Relation> announced = new ArrayList<>();

    /**
     * How to read the changes of one table.
     *
     * @param state the one that it was made for
     * @param format null if the rows have no key that can be identified
     * @param compositesAsText whether a composite type has changed, so that the rows may have its former attributes
     * @param wholeOldRows whether each update and delete has the whole row before it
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
        announced.add(relation);
    }

    void define(LogMessage.Type type) {
        types.announce(type);
    }

    /** Takes note of a change that is not applied. The log does not repeat the descriptions before it. */
    void pass(long relation) {
        notePartitions(relation);
    }

    /** Returns the partitions that were described for a change of a table. */
    private List<Long> notePartitions(long root) {
        if (announced.isEmpty()) {
            return List.of();
        }
        List<Long> partitions = new ArrayList<>();
        for (LogMessage.Relation relation : announced) {
            if (relation.oid() != root) {
                partitions.add(relation.oid());
                Set<Long> keyOnly = keyOnlyPartitions.computeIfAbsent(root, unused -> new HashSet<>());
                if (relation.fullIdentity() ? keyOnly.remove(relation.oid()) : keyOnly.add(relation.oid())) {
                    targets.remove(root);
                }
            }
        }
        announced.clear();
        return partitions;
    }

    /** Forgets the descriptions before a truncation. They are of its tables, and not of partitions. */
    void passTruncation() {
        announced.clear();
    }

    /** The target of an earlier change, or null. It is only good for guessing the keys of later ones. */
    @Nullable
    Target lastTarget(long relation) {
        return targets.get(relation);
    }

    /**
     * Starts a doubt if the change contradicts the definition. The caller has waited for a definition from after it.
     */
    Target targetOf(TableName name, LogMessage.Change change) throws IOException, SQLException {
        List<Long> partitions = notePartitions(change.relation());
        SourceTable found = watcher.found(name);
        if (found != null && !found.members().containsAll(partitions)) {
            // A partition has come and gone between two readings, and has taken its rows along.
            watcher.doubt(name, Doubt.Cause.MIGRATION);
        }
        Target target = targets.get(change.relation());
        while (target == null || !isCurrent(target)) {
            target = build(name, Objects.requireNonNull(relations.get(change.relation())));
            targets.put(change.relation(), target);
            if (!target.state().definition().composites().isEmpty()) {
                // The attributes were read after the definition. Only another reading shows that they belong to it.
                watcher.read(List.of(name));
            }
        }
        RowFormat format = target.format();
        if (format != null
                && !target.state().definition().labels().isEmpty()
                && format.hasUnknownLabel(change.after())) {
            // A label that was added, used and renamed between two readings looks like a new one in the definition.
            watcher.doubt(name, Doubt.Cause.MIGRATION);
        }
        return target;
    }

    @SuppressWarnings("ReferenceEquality") // Both are replaced only when they change, and this runs for each row.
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
                // Assuming partitions keeps a moved row erased.
                found == null || found.partitioned(),
                // With FULL only on the root, the log has nulls where a partition has left columns out.
                relation.fullIdentity() && (keyOnly == null || keyOnly.isEmpty()),
                relation.fullIdentity() && found != null && found.deferrable());
    }

    /** A row from before a column was appended has the definition's first columns. */
    private static boolean isPrefix(List<RowFormat.Column> columns, SourceDefinition definition) {
        return columns.size() <= definition.columns().size()
                && RowFormat.columnsOf(definition).subList(0, columns.size()).equals(columns);
    }

    /** The key's columns in their order, under the names that the rows have. Empty if they cannot be identified. */
    private static List<String> findKey(LogMessage.Relation relation, TableState state) {
        List<String> names =
                relation.columns().stream().map(RowFormat.Column::name).toList();
        Doubt doubt = state.doubt();
        List<SourceDefinition> definitions = Stream.of(
                        state.definition(), doubt == null ? state.definition() : doubt.before())
                .filter(definition -> !definition.key().isEmpty())
                .toList();
        // The log flags the key's columns without their order. Under FULL it flags all columns.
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
                // A rename keeps the order of the columns.
                List<Integer> sorted = positions.stream().sorted().toList();
                return positions.stream().map(sorted::indexOf).map(flagged::get).toList();
            } else if (relation.fullIdentity() && hasKeyAt(relation, definition)) {
                return positions.stream().map(names::get).toList();
            }
        }
        return relation.fullIdentity() ? List.of() : flagged;
    }

    /** Whether the rows have the definition's types up to the last column of its key, so that only names can differ. */
    private static boolean hasKeyAt(LogMessage.Relation relation, SourceDefinition definition) {
        int length = Collections.max(definition.keyPositions()) + 1;
        return definition.lastNumber() > 0
                && length <= relation.columns().size()
                && IntStream.range(0, length)
                        .allMatch(i -> relation.columns().get(i).type()
                                == definition.columns().get(i).type());
    }
}
