package io.blockdb.db.packing;

import io.blockdb.base.CorruptionException;
import io.blockdb.db.DutyStatus;
import io.blockdb.db.Options;
import io.blockdb.db.Packing;
import io.blockdb.db.duty.Duty;
import io.blockdb.db.duty.StepResult;
import io.blockdb.db.state.LedgerState;
import io.blockdb.io.FileSystem;
import io.blockdb.ledger.LedgerFileStats;
import io.blockdb.ledger.PackedSegments;
import io.blockdb.segments.PackingMark;
import io.blockdb.segments.SegmentReplacement;
import java.io.Closeable;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.AccessDeniedException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Map;
import java.util.concurrent.CancellationException;
import java.util.concurrent.ConcurrentSkipListMap;
import java.util.concurrent.locks.ReentrantLock;
import java.util.function.LongConsumer;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The duty that packs sealed segments, the oldest first. Each member does that for itself, and no block changes.
 *
 * <p>Nothing waits for this work, so it gives way. It pauses while writers are busy, gives up a segment that an erasure
 * needs, and stops before it takes room that writes may use. A segment that cannot be packed does not hold up the
 * others.
 *
 * <p>Threading: any thread that does not hold the commit lock; one segment at a time.
 */
public final class SegmentPacker {
    private static final Logger LOG = LoggerFactory.getLogger(SegmentPacker.class);

    /** After this many bytes of a segment, the duty looks at writers, erasures and the disk. */
    private static final int SLICE_BYTES = 128 << 10;

    /**
     * Beside a thousand new entries a second or more, packing works for one part of the time, and pauses for this many.
     */
    private static final int PAUSE_PARTS = 30;

    private static final long PAUSE_NANOS_PER_ENTRY = 1_000_000;

    /** An erasure may have to wait for the end of a pause. */
    private static final long PAUSE_NANOS_MAX = 250_000_000;

    /** More than the writer holds back in its buffers. */
    private static final long ROOM_MIN = 1 << 20;

    /** How often {@link #packAll} begins a segment that erasures take away. */
    private static final int ATTEMPTS = 10;

    private static final Duration RETRY_SOON = Duration.ofSeconds(10);
    private static final Duration RETRY_LATEST = Duration.ofHours(1);

    private final LedgerState state;
    private final Options options;
    private final Path directory;
    private final FileSystem fileSystem;
    private final LedgerFileStats segments;
    private final PackedSegments packed;
    private final Duty duty;

    /** Held while a segment is packed. It is fair, so that the duty lets a caller in. */
    private final ReentrantLock working = new ReentrantLock(true);

    /** The segments before {@link #next} that must be tried again. */
    private final Map<Long, Retry> retries = new ConcurrentSkipListMap<>();

    /** The first segment that was not looked at since the open. */
    private volatile long next = 1;

    private volatile boolean enabled;

    /** Whether older releases are known to refuse the ledger. Guarded by {@link #working}. */
    private boolean marked;

    /** @param problem what the operator must know; null if the segment was only busy */
    private record Retry(
            long sinceNanos, long pauseNanos, @Nullable String problem) {
        boolean isDue() {
            return Duty.MACHINE.nanos() - sinceNanos >= pauseNanos;
        }
    }

    private enum Result {
        DONE,
        BUSY,
        NO_ROOM,
        LINKED
    }

    /** Ends the work on a segment. */
    private static final class GivenUp extends RuntimeException {
        private static final long serialVersionUID = 1;

        private final Result result;

        GivenUp(Result result) {
            this.result = result;
        }
    }

    /** @param directory that of the segments */
    public SegmentPacker(LedgerState state, Options options, Path directory) {
        this.state = state;
        this.options = options;
        this.directory = directory;
        this.fileSystem = options.environment().fileSystem();
        this.segments = state.ledger().fileStats();
        this.packed = state.ledger().packed();
        this.duty = state.duties()
                .add(new Duty("packing", "compressing the ledger", this::step)
                        .every(Duration.ofSeconds(3))
                        .retryAfter(Duration.ofSeconds(3), Duration.ofMinutes(5))
                        .behind(
                                "segments",
                                () -> enabled ? Math.max(0, segments.segments() - next) + retries.size() : 0)
                        .check(DutyStatus.State.FAILING, this::problem));
    }

