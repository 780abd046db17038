package io.blockdb.postgres.changes;

import io.blockdb.postgres.source.AuthorTrigger;
import io.blockdb.postgres.source.Interval;
import java.sql.SQLException;
import java.time.Duration;
import java.util.HashMap;
import java.util.Map;
import java.util.Set;

/**
 * Caches each table's partitions and parents ({@link AuthorTrigger#familyOf}) for about a second, so that not every
 * transaction needs a catalog query.
 *
 * <p>Threading: not thread-safe.
 */
final class TableFamilies {

    private final AuthorTrigger trigger;
    private final Map<Long, Set<Long>> families = new HashMap<>();
    private final Interval lifetime = new Interval(Duration.ofSeconds(1));

    TableFamilies(AuthorTrigger trigger) {
        this.trigger = trigger;
    }

    /**
     * Clears the cache if it has expired. Must be called only between transactions, because both passes over a
     * transaction must get the same results.
     */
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
