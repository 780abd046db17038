package io.blockdb.db.stateproofs;

import io.blockdb.db.duty.Duty;
import io.blockdb.db.duty.Lag;
import io.blockdb.proof.StateTree.Span;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;

/**
 * Tells how late the large merges of a table are. A large run is due a sixteenth of its size after its last entry, and
 * there is no later root without it. A merge can take minutes. So writers must use up that sixteenth no faster than the
 * merge proceeds.
 *
 * <p>Threading: any thread.
 */
final class MergeProgress {
    /** The speed of merging is known after this many records. */
    private static final long MEASURED_RECORDS = 50_000;

    /**
     * The speed is an average over about this many records of all merges. The estimate is multiplied by the size of the
     * largest run, so one short merge that waited for a core or a sync would otherwise stall the writers.
     */
    private static final double AVERAGED_RECORDS = 500_000;

    /** The merges that have begun, until their runs are in use. */
    private final Map<Span, Merge> merges = new HashMap<>();

    private double recentRecords;
    private double recentSeconds;

    /** @param done from 0 to 1 */
    private record Merge(double progressAt, double done) {}

    static long dueAt(Span span) {
        return span.end() + span.size() / 16;
    }

    /** For each size of large runs, the newest span that a table with this many entries has completed. */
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

    /** Records which part of a merge is done: 0 when it begins, and 1 when it has ended, also with a failure. */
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

    /** Forgets the merges whose runs a table with this many entries uses. */
    synchronized void forgetDue(long entries) {
        merges.keySet().removeIf(span -> dueAt(span) <= entries);
    }

    /**
     * By how many seconds of work the merges are behind the writers.
     *
     * @param merged the number of the table's entries in its newest runs
     * @param written about how many it has in the ledger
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
