/**
 * The single mechanism for background tasks, in both the engine and the server. Identifiers and health reports call
 * such a task a duty.
 *
 * <p>A {@link io.blockdb.db.duty.Duty} repeats a step on a {@code SerialWorker}, retries it with exponential backoff,
 * and tracks its state. Each step returns a {@code StepResult}, which schedules the next one.
 * {@link io.blockdb.db.duty.Duties} is the registry that health checks and metrics read.
 *
 * <p>When tasks fall behind, {@code WriteThrottle} applies backpressure to writers. {@code Lag} derives that pressure
 * for tasks that process the ledger.
 *
 * <p>Not API: it may change without notice. Programs use {@code io.blockdb.db}.
 */
@NullMarked
package io.blockdb.db.duty;

import org.jspecify.annotations.NullMarked;
