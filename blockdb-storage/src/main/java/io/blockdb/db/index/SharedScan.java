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
 * Lets many scans of tables read the ledger together, wherever each of them is.
 *
 * <p>The scan that is furthest behind leads a group. Another scan joins that group if the leader is closer to it than
 * the goal is. Each round reads one window of blocks for each group, and the members that begin in it take their
 * entries from the cache. The other members wait until the window reaches them. So no scan needs more than twice its
 * own time. And each group has less than half as far to go as the one behind it, so all together read at most twice
 * what the slowest needs.
 *
 * <p>Threading: one thread at a time, except for {@link #hasFailed}.
 *
 * @param <T> identifies a scan from round to round
 */
public final class SharedScan<T> {
    /** In a group of up to this many, each scan reads by itself. Long steps build indexes and runs much faster. */
    private static final int UNSHARED_MAX = 3;

    private final TableScanner scanner;

    /** The scans whose last step has failed. Nobody waits for them. */
    private volatile Set<T> failed = Set.of();

    /** @param next as {@link TableScanner#next}, for the table and position of the scan */
    public record Scan<T>(T owner, long next) {}

    /** Moves a scan forward. */
    @FunctionalInterface
    public interface Step<T> {
        /**
         * @param until the step may end earlier
         * @return whether the scan has more to do, before or after that point
         */
        boolean run(T owner, LedgerPoint until) throws IOException;
    }

    /**
     * The result of a round.
     *
     * @param more whether a scan that has not failed has more to do
     * @param failure the last failure of a step, or null. The round has gone on after it
     */
    public record Round(boolean more, @Nullable IOException failure) {
        /** Returns {@link #more}. A failure is thrown only when the others are done, so they never wait for a pause. */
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
     * Takes one step with each scan that does not wait.
     *
     * @param entries the goal of all scans: the end of the block that completes this number of entries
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

    /** Whether the last step of a scan has failed. */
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
            return goal; // Each scan reads by itself. Those that need the block report the failure.
        }
    }
}
