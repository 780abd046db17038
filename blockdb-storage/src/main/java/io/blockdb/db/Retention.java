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
 * The retention rules and legal holds of a database. Both are entries of the ledger, and bind everybody: an erasure
 * that breaks one is refused with {@link RefusedException.Reason#RETAINED}. The first use raises the level of the
 * ledger, so older releases no longer open it.
 *
 * <p>Each change records an author, which may be an empty string, and returns once it is durable. If the database
 * continues another one, a warning in the log says that a hold or its release must be repeated there.
 *
 * <p>Threading: any thread.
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

    /** The rule of a table; {@link RetentionRule#NONE} if it has none. */
    public RetentionRule rule(TableName table) throws IOException {
        return RetentionReader.rule(views.get(), table);
    }

    /**
     * Refuses the erasure of a table's values until they have an age, also of those that exist already. This cannot be
     * undone.
     *
     * @throws RefusedException if the table does not exist, or the period is shorter than before or longer than that of
     *     {@link #eraseAfter}
     */
    public Commit keep(TableName table, Duration period, String author) throws IOException {
        return writePath.define(List.of(Operation.SetRetention.of(table, period, null)), author);
    }

    /**
     * Has a table's values erased in the background once they have an age, also those that exist already, and also the
     * newest value of a key.
     *
     * @param period zero switches this off
     * @throws RefusedException if the table is not erasable, or the period is shorter than that of {@link #keep}
     */
    public Commit eraseAfter(TableName table, Duration period, String author) throws IOException {
        return writePath.define(List.of(Operation.SetRetention.of(table, null, period)), author);
    }

    /** Counts the values that {@link #eraseAfter} would erase at once. It reads the ledger for up to 15 seconds. */
    public DueCount countDue(TableName table, Duration period) throws IOException {
        return sweeper.countDue(views.get(), table, Duration.ofSeconds(RetentionRule.seconds(period)));
    }

    /**
     * Erases now what {@link #eraseAfter} would erase in the background, and returns when the bytes are overwritten and
     * their space is free. It trusts the clock, even if that has just leapt ahead.
     *
     * @return the number of values that were erased
     * @throws RefusedException if a table has such a rule, and the erasure {@linkplain #waitsFor waits} for
     *     {@link #resume}
     */
    public long eraseDue() throws IOException {
        return sweeper.eraseDue();
    }

    /**
     * Why the erasure by age waits for {@link #resume}: a sentence for each restore, recovery or repair that may have
     * lost a hold or a longer period. Empty if it does not wait.
     */
    public List<String> waitsFor() throws IOException {
        return writePath.breaks().unresumed().stream().map(Break::sentence).toList();
    }

    /**
     * Lets the erasure by age go on, and records that in the ledger. First repeat the holds and periods that were lost.
     *
     * @return what it has {@linkplain #waitsFor waited for}. If that is empty, nothing was written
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
     * Pauses the background erasure whenever there is a reason. Health asks for it too, so the answer must be quick.
     *
     * @hidden
     */
    @Internal
    public void pauseWhile(Supplier<@Nullable String> reason) {
        sweeper.pauseWhile(reason);
    }

    /**
     * Places a hold. Placing the same hold again writes nothing.
     *
     * @param name 1 to 64 letters, digits, - and _
     * @param prefix of the keys that it covers, at most 1,024 bytes; empty for all keys
     * @param reason at most 4,096 bytes of UTF-8. It stays in the ledger for good
     * @throws RefusedException if the table does not exist, or another hold has the name
     */
    public Commit placeHold(String name, TableName table, byte[] prefix, String reason, String author)
            throws IOException {
        return defineAndRemind(new Operation.PlaceHold(name, table, prefix.clone(), reason), author, "hold");
    }

    /**
     * Releases a hold. Values that became due meanwhile are erased soon.
     *
     * @param reason may be empty
     * @throws RefusedException if no hold of this name stands
     */
    public Commit releaseHold(String name, String reason, String author) throws IOException {
        return defineAndRemind(new Operation.ReleaseHold(name, reason), author, "release");
    }

    private Commit defineAndRemind(Operation change, String author, String what) throws IOException {
        Commit commit = writePath.define(List.of(change), author);
        PredecessorReader.reminder(views.get(), what).ifPresent(LOG::warn);
        return commit;
    }

    /** The holds that stand, sorted by name. */
    public List<Hold> holds() throws IOException {
        return RetentionReader.holds(views.get());
    }
}
