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
 * Erases the values that are older than the rule of their table allows. It only proposes: apply refuses a batch if a
 * hold or another rule has come meanwhile. In a cluster the leader does it. All tables that may have due values read
 * the ledger in one scan ({@link Sweeps}), and their values are overwritten together.
 *
 * <p>Threading: any thread. Its duty starts when the ledger has the level for retention.
 */
public final class RetentionSweeper {
    private static final Logger LOG = LoggerFactory.getLogger(RetentionSweeper.class);

    /** Without the background erasure, a job that runs once a day is still in time. */
    private static final Duration OVERDUE_WHILE_OFF = Duration.ofDays(2);

    /**
     * What this many rounds of {@link Sweeps#read} have found is committed before the next ones. Apply looks up each
     * value's entry, table by table, and its cache still holds that much of the ledger.
     */
    private static final int COMMITTED_ROUNDS = 4;

    /** After this many rounds, the work goes on in a new view. */
    private static final int ROUNDS_MAX = 256;

    /** A report must be quick, except in a database that is open read-only. There it may be the only one. */
    private static final int REPORT_ROUNDS_MAX = 2;

    /** A table rests for a hundredth of its period, up to this. In a cluster, each erasure purges the Raft log. */
    private static final Duration REST_MAX = Duration.ofMinutes(1);

    /** A block that is less far ahead of the clock delays an erasure no more than a rest does. */
    private static final long AHEAD_MICROS_MAX = TimeUnit.MICROSECONDS.convert(REST_MAX);

    /** Less than members and clients wait for an answer. */
    private static final Duration COUNT_TIME_MAX = Duration.ofSeconds(15);

    /** How often {@link #eraseDue} finds a batch again that others have overtaken. */
    private static final int ATTEMPTS_MAX = 100;

    /** Commits the erasures of some values and their progress as one batch. */
    @FunctionalInterface
    public interface Recorder {
        Commit erase(List<Long> sequences, String reason, Operation.Sweep progress) throws IOException;
    }

    /** A rule that erases, with the sequence of its entry. */
    private record Task(TableName table, RetentionRule rule, long sequence) {
        Duration period() {
            return rule.eraseAfter();
        }
    }

    /** The rules that erase, after a number of entries. */
    private record Tasks(long entries, List<Task> all) {}

    /**
     * The result of erasing in one view.
     *
     * @param done the tasks that have nothing more to erase in it
     * @param refusal the last one of a batch that somebody else has overtaken, or null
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
    private final ClockJumpDetector leap;
    private final Map<TableName, TableSweep.Position> positions = new ConcurrentHashMap<>();
    private final Duty duty;
    private final int reportRoundsMax;
    private final boolean readOnly;
    private volatile @Nullable Tasks listed;

    /** The monotonic time at which each task was done. Only for {@link #round}. */
    private final Map<Task, Long> doneAt = new HashMap<>();

