package io.blockdb.db.erasure;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.blockdb.base.LedgerPoint;
import io.blockdb.base.TableName;
import io.blockdb.base.TimeText;
import io.blockdb.db.Commit;
import io.blockdb.db.DueCount;
import io.blockdb.db.DutyStatus.State;
import io.blockdb.db.KeyRange;
import io.blockdb.db.Operation;
import io.blockdb.db.Options;
import io.blockdb.db.ReadOnlyException;
import io.blockdb.db.RefusedException;
import io.blockdb.db.Replication;
import io.blockdb.db.RetentionRule;
import io.blockdb.db.duty.Duty;
import io.blockdb.db.duty.StepResult;
import io.blockdb.db.format.SystemTables;
import io.blockdb.db.rules.ErasureProtection;
import io.blockdb.db.rules.HoldsTable;
import io.blockdb.db.rules.RetentionTable;
import io.blockdb.db.rules.SweepsTable;
import io.blockdb.db.state.BlockInfoCache;
import io.blockdb.db.state.Breaks;
import io.blockdb.db.state.KeyCursor;
import io.blockdb.db.state.LedgerState;
import io.blockdb.db.state.ReadView;
import io.blockdb.db.state.ReadViewFactory;
import io.blockdb.io.Environment;
import java.io.IOException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collections;
import java.util.Comparator;
import java.util.HashMap;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.TimeUnit;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Enforces {@code erase_after}: finds the values that are older than their table's retention rule allows, and commits
 * their erasures. In a cluster, only the leader does this in the background. The apply step has the last word, and
 * rejects a batch if a legal hold or a new rule has arrived in the meantime.
 *
 * <p>All tables that may have due values share one scan of the ledger ({@link Sweeps}), and their values are
 * overwritten together.
 *
 * <p>Threading: thread-safe. The background task starts when the ledger reaches the feature version for retention.
 */
public final class RetentionSweeper {
    private static final Logger LOG = LoggerFactory.getLogger(RetentionSweeper.class);

    /**
     * How long a value may be overdue before health reports complain, if background erasure is off. It leaves time for
     * a daily job.
     */
    private static final Duration OVERDUE_WHILE_OFF = Duration.ofDays(2);

    /**
     * The number of scan rounds ({@link Sweeps#read}) after which the erasures of the values found so far are
     * committed. Applying an erasure reads the block of the erased entry, and the blocks of this many rounds fit into
     * the cache for those reads.
     */
    private static final int COMMITTED_ROUNDS = 4;

    /** The maximum number of scan rounds in one snapshot. The work then continues in a new snapshot. */
    private static final int ROUNDS_MAX = 256;

    /**
     * The maximum number of scan rounds for a health report, which must be quick. A read-only database scans up to
     * {@link #ROUNDS_MAX} instead, because its first report may be the only one.
     */
    private static final int REPORT_ROUNDS_MAX = 2;

    /**
     * The longest pause between two sweeps of a table. Below this limit, the pause is a hundredth of the table's
     * retention period. The pause lets erasures accumulate, because in a cluster each round of erasures forces a purge
     * of the Raft log.
     */
    private static final Duration SWEEP_PAUSE_MAX = Duration.ofMinutes(1);

    /**
     * How far block timestamps may be ahead of the clock, in microseconds, before that is reported. Less than this
     * delays an erasure no more than the pause between sweeps does.
     */
    private static final long AHEAD_MICROS_MAX = TimeUnit.MICROSECONDS.convert(SWEEP_PAUSE_MAX);

    /** The time limit for {@link #countDue}. It is shorter than the request timeouts of members and clients. */
    private static final Duration COUNT_TIME_MAX = Duration.ofSeconds(15);

    /**
     * The number of rejected attempts without progress after which {@link #eraseDue} gives up. A batch is rejected if a
     * concurrent change has invalidated it.
     */
    private static final int ATTEMPTS_MAX = 100;

    /** Commits the erasures of some values, together with the sweep's progress, as one batch. */
    @FunctionalInterface
    public interface Recorder {
        Commit erase(List<Long> sequences, String reason, Operation.Sweep progress) throws IOException;
    }

