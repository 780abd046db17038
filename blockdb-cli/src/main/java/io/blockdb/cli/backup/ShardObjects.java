package io.blockdb.cli.backup;

import io.blockdb.cli.output.Column;
import java.util.ArrayList;
import java.util.Iterator;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.function.IntFunction;

/**
 * Builds the JSON field {@code shards}: one object for each shard, with its number and its row's values by column name.
 */
final class ShardObjects {
    private ShardObjects() {}

    static List<Map<String, Object>> of(int shards, List<Column> columns, IntFunction<List<Object>> row) {
        List<Map<String, Object>> objects = new ArrayList<>();
        for (int shard = 0; shard < shards; shard++) {
            Map<String, Object> object = new LinkedHashMap<>(Map.of("shard", (long) shard));
            Iterator<Object> cells = row.apply(shard).iterator();
            columns.forEach(column -> object.put(column.name(), cells.next()));
            objects.add(object);
        }
        return objects;
    }
}
