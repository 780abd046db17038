package io.blockdb.db.index;

import io.blockdb.base.LedgerPoint;
import java.io.IOException;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/**
 * Schedules the ledger scans of many tables so that they share their reads. The scans are at different positions in the
 * ledger, and all run up to the same goal.
 *
 * <p>The scan that is furthest behind leads a group. Another scan joins the group if it is closer to the leader than to
 * the goal. In each round a group reads one window, a run of consecutive blocks, into the cache. The scans whose
 * position is in the window take their entries from there, and the group's other scans wait until the window reaches
 * them. So no scan takes more than twice as long as it would alone. Each group has less than half as far to go as the
 * group behind it, so all groups together read at most twice what the slowest scan needs.
 *
 * <p>Threading: not thread-safe, except for {@link #hasFailed}.
 *
 * @param <T> the type that identifies a scan from round to round
 */
public final class SharedScan<T> {
    /**
     * The maximum number of scans in a group that still read independently, without stopping at the end of each shared
     * window. Secondary indexes and the files of proved tables are built much faster without those stops.
     */
    private static final int UNSHARED_MAX = 3;

    private final TableScanner scanner;

    /** The scans that failed in the last round. Such a scan leads no other scan, so that it cannot hold one back. */
    private volatile Set<T> failed = Set.of();

    /**
     * The position of one scan.
     *
     * @param next the first sequence at which the scan's table may have another entry, from {@link TableScanner#next}
     */
    public record Scan<T>(T owner, long next) {}

    /** Advances one scan. */
    @FunctionalInterface
    public interface Step<T> {
        /**
         * Advances the scan of {@code owner} towards a ledger point.
         *
         * @param until the point at which to stop; the step may stop earlier
         * @return whether the scan has more to do, before or after that point
         */
        boolean run(T owner, LedgerPoint until) throws IOException;
    }

    /**
     * The result of a round.
     *
     * @param more whether a scan that has not failed has more to do
     * @param failure the last failure of a step, or null. A failure does not end the round
     */
    public record Round(boolean more, @Nullable IOException failure) {
        /**
         * Returns {@link #more}, but throws the failure once no other scan has work left. So healthy scans never wait
         * for the retry delay of a failed one.
         */
        public boolean moreOrThrow() throws IOException {
            if (failure != null && !more) {
                throw failure;
            }
            return more;
        }
    }

    public SharedScan(TableScanner scanner) {
        this.scanner = scanner;
    }

    /**
     * Runs one step of each scan, except those that wait for their group's window.
     *
     * @param entries the goal of all scans, as an entry count. It is rounded up to the end of a block
     */
    public Round round(List<Scan<T>> scans, long entries, Step<T> step) throws IOException {
        if (scans.isEmpty()) {
            return new Round(false, null);
        }
        LedgerPoint goal = scanner.pointWith(entries);
        List<Scan<T>> sorted = new ArrayList<>(scans);
        sorted.sort(Comparator.comparingLong(Scan::next));
        Set<T> failing = new HashSet<>();
        IOException failure = null;
        boolean more = false;
        for (int first = 0; first < sorted.size(); ) {
            int end = groupEnd(sorted, first, goal);
            LedgerPoint until = end - first > UNSHARED_MAX ? window(sorted.get(first).next, goal) : goal;
            for (Scan<T> scan : sorted.subList(first, end)) {
                try {
                    more |= (scan.next >= until.entries() && !until.equals(goal)) || step.run(scan.owner, until);
                } catch (IOException e) {
                    failing.add(scan.owner);
                    failure = e;
                }
            }
            first = end;
        }
        failed = failing;
        return new Round(more, failure);
    }

    /** Returns whether the step of a scan failed in the last round. */
    public boolean hasFailed(T owner) {
        return failed.contains(owner);
    }

    private int groupEnd(List<Scan<T>> sorted, int first, LedgerPoint goal) {
        Scan<T> leader = sorted.get(first);
        int end = first + 1;
        while (end < sorted.size()
                && !failed.contains(leader.owner)
                && sorted.get(end).next - leader.next <= goal.entries() - sorted.get(end).next) {
            end++;
        }
        return end;
    }

    private LedgerPoint window(long from, LedgerPoint goal) {
        try {
            return scanner.readWindow(from, goal);
        } catch (IOException e) {
            return goal; // Let each scan read independently. Those that need the unreadable block report the failure.
        }
    }
}
