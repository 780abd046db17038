package io.blockdb.db.erasure;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.blockdb.base.TableName;
import io.blockdb.base.TimeText;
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
import io.blockdb.db.index.LastBlockCache;
import io.blockdb.db.rules.ErasureProtection;
import io.blockdb.db.rules.RetentionTable;
import io.blockdb.db.rules.SweepsTable;
import io.blockdb.db.state.BlockInfoCache;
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
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Erases the values that are older than the rule of their table allows. It only proposes: apply refuses a step if a hold
 * or another rule has come meanwhile. In a cluster the leader does it.
 *
 * <p>Threading: any thread. Its duty starts when the ledger has the level for retention.
 */
public final class RetentionSweeper {
    private static final Logger LOG = LoggerFactory.getLogger(RetentionSweeper.class);

    /** Without the background erasure, a job that runs once a day is still in time. */
    private static final Duration OVERDUE_WHILE_OFF = Duration.ofDays(2);

    /** How many steps a report reads in a database that is open read-only. It may be the only report. */
    private static final int READ_ONLY_STEPS_MAX = 100;

    /** A table rests for a hundredth of its period, up to this. In a cluster, each erasure purges the Raft log. */
    private static final Duration REST_MAX = Duration.ofMinutes(1);

    /** A block that is less far ahead of the clock delays an erasure no more than a rest does. */
    private static final long AHEAD_MICROS_MAX = TimeUnit.MICROSECONDS.convert(REST_MAX);

    /** Less than members and clients wait for an answer. */
    private static final Duration COUNT_TIME_MAX = Duration.ofSeconds(15);

    /** How often {@link #eraseDue} finds a step again that others have overtaken. */
    private static final int ATTEMPTS_MAX = 100;

    /** Commits the erasures of some values and their progress as one batch, and waits until the bytes are overwritten. */
    @FunctionalInterface
    public interface Recorder {
        void erase(List<Long> sequences, String reason, Operation.Sweep progress) throws IOException;
    }

    /** A rule that erases, with the sequence of its entry. */
    private record Task(TableName table, Duration period, long rule) {}

    private final LedgerState state;
    private final ReadViewFactory views;
    private final Environment.Clock clock;
    private final Recorder recorder;
    private final SpaceReclaimer reclaimer;
    private final LastBlockCache blocks;
    private final ClockJumpDetector leap;
    private final Map<TableName, SweepsTable.Progress> progress = new ConcurrentHashMap<>();
    private final Duty duty;
    private final int reportStepsMax;

    /** The monotonic time at which each task was done. Only for {@link #round}. */
    private final Map<Task, Long> doneAt = new HashMap<>();

    /** Null while the background erasure is off. */
    private volatile @Nullable Replication replication;

