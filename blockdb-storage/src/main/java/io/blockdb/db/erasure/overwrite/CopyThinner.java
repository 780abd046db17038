package io.blockdb.db.erasure.overwrite;

import io.blockdb.base.BlockPlace;
import io.blockdb.db.Options;
import io.blockdb.ledger.BlockEntry;
import io.blockdb.ledger.Ledger;
import io.blockdb.ledger.LedgerFileStats;
import io.blockdb.segments.ErasedSpace;
import java.io.IOException;
import java.util.List;
import java.util.Objects;
import java.util.TreeSet;
import java.util.concurrent.CancellationException;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Reclaims the space of erased values while a ledger is being copied from another member or a backup. An erased value
 * arrives as zeros of its full length, and the entry that erases it may come years of blocks later. Without this class,
 * the copy would need disk space for every value that was ever erased.
 *
 * <p>The copying thread does the work, so the copy cannot outrun it. It rewrites each segment when the next one begins.
 * In a small ledger, one segment would be most of the space, so it may also seal the active segment early.
 *
 * <p>Crashes: {@link ErasedSpace} is saved at the first erased value of each segment. A resumed copy measures the last
 * two segments again if they are listed there.
 *
 * <p>Threading: thread-safe. The caller must not hold the commit lock.
 */
public final class CopyThinner {
    private static final Logger LOG = LoggerFactory.getLogger(CopyThinner.class);

    /**
     * The copy rewrites a sealed segment only if that frees at least the file's size divided by this. Smaller gains are
     * left to the background task.
     */
    private static final int GAIN_DIVISOR = 8;

    /** The active segment is sealed early once its erased values reach the whole ledger's size divided by this. */
    private static final int EARLY_SEAL_DIVISOR = 5;

    private final Ledger ledger;
    private final SegmentThinner thinner;
    private final LedgerFileStats segments;
    private final ErasedSpace space;
    private final long segmentSize;

    /**
     * The numbers of the segments that have received erased values, and have not been considered for a rewrite since.
     */
    private final TreeSet<Long> received = new TreeSet<>();

    /** The number of the active segment when {@link #makeRoom} last processed the sealed ones. */
    private long lastSegment;

    /** Whether {@link #resume} has been called. */
    private boolean resumed;

    /**
     * The total size of the sealed segments, in bytes. It is no longer updated once it is too large for an early seal
     * ever to be due.
     */
    private long sealedBytes;

    /** The bytes of erased values that segment {@link #lastSegment} has received since it was last measured. */
    private long erasedInLast;

    public CopyThinner(Ledger ledger, SegmentThinner thinner, Options options) {
        this.ledger = ledger;
        this.thinner = thinner;
        this.segments = ledger.fileStats();
        this.space = ledger.erasedSpace();
        this.segmentSize = options.segmentSize();
    }

    /**
     * Reclaims space in the segments for which that is due. Call it before appending each block. Most failures are only
     * logged, because the background task retries later.
     *
     * @throws IOException if a failure has made the ledger read-only
     */
    public synchronized void makeRoom() throws IOException {
        try {
            if (!resumed) {
                resume();
            }
            if (lastSegment == segments.segments() && isEarlySealDue()) {
                erasedInLast = 0;
                thin(lastSegment);
            }
            if (lastSegment != segments.segments()) {
                thinSealed();
            }
        } catch (IOException | CancellationException e) {
            if (thinner.hasFailed()) {
                throw e;
            }
            LOG.warn("the space of erased values was not freed during the copy: {}", e.toString());
        }
    }

    /**
     * Resumes after an interrupted copy. That copy did not save how many erased bytes its last two segments received.
     * So each of them that has received any is assumed to be reclaimable in full, which gets it measured.
     */
    private void resume() throws IOException {
        resumed = true;
        long newest = segments.segments();
        for (long number = Math.max(1, newest - 1); number <= newest; number++) {
            long hint = space.of(number);
            if (hint > 0 && hint < ErasedSpace.UNKNOWN) {
                space.add(number, thinner.storedSize(number));
                received.add(number);
            }
        }
        thinSealed();
    }

    private boolean isEarlySealDue() {
        BlockPlace end =
                Objects.requireNonNullElse(ledger.head(), Ledger.GENESIS).place();
        return erasedInLast >= SegmentThinner.PROMPT_SEAL_GAIN_MIN
                && erasedInLast * EARLY_SEAL_DIVISOR >= sealedBytes + end.offset();
    }

    private void thinSealed() throws IOException {
        lastSegment = segments.segments();
        erasedInLast = received.contains(lastSegment) ? space.of(lastSegment) : 0;
        for (long number : List.copyOf(received.headSet(lastSegment))) {
            // Remove the segment first, so that a failure in it does not block the later ones.
            received.remove(number);
            if (space.of(number) >= thinner.storedSize(number) / GAIN_DIVISOR && !thin(number)) {
                received.add(number);
                break;
            }
        }
        if (lastSegment > 1 && sealedBytes < EARLY_SEAL_DIVISOR * segmentSize) {
            sealedBytes = Math.max(0, segments.bytes() - thinner.storedSize(lastSegment));
        }
    }

    /**
     * Rewrites a segment without its erased values, if that is worthwhile. Returns false if the disk has too little
     * free space for the copy.
     */
    private boolean thin(long number) throws IOException {
        if (thinner.thin(number, true) == SegmentThinner.NO_ROOM) {
            return false;
        }
        if (number < segments.segments()) {
            received.remove(number);
        }
        space.save();
        return true;
    }

    /** Adds the erased values of a newly appended block to its segment's estimate of reclaimable space. */
    public synchronized void appended(BlockPlace location, List<BlockEntry> entries) {
        long bytes = 0;
        for (BlockEntry entry : entries) {
            bytes += entry.erasedLength();
        }
        if (bytes == 0) {
            return;
        }
        long number = location.segment();
        erasedInLast += number == lastSegment ? bytes : 0;
        try {
            if (received.add(number)) {
                // Replace an unknown estimate of the reclaimable space with a known one, and save it. A known estimate
                // marks the segment as having erased values. The index cannot show that until the erasure entries
                // arrive.
                long hint = space.of(number);
                space.add(number, bytes + (hint < ErasedSpace.UNKNOWN ? 0 : location.offset() - hint));
                space.save();
            } else {
                space.add(number, bytes);
            }
        } catch (IOException e) {
            LOG.warn("the space of erased values in a copied block was not recorded: {}", e.toString());
        }
    }
}