    /** A table's retention rule with an {@code erase_after} period, and the sequence of the rule's entry. */
    private record Task(TableName table, RetentionRule rule, long sequence) {
        Duration period() {
            return rule.eraseAfter();
        }
    }

    /** All {@code erase_after} rules, as of a ledger with this many entries. */
    private record Tasks(long entries, List<Task> all) {}

    /**
     * The result of erasing the due values in one snapshot.
     *
     * @param values the number of values erased
     * @param done the tasks that have nothing more to erase in that snapshot
     * @param refusal the last rejection of a batch that a concurrent change had invalidated, or null
     */
    private record Erased(
            long values,
            List<Task> done,
            Sweeps sweeps,
            @Nullable RefusedException refusal) {}

    private final LedgerState state;
    private final ReadViewFactory views;
    private final Environment.Clock clock;
    private final Recorder recorder;
    private final Breaks breaks;
    private final List<Supplier<@Nullable String>> pauses = new CopyOnWriteArrayList<>();
    private final SpaceReclaimer reclaimer;
    private final ClockJumpDetector clockJumps;
    private final Map<TableName, TableSweep.Position> positions = new ConcurrentHashMap<>();
    private final Duty duty;
    private final int reportRoundsMax;
    private final boolean readOnly;
    private volatile @Nullable Tasks listed;

    /** When each task last completed a sweep, in monotonic nanoseconds. Used only by {@link #round}. */
    private final Map<Task, Long> doneAt = new HashMap<>();

    /** The replication that says whether this member leads; null while background erasure is off. */
    private volatile @Nullable Replication replication;

    public RetentionSweeper(
            LedgerState state,
            ReadViewFactory views,
            BlockInfoCache infos,
            Breaks breaks,
            Options options,
            SpaceReclaimer reclaimer,
            Recorder recorder) {
        this.reclaimer = reclaimer;
        this.state = state;
        this.views = views;
        this.clock = options.environment().clock();
        this.recorder = recorder;
        this.breaks = breaks;
        this.readOnly = options.readOnly();
        this.pauses.add(options.erasurePause());
        this.clockJumps = new ClockJumpDetector(clock, views, infos);
        this.reportRoundsMax = options.readOnly() ? ROUNDS_MAX : REPORT_ROUNDS_MAX;
        this.duty = state.duties()
                .add(new Duty("retention", "erasing old values", this::round)
                        .every(Duration.ofSeconds(1))
                        .overdueAfter(Duration.ofHours(1))
                        .behind("seconds", () -> overdueSeconds(reportRoundsMax))
                        .check(State.OVERDUE, this::overdueWarning)
                        .check(State.PAUSED, this::reportedPause)
                        .check(State.PAUSED, this::postponementWarning));
    }

    /** Enables background erasure, which runs whenever this member is the leader. */
    public void start(Replication members) {
        replication = members;
        state.onLevel(this::startIfNeeded);
        startIfNeeded();
    }

    private void startIfNeeded() {
        if (state.level() >= RetentionTable.LEVEL) {
            duty.start();
        }
    }

    /**
     * Runs one round of the background task: erases a bounded number of due values, skipping the tables that were swept
     * recently.
     */
    private StepResult round() throws IOException {
        if (!Objects.requireNonNull(replication).leads()) {
            return StepResult.STANDBY;
        }
        ReadView view = views.now();
        List<Task> tasks = tasks(view);
        doneAt.keySet().retainAll(new HashSet<>(tasks));
        // Do not report the pause here. Every member reports it through reportedPause(), and only while it lasts.
        if (pauseReason() != null) {
            return StepResult.STANDBY;
        }
        String clockProblem = clock.doubt();
        if (clockProblem != null && !tasks.isEmpty()) {
            return StepResult.paused(clockProblem);
        }
        if (!tasks.isEmpty() && clockJumps.isRecent(view.timeMicros())) {
            long overdue = overdueSeconds(REPORT_ROUNDS_MAX);
            return overdue <= 0
                    ? StepResult.moreIf(overdue < 0)
                    : StepResult.paused(
                            "the clock is, or has just been, more than a week ahead of the previous block. If the"
                                    + " clock is correct, automatic erasure resumes after a day without a restart, or a day"
                                    + " after the next write. Without a cluster, you can also stop the server and run 'erase"
                                    + " --due'");
        }
        Erased erased = erase(
                view, tasks.stream().filter(task -> !wasSweptRecently(task)).toList(), true);
        if (erased.refusal != null) {
            LOG.debug("the values of a refused batch are found again", erased.refusal);
        }
        erased.done.forEach(task -> doneAt.put(task, clock.nanos()));
        return StepResult.moreIf(erased.sweeps.moreOrThrow());
    }

