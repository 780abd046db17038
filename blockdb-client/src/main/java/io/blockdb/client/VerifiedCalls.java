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
 * Reads and writes whose results are derived only from receipts that the client has checked, obtained from
 * {@link BlockDbClient#verified}. They work in every table. A verified read proves that the returned revisions are in
 * the ledger, but unlike {@link ProvedReads}, not that they are the newest or complete. Each result has a
 * {@link Verdict}.
 *
 * <p>A write compares the proofs with what was sent, and needs only write permission. A {@link RefusedException} for a
 * write is the server's unproved assertion. If anything fails after the server has acknowledged the write, the call
 * throws an {@link OutcomeUnknownException} whose cause describes the failure. Resend such a write only with that
 * exception's idempotency key. Repeating a put in a table that was never explicitly created cannot be proved, and is
 * {@linkplain RefusedException#isDuplicateKey rejected as a duplicate key}.
 *
 * <p>A read throws an {@link UnprovedException}, a {@link StaleCheckpointException} or a
 * {@link LedgerConflictException} if its proofs fail a check. A point in time that the server lacks causes a
 * {@link RefusedException} ({@link RefusedException#isMissingMoment}).
 *
 * <p>Thread-safe.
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

    /** Writes a value under a key, and waits until the entry is proved to be in the ledger. */
    public ProvedCommit put(Key key, byte[] value) {
        return write(new Batch().put(key, value), false);
    }

    /** Writes a string, encoded as UTF-8, under a key. Otherwise like {@link #put(Key, byte[])}. */
    public ProvedCommit put(Key key, String value) {
        return put(key, StrictText.utf8(value));
    }

    /**
     * Writes a value like {@link #put(Key, byte[])}, and records an end user in the entry.
     *
     * @param onBehalfOf the end user, from {@link Author#onBehalfOf}
     */
    public ProvedCommit put(Key key, byte[] value, Author onBehalfOf) {
        return write(new Batch().put(key, value).by(onBehalfOf), false);
    }

    /**
     * Writes a string like {@link #put(Key, String)}, and records an end user in the entry.
     *
     * @param onBehalfOf the end user, from {@link Author#onBehalfOf}
     */
    public ProvedCommit put(Key key, String value, Author onBehalfOf) {
        return put(key, StrictText.utf8(value), onBehalfOf);
    }

    /** Deletes a key of a versioned table, and waits until the delete is proved to be in the ledger. */
    public ProvedCommit delete(Key key) {
        return write(new Batch().delete(key), false);
    }

    /**
     * Deletes a key like {@link #delete(Key)}, and records an end user in the entry.
     *
     * @param onBehalfOf the end user, from {@link Author#onBehalfOf}
     */
    public ProvedCommit delete(Key key, Author onBehalfOf) {
        return write(new Batch().delete(key).by(onBehalfOf), false);
    }

    /** Commits a batch atomically, and waits until the whole batch is proved to be in the ledger. */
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
     * Begins a transaction whose {@link Transaction#commit} returns only once its writes are proved to be in the
     * ledger. {@link Transaction#proved} then returns their positions. The transaction's reads are not proved.
     */
    public Transaction begin() {
        return begin(Author.NONE);
    }

    /**
     * Begins a verified transaction like {@link #begin()}, and records an end user in the entries that it writes.
     *
     * @param onBehalfOf the end user, from {@link Author#onBehalfOf}
     */
    public Transaction begin(Author onBehalfOf) {
        return new Transaction(runner, onBehalfOf, new WriteCheck(trusted, onBehalfOf));
    }

    /**
     * Runs a function in a verified transaction (see {@link #begin()}), and commits it. Retries after a conflict or a
     * lost connection, as {@link BlockDbClient#transact} does.
     *
     * @return the proved positions of the writes; empty if the function sent no write
     */
    public Optional<ProvedCommit> transact(Consumer<Transaction> work) {
        return transact(Author.NONE, work);
    }

    /**
     * Runs a function in a verified transaction like {@link #transact(Consumer)}, and records an end user in the
     * entries that it writes.
     *
     * @param onBehalfOf the end user, from {@link Author#onBehalfOf}
     */
    public Optional<ProvedCommit> transact(Author onBehalfOf, Consumer<Transaction> work) {
        return Transaction.repeat(runner, () -> begin(onBehalfOf), transaction -> {
                    work.accept(transaction);
                    return transaction;
                })
                .proved();
    }

    /**
     * Reads a key, and checks the receipt of the returned revision. Only the server asserts that the revision is the
     * newest, or that the key is absent. If the value was erased, the row's state says so.
     *
     * @throws UnprovedException if the receipt is invalid, or the server withholds the value
     */
    public Answer get(Key key) {
        return get(key, AsOf.NOW);
    }

    /**
     * Reads a key like {@link #get(Key)}, as of a point in time. The revision is checked not to come from a later
     * block.
     */
    public Answer get(Key key, AsOf asOf) {
        return read(StateQuestion.key(key.tableName(), key.bytes()), asOf);
    }

    /**
     * Lists a key's revisions, oldest first, including deletions and expired revisions, and checks the receipt of each.
     * The list is not proved to be complete.
     */
    public Answer history(Key key) {
        return history(key, AsOf.NOW);
    }

    /** Lists a key's revisions like {@link #history(Key)}, up to a point in time. */
    public Answer history(Key key, AsOf asOf) {
        return read(StateQuestion.history(key.tableName(), key.bytes()), asOf);
    }

    /**
     * Lists the records whose keys begin with a prefix, in key order, and checks the receipt of each. The list is not
     * proved to be complete. Receipts are fetched a page at a time, but an erasable value needs a request of its own,
     * as does each row from a server of release 0.5.0 or older.
     */
    public Answer scan(String table, String prefix) {
        return scan(table, prefix, AsOf.NOW);
    }

    /**
     * Lists records like {@link #scan(String, String)}, as of a point in time. Each revision is checked not to come
     * from a later block.
     */
    public Answer scan(String table, String prefix, AsOf asOf) {
        return read(StateQuestion.prefix(TableName.of(table), StrictText.utf8(prefix)), asOf);
    }

    /**
     * Runs any state query, such as a key range, and checks the receipt of each row.
     *
     * @throws IllegalArgumentException if the query has its own block count or a cursor, or if the number of heights
     *     does not match the shards
     */
    public Answer read(StateQuestion question, AsOf asOf) {
        return warnings.of(new ReceiptRead(trusted, question, asOf, clock.instant()), question, asOf)
                .begin();
    }

    /**
     * Lists the changes between two points in time, in key order, and returns the verdict. Each change is checked
     * against receipts, at one request per revision, but the list is not proved to be complete.
     *
     * @param from the start of the period; null for before the first entry
     * @param to the end of the period
     * @param query the table and filters. Give an author as the ledger records it, because the names of principals are
     *     not proved
     * @param changes receives each changed record once it has been checked
     */
    public Verdict diff(@Nullable AsOf from, AsOf to, DiffQuery query, Consumer<RecordChange> changes) {
        Verdict verdict = new DiffRead(trusted, from, to, query, clock.instant()).verified(changes);
        warnings.reportBreaks(query.table(), from, to.point());
        return verdict;
    }
}
