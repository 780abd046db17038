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
 * Reads that come with a state proof, obtained from {@link BlockDbClient#proved}. Each read proves that its result is
 * complete. A read of the present is at least as new as this client's last write and its remembered checkpoint, unless
 * it explicitly allows stale data. No read falls back to a weaker guarantee: a table without state proofs causes a
 * {@link RefusedException}, and a response that is not proved an {@link UnprovedException}.
 *
 * <p>A revision's value is null if it was erased or the server withholds it; the revision's state says which. Expiry is
 * evaluated with this machine's clock. Lists are fetched page by page, and are proved complete only once their iterator
 * has ended without an exception.
 *
 * <p>Thread-safe, but each iterator must be used by one thread at a time.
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

    /**
     * Returns the proved newest revision of a key. An empty result proves that the key is absent: never written,
     * deleted or expired.
     */
    public Optional<ProvedRevision> get(Key key) {
        return one(StateQuestion.key(key.tableName(), key.bytes()));
    }

    /**
     * Reads a key like {@link #get(Key)}, but with bounded staleness: the result may miss writes made within the last
     * {@code age}, including this client's own. In return, the read rarely needs a new signature while the table is
     * being written to.
     *
     * @throws IllegalArgumentException if the age is negative
     */
    public Optional<ProvedRevision> get(Key key, Duration age) {
        if (age.isNegative()) {
            throw new IllegalArgumentException("the age must not be negative, but is " + age);
        }
        return trusted.agedReads().get(key.tableName(), key.bytes(), age, clock.instant());
    }

    /** Reads a key like {@link #get(Key)}, as of the end of the block with the given height. */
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

    /** Returns the proved complete history of a key, oldest first, including deletions and expired revisions. */
    public Iterable<ProvedRevision> history(Key key) {
        return read(StateQuestion.history(key.tableName(), key.bytes()));
    }

    /**
     * Returns the newest revisions of all present keys of a table that begin with a prefix, in key order. With shards,
     * the keys are listed shard by shard, and are in order only within each shard.
     */
    public Iterable<ProvedRevision> scan(String table, String prefix) {
        return read(StateQuestion.prefix(TableName.of(table), StrictText.utf8(prefix)));
    }

    /**
     * Returns the proved result of any state query, such as a key range or a past state. Deletions and expired
     * revisions are included only if the query is for a history.
     */
    public Iterable<ProvedRevision> read(StateQuestion question) {
        return () -> warnings.of(new StateRead(trusted, question, AsOf.NOW, clock.instant(), null), question, AsOf.NOW)
                .iterator();
    }

    /**
     * Runs a state query at the given point in time, and returns its proved rows with a verdict.
     *
     * @throws UnprovedException if a proof is invalid, or if the query is for one key and the server withholds its
     *     value
     * @throws RefusedException if the server rejects the query, for example because it lacks that point in time
     *     ({@link RefusedException#isMissingMoment})
     * @throws IllegalArgumentException if the number of heights does not match the shards
     */
    public Answer answer(StateQuestion question, AsOf asOf) {
        return warnings.of(new StateRead(trusted, question, asOf, clock.instant(), null), question, asOf)
                .begin();
    }

    /**
     * Runs a state query like {@link #answer(StateQuestion, AsOf)}, and also hands over the proofs so that you can save
     * them.
     *
     * @param file receives the lines of a proof file for {@code blockdb-cli check-state}. The file is complete once all
     *     rows have been read
     */
    public Answer answer(StateQuestion question, AsOf asOf, Consumer<String> file) {
        return warnings.of(new StateRead(trusted, question, asOf, clock.instant(), file), question, asOf)
                .begin();
    }

    /**
     * Returns the checked pages of a state query, each with its proof. With shards, the pages may contain only part of
     * a cross-shard transaction.
     */
    public Iterable<ProvedPage> pages(StateQuestion question) {
        return () -> new StatePager(trusted, question);
    }

    /**
     * Lists all changes between two points in time, with proof that none is missing, and returns the verdict. This
     * reads the proved list of all keys in the query's range, one shard after another.
     *
     * @param from the start of the period; null for before the first entry
     * @param to the end of the period
     * @param query the table and filters. Give an author as the ledger records it, because the names of principals are
     *     not proved
     * @param changes receives each changed record once it has been checked
     */
    public Verdict diff(@Nullable AsOf from, AsOf to, DiffQuery query, Consumer<RecordChange> changes) {
        Verdict verdict = new DiffRead(trusted, from, to, query, clock.instant()).proved(changes);
        warnings.reportBreaks(query.table(), from, to.point());
        return verdict;
    }
}
