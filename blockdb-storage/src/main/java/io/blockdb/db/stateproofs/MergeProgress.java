package io.blockdb.db.stateproofs;

import io.blockdb.db.duty.Duty;
import io.blockdb.db.duty.Lag;
import io.blockdb.proof.StateTree.Span;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;

/**
 * Estimates how far a proved table's large merges lag behind its writers, for backpressure. A run of more than
 * {@link RunMerger#LARGE} entries becomes due once the table has grown by a further sixteenth of the run's size, and no
 * later root can be computed without it. A merge can take minutes, so writers must not use up that sixteenth faster
 * than the merge progresses.
 *
 * <p>Threading: thread-safe.
 */
final class MergeProgress {
    /** The number of records that must have been merged before the measured speed is used. */
    private static final long MEASURED_RECORDS = 50_000;

    /**
     * The speed is a moving average over about this many records, across merges. It is extrapolated to the largest run,
     * so without averaging, one short merge that waited for a CPU or an fsync would stall the writers.
     */
    private static final double AVERAGED_RECORDS = 500_000;

    /** The large merges that have started, by the span of their run. Each stays until its run is due. */
    private final Map<Span, Merge> merges = new HashMap<>();

    private double recentRecords;
    private double recentSeconds;

    /**
     * The last progress report of a merge.
     *
     * @param progressAt the time of the report, in seconds of {@link #now}
     * @param done the completed fraction, from 0 to 1
     */
    private record Merge(double progressAt, double done) {}

    /** Returns the number of table entries at which the merge schedule starts to use the large run with this span. */
    static long dueAt(Span span) {
        return span.end() + span.size() / 16;
    }

    /**
     * Returns, for each run size above {@link RunMerger#LARGE}, the newest span of that size whose entries all exist in
     * a table with this many entries.
     */
    static List<Span> newestSpans(long entries) {
        List<Span> spans = new ArrayList<>();
        for (long size = 2L * RunMerger.LARGE; size <= entries; size *= 2) {
            long first = (entries - size) / (2 * size) * (2 * size);
            spans.add(new Span(first, first + size));
        }
        return spans;
    }

    static double now() {
        return Duty.MACHINE.nanos() / 1e9;
    }

    /**
     * Records the completed fraction of a merge: 0 when it starts, and 1 when it has ended, even with a failure. Small
     * merges are ignored.
     */
    synchronized void report(Span span, double done, double now) {
        if (span.size() >= RunMerger.LARGE) {
            Merge before = merges.put(span, new Merge(now, done));
            if (before != null && done > 0 && done < 1) {
                double records = Math.max(0, done - before.done) * span.size();
                double kept = Math.exp(-records / AVERAGED_RECORDS);
                recentRecords = recentRecords * kept + records;
                recentSeconds = recentSeconds * kept + now - before.progressAt;
            }
        }
    }

    /** Forgets the merges whose runs are already due in a table with this many entries. */
    synchronized void forgetDue(long entries) {
        merges.keySet().removeIf(span -> dueAt(span) <= entries);
    }

    /**
     * Returns the seconds of merge work that are needed to catch up with the writers; 0 while the speed is unknown. A
     * merge that hangs does not count.
     *
     * @param merged the number of the table's entries in its newest runs
     * @param written the estimated number of the table's entries in the ledger
     */
    synchronized double lateSeconds(long merged, long written, double now) {
        double records = 0;
        for (Span span : newestSpans(written)) {
            Merge merge = merges.getOrDefault(span, new Merge(now, 0));
            if (dueAt(span) > merged && now - merge.progressAt < Lag.HANGING_SECONDS) {
                double used = Math.min(1, (double) (written - span.end()) / (dueAt(span) - span.end()));
                records += Math.max(0, used - merge.done) * span.size();
            }
        }
        return recentRecords < MEASURED_RECORDS ? 0 : records * recentSeconds / recentRecords;
    }
}
