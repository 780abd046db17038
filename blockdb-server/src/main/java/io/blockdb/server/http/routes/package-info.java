/** The handlers of the routes. Each reads its request, calls a guarded service, and writes the answer. */
@NullMarked
package io.blockdb.server.http.routes;

import org.jspecify.annotations.NullMarked;
