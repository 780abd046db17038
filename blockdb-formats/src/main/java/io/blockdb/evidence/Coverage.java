package io.blockdb.evidence;

import java.util.Map;
import java.util.NavigableMap;
import java.util.TreeMap;

/**
 * What one ledger's section (part) of an evidence file proves to be complete, and up to which block and time.
 *
 * @param proves which writes the hashes prove to be complete
 * @param end the height after the last block for which completeness is proved; without such a proof, the end of the
 *     period
 * @param reach the time up to which the ledger is shown to have no block at or after {@code end}, in microseconds since
 *     the Unix epoch; 0 if the part shows no timestamp
 * @param needed the height of the last block on which the part relies, which a reader's own checkpoint must cover
 */
public record Coverage(Proves proves, long end, long reach, long needed) {
    /** Which of a period's writes are proved to be complete. */
    public enum Proves {
        NOTHING,
        /** Only the writes to keys that already had an entry. */
        CORRECTIONS,
        WRITES
    }

    /**
     * Collects the heights and timestamps of the blocks that a checker has verified against the part's checkpoint. Not
     * thread-safe.
     */
    static final class Builder {
        private final NavigableMap<Long, Long> times = new TreeMap<>();
        private long needed;

        void dated(long height, long time) {
            times.put(height, time);
        }

        void reliesOn(long height) {
            needed = Math.max(needed, height);
        }

        /**
         * Builds the coverage for the blocks before height {@code end}. Block timestamps never decrease. So if the
         * timestamp of block {@code end} is known, the coverage extends to one microsecond before that timestamp.
         */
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
