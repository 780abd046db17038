/** Runs the continuous backup, and backs up all shards. */
@NullMarked
package io.blockdb.server.backup;

import org.jspecify.annotations.NullMarked;
