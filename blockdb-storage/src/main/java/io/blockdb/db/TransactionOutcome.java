package io.blockdb.db;

/**
 * The recorded outcome of a transaction that was begun with an id.
 *
 * @param committed true if the transaction's writes are in the ledger; false if it was aborted, so that they never will
 *     be
 * @param reason why the transaction was aborted; empty if it committed
 * @param sequence the sequence of the entry in {@code _tx} that records the outcome. A committed transaction's writes
 *     directly precede it, in the same batch
 */
public record TransactionOutcome(boolean committed, String reason, long sequence) {}
