package io.blockdb.server.feed;

import io.blockdb.base.TableName;
import io.blockdb.server.security.AccessGuard;
import io.blockdb.server.security.Caller;
import io.blockdb.server.security.UnauthorizedException;
import java.io.IOException;
import java.util.Set;

/**
 * The change stream permissions of a caller. Each entry is checked against this member's current permissions at the
 * time it is sent.
 *
 * @param named the tables that the watcher requested by name; empty if it watches all tables
 */
record CallerFeedPermissions(AccessGuard guard, Set<TableName> named, boolean wantsValues) implements FeedPermissions {
    @Override
    public EntryVisibility of(TableName table) {
        Caller now;
        try {
            now = guard.now();
        } catch (UnauthorizedException e) {
            return EntryVisibility.NOTHING;
        } catch (IOException | IllegalStateException reopening) {
            now = guard.caller();
        }
        if (now.mayRead(table)) {
            return wantsValues ? EntryVisibility.WITH_VALUE : EntryVisibility.WITHOUT_VALUE;
        }
        return now.mayAudit() ? EntryVisibility.WITHOUT_VALUE : EntryVisibility.NOTHING;
    }

    @Override
    public boolean renew() throws IOException {
        return guard.isAdmitted() && named.stream().allMatch(table -> of(table) != EntryVisibility.NOTHING);
    }
}
