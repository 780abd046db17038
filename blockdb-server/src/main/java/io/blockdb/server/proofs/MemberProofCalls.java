package io.blockdb.server.proofs;

import com.fasterxml.jackson.annotation.JsonProperty;
import io.blockdb.base.LedgerId;
import io.blockdb.base.TableName;
import io.blockdb.proof.Bundle;
import io.blockdb.proof.GrowthProof;
import io.blockdb.proof.Receipt;
import io.blockdb.proof.StateProof;
import io.blockdb.proof.evidence.MomentProof;
import io.blockdb.proof.evidence.TailedProof;
import io.blockdb.proof.evidence.WriteProof;
import io.blockdb.raft.calls.Calls;
import io.blockdb.service.LedgerEvidence;
import io.blockdb.service.ReceiptRights;
import java.io.IOException;
import java.util.List;
import java.util.Optional;
import org.jspecify.annotations.Nullable;

/**
 * The remote interface through which a member provides proofs for each shard that it stores. The calling member checks
 * the permissions. The parameter {@code cosigned} requests signatures from a majority of the members, instead of only
 * one.
 */
@Calls.ReleasedAs("Prover")
public interface MemberProofCalls {
    /** Returns a checkpoint that covers every write that the ledger has acknowledged. */
    Signed checkpoint(boolean cosigned) throws IOException;

    /**
     * Returns the receipt of one of a key's entries; null if there is no such entry.
     *
     * @param sequence the entry's sequence, or -1 for the key's newest entry
     */
    @Nullable
    Receipt receipt(TableName table, byte[] key, long sequence, boolean cosigned) throws IOException;

    /** Returns the receipt of the entry at a sequence. */
    Receipt receiptAt(long sequence, boolean cosigned) throws IOException;

    /**
     * Returns a consistency proof that the ledger's first {@code from} blocks are a prefix of its first {@code to}
     * blocks.
     *
     * @param to a block count, or -1 for that of the newest checkpoint
     */
    GrowthProof growth(long from, long to) throws IOException;

    /** Returns one page of a state proof. */
    StateProof state(StateRequest request) throws IOException;

    /**
     * Returns the proof of a key's newest entry. To avoid waiting for a new table root, it may include the <i>tail</i>
     * of entries written since the latest root. A member of release 0.4.0 lacks this call.
     */
    TailedProof stateWithTail(StateRequest request, TailedProof.Known known) throws IOException;

    /**
     * Returns this ledger's part of a transaction's bundle; null unless the ledger records the transaction as committed
     * or, in a participant shard, as done.
     */
    Bundle.@Nullable Part part(String transaction, boolean cosigned) throws IOException;

    /** Returns this ledger's part of the proof of a point in time. See {@link LedgerEvidence#moment}. */
    MomentProof.Ledger moment(long height, @Nullable Long micros, boolean inCut, ReceiptRights rights, boolean cosigned)
            throws IOException;

    /**
     * Returns the proof of the batch that an author wrote with a request id; empty if there is no such batch, or the id
     * has expired.
     */
    Optional<WriteProof> ofRequest(String author, byte[] requestId, boolean cosigned) throws IOException;

    /**
     * Returns the proof of what a transaction wrote in this ledger; empty unless the ledger records it as committed or,
     * in a participant shard, as done.
     */
    Optional<WriteProof> ofTransaction(String id, boolean cosigned) throws IOException;

    /**
     * A ledger's signed checkpoint, with the public keys for verifying it.
     *
     * @param ledger the ledger's id
     * @param treeSize the number of blocks that the checkpoint covers
     * @param note the checkpoint as a signed note
     * @param keys the ledger's verifier keys, excluding compromised ones
     */
    record Signed(
            @JsonProperty("ledger_id") LedgerId ledger,
            long treeSize,
            @JsonProperty("checkpoint") String note,
            @JsonProperty("vkeys") List<String> keys) {}
}
