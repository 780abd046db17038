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
 * Frees the space of erased values: it replaces their segments by thin files. Each member does that for itself, and no
 * block changes. A rewrite costs as much as the segment is long, so small gains wait. {@link SegmentThinner} does it.
 *
 * <p>Threading: any thread. Its duty starts when the ledger has an erasure.
 */
public final class SpaceReclaimer {
    /** How often a segment is rewritten for less than a quarter of its file. */
    private static final Duration SMALL_GAIN_INTERVAL = Duration.ofDays(1);

    /** Stands for whichever segment is the last. */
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

    /** The monotonic time of each segment's last rewrite for a small gain. */
    private final Map<Long, Long> rewrittenAt = new HashMap<>();

    /** The numbers of the round before. A segment waits while its number grows. */
    private Map<Long, Long> seen = Map.of();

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

    /** Works in the background from now on, unless the database is open read-only. */
    public void start() {
        if (!options.readOnly()) {
            erasures.onOverwrite(duty::start);
            if (erasures.any()) {
                duty.start();
            }
        }
    }

    /** Creates the thinner for blocks that come from another member. */
    public CopyThinner copyThinner() {
        return new CopyThinner(state.ledger(), thinner, options);
    }

    /** Waits for a rewrite that another thread has begun. Call it after the duty has stopped, which cancels that. */
    public void stop() {
        thinner.stop();
    }

    /** Rewrites the segments that are worth it. One that fails does not hold up the others. */
    synchronized StepResult round(boolean atOnce) throws IOException {
        Map<Long, Long> before = seen;
        seen = space.bySegment();
        StepResult result = StepResult.DONE;
        IOException failure = null;
        for (Map.Entry<Long, Long> each : seen.entrySet()) {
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
                    // Most readers end soon, and the duty's retries begin with short pauses.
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

    /** Measures a segment, and rewrites it if the hint was right. Returns false if the disk has no room. */
    private boolean reclaim(long number, long hint) throws IOException {
        boolean last = isLast(number);
        long size = thinner.storedSize(number);
        // Backups share the files of segments without erasable values. A known number comes from erased values.
        // That includes copied ones whose erasures readers do not see yet.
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

    /** The open database as the owner of its ledger. */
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
