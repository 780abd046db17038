package io.blockdb.db.backup;

import io.blockdb.db.copies.CopyList;
import java.io.IOException;
import java.time.Duration;
import java.time.InstantSource;

/**
 * Keeps the list of the backup copies in the continuous backup, so that it survives the loss of all members.
 *
 * <p>Threading: one thread at a time.
 */
public final class BucketCopyList {
    /** A note that is lost or damaged is written again after this time. */
    private static final Duration CHECK_PAUSE = Duration.ofMinutes(10);

    private final BucketObjects objects;
    private final Countdown pause;
    private CopyList stored = CopyList.EMPTY;

    public BucketCopyList(BucketObjects objects, InstantSource clock) {
        this.objects = objects;
        this.pause = new Countdown(clock);
    }

    static CopyList read(BucketObjects objects) throws IOException {
        return CopyList.parse(
                BucketNote.COPIES, BucketNote.read(objects, BucketNote.COPIES).text());
    }

    /** As {@code ContinuousBackup.mergeCopies}. */
    public CopyList merge(CopyList known) throws IOException {
        if (pause.hasEnded() || !known.equals(stored)) {
            BucketNote note = BucketNote.read(objects, BucketNote.COPIES);
            CopyList all = CopyList.parse(BucketNote.COPIES, note.text()).merge(known);
            note.update(objects, all.text());
            stored = all;
            pause.start(CHECK_PAUSE);
        }
        return stored;
    }
}