    /**
     * Works in the background from now on if the options say so, or else the directory, which remembers the decision.
     *
     * @param byDefault whether {@link Packing#AUTO} enables packing, as for a new ledger, which no older release has to
     *     open
     */
    public void start(boolean byDefault) throws IOException {
        if (options.readOnly()) {
            return;
        }
        if (byDefault || options.packing() != Packing.AUTO) {
            PackingMark.PACKING.set(fileSystem, directory, options.packing() != Packing.OFF);
        }
        enabled = PackingMark.PACKING.isIn(fileSystem, directory);
        if (enabled) {
            duty.start();
        }
    }

    /** Whether sealed segments are packed in the background. */
    public boolean isEnabled() {
        return enabled;
    }

    /** Enables background packing and records that in the directory, unless the options set packing explicitly. */
    public void enableByDefault() throws IOException {
        if (!enabled && options.packing() == Packing.AUTO) {
            start(true);
        }
    }

    /** Waits for {@link #packAll} in other threads. Call it after the duty has stopped, which cancels that. */
    @SuppressWarnings("LockNotBeforeTry") // Nothing runs under the lock.
    public void stop() {
        working.lock();
        working.unlock();
    }

    /**
     * Packs all sealed segments in this thread, without pauses. The database must be open for writing.
     *
     * @throws IOException for the first segment that could not be packed, after the others were tried
     */
    public void packAll() throws IOException {
        state.checkWritable();
        IOException first = null;
        for (long number = 1, last = segments.segments(); number < last; number++) {
            try {
                packNow(number);
            } catch (IOException e) {
                first = first == null ? e : first;
            }
        }
        if (first != null) {
            throw first;
        }
    }

    private void packNow(long number) throws IOException {
        for (int attempt = 0; attempt < ATTEMPTS; attempt++) {
            packed.gate().awaitFree(number);
            state.checkWritable();
            Result result = pack(number, false);
            if (result == Result.DONE) {
                return;
            } else if (result != Result.BUSY) {
                throw new IOException(result == Result.NO_ROOM ? noRoom(number) : linked(number));
            }
        }
        throw new IOException(
                segments.path(number) + " remains uncompressed, because erasures keep changing it. Try again later");
    }

    /** Looks at one segment. */
    private StepResult step() {
        long number = next < segments.segments() ? next : dueRetry();
        if (number == 0 || state.hasFailed()) {
            return StepResult.DONE;
        }
        // A crash or a failed write can leave a value half erased, until the erasure is repeated.
        boolean mayBeHalfErased = state.index().erasures().pending() > 0;
        StepResult outcome = StepResult.MORE;
        try {
            Result result = pack(number, true);
            if (result == Result.NO_ROOM) {
                return StepResult.paused(noRoom(number)).nextIn(Duration.ofSeconds(30));
            } else if (result == Result.BUSY) {
                retry(number, null);
            } else if (result == Result.LINKED) {
                retries.remove(number);
                LOG.warn("{}", linked(number));
            }
        } catch (CorruptionException e) {
            retry(
                    number,
                    mayBeHalfErased && !retries.containsKey(number)
                            ? null
                            : "a segment remains uncompressed. Run 'verify': " + e.getMessage());
        } catch (IOException e) {
            // One failure alarms nobody. It may hit the next segment too, so that one waits.
            retry(number, retries.containsKey(number) ? failure(number, e) : null);
            outcome = outcome.nextIn(RETRY_SOON);
        }
        next = Math.max(next, number + 1);
        return outcome;
    }

    private String failure(long number, IOException cause) {
        return cause instanceof AccessDeniedException && fileSystem.protectsOpenFiles()
                ? "Windows refuses to replace " + segments.path(number) + ". Close the programs that read it"
                : segments.path(number) + " remains uncompressed. Check the disk and the file's permissions: " + cause;
    }

    /** A segment whose pause is over, or 0. */
    private long dueRetry() {
        return retries.entrySet().stream()
                .filter(each -> each.getValue().isDue())
                .mapToLong(Map.Entry::getKey)
                .findFirst()
                .orElse(0);
    }

