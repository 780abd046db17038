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

/** What a member offers for each ledger that it holds. The member that asks checks the rights. */
@Calls.ReleasedAs("Prover")
public interface MemberProofCalls {
    /** A checkpoint that covers every write that the ledger has acknowledged. */
    Signed checkpoint(boolean cosigned) throws IOException;

    /**
     * The receipt of an entry of a key, or null if there is none.
     *
     * @param sequence the entry's sequence, or -1 for the newest entry
     */
    @Nullable
    Receipt receipt(TableName table, byte[] key, long sequence, boolean cosigned) throws IOException;

    /** The receipt of the entry with a sequence. */
    Receipt receiptAt(long sequence, boolean cosigned) throws IOException;

    /**
     * Proves that the first {@code from} blocks are unchanged among the first {@code to}.
     *
     * @param to -1 for the newest checkpoint
     */
    GrowthProof growth(long from, long to) throws IOException;

    /** One page of a proof of state. */
    StateProof state(StateRequest request) throws IOException;

    /**
     * The proof of a key's newest entry, with a tail if that saves a wait. A member of release 0.4.0 lacks this call.
     */
    TailedProof stateWithTail(StateRequest request, TailedProof.Known known) throws IOException;

    /** What a transaction has written in the ledger; null unless it is committed or done there. */
    Bundle.@Nullable Part part(String transaction, boolean cosigned) throws IOException;

    /** As {@link LedgerEvidence#moment}. */
    MomentProof.Ledger moment(long height, @Nullable Long micros, boolean inCut, ReceiptRights rights, boolean cosigned)
            throws IOException;

    /** As {@link LedgerEvidence#ofRequest}. */
    Optional<WriteProof> ofRequest(String author, byte[] requestId, boolean cosigned) throws IOException;

    /** As {@link LedgerEvidence#ofTransaction}. */
    Optional<WriteProof> ofTransaction(String id, boolean cosigned) throws IOException;

    /**
     * A checkpoint.
     *
     * @param ledger its ledger
     * @param treeSize the number of blocks that it covers
     * @param note its signed text
     * @param keys the verifier keys of the ledger
     */
    record Signed(
            @JsonProperty("ledger_id") LedgerId ledger,
            long treeSize,
            @JsonProperty("checkpoint") String note,
            @JsonProperty("vkeys") List<String> keys) {}
}
