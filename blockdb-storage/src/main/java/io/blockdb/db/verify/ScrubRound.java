package io.blockdb.db.verify;

import io.blockdb.db.VerifyReport.Failure;
import java.io.IOException;
import java.util.List;
import org.jspecify.annotations.Nullable;

/** What a verification in the background needs of its {@link Scrubber}. Threading: the thread that verifies. */
interface ScrubRound {
    /** The state at which an earlier process has left this round, or null to begin with the first block. */
    @Nullable
    AuditState saved();

    /** Whether it is time for {@link #save} or {@link #found}. */
    boolean isDue();

    /** Stores the state of a round that has found no damage so far. */
    void save(AuditState state);

    /** Reports the damage so far, because the end of the round may be weeks away. */
    void found(List<Failure> failures);

    /** Forgets the saved state, from which this round cannot continue. */
    void discard() throws IOException;
}
