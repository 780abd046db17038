package io.blockdb.db.verify;

import io.blockdb.base.CorruptionException;
import io.blockdb.db.VerifyReport.Failure;
import java.util.ArrayList;
import java.util.List;

/**
 * Collects the findings of a verification, up to a limit, in the order of the report: damage of the ledger comes before
 * damage of files that are derived from it.
 *
 * <p>Threading: one thread at a time.
 */
final class CorruptionCollector {
    /** The most failures in a report. Further ones are only counted. */
    static final int MAX = 1000;

    private final List<Failure> failures = new ArrayList<>();
    private final List<String> notes = new ArrayList<>();
    private long omitted;

    void add(Failure failure) {
        if (failures.size() < MAX) {
            failures.add(failure);
        } else {
            omitted++;
        }
    }

    void add(CorruptionException damage, long height) {
        add(new Failure(damage.file(), damage.offset(), height, damage.reason()));
    }

    /** Counts failures for which the report has no room. */
    void omit(long count) {
        omitted += count;
    }

    /** Adds the findings of another collector. */
    void addAll(CorruptionCollector other) {
        other.failures.forEach(this::add);
        other.notes.forEach(this::note);
        omitted += other.omitted;
    }

    /** Removes a failure that turned out to be wrong. */
    void withdraw(Failure failure) {
        if (!failures.remove(failure)) {
            omitted--;
        }
    }

    void note(String sentence) {
        if (notes.size() < MAX) {
            notes.add(sentence);
        }
    }

    boolean isEmpty() {
        return failures.isEmpty();
    }

    /** Whether a segment of the ledger is damaged. */
    boolean ofLedger() {
        return failures.stream().anyMatch(failure -> failure.file().matches("ledger/(.*\\.seg)?"));
    }

    List<Failure> failures() {
        return List.copyOf(failures);
    }

    long omitted() {
        return omitted;
    }

    List<String> notes() {
        return List.copyOf(notes);
    }
}
