package io.blockdb.cli.definitions;

import io.blockdb.access.Role;
import io.blockdb.cli.backend.Database;
import io.blockdb.cli.backend.NotAllowedException;
import io.blockdb.cli.backend.remote.RemoteDatabase;
import io.blockdb.client.wire.AdminCalls;
import io.blockdb.client.wire.ResponseFields;
import java.io.IOException;
import java.util.List;

/**
 * The current user's permissions. Commands query them in advance, so that they leave no denied requests in the server's
 * security log.
 *
 * @param admin whether the user may do everything
 * @param audits whether the user may read the system tables
 * @param grants whether the user may grant roles. A server without authentication lets nobody do that
 */
public record Permissions(boolean admin, boolean audits, boolean grants) {
    /** Full permissions, as for a user who has opened the data directory. */
    static final Permissions ALL = new Permissions(true, true, true);

    public static Permissions of(Database db) throws IOException {
        if (!(db instanceof RemoteDatabase server)) {
            return ALL;
        }
        return server.execute(AdminCalls.report("/api/v1/auth/whoami").map(caller -> {
            if (!caller.isTrue("auth_enabled")) {
                return new Permissions(true, true, false);
            }
            List<String> roles = caller.objectsIfAny("grants", Permissions::role);
            boolean admin = roles.contains(Role.ADMIN.toString());
            return new Permissions(admin, admin || roles.contains(Role.AUDITOR.toString()), admin);
        }));
    }

    private static String role(ResponseFields grant) throws IOException {
        return grant.text("role");
    }

    /** Returns these permissions, or throws if the user is not an admin. */
    public Permissions requireAdmin() throws NotAllowedException {
        if (!admin) {
            throw new NotAllowedException("--definitions requires the role admin; nothing was written");
        }
        return this;
    }
}