    private void retry(long number, @Nullable String problem) {
        Retry before = retries.get(number);
        long pause = before == null ? RETRY_SOON.toNanos() : Math.min(2 * before.pauseNanos, RETRY_LATEST.toNanos());
        retries.put(number, new Retry(Duty.MACHINE.nanos(), pause, problem));
        if (problem != null) {
            LOG.warn("{}", problem);
        }
    }

    private @Nullable String problem() {
        for (Retry retry : retries.values()) {
            if (retry.problem != null) {
                return retry.problem;
            }
        }
        return null;
    }

    private String noRoom(long number) {
        return "the disk has no room, apart from its reserve, for a compressed copy of " + segments.path(number)
                + ". Free some space";
    }

    private String linked(long number) {
        return segments.path(number)
                + " remains uncompressed, because it is a symbolic link. Put the file itself there to compress it";
    }

    private Result pack(long number, boolean pausing) throws IOException {
        working.lock();
        try {
            checkOpen();
            if (!packed.gate().tryEnter(number)) {
                return Result.BUSY;
            }
            replace(number, pausing);
            retries.remove(number);
            return Result.DONE;
        } catch (GivenUp e) {
            return e.result;
        } catch (UncheckedIOException e) {
            throw e.getCause();
        } finally {
            packed.gate().leave();
            working.unlock();
        }
    }

    private void replace(long number, boolean pausing) throws IOException {
        if (state.hasFailed()) {
            throw new IOException(
                    "the database no longer accepts writes, so compression has stopped. Reopen the database");
        }
        Path path = segments.path(number);
        SegmentReplacement replacement = new SegmentReplacement(fileSystem, path);
        replacement.removeCopies();
        if (!packed.isDue(number)) {
            return;
        }
        if (replacement.isSymbolicLink()) {
            throw new GivenUp(Result.LINKED);
        }
        checkRoom(fileSystem.size(path));
        if (!marked) {
            if (!PackingMark.PACKED.isIn(fileSystem, directory)) {
                PackingMark.PACKED.set(fileSystem, directory, true);
                state.downgradeWarning().packed();
            }
            state.ledger().recordHead();
            marked = true;
        }
        Closeable cleanUp = () -> {
            if (!state.hasFailed()) {
                replacement.removeCopies();
            }
        };
        try (cleanUp) {
            packed.pack(number, new Slices(pausing), state::fail);
        }
    }

    private void checkOpen() {
        if (duty.isCancelled()) {
            throw new CancellationException("the database is closing");
        }
    }

    private void checkRoom(long bytes) throws IOException {
        if (state.writableBytes() >= bytes + ROOM_MIN) {
            return;
        }
        // Maps may still hold the room of the segments that were packed before.
        long unused = fileSystem.usableSpace(directory, fileSystem.usableSpace(directory) + bytes + ROOM_MIN);
        if (state.writableBytes() < bytes + ROOM_MIN) {
            throw new GivenUp(Result.NO_ROOM);
        }
    }

    /** Cuts the work on a segment into slices, and gives way between them. */
    private final class Slices implements LongConsumer {
        private final boolean pausing;
        private long bytes;
        private long begunAt = Duty.MACHINE.nanos();
        private long entries = state.published().entries();

        Slices(boolean pausing) {
            this.pausing = pausing;
        }

        @Override
        public void accept(long more) {
            if (packed.gate().isWanted()) {
                throw new GivenUp(Result.BUSY);
            }
            bytes += more;
            if (bytes < SLICE_BYTES) {
                return;
            }
            checkOpen();
            duty.progress();
            if (pausing && !working.hasQueuedThreads()) {
                pause();
            }
            try {
                checkRoom(bytes);
            } catch (IOException e) {
                throw new UncheckedIOException(e);
            }
            bytes = 0;
        }

        private void pause() {
            long written = state.published().entries() - entries;
            entries += written;
            long longest = Math.min(PAUSE_NANOS_MAX, PAUSE_PARTS * (Duty.MACHINE.nanos() - begunAt));
            duty.throttle(Duration.ofNanos(Math.min(longest, written * PAUSE_NANOS_PER_ENTRY)));
            begunAt = Duty.MACHINE.nanos();
        }
    }
}
