package io.blockdb.db;

import io.blockdb.base.Internal;
import io.blockdb.base.TableName;
import io.blockdb.db.commit.WritePath;
import io.blockdb.db.erasure.PredecessorReader;
import io.blockdb.db.erasure.RetentionReader;
import io.blockdb.db.erasure.RetentionSweeper;
import io.blockdb.db.format.Break;
import io.blockdb.db.state.ReadView;
import java.io.IOException;
import java.time.Duration;
import java.util.List;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Manages a database's retention rules and legal holds. Both are stored in the ledger, and apply to every caller: an
 * erasure that violates one is rejected with {@link RefusedException.Reason#RETAINED}. The first use raises the
 * ledger's feature version, so releases that predate retention can no longer open it.
 *
 * <p>Each change records an author, which may be an empty string, and returns once it is durable. If this database is
 * the successor of another one, a logged warning reminds you to place or release a hold there too.
 *
 * <p>Threading: thread-safe.
 */
public final class Retention {
    private static final Logger LOG = LoggerFactory.getLogger(Retention.class);

    private final Supplier<ReadView> views;
    private final WritePath writePath;
    private final RetentionSweeper sweeper;

    Retention(Supplier<ReadView> views, WritePath writePath, RetentionSweeper sweeper) {
        this.views = views;
        this.writePath = writePath;
        this.sweeper = sweeper;
    }

    /** Returns a table's retention rule, or {@link RetentionRule#NONE} if it has none. */
    public RetentionRule rule(TableName table) throws IOException {
        return RetentionReader.rule(views.get(), table);
    }

    /**
     * Sets a table's minimum retention period: values younger than {@code period}, including existing ones, cannot be
     * erased. The period can later be extended, but never shortened.
     *
     * @throws IllegalArgumentException if the period is negative, is not a whole number of seconds, or exceeds 1,000
     *     years
     * @throws RefusedException if the table does not exist, or the period is shorter than the current one or longer
     *     than that of {@link #eraseAfter}
     */
    public Commit keep(TableName table, Duration period, String author) throws IOException {
        return writePath.define(List.of(Operation.SetRetention.of(table, period, null)), author);
    }

    /**
     * Sets the age at which a table's values are erased in the background. This also applies to existing values, and to
     * the newest value of each key.
     *
     * @param period a whole number of seconds, at most 1,000 years; zero disables age-based erasure
     * @throws RefusedException if the table is not erasable, or the period is shorter than that of {@link #keep}
     */
    public Commit eraseAfter(TableName table, Duration period, String author) throws IOException {
        return writePath.define(List.of(Operation.SetRetention.of(table, null, period)), author);
    }

    /**
     * Counts the values that {@link #eraseAfter} with this period would erase immediately, and changes nothing. This
     * scans the ledger for up to 15 seconds.
     */
    public DueCount countDue(TableName table, Duration period) throws IOException {
        return sweeper.countDue(views.get(), table, Duration.ofSeconds(RetentionRule.seconds(period)));
    }

    /**
     * Runs age-based erasure now, for all tables with an {@link #eraseAfter} period. It returns once the values are
     * overwritten on disk, and their space is reclaimed. Unlike the background task, it trusts a clock that has just
     * jumped ahead.
     *
     * @return the number of values that were erased
     * @throws RefusedException if a table has such a period, and age-based erasure is {@linkplain #waitsFor paused}
     *     until {@link #resume}
     */
    public long eraseDue() throws IOException {
        return sweeper.eraseDue();
    }

    /**
     * Returns why age-based erasure is paused until {@link #resume}: one sentence for each restore, recovery or repair
     * that may have lost a legal hold or a longer retention period. The list is empty if there is no such pause.
     */
    public List<String> waitsFor() throws IOException {
        return writePath.breaks().unresumed().stream().map(Break::sentence).toList();
    }

    /**
     * Resumes age-based erasure after a restore, recovery or repair, and records that in the ledger. First reapply any
     * legal holds and retention periods that were lost.
     *
     * @return the {@linkplain #waitsFor reasons for the pause}. If the list is empty, nothing was written
     */
    public List<String> resume(String author) throws IOException {
        long now = views.get().timeMicros();
        List<Break> losses = writePath.breaks().unresumed();
        for (Break loss : losses) {
            writePath.record(loss.resumed(now, author));
        }
        return losses.stream().map(Break::sentence).toList();
    }

    /**
     * Pauses background erasure whenever the supplier returns a non-null reason. Health checks call the supplier too,
     * so it must be fast.
     *
     * @hidden
     */
    @Internal
    public void pauseWhile(Supplier<@Nullable String> reason) {
        sweeper.pauseWhile(reason);
    }

    /**
     * Places a legal hold, which prevents the erasure of values under a key prefix until it is released. Placing the
     * same hold again writes nothing.
     *
     * @param name 1 to 64 ASCII letters, digits, hyphens and underscores
     * @param prefix the prefix of the keys to protect, at most 1,024 bytes; empty for all keys
     * @param reason why the hold is placed: not blank, and at most 4,096 bytes of UTF-8. It stays in the ledger
     *     permanently
     * @throws IllegalArgumentException if the name, the prefix or the reason is invalid
     * @throws RefusedException if the table does not exist, or a different active hold has the name
     */
    public Commit placeHold(String name, TableName table, byte[] prefix, String reason, String author)
            throws IOException {
        return defineAndRemind(new Operation.PlaceHold(name, table, prefix.clone(), reason), author, "hold");
    }

    /**
     * Releases a legal hold. Values that reached their erase-after age during the hold are erased soon afterwards.
     *
     * @param reason why the hold is released; may be empty
     * @throws RefusedException if no active hold has this name
     */
    public Commit releaseHold(String name, String reason, String author) throws IOException {
        return defineAndRemind(new Operation.ReleaseHold(name, reason), author, "release");
    }

    private Commit defineAndRemind(Operation change, String author, String what) throws IOException {
        Commit commit = writePath.define(List.of(change), author);
        PredecessorReader.reminder(views.get(), what).ifPresent(LOG::warn);
        return commit;
    }

    /** Returns the active legal holds, sorted by name. */
    public List<Hold> holds() throws IOException {
        return RetentionReader.holds(views.get());
    }
}
