package io.blockdb.server.http;

import io.javalin.security.RouteRole;

/** The rights that a route requires of its caller. Rights to a single table are checked by the route itself. */
public enum RouteAccess implements RouteRole {
    /** None: anybody may call it. */
    OPEN,
    /** Authentication, if reads require it. */
    READ,
    /** Authentication. The route checks which tables the caller may write to and read from. */
    WRITE,
    /** The right to audit: headers and leaf data of all tables, but no client values. */
    AUDIT,
    /** The right to administrate. */
    ADMIN
}
