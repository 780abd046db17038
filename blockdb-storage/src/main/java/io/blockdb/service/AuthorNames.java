package io.blockdb.service;

import io.blockdb.db.RecordChange;
import java.io.IOException;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.function.Predicate;

/** Looks up those names of principals that a caller may see. */
final class AuthorNames {
    private AuthorNames() {}

    /** For each author of some changes, the name of its principal. */
    static Map<String, String> of(List<RecordChange> changes, Replica replica, Predicate<String> named)
            throws IOException {
        Set<String> ids = new HashSet<>();
        for (RecordChange change : changes) {
            change.events().forEach(event -> ids.add(event.author()));
            change.values().forEach(value -> ids.add(value.author()));
        }
        Map<String, String> names = new HashMap<>();
        for (String id : ids) {
            String name = named.test(id) ? Entry.Author.of(id, replica).name() : null;
            if (name != null) {
                names.put(id, name);
            }
        }
        return names;
    }
}
