package io.blockdb.client;

import io.blockdb.base.TableName;
import io.blockdb.client.trust.DiffRead;
import io.blockdb.client.trust.StatePager;
import io.blockdb.client.trust.StateRead;
import io.blockdb.client.trust.TrustedDatabase;
import io.blockdb.db.DiffQuery;
import io.blockdb.db.RecordChange;
import io.blockdb.proof.ProvedRevision;
import io.blockdb.proof.StateQuestion;
import java.time.Duration;
import java.time.InstantSource;
import java.util.Optional;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/**
 * Reads of proved tables. Each proves that nothing is missing, and is at least as new as this client's last write and
 * its remembered checkpoint. None falls back to a plain read or a receipt: a table that is not proved gives a
 * {@link RefusedException}, and an answer that is not proved an {@link UnprovedException}.
 *
 * <p>A revision's value is null if it was erased or is withheld; its state says which. Expiry is judged by this
 * machine's clock. Lists are fetched page by page, and are complete only when their iterator has ended without an
 * exception.
 *
 * <p>Threading: any thread; an iterator belongs to one.
 */
public final class ProvedReads {
    private final TrustedDatabase trusted;
    private final ReadWarnings warnings;
    private final InstantSource clock;

    ProvedReads(TrustedDatabase trusted, ReadWarnings warnings, InstantSource clock) {
        this.trusted = trusted;
        this.warnings = warnings;
        this.clock = clock;
    }

    /** The newest revision of a key. Empty proves that the key is absent: never written, deleted or expired. */
    public Optional<ProvedRevision> get(Key key) {
        return one(StateQuestion.key(key.tableName(), key.bytes()));
    }

    /**
     * Like {@link #get(Key)}, but it may miss the writes of the last {@code age}, also those of this client. So it
     * seldom needs a new signature while the table is written to.
     *
     * @throws IllegalArgumentException if the age is negative
     */
    public Optional<ProvedRevision> get(Key key, Duration age) {
        if (age.isNegative()) {
            throw new IllegalArgumentException("the age must not be negative, but is " + age);
        }
        return trusted.agedReads().get(key.tableName(), key.bytes(), age, clock.instant());
    }

    /** Like {@link #get(Key)}, for the state after the block of the given height. */
    public Optional<ProvedRevision> getAt(Key key, long height) {
        return one(StateQuestion.key(key.tableName(), key.bytes()).at(height + 1));
    }

    private Optional<ProvedRevision> one(StateQuestion question) {
        Optional<ProvedRevision> found = Optional.empty();
        for (ProvedRevision revision : read(question)) {
            found = Optional.of(revision);
        }
        return found;
    }

    /** Every revision of a key, the oldest first, including deletions and expired revisions. */
    public Iterable<ProvedRevision> history(Key key) {
        return read(StateQuestion.history(key.tableName(), key.bytes()));
    }

    /** All keys of a table that begin with a text. With shards they come shard after shard, each in order. */
    public Iterable<ProvedRevision> scan(String table, String prefix) {
        return read(StateQuestion.prefix(TableName.of(table), StrictText.utf8(prefix)));
    }

    /** The answer to any question, such as a range or a past state. Only a history has absent keys. */
    public Iterable<ProvedRevision> read(StateQuestion question) {
        return () -> warnings.of(new StateRead(trusted, question, AsOf.NOW, clock.instant(), null), question, AsOf.NOW)
                .iterator();
    }

    /**
     * The answer to any question at any moment, with its verdict.
     *
     * @throws UnprovedException also if the question is about one value, and that is withheld
     * @throws RefusedException also if the server lacks the moment ({@link RefusedException#isMissingMoment})
     * @throws IllegalArgumentException if the heights do not fit the shards
     */
    public Answer answer(StateQuestion question, AsOf asOf) {
        return warnings.of(new StateRead(trusted, question, asOf, clock.instant(), null), question, asOf)
                .begin();
    }

    /**
     * Like {@link #answer(StateQuestion, AsOf)}, and keeps the evidence.
     *
     * @param file takes the lines of a file for {@code check-state}. The file is whole when the answer has ended
     */
    public Answer answer(StateQuestion question, AsOf asOf, Consumer<String> file) {
        return warnings.of(new StateRead(trusted, question, asOf, clock.instant(), file), question, asOf)
                .begin();
    }

    /** The pages of an answer with their evidence. With shards, they may have only a part of a transaction. */
    public Iterable<ProvedPage> pages(StateQuestion question) {
        return () -> new StatePager(trusted, question);
    }

    /**
     * All changes between two moments. It reads the proved list of all keys in the range, with shards one after the
     * other.
     *
     * @param from null for before the first entry
     * @param query its author must be as the ledger has it, because no name is proved
     * @param changes takes each record once it is checked
     */
    public Verdict diff(@Nullable AsOf from, AsOf to, DiffQuery query, Consumer<RecordChange> changes) {
        Verdict verdict = new DiffRead(trusted, from, to, query, clock.instant()).proved(changes);
        warnings.reportBreaks(query.table(), from, to.point());
        return verdict;
    }
}