    /** Null while the background erasure is off. */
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
        this.leap = new ClockJumpDetector(clock, views, infos);
        this.reportRoundsMax = options.readOnly() ? ROUNDS_MAX : REPORT_ROUNDS_MAX;
        this.duty = state.duties()
                .add(new Duty("retention", "erasing old values", this::round)
                        .every(Duration.ofSeconds(1))
                        .overdueAfter(Duration.ofHours(1))
                        .behind("seconds", () -> overdueSeconds(reportRoundsMax))
                        .check(State.OVERDUE, this::neglect)
                        .check(State.PAUSED, this::reportedPause)
                        .check(State.PAUSED, this::postponement));
    }

    /** Works in the background from now on, whenever this member leads. */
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

    /** Erases a part of what is due, except in the tables whose sweep is pausing. */
    private StepResult round() throws IOException {
        if (!Objects.requireNonNull(replication).leads()) {
            return StepResult.STANDBY;
        }
        ReadView view = views.now();
        List<Task> tasks = tasks(view);
        doneAt.keySet().retainAll(new HashSet<>(tasks));
        if (pause() != null) {
            return StepResult.STANDBY; // Every member reports the reason, and only while it lasts.
        }
        String doubt = clock.doubt();
        if (doubt != null && !tasks.isEmpty()) {
            return StepResult.paused(doubt);
        }
        if (!tasks.isEmpty() && leap.isRecent(view.timeMicros())) {
            long overdue = overdueSeconds(REPORT_ROUNDS_MAX);
            return overdue <= 0
                    ? StepResult.moreIf(overdue < 0)
                    : StepResult.paused(
                            "the clock is, or has just been, more than a week ahead of the previous block. If the"
                                    + " clock is correct, automatic erasure resumes after a day without a restart, or a day"
                                    + " after the next write. Without a cluster, you can also stop the server and run 'erase"
                                    + " --due'");
        }
        Erased erased = erase(view, tasks.stream().filter(task -> !rests(task)).toList(), true);
        if (erased.refusal != null) {
            LOG.debug("the values of a refused batch are found again", erased.refusal);
        }
        erased.done.forEach(task -> doneAt.put(task, clock.nanos()));
        return StepResult.moreIf(erased.sweeps.moreOrThrow());
    }

    /** As {@code Retention.pauseWhile}. */
    public void pauseWhile(Supplier<@Nullable String> reason) {
        pauses.add(reason);
    }

    /**
     * Why nothing may be erased in the background now. Null if it may, or if no rule erases anyway. Empty for a usual
     * pause.
     */
    private @Nullable String pause() throws IOException {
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
            // A read-only process, such as doctor, reports what the server of the directory would do.
            String reason = replication == null && !readOnly ? null : pause();
            return reason == null || reason.isEmpty() ? null : reason;
        } catch (IOException | IllegalStateException e) {
            LOG.debug("it is not known whether erasing is paused", e);
            return null;
        }
    }

    private boolean rests(Task task) {
        Long done = doneAt.get(task);
        Duration rest = Collections.min(List.of(task.period().dividedBy(100), REST_MAX));
        return done != null && clock.nanos() - done < rest.toNanos();
    }

    /** Begins a sweep for each of some tasks that may have due values. */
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
     * Erases due values of some tasks, at most about as many as one step overwrites, and waits for that step. Two
     * threads may do that at once. Then a batch of one is refused, and each progress that they leave is true.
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
                if (inBackground && pause() != null) {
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
                    } catch (RefusedException overtaken) {
                        refusal = overtaken;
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

    /** Says so if the background erasure is off, and nobody erases in its place; else null. */
    private @Nullable String neglect() {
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
     * Logs what the background erasure leaves undone. A program that runs briefly may end before any round, and never
     * reads the state of its duties.
     */
    public void warnAtClose() {
        String undone = undone();
        if (undone != null) {
            LOG.warn("the database is closed, and old values are not erased in time: {}", undone);
        }
    }

    private @Nullable String undone() {
        Replication members = replication;
        try {
            if (members == null || state.level() < RetentionTable.LEVEL || !members.leads()) {
                return null;
            }
            long hours = TimeUnit.SECONDS.toHours(overdueSeconds(REPORT_ROUNDS_MAX));
            if (hours == 0) {
                return postponement();
            }
            return "one has been due for " + hours + (hours == 1 ? " hour. " : " hours. ")
                    + Objects.requireNonNullElse(
                            reportedPause(),
                            "If the clock is right, call retention().eraseDue() before closing, or run 'erase --due'");
        } catch (IOException | RuntimeException e) {
            LOG.debug("it is not known whether values are due", e); // Nothing may keep the database from closing.
            return null;
        }
    }

    /** Says until when values are not erased, because their blocks have a time in the future; else null. */
    private @Nullable String postponement() {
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
     * How long the oldest value that may be erased has been due, rounded up; 0 if none is. Returns -1 if it needs more
     * rounds to know that. The next call goes on from there.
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

    /** As {@code Retention.countDue}. */
    public DueCount countDue(ReadView view, TableName table, Duration period) throws IOException {
        if (period.isZero()) {
            return new DueCount(0, true);
        }
        long begin = clock.nanos();
        LedgerPoint goal = state.scanner().pointWith(view.entries());
        TableSweep sweep = new TableSweep(view, RetentionReader.protection(view, table), period, null, false);
        while (sweep.step(goal) && clock.nanos() - begin < COUNT_TIME_MAX.toNanos()) {
            List<TableSweep.Batch> unused = sweep.takeBatches(); // Only their number is needed.
        }
        return new DueCount(sweep.found(), sweep.isDone());
    }

    /** As {@code Retention.eraseDue}. */
    public long eraseDue() throws IOException {
        state.checkWritable();
        String doubt = clock.doubt();
        if (doubt != null) {
            throw new ReadOnlyException("nothing is erased for its age while " + doubt, null);
        }
        // A nightly job knows no more about lost holds than the background erasure does.
        String waits = breaks.whyErasureWaits();
        if (waits != null && !tasks(views.now()).isEmpty()) {
            throw new RefusedException(
                    RefusedException.Reason.RETAINED, List.of(), "erasing old values is paused: " + waits);
        }
        long erased = 0;
        int refusals = 0;
        for (boolean more = true; more; ) {
            ReadView view = views.now();
            Erased result = erase(view, tasks(view), false);
            erased += result.values;
            refusals = result.values > 0 ? 0 : refusals;
            if (result.refusal != null && ++refusals == ATTEMPTS_MAX) {
                throw result.refusal;
            }
            more = result.sweeps.moreOrThrow() || result.refusal != null;
        }
        reclaimer.round(true);
        return erased;
    }

    /** The rules that erase. They are read again only after one has changed. */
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
