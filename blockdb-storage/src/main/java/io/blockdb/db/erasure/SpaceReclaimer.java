package io.blockdb.db.erasure;

import io.blockdb.db.KeyRange;
import io.blockdb.db.Options;
import io.blockdb.db.duty.Duty;
import io.blockdb.db.duty.StepResult;
import io.blockdb.db.erasure.overwrite.CopyThinner;
import io.blockdb.db.erasure.overwrite.ErasureQueue;
import io.blockdb.db.erasure.overwrite.SegmentThinner;
import io.blockdb.db.format.SystemTables;
import io.blockdb.db.state.KeyCursor;
import io.blockdb.db.state.LedgerState;
import io.blockdb.db.state.ReadViewFactory;
import io.blockdb.io.FileSystem;
import io.blockdb.ledger.LedgerFileStats;
import io.blockdb.segments.ErasedSpace;
import java.io.Closeable;
import java.io.IOException;
import java.nio.file.AccessDeniedException;
import java.time.Duration;
import java.util.HashMap;
import java.util.Map;
import java.util.concurrent.CancellationException;

/**
 * Schedules space reclamation, which frees the disk space of erased values: {@link SegmentThinner} replaces a ledger
 * segment's file with a <i>thin</i> one that omits their zeros. Each member does this independently, and no block
 * changes. A rewrite copies the whole segment, so small gains are deferred.
 *
 * <p>Threading: thread-safe. The background task starts once the ledger contains an erasure.
 */
public final class SpaceReclaimer {
    /** The minimum interval between rewrites of a segment for a small gain, such as less than a quarter of its file. */
    private static final Duration SMALL_GAIN_INTERVAL = Duration.ofDays(1);

    /** The key in {@link #rewrittenAt} for the active segment, whatever its number. */
    private static final long LAST = 0;

    private final LedgerState state;
    private final ReadViewFactory views;
    private final Options options;
    private final FileSystem fileSystem;
    private final LedgerFileStats segments;
    private final ErasedSpace space;
    private final ErasureQueue erasures;
    private final SegmentThinner thinner;
    private final Duty duty;

    /** By segment number, when the segment was last rewritten for a small gain, in monotonic nanoseconds. */
    private final Map<Long, Long> rewrittenAt = new HashMap<>();

    /**
     * The reclaimable bytes of each segment in the previous round. A segment is not rewritten while that amount is
     * still changing.
     */
    private Map<Long, Long> previousGains = Map.of();

    public SpaceReclaimer(LedgerState state, ReadViewFactory views, Options options) {
        this.state = state;
        this.views = views;
        this.options = options;
        this.fileSystem = options.environment().fileSystem();
        this.segments = state.ledger().fileStats();
        this.space = state.ledger().erasedSpace();
        this.erasures = state.index().erasures();
        this.thinner = new SegmentThinner(state.ledger(), options, new Owner());
        this.duty = state.duties()
                .add(new Duty("thinning", "freeing the space of erased values", () -> round(false))
                        .every(Duration.ofSeconds(3))
                        .retryAfter(Duration.ofSeconds(3), Duration.ofMinutes(5)));
    }

    /** Enables background space reclamation, unless the database is read-only. */
    public void start() {
        if (!options.readOnly()) {
            erasures.onOverwrite(duty::start);
            if (erasures.any()) {
                duty.start();
            }
        }
    }

    /** Creates the object that reclaims space while blocks are copied from another member. */
    public CopyThinner copyThinner() {
        return new CopyThinner(state.ledger(), thinner, options);
    }

    /**
     * Waits for any rewrite in progress, and prevents further ones. Call it after stopping the background task, which
     * cancels that rewrite.
     */
    public void stop() {
        thinner.stop();
    }

