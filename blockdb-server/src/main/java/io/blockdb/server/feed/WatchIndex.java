package io.blockdb.server.feed;

import io.blockdb.base.TableName;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/**
 * An index of the live (caught-up) watchers by table, key and prefix, for finding the recipients of a new entry.
 *
 * <p>Threading: not thread-safe.
 */
final class WatchIndex {
    private final Map<TableName, TableWatchers> tables = new HashMap<>();
    private final Set<Watcher> ofAllTables = new LinkedHashSet<>();

    void add(Watcher watcher) {
        if (watcher.selection().named().isEmpty()) {
            ofAllTables.add(watcher);
        }
        for (TableName table : watcher.selection().named()) {
            tables.computeIfAbsent(table, first -> new TableWatchers()).add(watcher);
        }
    }

    void remove(Watcher watcher) {
        ofAllTables.remove(watcher);
        for (TableName table : watcher.selection().named()) {
            TableWatchers watchers = tables.get(table);
            if (watchers != null) {
                watchers.remove(watcher);
                if (watchers.isEmpty()) {
                    tables.remove(table);
                }
            }
        }
    }

    boolean isEmpty() {
        return tables.isEmpty() && ofAllTables.isEmpty();
    }

    /** Returns the watchers whose filters name a table; null if there are none. */
    @Nullable
    TableWatchers of(TableName table) {
        return tables.get(table);
    }

    /** Returns the watchers that watch all user tables. */
    Set<Watcher> ofAllTables() {
        return ofAllTables;
    }

    /** Passes to {@code found} each watcher whose filter matches an entry. */
    void match(FeedEntry entry, Consumer<Watcher> found) {
        TableWatchers watchers = tables.get(entry.table());
        if (watchers != null) {
            watchers.match(entry.key(), 0, entry.key().length, found);
        }
        if (!entry.table().isSystem()) {
            ofAllTables.forEach(found);
        }
    }

    /** Returns a new list of all watchers, without duplicates. */
    List<Watcher> all() {
        List<Watcher> all = new ArrayList<>(ofAllTables);
        tables.values().forEach(watchers -> watchers.collect(all));
        return all.stream().distinct().toList();
    }
}
