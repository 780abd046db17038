package io.blockdb.service;

import io.blockdb.db.LedgerKey;
import io.blockdb.proof.Checkpoint;
import io.blockdb.proof.CheckpointVerifier.KeyEnd;
import io.blockdb.proof.ConsistencyProof;
import io.blockdb.proof.Receipt;
import io.blockdb.proof.StateProof;
import io.blockdb.proof.StateQuestion;
import java.io.IOException;
import java.util.List;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/**
 * Fetches the checkpoints, proofs and public keys of one local or remote ledger, without verifying them.
 * {@link ErrorCode} classifies the exceptions that the methods throw.
 *
 * <p>Threading: thread-safe. Calls block.
 */
public interface Proofs {
    /** Returns the newest signed checkpoint; null if there is none. */
    @Nullable
    Checkpoint newestCheckpoint() throws IOException;

    /** Returns a checkpoint that covers every write acknowledged before the call. */
    Checkpoint checkpoint() throws IOException;

    /**
     * Returns the receipt (inclusion proof) of an entry, signing a new checkpoint if none covers the entry. Fails with
     * {@link ErrorCode#NOT_FOUND} if the sequence does not exist, or belongs to another key.
     */
    Receipt receipt(EntryKey entry) throws IOException;

    /** Returns one page of a state proof (a completeness or non-inclusion proof). */
    StateProof prove(StateQuestion question) throws IOException;

    /**
     * Returns a consistency proof that the ledger's first {@code from} blocks are a prefix of its first {@code to}
     * blocks.
     */
    ConsistencyProof consistency(long from, long to) throws IOException;

    /** Returns this ledger's public signing keys, both active and retired, oldest first. */
    List<LedgerKey> keys() throws IOException;

    /**
     * Returns the keys that were reported as compromised, as a map from the key's id to the end of its validity. The
     * map is empty for a server of release 0.4.0.
     */
    Map<String, KeyEnd> stolenKeys() throws IOException;
}
