package io.blockdb.postgres.changes;

import io.blockdb.postgres.source.AuthorTrigger;
import io.blockdb.postgres.source.Interval;
import java.sql.SQLException;
import java.time.Duration;
import java.util.HashMap;
import java.util.Map;
import java.util.Set;

/**
 * Keeps the answers of {@link AuthorTrigger#familyOf} for a moment, so that not every transaction needs a query.
 *
 * <p>Threading: one thread at a time.
 */
final class TableFamilies {

    private final AuthorTrigger trigger;
    private final Map<Long, Set<Long>> families = new HashMap<>();
    private final Interval lifetime = new Interval(Duration.ofSeconds(1));

    TableFamilies(AuthorTrigger trigger) {
        this.trigger = trigger;
    }

    /** Call it only between transactions, because both passes over one must get the same answers. */
    void forgetOld() {
        if (lifetime.isDue()) {
            families.clear();
        }
    }

    Set<Long> of(long oid) throws SQLException {
        Set<Long> family = families.get(oid);
        if (family == null) {
            family = trigger.familyOf(oid);
            families.put(oid, family);
        }
        return family;
    }
}
