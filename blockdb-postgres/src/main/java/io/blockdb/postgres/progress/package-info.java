/** What a running follower tells its operator: the status line, warnings and metrics. */
@NullMarked
package io.blockdb.postgres.progress;

import org.jspecify.annotations.NullMarked;
