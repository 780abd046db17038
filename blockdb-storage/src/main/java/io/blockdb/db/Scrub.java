package io.blockdb.db;

import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * The results of background verification (scrubbing) since the database was opened. A <i>round</i> is one pass over the
 * whole database, and may have begun before the database was last opened. Corruption is reported within minutes of
 * being found, even if the round has not ended.
 *
 * @param rounds the number of completed rounds
 * @param finishedAt when the last round completed, or when the current round last reported corruption, in microseconds
 *     since the Unix epoch; 0 if neither has happened
 * @param failures the corruption that the latest round found, in ledger order
 * @param problem why the last round could not be completed, or null
 */
public record Scrub(
        long rounds,
        long finishedAt,
        List<VerifyReport.Failure> failures,
        @Nullable String problem) {
    /** The initial state, before any round has completed. */
    public static final Scrub NONE = new Scrub(0, 0, List.of(), null);
}
