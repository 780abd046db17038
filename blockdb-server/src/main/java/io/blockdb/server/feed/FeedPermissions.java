package io.blockdb.server.feed;

import io.blockdb.base.TableName;
import io.blockdb.db.KeyRange;
import io.blockdb.server.security.AccessGuard;
import io.blockdb.server.security.ForbiddenException;
import java.io.IOException;

/**
 * Determines how much of each table's entries a change stream watcher may see. It is consulted for every entry, so it
 * should be fast.
 *
 * <p>Threading: thread-safe.
 */
@FunctionalInterface
public interface FeedPermissions {
    /** How much of an entry a watcher may see. */
    enum EntryVisibility {
        /** The watcher sees nothing, not even that the entry exists. */
        NOTHING,
        /** The watcher sees the entry's key, kind, time and author, but not its value. */
        WITHOUT_VALUE,
        /** The watcher sees the whole entry, including its value. */
        WITH_VALUE
    }

    /**
     * Authorises a new watch, records it in the read audit log, and returns its permissions.
     *
     * @param values whether the caller has requested values
     * @throws ForbiddenException if the filter names a table of which the caller may see nothing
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

    /** Returns how much the watcher may see of a table's entries. */
    EntryVisibility of(TableName table);

    /** Returns false if {@link #of} never allows values, so that other members need not send them. */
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
