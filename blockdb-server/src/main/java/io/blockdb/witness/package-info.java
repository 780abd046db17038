/**
 * A witness for transparency logs, which implements the C2SP tlog-witness protocol. It cosigns a log's checkpoint only
 * if it extends the last one, so a log cannot get two conflicting histories cosigned.
 *
 * <p>{@code Witness} verifies and cosigns submissions, and {@code WitnessFiles} stores its key and checkpoints.
 * {@code AddCheckpointRequest} and {@code AddCheckpointResponse} are the protocol's messages, which the server also
 * uses when it submits to other witnesses. The package does no networking, and is not public API.
 */
@NullMarked
package io.blockdb.witness;

import org.jspecify.annotations.NullMarked;
