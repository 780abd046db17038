package io.blockdb.postgres.changes;

import io.blockdb.postgres.authors.Claim;
import java.sql.SQLException;
import java.util.Collections;
import java.util.HashSet;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/**
 * Says which changes the trigger's last user has made, in one pass over a transaction.
 *
 * <p>A table whose trigger is missing or disabled sends no message, and its statement may run under another user. So a
 * user gets only the changes of the tables whose triggers have named that user, with no other user since. The last
 * message alone is not enough, because one statement can change several tables in turns.
 *
 * <p>Threading: one thread at a time.
 */
final class TriggerScope {

    /** False messages must not fill the heap. A table that is forgotten only makes a user unknown. */
    private static final int TABLES_MAX = 20_000;

    private final TableFamilies families;
    private final Set<Long> tables = new HashSet<>();
    private final Set<Long> roots = new HashSet<>();
    private @Nullable Claim last;

    TriggerScope(TableFamilies families) {
        this.families = families;
    }

    /** Takes the next message. Those of the application change nothing. */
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

    /** The message with the user of the next change of a table; null if the trigger has not named that user. */
    @Nullable
    Claim claimFor(long oid) throws SQLException {
        boolean named = last != null
                && (tables.contains(oid) || roots.contains(oid) || !Collections.disjoint(families.of(oid), tables));
        return named ? last : null;
    }
}
