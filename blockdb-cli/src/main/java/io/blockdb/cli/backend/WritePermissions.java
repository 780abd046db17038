package io.blockdb.cli.backend;

import io.blockdb.access.Grant;
import io.blockdb.access.Role;
import io.blockdb.base.TableName;
import java.util.List;

/**
 * The user's roles, as far as they permit writes. The command line uses them only to predict a rejection; the server
 * enforces them.
 */
public record WritePermissions(List<Grant> grants) {
    /** Unrestricted permissions, as for a data directory or a server without authentication. */
    public static final WritePermissions ALL = new WritePermissions(List.of(Grant.of(Role.ADMIN)));

    public boolean isAdmin() {
        return grants.contains(Grant.of(Role.ADMIN));
    }

    public boolean mayWrite(TableName table) {
        return isAdmin() || grants.contains(Grant.of(Role.WRITER)) || grants.contains(Grant.of(Role.WRITER, table));
    }
}
