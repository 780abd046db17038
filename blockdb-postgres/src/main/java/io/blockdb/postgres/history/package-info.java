/**
 * Reads what a follower has recorded in the terms of its source: by the time of a commit, and by transaction. It needs
 * no connection to PostgreSQL, and works in a directory as on a server.
 */
@NullMarked
package io.blockdb.postgres.history;

import org.jspecify.annotations.NullMarked;
