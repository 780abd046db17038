package io.blockdb.client;

import io.blockdb.base.Author;
import io.blockdb.base.TableName;
import io.blockdb.client.trust.DiffRead;
import io.blockdb.client.trust.ReceiptRead;
import io.blockdb.client.trust.TrustedDatabase;
import io.blockdb.client.trust.WriteCheck;
import io.blockdb.db.DiffQuery;
import io.blockdb.db.RecordChange;
import io.blockdb.proof.StateQuestion;
import java.time.InstantSource;
import java.util.Objects;
import java.util.Optional;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/**
 * Writes and reads whose results come from evidence alone. They work in every table. A read shows real revisions;
 * {@link ProvedReads} also show that nothing is missing. Each result has a {@link Verdict}.
 *
 * <p>A write compares the evidence with what was sent, and needs only the right to write. If the server refuses it, the
 * {@link RefusedException} is the server's word. If anything fails after the server has confirmed it, the call throws
 * an {@link OutcomeUnknownException}, whose cause says why. Then repeat it only with that exception's idempotency key.
 *
 * <p>A read throws an {@link UnprovedException}, a {@link StaleCheckpointException} or a
 * {@link LedgerConflictException} if the evidence does not answer it. A moment that the server lacks gives a
 * {@link RefusedException} ({@link RefusedException#isMissingMoment}).
 *
 * <p>Threading: any thread.
 */
public final class VerifiedCalls {
    private final ClientCallExecutor runner;
    private final ClientWrites writes;
    private final TrustedDatabase trusted;
    private final ReadWarnings warnings;
    private final InstantSource clock;

    VerifiedCalls(
            ClientCallExecutor runner,
            ClientWrites writes,
            TrustedDatabase trusted,
            ReadWarnings warnings,
            InstantSource clock) {
        this.runner = runner;
        this.writes = writes;
        this.trusted = trusted;
        this.warnings = warnings;
        this.clock = clock;
    }

    /** Puts a key, and returns when it is proved to be in the ledger. */
    public ProvedCommit put(Key key, byte[] value) {
        return write(new Batch().put(key, value), false);
    }

    /** Like {@link #put(Key, byte[])}; the value is the text in UTF-8. */
    public ProvedCommit put(Key key, String value) {
        return put(key, StrictText.utf8(value));
    }

    /** Like {@link #put(Key, byte[])}, for the end user of {@link Author#onBehalfOf}. */
    public ProvedCommit put(Key key, byte[] value, Author onBehalfOf) {
        return write(new Batch().put(key, value).by(onBehalfOf), false);
    }

    /** Like {@link #put(Key, String)}, for the end user of {@link Author#onBehalfOf}. */
    public ProvedCommit put(Key key, String value, Author onBehalfOf) {
        return put(key, StrictText.utf8(value), onBehalfOf);
    }

    /** Deletes a key of a versioned table, and returns when that is proved to be in the ledger. */
    public ProvedCommit delete(Key key) {
        return write(new Batch().delete(key), false);
    }

    /** Like {@link #delete(Key)}, for the end user of {@link Author#onBehalfOf}. */
    public ProvedCommit delete(Key key, Author onBehalfOf) {
        return write(new Batch().delete(key).by(onBehalfOf), false);
    }

    /** Writes all of a batch or nothing, and returns when it is proved to be in the ledger as a whole. */
    public ProvedCommit write(Batch batch) {
        return write(batch, true);
    }

    private ProvedCommit write(Batch batch, boolean asBatch) {
        var operations = batch.writes();
        WriteCheck check = new WriteCheck(trusted, batch.onBehalfOf());
        operations.forEach(check::sent);
        String id = Objects.requireNonNullElseGet(batch.idempotencyKey(), WriteCheck::newRequestId);
        Commit hint = runner.await(writes.unchecked(operations, batch.onBehalfOf(), asBatch, id, check::withEvidence));
        return check.batch(id, hint.ledgerId(), hint.existing());
    }

    /**
     * Begins a transaction whose {@link Transaction#commit} returns only when its writes are proved. {@link
     * Transaction#proved} then has their places. Its reads are not proved.
     */
    public Transaction begin() {
        return begin(Author.NONE);
    }

    /** Like {@link #begin()}, for the end user of {@link Author#onBehalfOf}. */
    public Transaction begin(Author onBehalfOf) {
        return new Transaction(runner, onBehalfOf, new WriteCheck(trusted, onBehalfOf));
    }

    /**
     * Like {@link BlockDbClient#transact}, in a transaction of {@link #begin}.
     *
     * @return empty if the work has sent no write
     */
    public Optional<ProvedCommit> transact(Consumer<Transaction> work) {
        return transact(Author.NONE, work);
    }

    /** Like {@link #transact(Consumer)}, for the end user of {@link Author#onBehalfOf}. */
    public Optional<ProvedCommit> transact(Author onBehalfOf, Consumer<Transaction> work) {
        return Transaction.repeat(runner, () -> begin(onBehalfOf), transaction -> {
                    work.accept(transaction);
                    return transaction;
                })
                .proved();
    }

    /**
     * A real revision of a key, which the server says is the newest. An erased value gives a row that says so.
     *
     * @throws UnprovedException also if the value is withheld
     */
    public Answer get(Key key) {
        return get(key, AsOf.NOW);
    }

    /** Like {@link #get(Key)}, from no block after a moment. */
    public Answer get(Key key, AsOf asOf) {
        return read(StateQuestion.key(key.tableName(), key.bytes()), asOf);
    }

    /** Real revisions of a key, the oldest first, including deletions and expired revisions. */
    public Answer history(Key key) {
        return history(key, AsOf.NOW);
    }

    /** Like {@link #history(Key)}, up to a moment. */
    public Answer history(Key key, AsOf asOf) {
        return read(StateQuestion.history(key.tableName(), key.bytes()), asOf);
    }

    /** Real rows whose keys begin with a text, in the order of the keys. Each costs one request. */
    public Answer scan(String table, String prefix) {
        return scan(table, prefix, AsOf.NOW);
    }

    /** Like {@link #scan(String, String)}, from no block after a moment. */
    public Answer scan(String table, String prefix, AsOf asOf) {
        return read(StateQuestion.prefix(TableName.of(table), StrictText.utf8(prefix)), asOf);
    }

    /**
     * The answer to any question, such as a range.
     *
     * @throws IllegalArgumentException if the question names blocks or a page, or the heights do not fit the shards
     */
    public Answer read(StateQuestion question, AsOf asOf) {
        return warnings.of(new ReceiptRead(trusted, question, asOf, clock.instant()), question, asOf)
                .begin();
    }

    /**
     * Real changes between two moments, in the order of their keys. Each revision costs one request.
     *
     * @param from null for before the first entry
     * @param query its author must be as the ledger has it, because no name is proved
     * @param changes takes each record once it is checked
     */
    public Verdict diff(@Nullable AsOf from, AsOf to, DiffQuery query, Consumer<RecordChange> changes) {
        Verdict verdict = new DiffRead(trusted, from, to, query, clock.instant()).verified(changes);
        warnings.reportBreaks(query.table(), from, to.point());
        return verdict;
    }
}
