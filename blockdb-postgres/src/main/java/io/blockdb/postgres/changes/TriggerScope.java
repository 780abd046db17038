package io.blockdb.postgres.changes;

import io.blockdb.postgres.authors.Claim;
import java.sql.SQLException;
import java.util.Collections;
import java.util.HashSet;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/**
 * Determines which changes the author trigger's latest message covers, during one pass over a transaction.
 *
 * <p>A table whose trigger is missing or disabled emits no message, and its statement may run under another user. A
 * change is therefore attributed to the current user only if a trigger of the changed table has named that user, and no
 * other user was named since. Remembering only the last message's table is not enough, because one statement can
 * alternate between several tables.
 *
 * <p>Threading: not thread-safe.
 */
final class TriggerScope {

    /**
     * The maximum number of OIDs remembered, so that forged messages cannot fill the heap. Forgetting a table only
     * makes the user of its changes unknown.
     */
    private static final int TABLES_MAX = 20_000;

    private final TableFamilies families;
    private final Set<Long> tables = new HashSet<>();
    private final Set<Long> roots = new HashSet<>();
    private @Nullable Claim last;

    TriggerScope(TableFamilies families) {
        this.families = families;
    }

    /** Processes the transaction's next message. Application messages are ignored. */
    void add(Claim claim) {
        if (!claim.fromTrigger()) {
            return;
        }
        if ((last != null && !claim.hasUserOf(last)) || tables.size() + roots.size() > TABLES_MAX) {
            tables.clear();
            roots.clear();
        }
        tables.add(claim.table());
        roots.add(claim.root());
        last = claim;
    }

    /**
     * Returns the trigger message that names the user of a table's next change, or null if no trigger on that table,
     * its partitions or its parents has named the current user.
     */
    @Nullable
    Claim claimFor(long oid) throws SQLException {
        boolean named = last != null
                && (tables.contains(oid) || roots.contains(oid) || !Collections.disjoint(families.of(oid), tables));
        return named ? last : null;
    }
}
