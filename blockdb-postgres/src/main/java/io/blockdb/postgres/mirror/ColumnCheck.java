package io.blockdb.postgres.mirror;

import io.blockdb.postgres.sql.SqlSession;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.function.Consumer;

/**
 * Compares the columns that a copy lists for a table with the values of the ledgers. Of two columns that want the same
 * name, the earlier one gets it. So a false order shows other values under that name. Shards arrive in any order, so
 * the order of each ledger is a true one.
 */
final class ColumnCheck {
    /** Stands for the columns of an erased value, which may have been any. No field has this name in PostgreSQL. */
    private static final FieldColumn ERASED = new FieldColumn("\0", FieldColumn.SqlType.TEXT);

    /** For each ledger, the place of each column in the order of their first values. */
    private final Map<String, Map<FieldColumn, Integer>> places = new HashMap<>();

    /** Takes the fields of the next entry of a ledger. */
    void add(String ledger, List<FieldColumn> fields, boolean erased) {
        Map<FieldColumn, Integer> known = places.computeIfAbsent(ledger, first -> new LinkedHashMap<>());
        for (FieldColumn column : erased ? List.of(ERASED) : fields) {
            if (known.size() < MirroredTable.FIELD_COLUMNS_MAX) {
                known.putIfAbsent(column, known.size());
            }
        }
    }

    private boolean mayPrecede(FieldColumn earlier, FieldColumn later) {
        return places.values().stream()
                .anyMatch(known ->
                        known.getOrDefault(earlier, Integer.MAX_VALUE) < known.getOrDefault(later, Integer.MAX_VALUE));
    }

    /**
     * Reports the columns that lack their name or their place.
     *
     * @param doubts takes those that an erased value can explain
     */
    void compare(MirroredTable copy, Consumer<String> findings, Consumer<String> doubts) {
        List<FieldColumn> found = copy.columns();
        List<FieldColumn> wanted = new ArrayList<>();
        places.values().forEach(known -> wanted.addAll(known.keySet()));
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
