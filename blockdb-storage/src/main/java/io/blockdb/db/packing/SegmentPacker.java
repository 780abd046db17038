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
 * The background task that compresses ("packs") sealed ledger segments, oldest first. Each cluster member compresses
 * its own files, and no block changes.
 *
 * <p>Nothing depends on this work, so it has low priority. It pauses while writers are busy, abandons a segment that an
 * erasure needs, and stops before it takes disk space that writes could use. A segment that cannot be compressed is
 * retried later, and does not hold up the others.
 *
 * <p>Threading: thread-safe, but callers must not hold the commit lock. Only one segment is compressed at a time.
 */
public final class SegmentPacker {
    private static final Logger LOG = LoggerFactory.getLogger(SegmentPacker.class);

    /** The number of segment bytes that are processed between checks for busy writers, shutdown and free disk space. */
    private static final int SLICE_BYTES = 128 << 10;

    /**
     * The maximum ratio of pause time to working time. The pauses reach this limit when writers add about a thousand
     * entries per second.
     */
    private static final int PAUSE_RATIO_MAX = 30;

    private static final long PAUSE_NANOS_PER_ENTRY = 1_000_000;

    /** The longest single pause. It bounds how long an erasure waits for compression to release a segment. */
    private static final long PAUSE_NANOS_MAX = 250_000_000;

    /**
     * The free bytes that compression requires beyond the data being written. This exceeds what the compressed file's
     * writer holds in its buffers.
     */
    private static final long FREE_SPACE_MARGIN = 1 << 20;

    /** The number of times that {@link #packAll} tries a segment whose compression is aborted by erasures. */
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

    /**
     * Held while a segment is compressed. The lock is fair, so that the background task cannot starve {@link #packAll}.
     */
    private final ReentrantLock working = new ReentrantLock(true);

    /** The segments before {@link #next} whose compression must be retried, by segment number. */
    private final Map<Long, Retry> retries = new ConcurrentSkipListMap<>();

    /** The number of the first segment that the background task has not examined since the database was opened. */
    private volatile long next = 1;

    private volatile boolean enabled;

    /**
     * Whether the {@code PACKED} marker and the {@code HEAD} file have been written since the database was opened. Once
     * they are, releases without compression reject the ledger. Guarded by {@link #working}.
     */
    private boolean marked;

    /**
     * The exponential backoff of a segment that could not be compressed.
     *
     * @param problem the failure to report to the operator; null if the segment was only busy, or a first failure may
     *     be transient
     */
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

    /** Aborts the compression of a segment, and carries the reason. */
    private static final class GivenUp extends RuntimeException {
        private static final long serialVersionUID = 1;

        private final Result result;

        GivenUp(Result result) {
            this.result = result;
        }
    }

    /**
     * Registers the background task, which {@link #start} starts.
     *
     * @param directory the directory of the ledger's segments
     */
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
     * Starts background compression if it is enabled. An explicit setting is stored in the ledger directory, and
     * {@link Packing#AUTO} keeps the stored choice. Does nothing in a read-only database.
     *
     * @param byDefault whether {@link Packing#AUTO} enables compression instead. That suits a new ledger, because no
     *     older release will have to open it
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

    /** Returns whether sealed segments are compressed in the background. */
    public boolean isEnabled() {
        return enabled;
    }

    /**
     * Enables background compression and stores that choice in the ledger directory, unless the options set compression
     * explicitly.
     */
    public void enableByDefault() throws IOException {
        if (!enabled && options.packing() == Packing.AUTO) {
            start(true);
        }
    }

    /**
     * Waits until no other thread is compressing a segment. Stop the background task first, because that is what
     * cancels a running compression, including that of {@link #packAll}.
     */
    @SuppressWarnings("LockNotBeforeTry") // Nothing runs under the lock, so no try block is needed.
    public void stop() {
        working.lock();
        working.unlock();
    }

    /**
     * Compresses all sealed segments on the calling thread, without pauses. The database must be open for writing.
     *
     * @throws IOException for the first segment that could not be compressed, after the others have been tried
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
                throw new IOException(result == Result.NO_ROOM ? noSpaceMessage(number) : symbolicLinkMessage(number));
            }
        }
        throw new IOException(
                segments.path(number) + " remains uncompressed, because erasures keep changing it. Try again later");
    }

    /** Runs one step of the background task: tries to compress the next new segment, or else one whose retry is due. */
    private StepResult step() {
        long number = next < segments.segments() ? next : dueRetry();
        if (number == 0 || state.hasFailed()) {
            return StepResult.DONE;
        }
        // A pending erasure may have left a value partly overwritten after a crash or a failed write. That looks like
        // corruption until the erasure is repeated.
        boolean mayBeHalfErased = state.index().erasures().pending() > 0;
        StepResult outcome = StepResult.MORE;
        try {
            Result result = pack(number, true);
            if (result == Result.NO_ROOM) {
                return StepResult.paused(noSpaceMessage(number)).nextIn(Duration.ofSeconds(30));
            } else if (result == Result.BUSY) {
                retry(number, null);
            } else if (result == Result.LINKED) {
                retries.remove(number);
                LOG.warn("{}", symbolicLinkMessage(number));
            }
        } catch (CorruptionException e) {
            retry(
                    number,
                    mayBeHalfErased && !retries.containsKey(number)
                            ? null
                            : "a segment remains uncompressed. Run 'verify': " + e.getMessage());
        } catch (IOException e) {
            // Report only a repeated failure. Also delay the next segment, because it may fail in the same way.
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

    /** Returns the number of the first segment whose retry is due, or 0 if there is none. */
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

    private String noSpaceMessage(long number) {
        return "the disk has no room, apart from its reserve, for a compressed copy of " + segments.path(number)
                + ". Free some space";
    }

    private String symbolicLinkMessage(long number) {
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
        checkFreeSpace(fileSystem.size(path));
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

    private void checkFreeSpace(long bytes) throws IOException {
        if (state.writableBytes() >= bytes + FREE_SPACE_MARGIN) {
            return;
        }
        // Request more space than is free. That makes usableSpace() unmap replaced segments, whose files still occupy
        // disk space.
        long unused = fileSystem.usableSpace(directory, fileSystem.usableSpace(directory) + bytes + FREE_SPACE_MARGIN);
        if (state.writableBytes() < bytes + FREE_SPACE_MARGIN) {
            throw new GivenUp(Result.NO_ROOM);
        }
    }

    /**
     * The progress callback for compressing one segment. It aborts if an erasure needs the segment. After each slice of
     * work, it also checks for shutdown and disk space, and may pause for writers.
     */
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
                checkFreeSpace(bytes);
            } catch (IOException e) {
                throw new UncheckedIOException(e);
            }
            bytes = 0;
        }

        private void pause() {
            long written = state.published().entries() - entries;
            entries += written;
            long longest = Math.min(PAUSE_NANOS_MAX, PAUSE_RATIO_MAX * (Duty.MACHINE.nanos() - begunAt));
            duty.throttle(Duration.ofNanos(Math.min(longest, written * PAUSE_NANOS_PER_ENTRY)));
            begunAt = Duty.MACHINE.nanos();
        }
    }
}
