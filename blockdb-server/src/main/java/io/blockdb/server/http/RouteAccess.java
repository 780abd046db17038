package io.blockdb.server.http;

import io.javalin.security.RouteRole;

/**
 * The permissions that a route requires of its caller. Permissions on individual tables are checked later, when the
 * route accesses them.
 */
public enum RouteAccess implements RouteRole {
    /** No permission is needed, and credentials are not checked. */
    OPEN,
    /** The caller must be authenticated if the settings require that for reads. */
    READ,
    /** The caller must be authenticated. Permissions to read and write each table are checked when it is accessed. */
    WRITE,
    /**
     * The caller needs audit permission, which covers block headers and Merkle leaves of all tables, but no client
     * values.
     */
    AUDIT,
    /** The caller must be an administrator. */
    ADMIN
}
