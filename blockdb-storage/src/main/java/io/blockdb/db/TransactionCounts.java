package io.blockdb.db;

/**
 * Transaction statistics since the database was opened.
 *
 * @param open the number of transactions that are currently open
 * @param committed the number of committed transactions
 * @param rolledBack the number of transactions that were rolled back, or closed without a commit
 * @param conflicts the number of commits that were rejected because something that was read had changed
 * @param deadlocks the number of transactions that were aborted to resolve a deadlock
 * @param lockTimeouts the number of lock requests that timed out
 * @param lockWaits the number of lock requests that had to wait; {@link Timings} records how long
 */
public record TransactionCounts(
        long open,
        long committed,
        long rolledBack,
        long conflicts,
        long deadlocks,
        long lockTimeouts,
        long lockWaits) {}
