package io.blockdb.db.erasure;

import io.blockdb.base.BlockPlace;
import io.blockdb.db.KeyRange;
import io.blockdb.db.Options;
import io.blockdb.db.duty.Duty;
import io.blockdb.db.duty.StepResult;
import io.blockdb.db.erasure.overwrite.ErasureQueue;
import io.blockdb.db.format.SystemTables;
import io.blockdb.db.state.KeyCursor;
import io.blockdb.db.state.LedgerState;
import io.blockdb.db.state.ReadViewFactory;
import io.blockdb.io.FileSystem;
import io.blockdb.ledger.Ledger;
import io.blockdb.ledger.LedgerFileStats;
import io.blockdb.segments.ErasedSpace;
import io.blockdb.segments.SegmentFile;
import io.blockdb.segments.ThinFileWriter;
import java.io.Closeable;
import java.io.IOException;
import java.nio.file.AccessDeniedException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.HashMap;
import java.util.Map;
import java.util.Objects;
import java.util.concurrent.CancellationException;

/**
 * Frees the space of erased values: it replaces their segments by thin files. Each member does that for itself, and no
 * block changes. A rewrite costs as much as the segment is long, so small gains wait.
 *
 * <p>Threading: any thread. Its duty starts when the ledger has an erasure.
 */
public final class SpaceReclaimer {
    /** A rewrite frees at least this much, and a hundredth of the file. */
    private static final long GAIN_MIN = 64 << 10;

    /** Sealing the last segment for less would soon leave many small files. */
    private static final long PROMPT_SEAL_GAIN_MIN = 4 << 20;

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
        if (gain < GAIN_MIN || state.hasFailed()) {
            return false;
        }
        long size = storedSize(number);
        Long last = rewrittenAt.get(isLast(number) ? LAST : number);
        return isWorthwhile(isLast(number) ? Math.min(gain, size) : gain, size)
                && (atOnce
                        || last == null
                        || isLarge(number, gain, size)
                        || nanos() - last >= SMALL_GAIN_INTERVAL.toNanos());
    }

    private static boolean isWorthwhile(long gain, long size) {
        return gain >= Math.max(GAIN_MIN, size / 100);
    }

    private boolean isLarge(long number, long gain, long size) {
        return gain >= Math.max(size / 4, isLast(number) ? PROMPT_SEAL_GAIN_MIN : 0);
    }

    private boolean isLast(long number) {
        return number == segments.segments();
    }

    /** Without the zeros that are written ahead in the last segment. */
    private long storedSize(long number) throws IOException {
        BlockPlace end =
                Objects.requireNonNullElse(state.head(), Ledger.GENESIS).place();
        return isLast(number) && end.segment() == number ? end.offset() : fileSystem.size(segments.path(number));
    }

    private long nanos() {
        return options.environment().clock().nanos();
    }

    /** Measures a segment, and rewrites it if the hint was right. Returns false if the disk has no room. */
    private boolean reclaim(long number, long hint) throws IOException {
        Path path = segments.path(number);
        ThinFileWriter writer = new ThinFileWriter(fileSystem, path);
        replace(number, writer, false);
        long size = storedSize(number);
        long gain = 0;
        // Backups share the files of segments without erasable values.
        if (hasErasures(number)) {
            try (SegmentFile file = SegmentFile.open(fileSystem, path)) {
                gain = Math.max(
                        0, size - ThinFileWriter.write(file, file.isThin() ? file.size() : size, null, this::progress));
            }
        }
        if (!isWorthwhile(gain, size)) {
            // Half of it, so that the next few erasures do not have the segment measured again.
            space.add(number, gain / 2 - hint);
            return true;
        }
        // This may use a part of the reserve, because it is the way out of a full disk.
        if (fileSystem.usableSpace(path) < size - gain + options.diskReserve() / 2) {
            return false;
        }
        long key = isLast(number) ? LAST : number;
        boolean small = !isLarge(number, gain, size);
        seal(number);
        replace(number, writer, true);
        if (small) {
            rewrittenAt.put(key, nanos());
        }
        space.add(number, -hint);
        return true;
    }

    private boolean hasErasures(long number) throws IOException {
        KeyRange range = KeyRange.between(
                SystemTables.erasureKey(segments.firstSequence(number)),
                SystemTables.erasureKey(segments.firstSequence(number + 1)));
        try (KeyCursor erased = views.now().cursor(SystemTables.ERASURES, range)) {
            return erased.next();
        }
    }

    private void seal(long number) throws IOException {
        if (isLast(number)) {
            state.change(() -> {
                if (isLast(number)) {
                    state.ledger().rollSegment();
                }
                return number;
            });
        }
    }

    /** @param rewrite if not, it only removes what an interrupted rewrite has left */
    private void replace(long number, ThinFileWriter writer, boolean rewrite) throws IOException {
        Closeable cleanUp = () -> {
            if (!state.hasFailed()) {
                writer.removeCopies();
            }
        };
        erasures.overwriteLock().lock();
        try (cleanUp) {
            if (rewrite) {
                writer.prepare(this::progress);
                segments.install(number, writer, state::fail);
            }
        } finally {
            erasures.overwriteLock().unlock();
            state.index().wake();
        }
    }

    private void progress(long unusedBytes) {
        duty.progress();
        if (duty.isCancelled()) {
            throw new CancellationException("the database is closing");
        }
    }
}
