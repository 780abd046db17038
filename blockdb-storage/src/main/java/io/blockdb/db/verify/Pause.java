package io.blockdb.db.verify;

import io.blockdb.db.VerifyReport.Failure;
import java.io.IOException;
import java.util.List;
import java.util.stream.Stream;

/**
 * A periodic stop in background verification. It saves the verification's state if nothing is wrong, and otherwise
 * reports the corruption found so far.
 *
 * <p>Threading: confined to the verifying thread.
 */
record Pause(ScrubRound round, AuditState state, CorruptionCollector damages, Findings more) {
    /** The hook through which the current phase of the verification contributes to a pause. */
    @FunctionalInterface
    interface Findings {
        /** Brings the {@link AuditState} up to date, and returns the failures that are not in the collector yet. */
        List<Failure> get() throws IOException;
    }

    /** Returns whether it is time to finish the work in flight and call {@link #run}. */
    boolean isDue() {
        return round.isDue();
    }

    void run() throws IOException {
        List<Failure> found = Stream.concat(damages.failures().stream(), more.get().stream())
                .limit(CorruptionCollector.MAX)
                .toList();
        if (found.isEmpty()) {
            round.save(state);
        } else {
            round.found(found);
        }
    }
}
