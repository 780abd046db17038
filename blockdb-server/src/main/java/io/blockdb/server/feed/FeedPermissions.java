package io.blockdb.server.feed;

import io.blockdb.base.TableName;
import io.blockdb.db.KeyRange;
import io.blockdb.server.security.AccessGuard;
import io.blockdb.server.security.ForbiddenException;
import java.io.IOException;

/**
 * What a watcher may see of the entries in a table. This is checked for every entry, so it should be fast.
 *
 * <p>Threading: any thread.
 */
@FunctionalInterface
public interface FeedPermissions {
    /** How much of an entry a watcher may see. */
    enum EntryVisibility {
        /** Nothing, not even that it exists. */
        NOTHING,
        /** Its key, kind, time and author, but not its value. */
        WITHOUT_VALUE,
        /** Everything. */
        WITH_VALUE
    }

    /**
     * The rights of a caller who begins to watch.
     *
     * @param values whether it wants values
     * @throws ForbiddenException if it may see nothing of a table that it names
     */
    static FeedPermissions of(AccessGuard guard, WatchFilter selection, boolean values) {
        TableName only = selection.table();
        if (!guard.caller().mayAudit()) {
            selection.named().forEach(guard.caller()::requireRead);
        }
        byte[] key = selection.key();
        byte[] prefix = selection.prefix();
        if (!selection.listed().isEmpty()) {
            selection.listed().forEach(table -> guard.logRead("watch", table, KeyRange.all()));
        } else if (only != null && key != null) {
            guard.logRead("watch", only, key);
        } else {
            guard.logRead("watch", only, prefix == null ? KeyRange.all() : KeyRange.prefix(prefix));
        }
        return new CallerFeedPermissions(guard, selection.named(), values);
    }

    /** How much the watcher may see of the entries in a table. */
    EntryVisibility of(TableName table);

    /** False if {@link #of} never allows values. Then other members need not send them. */
    default boolean wantsValues() {
        return true;
    }

    /**
     * Checks the watcher's credentials again. Called every few seconds.
     *
     * @return whether the watcher may continue
     * @throws IOException if this cannot be checked now
     */
    default boolean renew() throws IOException {
        return true;
    }
}
