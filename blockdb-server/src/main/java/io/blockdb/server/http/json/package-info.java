/** The JSON forms of requests and answers. */
@NullMarked
package io.blockdb.server.http.json;

import org.jspecify.annotations.NullMarked;
