package io.blockdb.proof;

import java.time.Instant;

/**
 * A valid signature of a witness. The witness has seen the checkpoint, and signs no other history of that ledger.
 *
 * @param witness the name in the witness's key
 * @param time when it has seen the checkpoint, by its own clock
 */
public record Cosignature(String witness, Instant time) {}
