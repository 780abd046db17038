package io.blockdb.service;

import io.blockdb.base.TableName;
import io.blockdb.db.BlockDb;
import io.blockdb.db.LedgerKey;
import io.blockdb.db.ProvedTables;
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
 * Provides the proofs of a ledger in this process. It checks no permissions.
 *
 * @param signsFirst whether a request for a receipt waits for a covering checkpoint, however long signing takes. If
 *     false, the request fails with a {@link io.blockdb.db.CheckpointPendingException} while many blocks still await
 *     read-back verification
 */
public record LocalProofs(BlockDb db, boolean signsFirst) implements Proofs {
    @Override
    public @Nullable Checkpoint newestCheckpoint() throws IOException {
        return db.newestCheckpoint();
    }

    @Override
    public Checkpoint checkpoint() throws IOException {
        return db.checkpoint();
    }

    @Override
    public StateProof prove(StateQuestion question) throws IOException {
        return db.provedTables().prove(question, ProvedTables.LIMIT_MAX);
    }

    @Override
    public ConsistencyProof consistency(long from, long to) throws IOException {
        return db.consistency(from, to);
    }

    @Override
    public List<LedgerKey> keys() throws IOException {
        return db.keys();
    }

    @Override
    public Map<String, KeyEnd> stolenKeys() throws IOException {
        return db.stolenKeys();
    }

    @Override
    public Receipt receipt(EntryKey entry) throws IOException {
        Receipt receipt = receiptAtSequence(entry);
        if (!entry.isAnsweredBy(receipt)) {
            throw new StoreException(ErrorCode.NOT_FOUND, entry + " belongs to another key");
        }
        return receipt;
    }

    /**
     * Returns the receipt of the entry at a sequence. Unlike {@link #receipt}, this does not check that the entry has
     * the expected table and key.
     */
    public Receipt receiptAtSequence(EntryKey entry) throws IOException {
        try {
            if (signsFirst && !isCovered(entry)) {
                db.checkpoint();
            }
            TableName table = entry.table();
            byte[] key = entry.key();
            return table == null || key == null
                    ? db.receipt(entry.sequence())
                    : db.engine().receipt(table, key, entry.sequence(), null);
        } catch (IllegalArgumentException e) {
            throw new StoreException(ErrorCode.NOT_FOUND, String.valueOf(e.getMessage()));
        }
    }

    /**
     * Returns whether the newest signed checkpoint covers an entry, so that the entry's receipt needs no new
     * checkpoint.
     */
    public boolean isCovered(EntryKey entry) throws IOException {
        Checkpoint signed = db.newestCheckpoint();
        return signed != null
                && signed.treeSize() > db.blockOf(entry.sequence()).height();
    }
}