    /**
     * Adds a condition that pauses background erasure. The supplier returns null to allow erasure, or else the reason,
     * which is reported unless it is empty. Health checks call it too, so it must be quick.
     */
    public void pauseWhile(Supplier<@Nullable String> reason) {
        pauses.add(reason);
    }

    /**
     * Returns why background erasure is paused; empty for a routine pause, which is not reported. Returns null if it is
     * not paused, or if no table has an {@code erase_after} rule.
     */
    private @Nullable String pauseReason() throws IOException {
        if (state.level() < RetentionTable.LEVEL || tasks(views.now()).isEmpty()) {
            return null;
        }
        String reason = breaks.whyErasureWaits();
        return reason != null
                ? reason
                : pauses.stream()
                        .map(Supplier::get)
                        .filter(Objects::nonNull)
                        .min(Comparator.comparing(String::isEmpty))
                        .orElse(null);
    }

    private @Nullable String reportedPause() {
        try {
            // A read-only process, such as the doctor command, reports what a server would do with this directory.
            String reason = replication == null && !readOnly ? null : pauseReason();
            return reason == null || reason.isEmpty() ? null : reason;
        } catch (IOException | IllegalStateException e) {
            LOG.debug("it is not known whether erasing is paused", e);
            return null;
        }
    }

    private boolean wasSweptRecently(Task task) {
        Long done = doneAt.get(task);
        Duration rest = Collections.min(List.of(task.period().dividedBy(100), SWEEP_PAUSE_MAX));
        return done != null && clock.nanos() - done < rest.toNanos();
    }

    /** Creates a sweep for each of the tasks whose table may have due values. */
    private Map<Task, TableSweep> begin(ReadView view, List<Task> tasks, boolean stopsAtDue) throws IOException {
        Map<Task, TableSweep> sweeps = new LinkedHashMap<>();
        Map<TableName, List<HoldsTable.Entry>> holds = null;
        for (Task task : tasks) {
            TableSweep.Position known = positions.get(task.table);
            if (known == null || !known.isQuiet(view, task.table, task.period())) {
                holds = holds != null ? holds : RetentionReader.holdsByTable(view);
                ErasureProtection protection =
                        new ErasureProtection(task.table, task.rule, holds.getOrDefault(task.table, List.of()));
                sweeps.put(task, new TableSweep(view, protection, task.period(), known, stopsAtDue));
            }
        }
        return sweeps;
    }

    /**
     * Erases the tasks' due values, at most about as many as one {@link ErasureGroup} holds, and waits until they are
     * overwritten. Two threads may call this concurrently. One of them may then have a batch rejected, and the progress
     * that either records is still valid.
     */
    private Erased erase(ReadView view, List<Task> tasks, boolean inBackground) throws IOException {
        Map<Task, TableSweep> accepted = begin(view, tasks, false);
        Sweeps sweeps = new Sweeps(view, accepted.values());
        if (accepted.isEmpty()) {
            return new Erased(0, List.of(), sweeps, null);
        }
        long values = 0;
        RefusedException refusal = null;
        try (ErasureGroup group = new ErasureGroup(state)) {
            for (int round = 0; round < ROUNDS_MAX && sweeps.hasMore() && !group.isFull(); round += COMMITTED_ROUNDS) {
                sweeps.read(COMMITTED_ROUNDS);
                if (inBackground && pauseReason() != null) {
                    accepted.clear();
                    break;
                }
                for (Task task : List.copyOf(accepted.keySet())) {
                    TableSweep sweep = Objects.requireNonNull(accepted.get(task));
                    try {
                        for (TableSweep.Batch batch : sweep.takeBatches()) {
                            group.add(record(task, batch));
                            values += batch.sequences().size();
                        }
                        positions.put(task.table, sweep.position());
                    } catch (RefusedException rejected) {
                        refusal = rejected;
                        sweeps.end(sweep);
                        accepted.remove(task);
                    }
                }
                duty.progress();
            }
            group.await();
        }
        accepted.values().removeIf(sweep -> !sweep.isDone());
        return new Erased(values, List.copyOf(accepted.keySet()), sweeps, refusal);
    }

