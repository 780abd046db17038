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
 * Thins a ledger while it receives the blocks of another one: those of a member, or of a backup. An erased value
 * arrives as zeros of its full length, and the entry that erases it may come years of blocks later. So the copy would
 * need room for every value that was ever erased.
 *
 * <p>The thread that copies does the work, so the copy cannot run ahead of it. It thins each segment when the next one
 * begins. In a small ledger a whole segment would be most of the space, so it also seals a segment early.
 *
 * <p>Crashes: {@link ErasedSpace} is saved at the first erased value of each segment. The next copy measures the last
 * two segments if they have a number there.
 *
 * <p>Threading: any thread that does not hold the commit lock.
 */
public final class CopyThinner {
    private static final Logger LOG = LoggerFactory.getLogger(CopyThinner.class);

    /** The copy waits only for a rewrite that frees this part of a file. Smaller gains are left to the background. */
    private static final int GAIN_PART = 8;

    /** The last segment is sealed early when its erased values are this part of the whole ledger. */
    private static final int EARLY_SEAL_PART = 5;

    private final Ledger ledger;
    private final SegmentThinner thinner;
    private final LedgerFileStats segments;
    private final ErasedSpace space;
    private final long segmentSize;

    /** The segments that have received erased values, and were not dealt with since. */
    private final TreeSet<Long> received = new TreeSet<>();

    /** The last segment when {@link #makeRoom} last looked at the sealed ones. */
    private long lastSegment;

    /** Whether {@link #resume} was called. */
    private boolean resumed;

    /** The size of the sealed segments. It is not updated once it is too large to cause an early seal. */
    private long sealedBytes;

    /** The bytes of erased values that the segment {@link #lastSegment} has received since it was measured. */
    private long erasedInLast;

    public CopyThinner(Ledger ledger, SegmentThinner thinner, Options options) {
        this.ledger = ledger;
        this.thinner = thinner;
        this.segments = ledger.fileStats();
        this.space = ledger.erasedSpace();
        this.segmentSize = options.segmentSize();
    }

    /**
     * Thins what is due. Call it before each block. A failure costs only space, and the background tries again later.
     *
     * @throws IOException if the failure has stopped the ledger's writes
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

    /** An interrupted copy has not saved how much it wrote, so it may be all of a segment. */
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
                && erasedInLast * EARLY_SEAL_PART >= sealedBytes + end.offset();
    }

    private void thinSealed() throws IOException {
        lastSegment = segments.segments();
        erasedInLast = received.contains(lastSegment) ? space.of(lastSegment) : 0;
        for (long number : List.copyOf(received.headSet(lastSegment))) {
            // Whatever goes wrong with one segment, it must not hold up the later ones.
            received.remove(number);
            if (space.of(number) >= thinner.storedSize(number) / GAIN_PART && !thin(number)) {
                received.add(number);
                break;
            }
        }
        if (lastSegment > 1 && sealedBytes < EARLY_SEAL_PART * segmentSize) {
            sealedBytes = Math.max(0, segments.bytes() - thinner.storedSize(lastSegment));
        }
    }

    /** Returns false if the disk has no room for it. */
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

    /** Counts the erased values of a block that was appended. */
    public synchronized void appended(BlockPlace place, List<BlockEntry> entries) {
        long bytes = 0;
        for (BlockEntry entry : entries) {
            bytes += entry.erasedLength();
        }
        if (bytes == 0) {
            return;
        }
        long number = place.segment();
        erasedInLast += number == lastSegment ? bytes : 0;
        try {
            if (received.add(number)) {
                // From here on the number says that the segment has erased values, which the index cannot tell yet.
                long hint = space.of(number);
                space.add(number, bytes + (hint < ErasedSpace.UNKNOWN ? 0 : place.offset() - hint));
                space.save();
            } else {
                space.add(number, bytes);
            }
        } catch (IOException e) {
            LOG.warn("the space of erased values in a copied block was not recorded: {}", e.toString());
        }
    }
}
