package io.blockdb.client;

import io.blockdb.proof.Bundle;
import io.blockdb.proof.ProvedTransaction;

/**
 * A bundle that passed all checks: it is for the requested transaction, each key is in its own shard, and each
 * checkpoint is signed with the verifier keys and continues the remembered one.
 *
 * @param bundle the bundle; keep it ({@link Bundle#toJson}), and anybody can check it later
 * @param transaction what it proves
 */
public record ProvedBundle(Bundle bundle, ProvedTransaction transaction) {}
