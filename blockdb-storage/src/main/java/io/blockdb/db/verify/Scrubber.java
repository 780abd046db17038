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
 * Verifies an open database continuously in the background, at a low speed. This finds damage on the disk while there
 * may still be a good copy. The findings are logged and shown in {@code Stats}.
 *
 * <p>A round over a large ledger takes longer than a server runs. So it saves its state now and then
 * ({@link ScrubFile}), and the next process continues from there. It saves nothing after it has found damage, so the
 * next process finds that too.
 *
 * <p>Threading: its duty's thread, and another one that checks blocks; {@link #state} from any thread.
 */
public final class Scrubber {
    /** Where a round saves its progress, relative to the data directory. */
    public static final String PROGRESS_FILE = ScrubFile.PATH;

    private static final Logger LOG = LoggerFactory.getLogger(Scrubber.class);

    /** The least time between the starts of two rounds. A small database need not be read all the time. */
    private static final Duration INTERVAL = Duration.ofMinutes(15);

    /** The longest single wait. After it, the allowance is checked again. */
    private static final long WAIT_MILLIS_MAX = 1000;

    /** The least time between two saves of a round's state. */
    private static final Duration SAVE_INTERVAL = Duration.ofMinutes(1);

    /** A round reads this many times the size of its state before it saves that again. */
    private static final int READ_PER_SAVED = 8;

    /** With less free space, the state is not saved, so that it takes no room from writes. */
    private static final long SAVE_SPACE_MIN = 256 << 20;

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

    /** Number of bytes that may be read before the next wait. Negative if too much was read. */
    @GuardedBy("this")
    private double allowance;

    /** Number of bytes read since the state was last saved. */
    @GuardedBy("this")
    private long unsavedBytes;

    /** When {@link #allowance} was last updated. */
    @GuardedBy("this")
    private long reckonedAt;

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

    /** Cleans up after a verification that a crash has ended. Begins the first round, unless scrubbing is off. */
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

    /** Verifies everything once, or what an earlier process has left of that. */
    private StepResult round() throws IOException {
        long begun = nanos();
        synchronized (this) {
            reckonedAt = begun;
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
            // The round has not checked everything, so it does not count. The next attempt may succeed.
            state = new Scrub(state.rounds(), state.finishedAt(), state.failures(), String.valueOf(e.getMessage()));
            throw e;
        }
    }

    /** Saves the state of a round, and publishes its damage early. */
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

    /** Counts the bytes read, and waits if that was too fast. */
    private synchronized void read(long bytes) {
        unsavedBytes += bytes;
        allowance -= bytes;
        while (allowance < 0) {
            double seconds = -allowance / options.scrubBytesPerSecond();
            duty.throttle(Duration.ofMillis(Math.min(WAIT_MILLIS_MAX, Math.max(1, (long) (seconds * MILLI)))));
            long now = nanos();
            double earned = (now - reckonedAt) / NANOS_PER_SECOND * options.scrubBytesPerSecond();
            allowance = Math.min(0, allowance + earned);
            reckonedAt = now;
        }
    }
}
