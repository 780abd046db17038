package io.blockdb.db.backup;

import io.blockdb.db.copies.BreakList;
import java.io.IOException;
import java.time.Duration;
import java.time.InstantSource;

/**
 * Keeps the breaks in a note of the continuous backup, because the blocks of a restore point lack those that were still
 * waiting. The note only grows, and so serves every restore point.
 *
 * <p>Threading: one thread at a time.
 */
public final class BucketBreakList {
    /** A note that is lost or damaged is written again after this time. */
    private static final Duration CHECK_PAUSE = Duration.ofMinutes(10);

    private final BucketObjects objects;
    private final Countdown pause;
    private BreakList added = BreakList.EMPTY;

    public BucketBreakList(BucketObjects objects, InstantSource clock) {
        this.objects = objects;
        this.pause = new Countdown(clock);
    }

    /** Empty if the note is damaged, which {@link BucketFiles} reports. */
    public static BreakList read(BucketObjects objects) throws IOException {
        return parse(BucketNote.read(objects, BucketNote.BREAKS));
    }

    private static BreakList parse(BucketNote note) throws IOException {
        BreakList intact = BucketObjects.ifIntact(() -> BreakList.parse(note.text()));
        return intact == null ? BreakList.EMPTY : intact;
    }

    /** As {@code ContinuousBackup.addBreaks}. */
    public void add(BreakList known) throws IOException {
        if (!known.isEmpty() && (pause.hasEnded() || !known.equals(added))) {
            BucketNote note = BucketNote.read(objects, BucketNote.BREAKS);
            note.update(objects, parse(note).merge(known).text());
            added = known;
            pause.start(CHECK_PAUSE);
        }
    }
}
