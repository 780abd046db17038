package io.blockdb.db.verify;

import io.blockdb.db.VerifyReport.Failure;
import java.io.IOException;
import java.util.List;
import java.util.stream.Stream;

/**
 * What a round in the background does between two pieces of its work: it saves its state, or reports its damage.
 *
 * <p>Threading: the thread that verifies.
 */
record Pause(ScrubRound round, AuditState state, CorruptionCollector damages, Findings more) {
    /** The part of the verification that pauses. */
    @FunctionalInterface
    interface Findings {
        /** Completes the state, and gives the failures that the collector does not have yet. */
        List<Failure> get() throws IOException;
    }

    /** Whether to prepare for {@link #run}. */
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
