package io.blockdb.imports;

import io.blockdb.base.TableName;
import io.blockdb.db.Revision;
import io.blockdb.rows.OperationLine;
import io.blockdb.service.Moment;
import java.io.IOException;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Collections;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/** Looks up the keys of many operations with few requests to the database. */
public final class NewestRevisions {
    private NewestRevisions() {}

    /** Returns the newest revision of each operation's key, or null if the key is absent. */
    public static List<@Nullable Revision> of(Moment moment, List<OperationLine> operations) throws IOException {
        Map<TableName, List<Integer>> tables = new HashMap<>();
        for (int i = 0; i < operations.size(); i++) {
            tables.computeIfAbsent(operations.get(i).table(), table -> new ArrayList<>())
                    .add(i);
        }
        List<@Nullable Revision> newest = new ArrayList<>(Collections.nCopies(operations.size(), null));
        for (Map.Entry<TableName, List<Integer>> table : tables.entrySet()) {
            List<Integer> numbers = table.getValue();
            numbers.sort((one, other) -> Arrays.compareUnsigned(
                    operations.get(one).key(), operations.get(other).key()));
            List<byte[]> keys =
                    numbers.stream().map(number -> operations.get(number).key()).toList();
            List<@Nullable Revision> found = moment.getAll(table.getKey(), keys);
            for (int i = 0; i < found.size(); i++) {
                newest.set(numbers.get(i), found.get(i));
            }
        }
        return newest;
    }
}
