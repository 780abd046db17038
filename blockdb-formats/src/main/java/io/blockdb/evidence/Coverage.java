package io.blockdb.evidence;

import java.util.Map;
import java.util.NavigableMap;
import java.util.TreeMap;

/**
 * How far the evidence of one part goes.
 *
 * @param proves what its hashes show to be complete
 * @param end the block after the last proved one; without a proof, after the period
 * @param reach the time up to which the ledger has no block from {@code end} on; 0 if the part shows no time
 * @param needed the last block on which the part relies
 */
public record Coverage(Proves proves, long end, long reach, long needed) {
    /** What is proved to be complete. */
    public enum Proves {
        NOTHING,
        /** The writes to keys that had an entry before. */
        CORRECTIONS,
        WRITES
    }

    /** Collects the blocks that a checker has found in the checkpoint. One thread. */
    static final class Builder {
        private final NavigableMap<Long, Long> times = new TreeMap<>();
        private long needed;

        void dated(long height, long time) {
            times.put(height, time);
        }

        void reliesOn(long height) {
            needed = Math.max(needed, height);
        }

        /** Block times never go back, so the block at the end shows that nothing else was written before its time. */
        Coverage build(Proves proves, long end) {
            Map.Entry<Long, Long> last = times.lowerEntry(end);
            long reach = last == null ? 0 : last.getValue();
            Long next = times.get(end);
            return next == null
                    ? new Coverage(proves, end, reach, Math.max(needed, end - 1))
                    : new Coverage(proves, end, Math.max(reach, next - 1), Math.max(needed, end));
        }
    }
}
