package io.blockdb.db.results;

import io.blockdb.db.Commit;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;

/**
 * The result of a request to create a table, which may already have existed. The property names in it are {@code keep},
 * {@code erase_after}, {@code proved} and {@code require}.
 *
 * @param commit the batch that was written, or an earlier entry about the table if nothing was written
 * @param created false if the table had already been created
 * @param applied the names of the properties that this request set
 * @param differences the table's actual value for each property that differs from the request, sorted by name
 */
public record TableCreation(Commit commit, boolean created, List<String> applied, Map<String, String> differences) {
    public TableCreation {
        applied = List.copyOf(applied);
        differences = Collections.unmodifiableMap(new TreeMap<>(differences));
    }
}
