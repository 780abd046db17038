package io.blockdb.db;

import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * The results of background verification since the database was opened. A round may have begun before that. It reports
 * damage within minutes, without waiting for its end.
 *
 * @param rounds number of complete rounds
 * @param finishedAt end of the last complete round, or when the present one last reported damage, in microseconds since
 *     the Unix epoch; 0 if neither has happened
 * @param failures damage that the last round found, in ledger order
 * @param problem why the last round could not be finished, or null
 */
public record Scrub(
        long rounds,
        long finishedAt,
        List<VerifyReport.Failure> failures,
        @Nullable String problem) {
    /** No round has finished yet. */
    public static final Scrub NONE = new Scrub(0, 0, List.of(), null);
}
