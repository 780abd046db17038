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
 * Proofs that nothing is missing: a key's newest revision, that a key is absent, a whole history, or all keys of a
 * range. A table gives them once it is switched to proved.
 *
 * <pre>{@code
 * db.provedTables().set(table, true, "");
 * StateQuestion question = StateQuestion.key(table, key);
 * StateProof proof = db.provedTables().prove(question, 1);
 * ProvedState answer = StateVerifier.verify(proof, question, keyring);
 * }</pre>
 *
 * <p>Threading: any thread.
 */
public final class ProvedTables {
    /** The largest limit of a page. */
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
     * Switches a table's proofs on or off. It may have entries; they are read in the background, and {@link #build}
     * waits for that. Repeating a switch writes nothing. Releases without proved tables cannot open the ledger
     * afterwards.
     *
     * @throws RefusedException if the table does not exist, or is switched off and was never proved
     */
    public Commit set(TableName table, boolean proved, String author) throws IOException {
        return writePath.define(List.of(new Operation.SetProved(table, proved)), author);
    }

    /** Whether a table is proved. */
    public boolean isProved(TableName table) throws IOException {
        return provers.isProved(table);
    }

    /**
     * Returns when the table has a root that covers every write completed before this call.
     *
     * @param progress receives the number of the ledger's entries that are read, and how many there are
     * @throws RefusedException if the table is not proved
     */
    public void build(TableName table, CopyProgress progress) throws IOException {
        provers.build(table, progress);
    }

    /**
     * Records how many entries and keys the table has ever had, for evidence of a period. Release 0.4.0 cannot open the
     * ledger afterwards.
     *
     * @return false if this database may not write them, for example because it is a backup copy
     */
    public boolean recordTotals(TableName table) throws IOException {
        long end = totals.present(table);
        for (; ; ) {
            try {
                return totals.record(table, end, end, true);
            } catch (CheckpointPendingException e) {
                // The next call continues the count.
            }
        }
    }

    /**
     * Proves one page of the answer to a question. Unless the question names a number of blocks, the answer covers
     * every write completed before this call. That takes up to {@link Options#rootPauseMillis} if the table has just
     * changed. A question with {@link StateQuestion#atLeast(long)} is content with an older state.
     *
     * @param limit the most keys of a list, deleted ones included, or the most revisions of a history: 1 to
     *     {@link #LIMIT_MAX}. A page also ends after about 1 MiB of keys and values
     * @throws IllegalArgumentException if the limit is out of range, or the ledger has fewer blocks than asked
     * @throws RefusedException if the table is not proved
     * @throws CheckpointPendingException if much of the ledger must be read first. That continues in the background
     * @throws ReadOnlyException if it needs a new root in a backup copy, or in the directory of a stopped member
     * @throws CannotSignException if the database cannot sign, for example because it is open read-only
     */
    public StateProof prove(StateQuestion question, int limit) throws IOException {
        return prove(question, limit, () -> {});
    }

    /**
     * As {@link #prove(StateQuestion, int)}.
     *
     * @param beforeReading runs after the wait for a root, and before the page takes memory. It may run twice
     */
    public StateProof prove(StateQuestion question, int limit, Runnable beforeReading) throws IOException {
        if (limit < 1 || limit > LIMIT_MAX) {
            throw new IllegalArgumentException("the limit of a page is 1 to " + LIMIT_MAX + ", not " + limit);
        }
        return provers.prove(question, limit, beforeReading);
    }

    /**
     * As {@link #prove(StateQuestion, int, Runnable)}, for the newest revision of a key. Instead of waiting for the
     * next root, it answers with the last one and the entries since, unless these are too many.
     *
     * @param known the tail that the caller has checked last
     * @hidden
     */
    @Internal
    public TailedProof proveWithTail(StateQuestion question, TailedProof.Known known, Runnable beforeReading)
            throws IOException {
        return provers.proveWithTail(question, known, beforeReading);
    }
}
