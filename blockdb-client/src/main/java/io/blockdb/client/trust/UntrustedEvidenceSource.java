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
 * Supplies evidence, and hints at which evidence to fetch: a server or a directory. Nothing that it returns is
 * believed. A null ledger is the only one, shard 0, or the shard of the key. Failures are unchecked exceptions.
 */
public interface UntrustedEvidenceSource {
    /**
     * An entry that the source lists.
     *
     * @param receipt null if it must be fetched by itself
     */
    record Hint(byte[] key, long sequence, @Nullable Receipt receipt) {
        /** An entry that is listed without its receipt. */
        public Hint(byte[] key, long sequence) {
            this(key, sequence, null);
        }
    }

    /**
     * A part of a listing.
     *
     * @param cursor asks for the next part; null if this is the last one
     * @param heights the moment that was read; empty if the source names none
     */
    record Hints(List<Hint> entries, @Nullable String cursor, List<Long> heights) {}

    /** The same source, with the signatures of all members that hold a ledger. */
    UntrustedEvidenceSource cosigned();

    /** The keys that a ledger lists. */
    List<VerifierKey> keys(@Nullable LedgerId ledger);

    /** The receipt of the layout; null without shards. */
    @Nullable
    Receipt layout();

    /** The newest checkpoint. It covers at least this number of blocks, if the ledger has them. */
    Checkpoint checkpoint(@Nullable LedgerId ledger, long atLeast);

    /** The proof from one size to another; null if there is none. */
    @Nullable
    GrowthProof growth(@Nullable LedgerId ledger, long from, long to);

    /** The receipt of an entry of a key, or with null of its newest one; null if there is no such entry. */
    @Nullable
    Receipt receipt(@Nullable LedgerId ledger, TableName table, byte[] key, @Nullable Long sequence);

    /** The receipt of the entry with a sequence; null if there is none. */
    @Nullable
    Receipt receipt(@Nullable LedgerId ledger, long sequence);

    /** The bundle of a transaction. */
    Bundle bundle(String transaction, Wanted wanted);

    /** One page of a proof of state. */
    StateProof state(LedgerId ledger, StateQuestion question);

    /**
     * Like {@link #state}, for the present of one key. It need not wait for a root.
     *
     * @param aged whether any state will do that has {@link StateQuestion#atLeast()} blocks
     * @param known the tail that the caller has checked last
     */
    default TailedProof stateWithTail(LedgerId ledger, StateQuestion question, boolean aged, TailedProof.Known known) {
        return new TailedProof(state(ledger, question), null);
    }

    /** The heights of a moment, with their evidence; null if the source is of a release that has none. */
    @Nullable
    MomentProof moment(TableName table, AsOf asOf);

    /** Whether the source can prove writes. */
    boolean provesWrites();

    /** The evidence of the caller's batch with a request id; null if there is no such batch. */
    @Nullable
    WriteProof batch(String requestId, Author onBehalfOf, @Nullable LedgerId ledger);

    /** The evidence of the caller's transaction; null if it has written nothing. */
    @Nullable
    WriteProof transaction(String id);

    /**
     * The newest entries of a range in the order of their keys, also the expired ones.
     *
     * @param ledger the only ledger to list, or null for all
     * @param limit the most entries to return, or null for the usual number
     */
    Hints scan(
            @Nullable LedgerId ledger,
            TableName table,
            KeyRange range,
            AsOf asOf,
            @Nullable String cursor,
            @Nullable Integer limit);

    /**
     * Like {@link #scan}. A source for which that saves requests adds the receipts; a server of release 0.5.0 does not.
     */
    default Hints scanWithReceipts(
            @Nullable LedgerId ledger, TableName table, KeyRange range, AsOf asOf, @Nullable String cursor) {
        return scan(ledger, table, range, asOf, cursor, null);
    }

    /** All entries of a key, the oldest first. */
    Hints history(TableName table, byte[] key, @Nullable String cursor);

    /** A page of the changes between two moments. */
    DiffResult diff(@Nullable ReadPoint from, ReadPoint to, DiffQuery query);
}
