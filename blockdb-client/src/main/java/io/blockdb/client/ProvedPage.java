package io.blockdb.client;

import io.blockdb.proof.ProvedState;
import io.blockdb.proof.StateProof;

/**
 * One checked page of a state proof.
 *
 * @param proof the proof itself. {@link StateProof#toJson} returns it as one line of a file for
 *     {@code blockdb-cli check-state}
 * @param state the revisions and checkpoint that the page proves
 */
public record ProvedPage(StateProof proof, ProvedState state) {}
