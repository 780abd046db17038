package io.blockdb.db;

import io.blockdb.base.LedgerId;
import io.blockdb.proof.VerifierKey;
import java.util.List;

/**
 * The result of restoring one ledger, including how much of it was verified.
 *
 * @param ledgerId the id of the ledger
 * @param blocks the number of restored blocks
 * @param entries the number of restored entries
 * @param valuesErased the number of values that are missing because the ledger records their erasure
 * @param checkpointSize the number of blocks that the backup's checkpoint covers; 0 if there was no checkpoint
 * @param trusted whether the checkpoint was checked against keys supplied by the caller, rather than the ledger's own
 *     keys
 * @param keys the public keys that the ledger contains
 * @param withKeys whether private keys were restored. Without them, the database signs nothing
 */
public record RestoreReport(
        LedgerId ledgerId,
        long blocks,
        long entries,
        long valuesErased,
        long checkpointSize,
        boolean trusted,
        List<VerifierKey> keys,
        boolean withKeys) {}
