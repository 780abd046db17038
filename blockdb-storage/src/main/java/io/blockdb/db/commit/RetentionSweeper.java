package io.blockdb.db.commit;

import static java.nio.charset.StandardCharsets.UTF_8;

import com.google.errorprone.annotations.concurrent.GuardedBy;
import io.blockdb.base.TableName;
import io.blockdb.db.KeyRange;
import io.blockdb.db.Operation;
import io.blockdb.db.RefusedException;
import io.blockdb.db.Replication;
import io.blockdb.db.RetentionRule;
import io.blockdb.db.format.SystemTables;
import io.blockdb.db.index.LastBlockCache;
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
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Erases the values that are older than the rule of their table allows. It only proposes: apply refuses a step if a hold
 * or another rule has come meanwhile. In a cluster the leader does it.
 *
 * <p>Threading: any thread. Its own thread starts when the ledger has the level for retention.
 */
public final class RetentionSweeper implements AutoCloseable {
    private static final Logger LOG = LoggerFactory.getLogger(RetentionSweeper.class);

    private static final long TICK_MILLIS = 1_000;

    /** A table rests for a hundredth of its period, up to this. In a cluster, each erasure purges the Raft log. */
    private static final Duration REST_MAX = Duration.ofMinutes(1);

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
    private final LastBlockCache blocks;
    private final ClockJumpDetector leap;
    private final Map<TableName, SweepsTable.Progress> progress = new ConcurrentHashMap<>();
    private final CountDownLatch stop = new CountDownLatch(1);

    /** The monotonic time at which each task was done. Only for {@link #round}, as is {@link #problem}. */
    private final Map<Task, Long> doneAt = new HashMap<>();

    private String problem = "";

    @GuardedBy("this")
    private @Nullable Thread thread;

    public RetentionSweeper(
            LedgerState state,
            ReadViewFactory views,
            BlockInfoCache infos,
            Environment.Clock clock,
            Recorder recorder) {
        this.state = state;
        this.views = views;
        this.clock = clock;
        this.recorder = recorder;
        this.blocks = new LastBlockCache(state.ledger());
        this.leap = new ClockJumpDetector(clock, views, infos);
    }

    /** Works in the background from now on, whenever this member leads. */
    public void start(Replication replication) {
        state.onLevel(() -> startIfNeeded(replication));
        startIfNeeded(replication);
    }

    private synchronized void startIfNeeded(Replication replication) {
        if (thread == null && state.level() >= RetentionTable.LEVEL) {
            thread = new Thread(() -> run(replication), "blockdb-retention");
            thread.setDaemon(true);
            thread.start();
        }
    }

    private void run(Replication replication) {
        try {
            for (boolean more = false; !stop.await(more ? 0 : TICK_MILLIS, TimeUnit.MILLISECONDS); ) {
                more = replication.leads() && round();
            }
        } catch (InterruptedException e) {
            LOG.warn("old values are no longer erased, because the thread was interrupted");
            Thread.currentThread().interrupt();
        }
    }

    /** Takes one step in each table that does not rest. Returns whether there is more to do at once. */
    private boolean round() {
        boolean more = false;
        String found = "";
        try {
            ReadView view = views.now();
            List<Task> tasks = tasks(view);
            doneAt.keySet().retainAll(tasks);
            if (!tasks.isEmpty() && leap.isRecent(view.timeMicros())) {
                tasks = List.of();
                found = "the clock is, or has just been, more than a week ahead of the block before. If the clock is"
                        + " right, erasing goes on within a day";
            }
            for (Task task : tasks) {
                try {
                    more |= advance(view, task);
                } catch (RefusedException overtaken) {
                    LOG.debug("a step in table '{}' is found again", task.table(), overtaken);
                }
            }
        } catch (IOException | RuntimeException e) {
            more = false;
            found = e.toString();
        }
        if (!found.isEmpty() && !found.equals(problem) && stop.getCount() > 0) {
            LOG.warn("old values are not erased now: {}", found);
        }
        problem = found;
        return more;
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

    /** As {@code Retention.eraseDue}. */
    public long eraseDue() throws IOException {
        state.checkWritable();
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
        SweepStep step = SweepStep.find(state, blocks, view, task.table(), progress.get(task.table()));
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

    /** Waits for the step that is under way, even if the caller is interrupted. */
    @Override
    public void close() {
        stop.countDown();
        Thread running;
        synchronized (this) {
            running = thread;
        }
        boolean interrupted = false;
        while (running != null && running.isAlive()) {
            try {
                running.join();
            } catch (InterruptedException e) {
                interrupted = true;
            }
        }
        if (interrupted) {
            Thread.currentThread().interrupt();
        }
    }
}
