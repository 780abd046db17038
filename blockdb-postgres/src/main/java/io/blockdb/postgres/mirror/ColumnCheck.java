package io.blockdb.postgres.mirror;

import io.blockdb.postgres.sql.SqlSession;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.function.Consumer;

/**
 * Checks the view columns that the mirror's catalog lists for a table against the fields in the ledger's values. It
 * also checks their order: if two columns compete for a name, the earlier column gets it, so a tampered order would
 * show other values under that name. Entries of different shards arrive in any order, so the order of any one ledger is
 * accepted.
 */
final class ColumnCheck {
    /**
     * A placeholder for the unknown columns of an erased value. Its field name is a NUL, which no field can have in
     * PostgreSQL.
     */
    private static final FieldColumn ERASED = new FieldColumn("\0", FieldColumn.SqlType.TEXT);

    /** For each ledger, each column's index in order of first appearance. */
    private final Map<String, Map<FieldColumn, Integer>> firstSeenOrder = new HashMap<>();

    /** Adds the field columns of a ledger's next entry. */
    void add(String ledger, List<FieldColumn> fields, boolean erased) {
        Map<FieldColumn, Integer> known = firstSeenOrder.computeIfAbsent(ledger, first -> new LinkedHashMap<>());
        for (FieldColumn column : erased ? List.of(ERASED) : fields) {
            if (known.size() < MirroredTable.FIELD_COLUMNS_MAX) {
                known.putIfAbsent(column, known.size());
            }
        }
    }

    private boolean mayPrecede(FieldColumn earlier, FieldColumn later) {
        return firstSeenOrder.values().stream()
                .anyMatch(known ->
                        known.getOrDefault(earlier, Integer.MAX_VALUE) < known.getOrDefault(later, Integer.MAX_VALUE));
    }

    /**
     * Reports each column that is missing from the mirrored table, has lost its name to another column, or was pushed
     * beyond the column limit.
     *
     * @param doubts receives the discrepancies that an erased value could explain, instead of {@code findings}
     */
    void compare(MirroredTable copy, Consumer<String> findings, Consumer<String> doubts) {
        List<FieldColumn> found = copy.columns();
        List<FieldColumn> wanted = new ArrayList<>();
        firstSeenOrder.values().forEach(known -> wanted.addAll(known.keySet()));
        for (FieldColumn column :
                wanted.stream().distinct().filter(each -> !each.equals(ERASED)).toList()) {
            String subject = "table '" + copy.name() + "', the " + column.type() + " column of the field '"
                    + column.field() + "'";
            Consumer<String> report = mayPrecede(ERASED, column) ? doubts : findings;
            if (found.contains(column)) {
                List<FieldColumn> earlier = found.subList(0, found.indexOf(column));
                String name = copy.nameAfter(
                        earlier.stream()
                                .filter(other -> mayPrecede(other, column))
                                .toList(),
                        column);
                if (!name.equals(copy.nameAfter(earlier, column))) {
                    report.accept("displaced: " + subject + ": " + SqlSession.identifier(name) + " shows other values");
                }
            } else if (found.size() < MirroredTable.FIELD_COLUMNS_MAX) {
                findings.accept("removed: " + subject);
            } else if (!found.stream().allMatch(other -> mayPrecede(other, column))) {
                report.accept("displaced: " + subject + ": other columns have taken all places");
            }
        }
    }
}
