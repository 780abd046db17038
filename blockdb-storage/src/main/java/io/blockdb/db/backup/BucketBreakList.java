package io.blockdb.db.backup;

import io.blockdb.db.copies.BreakList;
import java.io.IOException;
import java.time.Duration;
import java.time.InstantSource;

/**
 * Stores the database's recording gaps ("breaks") in a {@link BucketNote} of the continuous backup, because a gap that
 * has not been written to the ledger yet is in no backed-up block. The list only grows, so the newest list is valid for
 * every restore point.
 *
 * <p>Not thread-safe.
 */
public final class BucketBreakList {
    /** How often the stored list is read again, so that it is rewritten if it is missing or corrupt. */
    private static final Duration CHECK_INTERVAL = Duration.ofMinutes(10);

    private final BucketObjects objects;
    private final Countdown untilCheck;
    private BreakList lastAdded = BreakList.EMPTY;

    public BucketBreakList(BucketObjects objects, InstantSource clock) {
        this.objects = objects;
        this.untilCheck = new Countdown(clock);
    }

    /**
     * Reads the stored recording gaps. Returns an empty list if the object is missing or corrupt; {@link BucketFiles}
     * reports the corruption.
     */
    public static BreakList read(BucketObjects objects) throws IOException {
        return parse(BucketNote.read(objects, BucketNote.BREAKS));
    }

    private static BreakList parse(BucketNote note) throws IOException {
        BreakList intact = BucketObjects.ifIntact(() -> BreakList.parse(note.text()));
        return intact == null ? BreakList.EMPTY : intact;
    }

    /** Merges recording gaps into the stored list. Sends no request if the same gaps were merged recently. */
    public void add(BreakList known) throws IOException {
        if (!known.isEmpty() && (untilCheck.hasEnded() || !known.equals(lastAdded))) {
            BucketNote note = BucketNote.read(objects, BucketNote.BREAKS);
            note.update(objects, parse(note).merge(known).text());
            lastAdded = known;
            untilCheck.start(CHECK_INTERVAL);
        }
    }
}
