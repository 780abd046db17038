package io.blockdb.db;

import java.util.List;

/**
 * The result of {@link Repair#repair}: what was repaired, and what could not be.
 *
 * @param repaired whether all known problems were fixed. Verify the database again to be certain
 * @param quarantine the directory that now contains the corrupt files, relative to the data directory; empty if there
 *     are none
 * @param steps the actions that were taken, in order
 * @param losses the ranges of ledger blocks that remain lost
 * @param notRepaired one sentence for each remaining problem
 */
public record RepairReport(
        boolean repaired, String quarantine, List<Step> steps, List<Loss> losses, List<String> notRepaired) {
    /**
     * One action of a repair.
     *
     * @param file the affected file, relative to the data directory
     * @param what a description of what was done to the file
     */
    public record Step(String file, String what) {}

    /**
     * A range of ledger blocks that could not be recovered.
     *
     * @param file the segment that contained the blocks, relative to the data directory
     * @param fromHeight the height of the first lost block
     * @param toHeight the height of the next intact block, or -1 if everything up to the end is lost. If it equals
     *     {@code fromHeight}, no block is lost, but the hash chain is broken at that height
     * @param fromSequence the sequence of the first lost entry
     * @param toSequence the sequence of the next intact entry, or -1 if it is unknown
     * @param keys the keys of the lost entries that the index still contains, at most {@value #KEYS_MAX}
     */
    public record Loss(
            String file, long fromHeight, long toHeight, long fromSequence, long toSequence, List<LostKey> keys) {
        /** The maximum number of lost keys that are listed for one loss. */
        public static final int KEYS_MAX = 10_000;
    }

    /** The table, key and sequence of a lost entry. The array is not copied. */
    public record LostKey(String table, byte[] key, long sequence) {}
}
