package io.blockdb.imports;

import io.blockdb.base.TableName;
import io.blockdb.db.Revision;
import io.blockdb.imports.rows.OperationLine;
import io.blockdb.service.StoreSnapshot;
import java.io.IOException;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.function.BiFunction;
import org.jspecify.annotations.Nullable;

/** Looks up the current revisions for the keys of many operations, with one multi-get per table. */
public final class NewestRevisions {
    private NewestRevisions() {}

    /**
     * Looks up each operation's key in a snapshot, and returns the results of a function, in the order of the
     * operations. Only those results are retained, because the stored values may be large.
     *
     * @param mapper receives an operation, and the newest revision of its key or null if the key is absent
     */
    public static <T> List<T> of(
            StoreSnapshot snapshot,
            List<OperationLine> operations,
            BiFunction<OperationLine, @Nullable Revision, T> mapper)
            throws IOException {
        Map<TableName, List<Integer>> tables = new HashMap<>();
        for (int i = 0; i < operations.size(); i++) {
            tables.computeIfAbsent(operations.get(i).table(), table -> new ArrayList<>())
                    .add(i);
        }
        Map<Integer, T> results = new TreeMap<>();
        for (Map.Entry<TableName, List<Integer>> table : tables.entrySet()) {
            List<Integer> indexes = table.getValue();
            indexes.sort((one, other) -> Arrays.compareUnsigned(
                    operations.get(one).key(), operations.get(other).key()));
            List<byte[]> keys =
                    indexes.stream().map(number -> operations.get(number).key()).toList();
            snapshot.getAll(
                    table.getKey(),
                    keys,
                    (found, i) -> results.put(indexes.get(i), mapper.apply(operations.get(indexes.get(i)), found)));
        }
        return List.copyOf(results.values());
    }
}
