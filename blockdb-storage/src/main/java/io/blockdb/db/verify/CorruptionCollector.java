package io.blockdb.db.verify;

import io.blockdb.base.CorruptionException;
import io.blockdb.db.VerifyReport.Failure;
import java.util.ArrayList;
import java.util.List;

/**
 * Collects the failures and notes of a verification, up to a limit, in the order in which they are added. Callers add
 * corruption of the ledger before that of the files derived from it.
 *
 * <p>Threading: not thread-safe.
 */
final class CorruptionCollector {
    /** The maximum number of failures, and of notes, in a report. Further failures are only counted. */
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

    void add(CorruptionException corruption, long height) {
        add(new Failure(corruption.file(), corruption.offset(), height, corruption.reason()));
    }

    /** Counts failures that are left out of the report. */
    void omit(long count) {
        omitted += count;
    }

    /** Adds the failures and notes of another collector. */
    void addAll(CorruptionCollector other) {
        other.failures.forEach(this::add);
        other.notes.forEach(this::note);
        omitted += other.omitted;
    }

    /** Removes a failure that turned out to be a false alarm. */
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

    /** Returns whether any collected failure concerns a segment of the ledger. */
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
