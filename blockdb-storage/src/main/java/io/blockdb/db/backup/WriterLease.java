package io.blockdb.db.backup;

import io.blockdb.db.copies.BackupHost;
import io.blockdb.db.copies.BackupInUseException;
import io.blockdb.db.copies.BucketPolicy;
import io.blockdb.db.copies.LeaseObservation;
import java.io.IOException;
import java.time.Duration;
import java.time.Instant;
import java.time.InstantSource;
import org.jspecify.annotations.Nullable;

/**
 * The lease that keeps a copy of a database from writing to the backup of the original.
 *
 * <p>The lease is a numbered object ({@link BucketNote}). Its holder renews it by creating the next number with a
 * conditional write, so two writers never both succeed. The object names the database and has a random token that
 * exists only in the holder's memory, because a cloned machine has all of the original's files and hence its name.
 *
 * <p>A writer that does not hold the lease watches it:
 *
 * <ol>
 *   <li>It takes the lease over once the object has stayed unchanged for the expiry time. It measures that with its own
 *       monotonic clock, so no clocks need to agree. The {@link LeaseObservation} survives restarts; otherwise a
 *       server in a crash loop would never finish the wait.
 *   <li>Any change restarts the wait, even a release. A single change proves nothing, because the last request of a
 *       crashed process may still arrive. Only a lease that is already released at the first look is free at once.
 *   <li>A dead process has at most one such write outstanding, because it derives each number from the object that it
 *       has last read. So a second renewal by the same process under this writer's name proves that a clone is
 *       running, and the host then forbids every takeover until an operator intervenes.
 * </ol>
 *
 * <p>The members of a cluster share a name, and pass the lease on without waiting ({@link BackupHost#inherits}).
 * {@code BackupLeaseTest} has an example of each rule, and {@code BackupSimulationTest} checks them under faults.
 *
 * <p>Threading: any thread.
 */
final class WriterLease {
    private static final Duration RENEWAL = Duration.ofSeconds(10);
    private static final Duration EXPIRY = Duration.ofSeconds(30);
    private static final Duration SLOW_RENEWAL = Duration.ofMinutes(1);

    /**
     * Also applies to a holder with another name, so that a restarting server gets its lease back before a restored
     * copy.
     */
    private static final Duration SLOW_EXPIRY = Duration.ofMinutes(3);

    private static final int RENEWALS_OF_A_CLONE = 2;

    private final BucketObjects objects;
    private final BackupHost host;
    private final InstantSource monotonicClock;
    private final Countdown untilRenewal;

    private Role role = Role.UNKNOWN;

    /** The highest number that this writer has tried to create. */
    private long attempted = -1;

    private String writtenToken = "";

    /** Whether the bucket has kept a replaced lease object. Frequent renewals would then fill it. */
    private boolean oldObjectsRemain;

    /** Null unless this writer is waiting for the lease to expire. */
    private @Nullable Wait wait;

    /** How this writer stood to the lease when it last read the object. */
    private enum Role {
        /** It has not read the object since it was created, or since another member became the leader. */
        UNKNOWN,
        /** The object belongs to this server or its cluster. */
        HOLDER,
        OBSERVER
    }

    /** An observation, and the time of the monotonic clock at which it was accurate. */
    private record Wait(LeaseObservation observation, Instant observedAt) {
        LeaseObservation at(Instant time) {
            return observation.after(Duration.between(observedAt, time));
        }
    }

    WriterLease(BucketObjects objects, BackupHost host, BucketPolicy policy) {
        this.objects = objects;
        this.host = host;
        this.monotonicClock = policy.monotonicClock();
        // The wall clock also counts the time for which the machine was suspended.
        this.untilRenewal = new Countdown(policy.clock());
    }

    boolean isDue() {
        return untilRenewal.hasEnded();
    }

    /** @throws BackupInUseException unless this writer holds the lease or may take it */
    synchronized void requireFree() throws IOException {
        BucketNote unused = readFree();
    }

    private BucketNote readFree() throws IOException {
        Instant requestedAt = monotonicClock.instant();
        BucketNote note = read();
        requireFree(note, requestedAt);
        return note;
    }

    /** @param requestedAt when the read began. A slow response must not count as time without a renewal */
    private void requireFree(BucketNote note, Instant requestedAt) throws IOException {
        boolean firstLook = role == Role.UNKNOWN;
        role = isOurs(note) ? Role.HOLDER : Role.OBSERVER;
        if (role == Role.HOLDER) {
            endWait();
            return;
        }
        untilRenewal.end();
        requireTakeoverAllowed();
        if (isReleased(note) && (firstLook || wait == null)) {
            endWait();
            return;
        }
        Wait current = observe(note);
        LeaseObservation observed = current.at(requestedAt);
        if (observed.renewals() >= RENEWALS_OF_A_CLONE) {
            host.cloneDetected();
            requireTakeoverAllowed();
        }
        if (observed.unchangedFor().compareTo(observed.expiry()) < 0) {
            wait = current;
            host.saveLeaseObservation(current.at(monotonicClock.instant()));
            throw new BackupInUseException(
                    whyWaiting(note, observed.expiry()), observed.expiry().minus(observed.unchangedFor()));
        }
    }

