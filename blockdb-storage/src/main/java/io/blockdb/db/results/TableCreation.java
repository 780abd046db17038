package io.blockdb.db.results;

import io.blockdb.db.Commit;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;

/**
 * The answer to creating a table. Its properties are called {@code keep}, {@code erase_after}, {@code proved} and
 * {@code require}.
 *
 * @param commit what was written, or an earlier entry about the table if nothing was
 * @param created false if the table had been created before
 * @param applied the properties that this call has set
 * @param differences the table's own value of each property that is not as asked, sorted by name
 */
public record TableCreation(Commit commit, boolean created, List<String> applied, Map<String, String> differences) {
    /** Copies the collections. */
    public TableCreation {
        applied = List.copyOf(applied);
        differences = Collections.unmodifiableMap(new TreeMap<>(differences));
    }
}
