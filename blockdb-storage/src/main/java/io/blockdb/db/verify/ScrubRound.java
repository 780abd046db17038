package io.blockdb.db.verify;

import io.blockdb.db.VerifyReport.Failure;
import java.io.IOException;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * The callbacks through which a background verification saves its progress and reports corruption to its
 * {@link Scrubber}.
 *
 * <p>Threading: confined to the verifying thread.
 */
interface ScrubRound {
    /** Returns the saved state from which this round resumes, or null to start from block 0. */
    @Nullable
    AuditState saved();

    /** Returns whether it is time to call {@link #save} or {@link #found}. */
    boolean isDue();

    /** Saves the state of a round that has found no corruption so far. */
    void save(AuditState state);

    /** Reports the corruption found so far, because the end of the round may be weeks away. */
    void found(List<Failure> failures);

    /** Deletes the saved state, because the round cannot resume from it. */
    void discard() throws IOException;
}