    /** Also ends the wait, so that the clone's earlier renewals cannot revoke the permission of an operator. */
    private void requireTakeoverAllowed() throws BackupInUseException {
        String refusal = host.takeoverForbidden();
        if (refusal != null) {
            endWait();
            throw new BackupInUseException(refusal, null);
        }
    }

    private void endWait() {
        wait = null;
        host.saveLeaseObservation(null);
    }

    private boolean isOurs(BucketNote note) throws IOException {
        if (note.damaged() != null) {
            return note.number() == attempted;
        }
        if (!hasOurName(note)) {
            return false;
        }
        String token = LeaseHolder.parse(note.text()).token();
        // A snapshot that includes the memory has the token too, but has not written the later objects.
        return !token.isEmpty() && token.equals(host.token()) ? note.number() <= attempted : host.inherits(token);
    }

    private boolean hasOurName(BucketNote note) throws IOException {
        return LeaseHolder.parse(note.text()).name().equals(host.name());
    }

    /**
     * Releases up to 0.5.0 also take a corrupt object for a released one, and a writer without a token follows them.
     */
    private boolean isReleased(BucketNote note) {
        return note.text().isEmpty() && (note.damaged() == null || host.token().isEmpty());
    }

    /** Continues the wait if the object is unchanged, and otherwise begins a new one. */
    private Wait observe(BucketNote note) throws IOException {
        Instant now = monotonicClock.instant();
        LeaseObservation before = wait != null ? wait.at(now) : host.savedLeaseObservation();
        boolean sameHolder = before != null && before.holder().equals(note.text());
        int renewals = 0;
        if (before != null && sameHolder) {
            if (before.number() == note.number()) {
                return wait != null ? wait : new Wait(before, now);
            }
            renewals = hasOurName(note) ? before.renewals() + 1 : 0;
        }
        // A holder that has released the lease gets as much time to restart as it would after a crash.
        Duration expiry = before != null && isReleased(note) ? before.expiry() : expiryOf(note);
        return new Wait(new LeaseObservation(note.number(), note.text(), renewals, expiry, Duration.ZERO), now);
    }

    private Duration expiryOf(BucketNote note) throws IOException {
        return hasOurName(note) && !LeaseHolder.parse(note.text()).slow() ? EXPIRY : SLOW_EXPIRY;
    }

    private String whyWaiting(BucketNote note, Duration expiry) throws IOException {
        if (note.damaged() != null) {
            return "the lease on " + objects.url() + " is corrupt, so its holder is unknown. Uploads resume if nobody"
                    + " replaces it for " + expiry.toMinutes() + " minutes";
        }
        if (note.text().isEmpty()) {
            return "another process has just released the lease on " + objects.url() + ", and may be restarting."
                    + " Uploads resume if nobody takes the lease for " + expiry.toSeconds() + " seconds";
        }
        if (hasOurName(note)) {
            return "another process holds the lease on " + objects.url() + " under this server's name, which is normal"
                    + " after a crash. Uploads resume if the lease is not renewed for " + expiry.toSeconds()
                    + " seconds. If this server is a clone, remove backup.url from its settings";
        }
        return "another server writes to " + objects.url() + " (" + note.text()
                + "). This one waits until it has been silent for " + expiry.toMinutes()
                + " minutes, which is normal after a restore."
                + " If this server is a test copy, remove backup.url from its settings."
                + " If it has lost its data, stop it and restore the backup";
    }

    /** Takes the lease, or renews it if that is due. */
    synchronized void renew() throws IOException {
        if (isDue()) {
            replace(readFree());
        }
    }

    /**
     * Renews the lease if this writer holds it. If the object is missing it writes none, because the bucket may be
     * empty.
     */
    synchronized void keep() throws IOException {
        if (role == Role.HOLDER && (isDue() || !writtenToken.equals(host.token()))) {
            Instant requestedAt = monotonicClock.instant();
            BucketNote note = read();
            if (note.number() >= 0) {
                requireFree(note, requestedAt);
                replace(note);
            }
        }
    }

    private void replace(BucketNote note) throws IOException {
        String token = host.token();
        LeaseHolder self = new LeaseHolder(host.name(), token, token.isEmpty() || oldObjectsRemain);
        attempted = Math.max(attempted, note.number() + 1);
        oldObjectsRemain = !note.replace(objects, self.text()) && note.number() >= 0;
        if (role != Role.HOLDER) {
            // The conditional write also succeeds if the holder has renewed twice meanwhile, and has deleted this
            // number again.
            requireFree();
        }
        writtenToken = token;
        untilRenewal.start(self.slow() ? SLOW_RENEWAL : RENEWAL);
    }

    /**
     * Stops renewing, because another member may lead for a while. A wait for an unchanged object goes on, because
     * frequent elections would otherwise prevent its end.
     */
    synchronized void forget() {
        untilRenewal.end();
        role = Role.UNKNOWN;
    }

    /** Lets the next writer begin at once. */
    synchronized void release() throws IOException {
        forget();
        BucketNote note = read();
        if (isOurs(note)) {
            note.replace(objects, "");
        }
    }

    private BucketNote read() throws IOException {
        return BucketNote.read(objects, BucketNote.WRITER);
    }
}