    public RetentionSweeper(
            LedgerState state,
            ReadViewFactory views,
            BlockInfoCache infos,
            Options options,
            SpaceReclaimer reclaimer,
            Recorder recorder) {
        this.reclaimer = reclaimer;
        this.state = state;
        this.views = views;
        this.clock = options.environment().clock();
        this.recorder = recorder;
        this.blocks = new LastBlockCache(state.ledger());
        this.leap = new ClockJumpDetector(clock, views, infos);
        this.reportStepsMax = options.readOnly() ? READ_ONLY_STEPS_MAX : 1;
        this.duty = state.duties()
                .add(new Duty("retention", "erasing old values", this::round)
                        .every(Duration.ofSeconds(1))
                        .overdueAfter(Duration.ofHours(1))
                        .behind("seconds", () -> overdueSeconds(reportStepsMax))
                        .check(State.OVERDUE, this::neglect)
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

    /** Takes one step in each table that does not rest. */
    private StepResult round() throws IOException {
        if (!Objects.requireNonNull(replication).leads()) {
            return StepResult.STANDBY;
        }
        ReadView view = views.now();
        List<Task> tasks = tasks(view);
        doneAt.keySet().retainAll(tasks);
        String doubt = clock.doubt();
        if (doubt != null && !tasks.isEmpty()) {
            return StepResult.paused(doubt);
        }
        if (!tasks.isEmpty() && leap.isRecent(view.timeMicros())) {
            long overdue = overdueSeconds(1);
            return overdue <= 0
                    ? StepResult.moreIf(overdue < 0)
                    : StepResult.paused("the clock is, or has just been, more than a week ahead of the block before."
                            + " If the clock is right, erasing goes on within a day, or at once with 'erase --due'");
        }
        boolean more = false;
        for (Task task : tasks) {
            try {
                more |= advance(view, task);
            } catch (RefusedException overtaken) {
                LOG.debug("a step in table '{}' is found again", task.table(), overtaken);
            }
        }
        return StepResult.moreIf(more);
    }

    /** Says so if the background erasure is off, and nobody erases in its place; else null. */
    private @Nullable String neglect() {
        try {
            long overdue = replication == null ? overdueSeconds(1) : 0;
            return overdue <= OVERDUE_WHILE_OFF.toSeconds()
                    ? null
                    : "a value has been due for " + TimeUnit.SECONDS.toDays(overdue) + " days, and this process does"
                            + " not erase in the background. Run 'erase --due', or a server with background_erasure";
        } catch (IOException | IllegalStateException e) {
            LOG.debug("it is not known whether values are due", e);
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
     * steps in a table to know that. The next call goes on from there.
     */
    private long overdueSeconds(int stepsMax) throws IOException {
        if (state.level() < RetentionTable.LEVEL) {
            return 0;
        }
        ReadView view = views.now();
        long longest = 0;
        boolean known = true;
        for (Task task : tasks(view)) {
            long overdue = -1;
            for (int i = 0; i < stepsMax && overdue < 0; i++) {
                overdue = overdueSeconds(view, task);
            }
            longest = Math.max(longest, overdue);
            known &= overdue >= 0;
        }
        return known || longest > 0 ? longest : -1;
    }

    private long overdueSeconds(ReadView view, Task task) throws IOException {
        SweepStep step = SweepStep.find(state, blocks, view, task.table(), progress.get(task.table()), 1);
        SweepsTable.Progress reached = step.progress();
        if (step.due().isEmpty()) {
            progress.put(task.table(), reached);
            return step.last() ? 0 : -1;
        }
        long oldest = step.due().get(0);
        progress.put(task.table(), new SweepsTable.Progress(oldest, reached.held(), reached.seen()));
        long dueAt = ErasureProtection.reaches(blocks.of(oldest).header().timestamp(), task.period());
        return TimeUnit.MICROSECONDS.toSeconds(view.timeMicros() - dueAt) + 1;
    }

    private boolean advance(ReadView view, Task task) throws IOException {
        Long done = doneAt.get(task);
        Duration rest = Collections.min(List.of(task.period().dividedBy(100), REST_MAX));
        if (done != null && clock.nanos() - done < rest.toNanos()) {
            return false;
        }
        boolean last = step(view, task).last();
        if (last) {
            doneAt.put(task, clock.nanos());
        }
        return !last;
    }

    /** As {@code Retention.countDue}. */
    public DueCount countDue(ReadView view, TableName table, Duration period) throws IOException {
        long begin = clock.nanos();
        return SweepStep.count(state, view, table, period, () -> clock.nanos() - begin < COUNT_TIME_MAX.toNanos());
    }

    /** As {@code Retention.eraseDue}. */
    public long eraseDue() throws IOException {
        state.checkWritable();
        String doubt = clock.doubt();
        if (doubt != null) {
            throw new ReadOnlyException("nothing is erased for its age while " + doubt, null);
        }
        long erased = 0;
        int refusals = 0;
        for (boolean more = true; more; ) {
            more = false;
            ReadView view = views.now();
            for (Task task : tasks(view)) {
                try {
                    SweepStep step = step(view, task);
                    erased += step.due().size();
                    more |= !step.last();
                    refusals = step.due().isEmpty() ? refusals : 0;
                } catch (RefusedException overtaken) {
                    if (++refusals == ATTEMPTS_MAX) {
                        throw overtaken;
                    }
                    more = true;
                }
            }
        }
        reclaimer.round(true);
        return erased;
    }

    private static List<Task> tasks(ReadView view) throws IOException {
        List<Task> tasks = new ArrayList<>();
        try (KeyCursor rules = view.cursor(SystemTables.RETENTION, KeyRange.all())) {
            while (rules.next()) {
                Duration period = RetentionTable.parse(rules.value()).eraseAfter();
                if (!period.isZero()) {
                    tasks.add(new Task(TableName.of(new String(rules.key(), UTF_8)), period, rules.sequence()));
                }
            }
        }
        return tasks;
    }

    /** Two threads may take a step at once. Then one is refused, and each progress that they leave is true. */
    private SweepStep step(ReadView view, Task task) throws IOException {
        SweepStep step =
                SweepStep.find(state, blocks, view, task.table(), progress.get(task.table()), SweepStep.ERASURES_MAX);
        SweepsTable.Progress reached = step.progress();
        if (!step.due().isEmpty()) {
            recorder.erase(
                    step.due(),
                    "the table erases its values after " + RetentionRule.text(task.period()),
                    new Operation.Sweep(task.table(), task.rule(), reached.next(), reached.held(), reached.seen()));
        }
        progress.put(task.table(), reached);
        return step;
    }
}