    private Commit record(Task task, TableSweep.Batch batch) throws IOException {
        SweepsTable.Progress reached = batch.progress();
        return recorder.erase(
                batch.sequences(),
                "the table erases its values after " + RetentionRule.text(task.period()),
                new Operation.Sweep(task.table, task.sequence, reached.next(), reached.held(), reached.seen()));
    }

    /** Returns a health warning if background erasure is off and values are long overdue; otherwise null. */
    private @Nullable String overdueWarning() {
        try {
            long overdue = replication == null ? overdueSeconds(REPORT_ROUNDS_MAX) : 0;
            return overdue <= OVERDUE_WHILE_OFF.toSeconds()
                    ? null
                    : "a value has been due for " + TimeUnit.SECONDS.toDays(overdue) + " days, and this process does"
                            + " not erase in the background. Run 'erase --due', or a server with background_erasure";
        } catch (IOException | IllegalStateException e) {
            LOG.debug("it is not known whether values are due", e);
            return null;
        }
    }

    /**
     * Logs a warning if background erasure is leaving values overdue at close. A short-lived program may exit before
     * the first round, and never reads the state of its background tasks.
     */
    public void warnAtClose() {
        String undone = closeWarning();
        if (undone != null) {
            LOG.warn("the database is closed, and old values are not erased in time: {}", undone);
        }
    }

    /**
     * Returns the warning for {@link #warnAtClose}, or null. It throws nothing, because no failure here may prevent the
     * database from closing.
     */
    private @Nullable String closeWarning() {
        Replication members = replication;
        try {
            if (members == null || state.level() < RetentionTable.LEVEL || !members.leads()) {
                return null;
            }
            long hours = TimeUnit.SECONDS.toHours(overdueSeconds(REPORT_ROUNDS_MAX));
            if (hours == 0) {
                return postponementWarning();
            }
            return "one has been due for " + hours + (hours == 1 ? " hour. " : " hours. ")
                    + Objects.requireNonNullElse(
                            reportedPause(),
                            "If the clock is right, call retention().eraseDue() before closing, or run 'erase --due'");
        } catch (IOException | RuntimeException e) {
            LOG.debug("it is not known whether values are due", e);
            return null;
        }
    }

    /**
     * Returns a health warning if block timestamps are ahead of the clock, which postpones the erasure of their values;
     * otherwise null.
     */
    private @Nullable String postponementWarning() {
        try {
            long newest = state.published().timestamp();
            boolean ahead = state.level() >= RetentionTable.LEVEL && newest - clock.micros() > AHEAD_MICROS_MAX;
            Task soonest = (ahead ? tasks(views.now()) : List.<Task>of())
                    .stream().min(Comparator.comparing(Task::period)).orElse(null);
            return soonest == null
                    ? null
                    : "new blocks are dated " + TimeText.of(newest)
                            + ", ahead of the clock, and a value ages from the time"
                            + " of its block. So table '" + soonest.table() + "' keeps their values until "
                            + TimeText.of(ErasureProtection.reaches(newest, soonest.period()))
                            + ". If the clock is slow, set it. Otherwise erase those values by key when they are due";
        } catch (IOException | IllegalStateException e) {
            LOG.debug("it is not known whether erasures are postponed", e);
            return null;
        }
    }

