package io.blockdb.client.trust;

import io.blockdb.base.Author;
import io.blockdb.base.LedgerId;
import io.blockdb.base.TableName;
import io.blockdb.client.AsOf;
import io.blockdb.db.DiffQuery;
import io.blockdb.db.KeyRange;
import io.blockdb.proof.Bundle;
import io.blockdb.proof.Checkpoint;
import io.blockdb.proof.GrowthProof;
import io.blockdb.proof.Receipt;
import io.blockdb.proof.StateProof;
import io.blockdb.proof.StateQuestion;
import io.blockdb.proof.VerifierKey;
import io.blockdb.proof.Wanted;
import io.blockdb.proof.evidence.MomentProof;
import io.blockdb.proof.evidence.TailedProof;
import io.blockdb.proof.evidence.WriteProof;
import io.blockdb.service.DiffResult;
import io.blockdb.service.ReadPoint;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * A server or data directory that supplies proofs, and listings that hint at which proofs to fetch. Callers trust
 * nothing that it returns until they have verified it. A null {@code ledger} argument means the only ledger, shard 0,
 * or the key's shard. Failures are reported as unchecked exceptions.
 */
public interface UntrustedEvidenceSource {
    /**
     * An entry in an unverified listing.
     *
     * @param receipt the entry's unverified receipt; null if it must be fetched separately
     */
    record Hint(byte[] key, long sequence, @Nullable Receipt receipt) {
        /** Creates a hint for an entry that is listed without its receipt. */
        public Hint(byte[] key, long sequence) {
            this(key, sequence, null);
        }
    }

    /**
     * One page of an unverified listing.
     *
     * @param cursor the cursor for the next page; null on the last page
     * @param heights the heights of the snapshot that was read; empty if the source reports none
     */
    record Hints(List<Hint> entries, @Nullable String cursor, List<Long> heights) {}

    /** Returns a view of this source whose proofs are signed by every responding member, and at least a majority. */
    UntrustedEvidenceSource cosigned();

    /** Returns the public keys that a ledger reports as its own. */
    List<VerifierKey> keys(@Nullable LedgerId ledger);

    /** Returns the receipt of the shard layout, or null without shards. */
    @Nullable
    Receipt layout();

    /**
     * Returns a ledger's newest checkpoint, which covers at least {@code atLeast} blocks if the ledger has that many.
     */
    Checkpoint checkpoint(@Nullable LedgerId ledger, long atLeast);

    /** Returns the consistency proof between two tree sizes, in blocks, or null if there is none. */
    @Nullable
    GrowthProof growth(@Nullable LedgerId ledger, long from, long to);

    /**
     * Returns the receipt of a key's entry at {@code sequence}, or of its newest entry if that is null. Returns null if
     * there is no such entry.
     */
    @Nullable
    Receipt receipt(@Nullable LedgerId ledger, TableName table, byte[] key, @Nullable Long sequence);

    /** Returns the receipt of the entry at a sequence, or null if there is none. */
    @Nullable
    Receipt receipt(@Nullable LedgerId ledger, long sequence);

    /** Returns the bundle of a transaction, with the requested cosignatures or time stamp on its checkpoints. */
    Bundle bundle(String transaction, Wanted wanted);

    /** Returns one page of the state proof for a query. */
    StateProof state(LedgerId ledger, StateQuestion question);

    /**
     * Returns the state proof for the current value of one key. It may include a tail of recent entries, so that the
     * source need not wait for a new table root.
     *
     * @param aged whether any state with at least {@link StateQuestion#atLeast()} blocks is fresh enough
     * @param known the block range of the tail that the caller last verified
     */
    default TailedProof stateWithTail(LedgerId ledger, StateQuestion question, boolean aged, TailedProof.Known known) {
        return new TailedProof(state(ledger, question), null);
    }

    /** Returns the heights of a point in time with their proof, or null if the source's release has no such proofs. */
    @Nullable
    MomentProof moment(TableName table, AsOf asOf);

    /** Returns whether the source's release can prove writes. */
    boolean provesWrites();

    /** Returns the proof of the caller's batch with the given request id, or null if there is no such batch. */
    @Nullable
    WriteProof batch(String requestId, Author onBehalfOf, @Nullable LedgerId ledger);

    /** Returns the proof of the caller's transaction, or null if the transaction wrote nothing. */
    @Nullable
    WriteProof transaction(String id);

    /**
     * Lists one page of the newest entries in a key range, in key order, including expired ones.
     *
     * @param ledger the only ledger to list, or null for all
     * @param limit the maximum number of entries, or null for the default page size
     */
    Hints scan(
            @Nullable LedgerId ledger,
            TableName table,
            KeyRange range,
            AsOf asOf,
            @Nullable String cursor,
            @Nullable Integer limit);

    /**
     * Lists one page like {@link #scan}, and attaches each entry's receipt if that saves requests. A server of release
     * 0.5.0 attaches none.
     */
    default Hints scanWithReceipts(
            @Nullable LedgerId ledger, TableName table, KeyRange range, AsOf asOf, @Nullable String cursor) {
        return scan(ledger, table, range, asOf, cursor, null);
    }

    /** Lists one page of a key's entries, oldest first. */
    Hints history(TableName table, byte[] key, @Nullable String cursor);

    /** Returns one unverified page of the changes between two points in time. */
    DiffResult diff(@Nullable ReadPoint from, ReadPoint to, DiffQuery query);
}
