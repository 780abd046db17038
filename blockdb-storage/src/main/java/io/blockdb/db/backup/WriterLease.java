package io.blockdb.db.backup;

import io.blockdb.db.copies.BackupHost;
import io.blockdb.db.copies.BackupInUseException;
import java.io.IOException;
import java.time.Duration;
import java.time.InstantSource;
import org.jspecify.annotations.Nullable;

/**
 * Keeps a copy of a database from taking over the backup of the original. The writer repeats its name in a note. Another
 * one waits until it has seen that note stand still, so their clocks need not agree.
 *
 * <p>Threading: one thread at a time.
 */
final class WriterLease {
    private static final Duration RENEWAL = Duration.ofMinutes(1);
    private static final Duration EXPIRY = Duration.ofMinutes(3);

    private final BucketObjects objects;
    private final BackupHost host;
    private final Countdown held;
    private final Countdown waiting;

    /** The last note of another writer. */
    private @Nullable BucketNote foreign;

    WriterLease(BucketObjects objects, BackupHost host, InstantSource clock) {
        this.objects = objects;
        this.host = host;
        this.held = new Countdown(clock);
        this.waiting = new Countdown(clock);
    }

    boolean isDue() {
        return held.hasEnded();
    }

    /** Throws while another writer is alive. One that stops during the wait gets the time to start again. */
    BucketNote requireFree() throws IOException {
        BucketNote note = BucketNote.read(objects, BucketNote.WRITER);
        if (note.text().equals(host.name()) || (note.text().isEmpty() && foreign == null)) {
            return note;
        }
        if (!note.equals(foreign)) {
            foreign = note;
            waiting.start(EXPIRY);
        }
        if (!waiting.hasEnded()) {
            throw new BackupInUseException("another server writes to " + objects.url()
                    + (note.text().isEmpty() ? "" : " (" + note.text() + ")")
                    + ". This one waits until it has been silent for "
                    + EXPIRY.toMinutes() + " minutes, which is normal after a restore."
                    + " If this one is a trial, remove backup.url from its settings."
                    + " If it has lost its data, stop it and restore the backup");
        }
        return note;
    }

    void renew() throws IOException {
        if (isDue()) {
            requireFree().replace(objects, host.name());
            foreign = null;
            held.start(RENEWAL);
        }
    }

    /** Lets the next writer begin at once. */
    void release() throws IOException {
        held.end();
        BucketNote note = BucketNote.read(objects, BucketNote.WRITER);
        if (note.text().equals(host.name())) {
            note.replace(objects, "");
        }
    }
}
