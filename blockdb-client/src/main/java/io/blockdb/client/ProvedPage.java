package io.blockdb.client;

import io.blockdb.proof.ProvedState;
import io.blockdb.proof.StateProof;

/**
 * One page of a proof of state that was checked.
 *
 * @param proof the evidence; {@link StateProof#toJson} gives one line of a file for {@code check-state}
 * @param state what it proves
 */
public record ProvedPage(StateProof proof, ProvedState state) {}
