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
 * The lease that admits one process at a time to a continuous backup. It keeps a clone or a restored copy of a database
 * from writing to the original's backup.
 *
 * <p>The lease is a numbered object ({@link BucketNote}). Its holder renews it by creating the next number with a
 * conditional write, so two writers never both succeed. The object contains the database's name, and a random token
 * that identifies the holding process. A server never stores its token in its files, because a cloned machine has all
 * of them, and hence also the name.
 *
 * <p>A writer that does not hold the lease watches it:
 * <ol>
 *   <li>The writer takes the lease over once the object has stayed unchanged for the expiry time. It measures that with
 *       its own monotonic clock, so no clocks need to agree. The {@link LeaseObservation} survives restarts; otherwise
 *       a server in a crash loop would never finish the wait.
 *   <li>Any change restarts the wait, even a release. A single change proves nothing, because the last request of a
 *       crashed process may still arrive. Only a lease that is already released when it is first read is free at once.
 *   <li>A dead process has at most one such write outstanding, because it derives each number from the object that it
 *       has last read. So a second renewal by the same process under this writer's name proves that a clone is running,
 *       and the host then forbids every takeover until an operator intervenes.
 * </ol>
 *
 * <p>The members of a cluster share a name. A new leader takes the lease without waiting if a running member knows the
 * previous holder's token ({@link BackupHost#inherits}).
 * {@code BackupLeaseTest} has an example of each rule, and {@code BackupSimulationTest} checks them under faults.
 *
 * <p>Thread-safe.
 */
final class WriterLease {
    private static final Duration RENEWAL = Duration.ofSeconds(10);
    private static final Duration EXPIRY = Duration.ofSeconds(30);
    private static final Duration SLOW_RENEWAL = Duration.ofMinutes(1);

    /**
     * The expiry time of a lease that is renewed only once a minute. It also applies if the holder has another name, so
     * that a restarting server gets its lease back before a restored copy can take it.
     */
    private static final Duration SLOW_EXPIRY = Duration.ofMinutes(3);

    private static final int RENEWALS_OF_A_CLONE = 2;

    private final BucketObjects objects;
    private final BackupHost host;
    private final InstantSource monotonicClock;
    private final Countdown untilRenewal;

    private Role role = Role.UNKNOWN;

    /** The highest lease number that this writer has tried to create, or -1 if none. */
    private long highestAttempted = -1;

    private String writtenToken = "";

    /**
     * Whether the bucket has failed to delete the previous lease object. The lease is then renewed slowly, because
     * frequent renewals would fill the bucket.
     */
    private boolean oldObjectsRemain;

    /** The current wait for another holder's lease to expire, or null if this writer is not waiting. */
    private @Nullable Wait wait;

    /** This writer's relation to the lease when it last read the lease object. */
    private enum Role {
        /** The writer has not read the lease since its start, or since the last leader change or release. */
        UNKNOWN,
        /** This server or its cluster holds the lease. */
        HOLDER,
        OBSERVER
    }

    /** An observation of the lease, and the monotonic clock's time at which it was accurate. */
    private record Wait(LeaseObservation observation, Instant observedAt) {
        LeaseObservation at(Instant time) {
            return observation.after(Duration.between(observedAt, time));
        }
    }

    WriterLease(BucketObjects objects, BackupHost host, BucketPolicy policy) {
        this.objects = objects;
        this.host = host;
        this.monotonicClock = policy.monotonicClock();
        // Use the wall clock for renewals, because it also advances while the machine is suspended.
        this.untilRenewal = new Countdown(policy.clock());
    }

    boolean isDue() {
        return untilRenewal.hasEnded();
    }

    /**
     * Reads the lease, and checks that this writer holds it or may take it.
     *
     * @throws BackupInUseException if it may not
     */
    synchronized void requireFree() throws IOException {
        BucketNote unused = readFree();
    }

    private BucketNote readFree() throws IOException {
        Instant requestedAt = monotonicClock.instant();
        BucketNote note = read();
        requireFree(note, requestedAt);
        return note;
    }

    /**
     * Updates this writer's role from a lease object, and its wait for the lease's expiry. Throws unless this writer
     * holds the lease or may take it.
     *
     * @param requestedAt when the read began, so that a slow response does not count as time without a renewal
     */
    private void requireFree(BucketNote note, Instant requestedAt) throws IOException {
        boolean firstRead = role == Role.UNKNOWN;
        role = isOurs(note) ? Role.HOLDER : Role.OBSERVER;
        if (role == Role.HOLDER) {
            endWait();
            return;
        }
        untilRenewal.end();
        requireTakeoverAllowed();
        if (isReleased(note) && (firstRead || wait == null)) {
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

    /**
     * Throws if the host forbids a takeover. In that case the observation of the lease is discarded, so that a clone's
     * earlier renewals are not counted again after an operator has allowed the takeover.
     */
    private void requireTakeoverAllowed() throws BackupInUseException {
        String reason = host.takeoverForbidden();
        if (reason != null) {
            endWait();
            throw new BackupInUseException(reason, null);
        }
    }

    private void endWait() {
        wait = null;
        host.saveLeaseObservation(null);
    }

    private boolean isOurs(BucketNote note) throws IOException {
        if (note.damaged() != null) {
            return note.number() == highestAttempted;
        }
        if (!hasOurName(note)) {
            return false;
        }
        String token = LeaseHolder.parse(note.text()).token();
        // A clone of the machine's memory has the same token, but has not attempted the lease numbers written since the
        // cloning.
        return !token.isEmpty() && token.equals(host.token())
                ? note.number() <= highestAttempted
                : host.inherits(token);
    }

    private boolean hasOurName(BucketNote note) throws IOException {
        return LeaseHolder.parse(note.text()).name().equals(host.name());
    }

    /**
     * Returns whether the lease is released. A writer without a token also treats a corrupt lease as released, as
     * releases up to 0.5.0 do.
     */
    private boolean isReleased(BucketNote note) {
        return note.text().isEmpty() && (note.damaged() == null || host.token().isEmpty());
    }

    /**
     * Returns the current wait for the lease's expiry if the lease object is unchanged, and otherwise a new wait that
     * begins now.
     */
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

    /** Acquires the lease, or renews it if that is due. */
    synchronized void renew() throws IOException {
        if (isDue()) {
            replace(readFree());
        }
    }

    /**
     * Renews the lease if this writer holds it, and renewal is due or the token has changed. Writes nothing if the
     * lease object is missing, because the bucket may have been emptied.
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
        highestAttempted = Math.max(highestAttempted, note.number() + 1);
        oldObjectsRemain = !note.replace(objects, self.text()) && note.number() >= 0;
        if (role != Role.HOLDER) {
            // Read the lease back, because a successful conditional write does not prove a takeover. The holder may
            // have renewed twice meanwhile, and already deleted the object with this number.
            requireFree();
        }
        writtenToken = token;
        untilRenewal.start(self.slow() ? SLOW_RENEWAL : RENEWAL);
    }

    /**
     * Stops renewing the lease, because another member may lead for a while. If this writer is waiting for the lease to
     * expire, the wait continues, because frequent elections would otherwise restart it for ever.
     */
    synchronized void forget() {
        untilRenewal.end();
        role = Role.UNKNOWN;
    }

    /** Releases the lease if this server or its cluster holds it, so that the next writer can begin at once. */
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
