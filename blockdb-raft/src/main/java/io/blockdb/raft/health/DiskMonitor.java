package io.blockdb.raft.health;

import io.blockdb.db.Engine;
import java.io.IOException;
import java.time.Duration;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Detects that a replica's disk hangs, fails or is nearly full.
 *
 * <p>The age of a pending fsync is measured by counting checks, not by the clock. A process that is paused or starved
 * of CPU time therefore does not report a hung disk.
 *
 * <p>Threading: only one thread at a time may call {@link #check}, and likewise {@link #measureRoom}. The other methods
 * are thread-safe. Only {@link #measureRoom} blocks on the disk.
 */
public final class DiskMonitor {
    /** The interval at which {@link #check} must be called. */
    public static final long CHECK_MILLIS = 500;

    private static final Logger LOG = LoggerFactory.getLogger(DiskMonitor.class);
    private static final long SYNC_MILLIS_MAX = 4_000;

    /**
     * For how many checks after a hang the disk still counts as slow, so that its member does not regain leadership
     * between two slow fsyncs.
     */
    private static final int SLOW_CHECKS = 20;

    /** The writable space below which a leader stops accepting proposals, so that the entries in flight still fit. */
    private static final long WRITABLE_BYTES_MIN = 64L << 20;

    private final String name;
    private final SyncProbe probe;
    private final long limitMillis;
    private final PendingSync logSync = new PendingSync();
    private final PendingSync probeSync = new PendingSync();
    private volatile int checksSinceHang = SLOW_CHECKS;
    private volatile boolean hasRoom = true;

    /**
     * Measures how long one write has been waiting for its fsync. Once that write is synced, the measurement restarts
     * with the newest write.
     */
    private static final class PendingSync {
        private long awaited = Long.MIN_VALUE;
        private long checks;

        long waitedMillis(long written, long synced) {
            if (synced >= Math.min(awaited, written)) { // A new leader may have truncated the awaited entry.
                awaited = written;
                checks = 0;
            }
            return CHECK_MILLIS * checks++;
        }
    }

    /**
     * Creates the monitor for one replica.
     *
     * @param name the replica's name in log messages
     * @param election the election timeout. An fsync is overdue after twice this time, or four seconds if that is
     *     longer
     */
    public DiskMonitor(String name, SyncProbe probe, Duration election) {
        this.name = name;
        this.probe = probe;
        this.limitMillis = Math.max(SYNC_MILLIS_MAX, 2 * election.toMillis());
    }

    /**
     * Updates the hang state from the pending fsyncs of the Raft log and the probe file.
     *
     * @param appended the index of the last entry in the Raft log
     * @param synced the index of the last entry that is synced
     */
    public void check(long appended, long synced) {
        long waited =
                Math.max(logSync.waitedMillis(appended, synced), probeSync.waitedMillis(probe.begun(), probe.ended()));
        boolean hung = hangs();
        int next = Math.min(SLOW_CHECKS, checksSinceHang + 1);
        checksSinceHang = waited >= limitMillis ? 0 : next;
        if (hung != hangs()) {
            LOG.warn("{}: {}", name, hung ? "its disk answers again" : hangReason());
        }
    }

    /** Queries the file system for the ledger's writable space, and updates {@link #hasRoom()}. */
    public void measureRoom(Engine engine) {
        try {
            hasRoom = engine.writableBytes() > WRITABLE_BYTES_MIN;
        } catch (IOException e) {
            LOG.warn("the free space cannot be read: {}", e.toString());
        }
    }

    /** Returns whether an fsync was overdue at the last check. */
    public boolean hangs() {
        return checksSinceHang == 0;
    }

    /** Returns the operator's message for a disk that {@link #hangs}. */
    public String hangReason() {
        return "its disk has not finished a sync within " + limitMillis / 1000
                + " seconds. Repair the disk, or replace the member";
    }

    /** Returns whether the ledger had enough writable space at the last measurement. */
    public boolean hasRoom() {
        return hasRoom;
    }

    /**
     * Returns whether the disk is fit for a leader: it has not hung recently, and is neither failing nor nearly full.
     */
    public boolean canLead() {
        return checksSinceHang == SLOW_CHECKS && fault().isEmpty();
    }

    /** Returns a message if the disk is nearly full or failing, and otherwise an empty string. */
    public String fault() {
        return hasRoom ? probe.failure() : "its disk is nearly full. Free some space";
    }
}
