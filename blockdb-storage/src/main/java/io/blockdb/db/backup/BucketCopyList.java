package io.blockdb.db.backup;

import io.blockdb.db.copies.CopyList;
import java.io.IOException;
import java.time.Duration;
import java.time.InstantSource;

/**
 * Stores the list of snapshot backups in the continuous backup, so that the list survives the loss of all members.
 *
 * <p>Not thread-safe.
 */
public final class BucketCopyList {
    /** How often the stored list is read again, so that it is rewritten if it is missing or corrupt. */
    private static final Duration CHECK_INTERVAL = Duration.ofMinutes(10);

    private final BucketObjects objects;
    private final Countdown untilCheck;
    private CopyList stored = CopyList.EMPTY;

    public BucketCopyList(BucketObjects objects, InstantSource clock) {
        this.objects = objects;
        this.untilCheck = new Countdown(clock);
    }

    static CopyList read(BucketObjects objects) throws IOException {
        return CopyList.parse(
                BucketNote.COPIES, BucketNote.read(objects, BucketNote.COPIES).text());
    }

    /**
     * Merges snapshot backups into the stored list, and returns the merged list. Sends no request if {@code known}
     * equals the list that was stored recently.
     */
    public CopyList merge(CopyList known) throws IOException {
        if (untilCheck.hasEnded() || !known.equals(stored)) {
            BucketNote note = BucketNote.read(objects, BucketNote.COPIES);
            CopyList all = CopyList.parse(BucketNote.COPIES, note.text()).merge(known);
            note.update(objects, all.text());
            stored = all;
            untilCheck.start(CHECK_INTERVAL);
        }
        return stored;
    }
}
