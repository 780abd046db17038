/**
 * The connections and limits of HTTP. The handlers are in {@code routes}.
 *
 * <p>{@code HttpRouter} does what comes before and after a handler. {@code FastPathHandler} calls it for put, get and
 * batch, and Javalin for the rest. A request about one key or one ledger is answered by a member that holds that ledger
 * ({@code HttpForwarder}). Members of every release understand that.
 */
@NullMarked
package io.blockdb.server.http;

import org.jspecify.annotations.NullMarked;
