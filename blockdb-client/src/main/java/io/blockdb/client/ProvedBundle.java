package io.blockdb.client;

import io.blockdb.proof.Bundle;
import io.blockdb.proof.ProvedTransaction;

/**
 * A transaction's bundle of receipts that has passed all checks: it is for the requested transaction, each key is in
 * the shard that it belongs to, and each checkpoint is signed by the verifier keys and extends the remembered one.
 *
 * @param bundle the bundle itself. Save its {@link Bundle#toJson}, and anybody can check it later
 * @param transaction the transaction that the bundle proves
 */
public record ProvedBundle(Bundle bundle, ProvedTransaction transaction) {}
