package io.blockdb.proof;

import java.time.Instant;

/**
 * A witness's verified signature on a checkpoint. With it, the witness states that it has seen the checkpoint and will
 * sign no conflicting history of that ledger.
 *
 * @param witness the key name of the witness
 * @param time when the witness saw the checkpoint, by its own clock
 */
public record Cosignature(String witness, Instant time) {}