    /**
     * Returns for how many seconds the oldest erasable value has been due, rounded up; 0 if none is due. Returns -1 if
     * {@code roundsMax} scan rounds were not enough to find out. The next call resumes the scan.
     */
    private long overdueSeconds(int roundsMax) throws IOException {
        if (state.level() < RetentionTable.LEVEL) {
            return 0;
        }
        ReadView view = views.now();
        Map<Task, TableSweep> begun = begin(view, tasks(view), true);
        Sweeps sweeps = new Sweeps(view, begun.values());
        sweeps.read(roundsMax);
        long longest = 0;
        for (Map.Entry<Task, TableSweep> each : begun.entrySet()) {
            TableSweep sweep = each.getValue();
            positions.put(each.getKey().table, sweep.position());
            if (sweep.isAtDue()) {
                long dueAt = ErasureProtection.reaches(
                        sweep.position().time(), each.getKey().period());
                longest = Math.max(longest, TimeUnit.MICROSECONDS.toSeconds(view.timeMicros() - dueAt) + 1);
            }
        }
        return sweeps.moreOrThrow() && longest == 0 ? -1 : longest;
    }

    /**
     * Counts the values in a table that an {@code erase_after} of this period would erase now. The count may be
     * incomplete, because the scan stops after {@link #COUNT_TIME_MAX}.
     */
    public DueCount countDue(ReadView view, TableName table, Duration period) throws IOException {
        if (period.isZero()) {
            return new DueCount(0, true);
        }
        long begin = clock.nanos();
        LedgerPoint goal = state.scanner().pointWith(view.entries());
        TableSweep sweep = new TableSweep(view, RetentionReader.protection(view, table), period, null, false);
        while (sweep.step(goal) && clock.nanos() - begin < COUNT_TIME_MAX.toNanos()) {
            // Discard the batches, because only the count is needed.
            List<TableSweep.Batch> unused = sweep.takeBatches();
        }
        return new DueCount(sweep.found(), sweep.isDone());
    }

    /**
     * Erases all due values now, waits until they are overwritten, and reclaims their space where that is worthwhile.
     * Unlike background erasure, it does not pause after a suspected clock jump. Returns the number of values erased.
     */
    public long eraseDue() throws IOException {
        state.checkWritable();
        String clockProblem = clock.doubt();
        if (clockProblem != null) {
            throw new ReadOnlyException("nothing is erased for its age while " + clockProblem, null);
        }
        // If blocks were lost, as in a restore, legal holds may have been lost with them. So erasure by age waits for
        // an admin, even when it is requested explicitly, as by a scheduled job.
        String waitReason = breaks.whyErasureWaits();
        if (waitReason != null && !tasks(views.now()).isEmpty()) {
            throw new RefusedException(
                    RefusedException.Reason.RETAINED, List.of(), "erasing old values is paused: " + waitReason);
        }
        long erased = 0;
        int rejections = 0;
        for (boolean more = true; more; ) {
            ReadView view = views.now();
            Erased result = erase(view, tasks(view), false);
            erased += result.values;
            rejections = result.values > 0 ? 0 : rejections;
            if (result.refusal != null && ++rejections == ATTEMPTS_MAX) {
                throw result.refusal;
            }
            more = result.sweeps.moreOrThrow() || result.refusal != null;
        }
        reclaimer.round(true);
        return erased;
    }

    /**
     * Returns the retention rules that have an {@code erase_after} period. The list is cached until {@code _retention}
     * changes.
     */
    private List<Task> tasks(ReadView view) throws IOException {
        Tasks known = listed;
        if (known != null
                && known.entries <= view.entries()
                && state.scanner().next(SystemTables.RETENTION, known.entries) >= view.entries()) {
            return known.all;
        }
        List<Task> tasks = new ArrayList<>();
        try (KeyCursor rules = view.cursor(SystemTables.RETENTION, KeyRange.all())) {
            while (rules.next()) {
                RetentionRule rule = RetentionTable.parse(rules.value());
                if (!rule.eraseAfter().isZero()) {
                    tasks.add(new Task(TableName.of(new String(rules.key(), UTF_8)), rule, rules.sequence()));
                }
            }
        }
        listed = new Tasks(view.entries(), tasks);
        return tasks;
    }
}
