package io.blockdb.service;

import io.blockdb.access.Principal;
import io.blockdb.db.RecordChange;
import java.io.IOException;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.function.Predicate;

/** Translates between the ids and the names of those principals whose names a caller may see. */
final class AuthorNames {
    private AuthorNames() {}

    /** The authors that were asked for, and after them the same with ids in place of names. */
    static List<String> withIds(List<String> asked, Replica replica, Predicate<String> named) throws IOException {
        List<String> authors = new ArrayList<>(asked);
        List<Principal> principals =
                authors.isEmpty() ? List.of() : replica.principals().list();
        for (Principal principal : principals) {
            for (String wanted : asked) {
                // The name of a principal also stands for its id before an end user, as in web-shop/ann.
                if ((wanted + "/").startsWith(principal.name() + "/") && named.test(principal.id())) {
                    authors.add(
                            principal.id() + wanted.substring(principal.name().length()));
                }
            }
        }
        return authors;
    }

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
