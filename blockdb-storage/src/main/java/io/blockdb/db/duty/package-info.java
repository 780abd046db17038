/**
 * The one mechanism for background work, in the engine and in the server. A {@link io.blockdb.db.duty.Duty} repeats a
 * step, retries it and knows its state. {@link io.blockdb.db.duty.Duties} is the list that all reports read.
 *
 * <p>Not API: it may change without notice. Programs use {@code io.blockdb.db}.
 */
@NullMarked
package io.blockdb.db.duty;

import org.jspecify.annotations.NullMarked;
