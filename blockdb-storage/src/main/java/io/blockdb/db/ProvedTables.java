package io.blockdb.db;

import io.blockdb.base.Internal;
import io.blockdb.base.TableName;
import io.blockdb.db.commit.WritePath;
import io.blockdb.db.stateproofs.TableProvers;
import io.blockdb.db.totals.TotalsRecorder;
import io.blockdb.proof.StateProof;
import io.blockdb.proof.StateQuestion;
import io.blockdb.proof.evidence.TailedProof;
import java.io.IOException;
import java.util.List;

/**
 * Creates state proofs, which unlike receipts show that nothing was omitted. They prove a key's newest revision, a
 * key's absence, a complete history, or all keys in a range. A table supports them once it is marked as proved with
 * {@link #set}.
 * <pre>{@code
 * db.provedTables().set(table, true, "");
 * StateQuestion question = StateQuestion.key(table, key);
 * StateProof proof = db.provedTables().prove(question, 1);
 * ProvedState answer = StateVerifier.verify(proof, question, keyring);
 * }</pre>
 *
 * <p>Threading: thread-safe.
 */
public final class ProvedTables {
    /** The maximum number of keys or revisions in one page of a state proof. */
    public static final int LIMIT_MAX = 1000;

    private final TableProvers provers;
    private final TotalsRecorder totals;
    private final WritePath writePath;

    ProvedTables(TableProvers provers, TotalsRecorder totals, WritePath writePath) {
        this.provers = provers;
        this.totals = totals;
        this.writePath = writePath;
    }

    /**
     * Enables or disables state proofs for a table. Existing entries are processed in the background, and
     * {@link #build} waits for that. Repeating the current setting writes nothing. Afterwards, releases that predate
     * proved tables cannot open the ledger.
     *
     * @throws RefusedException if the table does not exist, or if {@code proved} is false and the table was never
     *     proved
     */
    public Commit set(TableName table, boolean proved, String author) throws IOException {
        return writePath.define(List.of(new Operation.SetProved(table, proved)), author);
    }

    /** Returns whether state proofs are enabled for a table. */
    public boolean isProved(TableName table) throws IOException {
        return provers.isProved(table);
    }

    /**
     * Blocks until the table has a Merkle root that covers every write completed before this call.
     *
     * @param progress receives the number of ledger entries processed, and the total number
     * @throws RefusedException if state proofs are not enabled for the table
     */
    public void build(TableName table, CopyProgress progress) throws IOException {
        provers.build(table, progress);
    }

    /**
     * Records the table's totals in the ledger: how many entries and keys it has had so far. Evidence files use totals
     * to prove the number of entries in a period. Release 0.4.0 cannot open the ledger afterwards.
     *
     * @return false if this database cannot write the totals, for example because it is a snapshot backup
     */
    public boolean recordTotals(TableName table) throws IOException {
        long end = totals.present(table);
        for (; ; ) {
            try {
                return totals.record(table, end, end, true);
            } catch (CheckpointPendingException e) {
                // Retry: each call resumes the count.
            }
        }
    }

    /**
     * Returns a state proof for one page of a query's result. Unless the query specifies a block count, the result
     * covers every write completed before this call. If the table has just changed, the call therefore waits for up to
     * {@link Options#rootPauseMillis}. A query with {@link StateQuestion#atLeast(long)} accepts an older state.
     *
     * @param limit the maximum number of keys in a list, including deleted ones, or of revisions in a history: 1 to
     *     {@link #LIMIT_MAX}. A page also ends after about 1 MiB of keys and values
     * @throws IllegalArgumentException if the limit is out of range, or the ledger has fewer blocks than the query
     *     specifies
     * @throws RefusedException if state proofs are not enabled for the table
     * @throws CheckpointPendingException if much of the ledger must be processed first. That work continues in the
     *     background, so retry later
     * @throws ReadOnlyException if the proof needs a new root, and the directory is a snapshot backup or belongs to a
     *     stopped cluster member
     * @throws CannotSignException if the database cannot sign, for example because it is open read-only
     */
    public StateProof prove(StateQuestion question, int limit) throws IOException {
        return prove(question, limit, () -> {});
    }

    /**
     * Returns a state proof like {@link #prove(StateQuestion, int)}, with a hook for reserving memory.
     *
     * @param beforeReading runs after the wait for a root, and before memory is allocated for the page. It may run
     *     twice
     */
    public StateProof prove(StateQuestion question, int limit, Runnable beforeReading) throws IOException {
        if (limit < 1 || limit > LIMIT_MAX) {
            throw new IllegalArgumentException("the limit of a page is 1 to " + LIMIT_MAX + ", not " + limit);
        }
        return provers.prove(question, limit, beforeReading);
    }

    /**
     * Proves a key's newest revision without waiting for the table's next root. The result consists of a state proof
     * against the latest root, and the entries written since then (the tail). If the tail is too long, this waits like
     * {@link #prove(StateQuestion, int, Runnable)}.
     *
     * @param known the range of blocks of the tail that the caller verified last
     * @hidden
     */
    @Internal
    public TailedProof proveWithTail(StateQuestion question, TailedProof.Known known, Runnable beforeReading)
            throws IOException {
        return provers.proveWithTail(question, known, beforeReading);
    }
}
