package io.blockdb.service;

import io.blockdb.db.RecordChange;
import java.io.IOException;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.function.Predicate;

/** Resolves the authors of entries to the names of their principals, as far as the caller may see those names. */
final class AuthorNames {
    private AuthorNames() {}

    /**
     * Returns a map from each author string in the changes to the name of its principal. Omits authors that have no
     * principal or that fail {@code nameVisible}.
     */
    static Map<String, String> of(List<RecordChange> changes, Replica replica, Predicate<String> nameVisible)
            throws IOException {
        Set<String> ids = new HashSet<>();
        for (RecordChange change : changes) {
            change.events().forEach(event -> ids.add(event.author()));
            change.values().forEach(value -> ids.add(value.author()));
        }
        Map<String, String> names = new HashMap<>();
        for (String id : ids) {
            String name = nameVisible.test(id) ? Entry.Author.of(id, replica).name() : null;
            if (name != null) {
                names.put(id, name);
            }
        }
        return names;
    }
}
