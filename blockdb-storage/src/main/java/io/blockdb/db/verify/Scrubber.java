package io.blockdb.db.verify;

import com.google.errorprone.annotations.concurrent.GuardedBy;
import io.blockdb.db.Options;
import io.blockdb.db.Scrub;
import io.blockdb.db.VerifyReport;
import io.blockdb.db.VerifyScope;
import io.blockdb.db.duty.Duties;
import io.blockdb.db.duty.Duty;
import io.blockdb.db.duty.StepResult;
import io.blockdb.db.format.DataDirectory;
import io.blockdb.db.format.RunDirectories;
import io.blockdb.db.index.OpenLedger;
import io.blockdb.io.Environment;
import io.blockdb.io.FileSystem;
import java.io.IOException;
import java.time.Duration;
import java.util.List;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Scrubs an open database: verifies it continuously in the background, at a limited speed. This finds corruption on
 * disk while a good copy may still exist. Findings are logged and shown in {@code Stats}.
 *
 * <p>One round over a large ledger can outlast the server's uptime. So the round periodically saves its state
 * ({@link ScrubFile}), and resumes from there after a restart. It stops saving once it has found corruption, so that
 * the next process finds it again.
 *
 * <p>Threading: runs on the thread of its background task, with one more thread that checks blocks. Any thread may call
 * {@link #state}.
 */
public final class Scrubber {
    /** The file in which a round saves its progress, relative to the data directory. */
    public static final String PROGRESS_FILE = ScrubFile.PATH;

    private static final Logger LOG = LoggerFactory.getLogger(Scrubber.class);

    /** The minimum time between the starts of two rounds, so that a small database is not read all the time. */
    private static final Duration INTERVAL = Duration.ofMinutes(15);

    /** The longest single sleep of the rate limiter, after which {@link #allowance} is recomputed. */
    private static final long WAIT_MILLIS_MAX = 1000;

    /** The minimum time between two saves of a round's state. */
    private static final Duration SAVE_INTERVAL = Duration.ofMinutes(1);

    /** Before a round saves its state again, it must have read this many times the size of the saved file. */
    private static final int READ_PER_SAVED = 8;

    /** The free disk space, in bytes, below which the state is not saved, so that writes can use the space. */
    private static final long SAVE_SPACE_MIN = 256 << 20;

    /** Postpones a round during a block transfer, in which a value may be missing until its erasure arrives. */
    private static final StepResult AWAITING_COPY = StepResult.STANDBY.nextIn(Duration.ofSeconds(1));

    private static final int MILLI = 1000;
    private static final double NANOS_PER_SECOND = 1e9;

    private final DataDirectory directory;
    private final Options options;
    private final Environment environment;
    private final OpenLedger open;
    private final ScrubFile file;
    private final Duty duty;

    private volatile long bytesLeft;
    private volatile Scrub state = Scrub.NONE;

    /**
     * The rate limiter's balance, in bytes. It is negative while more has been read than the rate allows, and never
     * positive.
     */
    @GuardedBy("this")
    private double allowance;

    /** The number of bytes read since the round last saved its state or reported its findings. */
    @GuardedBy("this")
    private long unsavedBytes;

    /** When {@link #allowance} was last updated, in monotonic nanoseconds. */
    @GuardedBy("this")
    private long allowanceUpdatedAt;

    public Scrubber(DataDirectory directory, Options options, OpenLedger open, Duties duties) {
        this.directory = directory;
        this.options = options;
        this.environment = options.environment();
        this.open = open;
        this.file = new ScrubFile(environment.fileSystem(), directory, open);
        this.duty = duties.add(new Duty("scrub", "verifying in the background", this::round)
                .retryAfter(Duration.ofMinutes(1), INTERVAL)
                .stuckAfter(Duration.ofHours(1))
                .behind("bytes", () -> bytesLeft));
    }

    /**
     * Deletes the temporary files of a verification that a crash interrupted, and starts the first round unless
     * scrubbing is off. Does nothing in a read-only database.
     */
    public void start() {
        if (options.readOnly()) {
            return;
        }
        deleteTemporaryFiles();
        if (options.scrubBytesPerSecond() > 0) {
            duty.start();
            duty.wake();
        }
    }

    private void deleteTemporaryFiles() {
        FileSystem files = environment.fileSystem();
        try {
            for (String name : files.list(directory.index())) {
                if (name.startsWith(RunDirectories.TEMPORARY)) {
                    RunDirectories.deleteTemporary(files, directory.index().resolve(name));
                }
            }
        } catch (IOException e) {
            LOG.warn("temporary files in {} are left for the next open to delete: {}", directory.index(), e.toString());
        }
    }

    public Scrub state() {
        return state;
    }

    /** Runs one round, which verifies the whole database. It resumes from the saved state if there is one. */
    private StepResult round() throws IOException {
        if (open.isCopying()) {
            return AWAITING_COPY;
        }
        long begun = nanos();
        synchronized (this) {
            allowanceUpdatedAt = begun;
            allowance = 0;
        }
        try {
            VerifyReport report = new Verifier(
                            directory,
                            options,
                            open.ledger(),
                            open,
                            (closed, how) -> open,
                            VerifyScope.ALL,
                            (done, total, blocks) -> bytesLeft = Math.max(0, total - done),
                            this::nanos)
                    .inBackground(this::read, new Round(file.read()))
                    .run();
            file.delete();
            if (!report.valid() && open.isCopying()) {
                return AWAITING_COPY; // The round may include blocks of a copy that began at the same time.
            }
            state = new Scrub(state.rounds() + 1, micros(), report.failures(), null);
            if (!report.valid()) {
                LOG.error(
                        "{}: scrubbing found damage in {} places, first {}",
                        directory.root(),
                        report.failures().size() + report.failuresOmitted(),
                        report.failures().get(0));
            }
            bytesLeft = 0;
            return StepResult.DONE.nextIn(INTERVAL.minusNanos(nanos() - begun));
        } catch (IOException e) {
            // An incomplete round is not counted. The task is retried.
            state = new Scrub(state.rounds(), state.finishedAt(), state.failures(), String.valueOf(e.getMessage()));
            throw e;
        }
    }

    /** Saves the state of one round, and publishes its failures before the round ends. */
    private final class Round implements ScrubRound {
        private final @Nullable AuditState saved;
        private long pausedAt = nanos();
        private boolean logged;

        Round(@Nullable AuditState saved) {
            this.saved = saved;
        }

        @Override
        public @Nullable AuditState saved() {
            return saved;
        }

        @Override
        public boolean isDue() {
            synchronized (Scrubber.this) {
                return unsavedBytes >= READ_PER_SAVED * file.size() && nanos() - pausedAt >= SAVE_INTERVAL.toNanos();
            }
        }

        private void paused() {
            pausedAt = nanos();
            synchronized (Scrubber.this) {
                unsavedBytes = 0;
            }
        }

        @Override
        public void save(AuditState reached) {
            paused();
            try {
                if (environment.fileSystem().usableSpace(directory.index()) >= SAVE_SPACE_MIN + 2 * file.size()) {
                    file.write(reached);
                }
            } catch (IOException e) {
                LOG.warn(
                        "{}: scrubbing continues, but could not save its progress: {}", directory.root(), e.toString());
            }
        }

        @Override
        public void found(List<VerifyReport.Failure> failures) {
            paused();
            state = new Scrub(state.rounds(), micros(), failures, null);
            if (!logged) {
                logged = true;
                LOG.error("{}: scrubbing found corruption and continues, first {}", directory.root(), failures.get(0));
            }
        }

        @Override
        public void discard() throws IOException {
            file.delete();
        }
    }

    private long micros() {
        return environment.clock().micros();
    }

    private long nanos() {
        return environment.clock().nanos();
    }

    /** Counts the bytes read, and sleeps as needed to keep to the configured rate. */
    private synchronized void read(long bytes) {
        unsavedBytes += bytes;
        allowance -= bytes;
        while (allowance < 0) {
            double seconds = -allowance / options.scrubBytesPerSecond();
            duty.throttle(Duration.ofMillis(Math.min(WAIT_MILLIS_MAX, Math.max(1, (long) (seconds * MILLI)))));
            long now = nanos();
            double earned = (now - allowanceUpdatedAt) / NANOS_PER_SECOND * options.scrubBytesPerSecond();
            allowance = Math.min(0, allowance + earned);
            allowanceUpdatedAt = now;
        }
    }
}
