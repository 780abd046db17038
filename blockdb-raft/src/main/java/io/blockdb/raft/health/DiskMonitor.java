package io.blockdb.raft.health;

import io.blockdb.db.Engine;
import java.io.IOException;
import java.time.Duration;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Notices that the disk of a replica hangs, fails or is full.
 *
 * <p>It counts its own checks and not the time. So a process that is paused, or gets no processor, does not blame its
 * disk.
 *
 * <p>Threading: {@link #check} and {@link #measureRoom} each in one thread at a time; the other methods in any. Only
 * {@link #measureRoom} waits for the disk.
 */
public final class DiskMonitor {
    /** The time between two calls of {@link #check}. */
    public static final long CHECK_MILLIS = 500;

    private static final Logger LOG = LoggerFactory.getLogger(DiskMonitor.class);
    private static final long SYNC_MILLIS_MAX = 4_000;

    /**
     * A disk that has hung counts as slow for this many checks, so that it does not get the lead back between two
     * syncs.
     */
    private static final int SLOW_CHECKS = 20;

    /** The leader stops proposing while all that is under way still fits. */
    private static final long ROOM_BYTES = 64L << 20;

    private final String name;
    private final SyncProbe probe;
    private final long limitMillis;
    private final PendingSync ofLog = new PendingSync();
    private final PendingSync ofProbe = new PendingSync();
    private volatile int checksSinceHang = SLOW_CHECKS;
    private volatile boolean hasRoom = true;

    /** Follows one write until it is synced, and then the newest one. */
    private static final class PendingSync {
        private long awaited = Long.MIN_VALUE;
        private long checks;

        long waitedMillis(long written, long synced) {
            if (synced >= Math.min(awaited, written)) { // A new leader may have cut off the end of the log.
                awaited = written;
                checks = 0;
            }
            return CHECK_MILLIS * checks++;
        }
    }

    /**
     * @param name what the log calls this replica
     * @param election a sync may always take twice this timeout
     */
    public DiskMonitor(String name, SyncProbe probe, Duration election) {
        this.name = name;
        this.probe = probe;
        this.limitMillis = Math.max(SYNC_MILLIS_MAX, 2 * election.toMillis());
    }

    /**
     * Looks at the syncs that are under way.
     *
     * @param appended the index of the last entry of the Raft log
     * @param synced the index of the last one that is on the disk
     */
    public void check(long appended, long synced) {
        long waited =
                Math.max(ofLog.waitedMillis(appended, synced), ofProbe.waitedMillis(probe.begun(), probe.ended()));
        boolean hung = hangs();
        int next = Math.min(SLOW_CHECKS, checksSinceHang + 1);
        checksSinceHang = waited >= limitMillis ? 0 : next;
        if (hung != hangs()) {
            LOG.warn("{}: {}", name, hung ? "its disk answers again" : hangReason());
        }
    }

    /** Asks the disk for its free space. */
    public void measureRoom(Engine engine) {
        try {
            hasRoom = engine.writableBytes() > ROOM_BYTES;
        } catch (IOException e) {
            LOG.warn("the free space cannot be read: {}", e.toString());
        }
    }

    /** Whether a sync is overdue now. */
    public boolean hangs() {
        return checksSinceHang == 0;
    }

    /** What to tell of a disk that {@link #hangs}. */
    public String hangReason() {
        return "its disk has not finished a sync within " + limitMillis / 1000
                + " seconds. Repair the disk, or replace the member";
    }

    /** Whether the ledger could grow when that was last measured. */
    public boolean hasRoom() {
        return hasRoom;
    }

    /** Whether the disk is good enough for a leader. */
    public boolean canLead() {
        return checksSinceHang == SLOW_CHECKS && fault().isEmpty();
    }

    /** Says so if the disk is full or fails; else empty. */
    public String fault() {
        return hasRoom ? probe.failure() : "its disk is nearly full. Free some space";
    }
}
