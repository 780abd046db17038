package io.blockdb.server.feed;

import io.blockdb.base.TableName;
import io.blockdb.server.security.Caller;
import io.blockdb.server.security.Guard;
import io.blockdb.server.security.UnauthorizedException;
import java.io.IOException;
import org.jspecify.annotations.Nullable;

/**
 * What a caller may see of the feed. An entry is checked with the rights that this member knows when it sends the entry.
 *
 * @param only the one table that is watched, or null
 */
record CallersRights(Guard guard, @Nullable TableName only, boolean wantsValues) implements Rights {
    @Override
    public Extent of(TableName table) {
        Caller now;
        try {
            now = guard.now();
        } catch (UnauthorizedException e) {
            return Extent.NOTHING;
        } catch (IOException | IllegalStateException reopening) {
            now = guard.caller();
        }
        if (now.mayRead(table)) {
            return wantsValues ? Extent.WITH_VALUE : Extent.WITHOUT_VALUE;
        }
        return now.mayAudit() ? Extent.WITHOUT_VALUE : Extent.NOTHING;
    }

    @Override
    public boolean renew() throws IOException {
        return guard.isAdmitted() && (only == null || of(only) != Extent.NOTHING);
    }
}