    /**
     * Rewrites each segment for which that is worthwhile. A failure in one segment does not block the others.
     *
     * @param atOnce whether to skip the delays that normally batch small gains
     */
    synchronized StepResult round(boolean atOnce) throws IOException {
        Map<Long, Long> before = previousGains;
        previousGains = space.bySegment();
        StepResult result = StepResult.DONE;
        IOException failure = null;
        for (Map.Entry<Long, Long> each : previousGains.entrySet()) {
            try {
                boolean settled = atOnce || each.getValue().equals(before.get(each.getKey()));
                if (settled
                        && isDue(each.getKey(), each.getValue(), atOnce)
                        && !reclaim(each.getKey(), each.getValue())) {
                    result = StepResult.paused("the disk has no room for a copy of " + segments.path(each.getKey())
                                    + " without its erased values. Free some space")
                            .nextIn(Duration.ofSeconds(30));
                }
            } catch (IOException e) {
                if (!(e instanceof AccessDeniedException && fileSystem.protectsOpenFiles())) {
                    failure = e;
                } else if (!atOnce && failure == null) {
                    // Fail the round, so that it is retried with backoff. Most readers close the file soon.
                    failure = new IOException(
                            "Windows refuses to replace " + segments.path(each.getKey())
                                    + ". Close the programs that read it",
                            e);
                }
            }
        }
        if (failure != null) {
            throw failure;
        }
        space.save();
        return result;
    }

    private boolean isDue(long number, long gain, boolean atOnce) throws IOException {
        if (gain < SegmentThinner.GAIN_MIN || state.hasFailed()) {
            return false;
        }
        long size = thinner.storedSize(number);
        Long last = rewrittenAt.get(isLast(number) ? LAST : number);
        return SegmentThinner.isWorthwhile(isLast(number) ? Math.min(gain, size) : gain, size)
                && (atOnce
                        || last == null
                        || isLarge(isLast(number), gain, size)
                        || nanos() - last >= SMALL_GAIN_INTERVAL.toNanos());
    }

    private static boolean isLarge(boolean last, long gain, long size) {
        return gain >= Math.max(size / 4, last ? SegmentThinner.PROMPT_SEAL_GAIN_MIN : 0);
    }

    private boolean isLast(long number) {
        return number == segments.segments();
    }

    private long nanos() {
        return options.environment().clock().nanos();
    }

    /**
     * Measures the reclaimable space of a segment, and rewrites it if that confirms the estimate {@code hint}. Returns
     * false if the disk has too little free space for the copy.
     */
    private boolean reclaim(long number, long hint) throws IOException {
        boolean last = isLast(number);
        long size = thinner.storedSize(number);
        // A segment without erased values must not be rewritten, because a backup may share its file through a hard
        // link. If the estimate is known, the segment has erased values, even if they were copied from another member
        // and their erasures are not visible yet. If it is unknown, search _erasures.
        long gain = thinner.thin(number, hint < ErasedSpace.UNKNOWN || hasErasures(number));
        if (gain > 0 && !isLarge(last, gain, size)) {
            rewrittenAt.put(last ? LAST : number, nanos());
        }
        return gain != SegmentThinner.NO_ROOM;
    }

    private boolean hasErasures(long number) throws IOException {
        KeyRange range = KeyRange.between(
                SystemTables.erasureKey(segments.firstSequence(number)),
                SystemTables.erasureKey(segments.firstSequence(number + 1)));
        try (KeyCursor erased = views.now().cursor(SystemTables.ERASURES, range)) {
            return erased.next();
        }
    }

    /** Lets the {@link SegmentThinner} seal segments and pause erasures in the open database. */
    private final class Owner implements SegmentThinner.Owner {
        @Override
        public void seal(long number) throws IOException {
            if (isLast(number)) {
                state.change(() -> {
                    if (isLast(number)) {
                        state.ledger().rollSegment();
                    }
                    return number;
                });
            }
        }

        @Override
        public Closeable pauseErasures() {
            erasures.overwriteLock().lock();
            return () -> {
                erasures.overwriteLock().unlock();
                state.index().wake();
            };
        }

        @Override
        public void fail(IOException cause) {
            state.fail(cause);
        }

        @Override
        public boolean hasFailed() {
            return state.hasFailed();
        }

        @Override
        public void progress() {
            duty.progress();
            if (duty.isCancelled()) {
                throw new CancellationException("the database is closing");
            }
        }
    }
}
