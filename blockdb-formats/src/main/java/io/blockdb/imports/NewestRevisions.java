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

/** Looks up the keys of many operations with few requests to the database. */
public final class NewestRevisions {
    private NewestRevisions() {}

    /**
     * Returns a result for each operation. The stored values are not kept, because they may be large.
     *
     * @param result takes an operation and the newest revision of its key, or null if the key is absent
     */
    public static <T> List<T> of(
            StoreSnapshot moment,
            List<OperationLine> operations,
            BiFunction<OperationLine, @Nullable Revision, T> result)
            throws IOException {
        Map<TableName, List<Integer>> tables = new HashMap<>();
        for (int i = 0; i < operations.size(); i++) {
            tables.computeIfAbsent(operations.get(i).table(), table -> new ArrayList<>())
                    .add(i);
        }
        Map<Integer, T> results = new TreeMap<>();
        for (Map.Entry<TableName, List<Integer>> table : tables.entrySet()) {
            List<Integer> numbers = table.getValue();
            numbers.sort((one, other) -> Arrays.compareUnsigned(
                    operations.get(one).key(), operations.get(other).key()));
            List<byte[]> keys =
                    numbers.stream().map(number -> operations.get(number).key()).toList();
            moment.getAll(
                    table.getKey(),
                    keys,
                    (found, i) -> results.put(numbers.get(i), result.apply(operations.get(numbers.get(i)), found)));
        }
        return List.copyOf(results.values());
    }
}
