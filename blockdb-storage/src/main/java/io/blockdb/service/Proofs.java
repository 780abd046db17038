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
 * The proofs of one ledger: in this process, or behind a server. Nothing is checked here. {@link ErrorCode} classifies
 * what the methods throw.
 *
 * <p>Threading: any thread. Calls block.
 */
public interface Proofs {
    /** The newest signed checkpoint, or null if there is none. */
    @Nullable
    Checkpoint newestCheckpoint() throws IOException;

    /** A checkpoint that covers every write answered before the call. */
    Checkpoint checkpoint() throws IOException;

    /**
     * The receipt of an entry. If no checkpoint covers the entry, one is signed. Fails with {@link ErrorCode#NOT_FOUND}
     * if there is no such entry, or if it has another key.
     */
    Receipt receipt(EntryKey entry) throws IOException;

    /** One page of a proof of state. */
    StateProof prove(StateQuestion question) throws IOException;

    /** Proves that the first {@code from} blocks are unchanged among the first {@code to}. */
    ConsistencyProof consistency(long from, long to) throws IOException;

    /** The keys that sign, or signed, for this ledger, oldest first. */
    List<LedgerKey> keys() throws IOException;

    /** As {@code BlockDb.stolenKeys}. A server of release 0.4.0 knows none. */
    Map<String, KeyEnd> stolenKeys() throws IOException;
}
