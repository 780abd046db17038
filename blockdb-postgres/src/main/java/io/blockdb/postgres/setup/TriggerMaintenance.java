package io.blockdb.postgres.setup;

import io.blockdb.postgres.columns.FollowOption;
import io.blockdb.postgres.columns.Selection;
import io.blockdb.postgres.progress.FollowProgress;
import io.blockdb.postgres.records.FollowState;
import io.blockdb.postgres.source.AuthorTrigger;
import io.blockdb.postgres.source.FollowException;
import io.blockdb.postgres.source.Source;
import java.sql.SQLException;
import java.util.ArrayList;
import java.util.List;

/**
 * Keeps the author trigger installed on all captured tables. A trigger that cannot be installed does not stop the
 * recording, because a change without its author is better than no change.
 *
 * <p>Threading: not thread-safe.
 */
public final class TriggerMaintenance {

    private final boolean authorsRequested;
    private final FollowProgress progress;
    private List<FollowException> problems = List.of();

    /**
     * Whether all triggers have been in order at least once. A trigger that is disabled after that is not re-enabled,
     * because that was deliberate, for example for a bulk load.
     */
    private boolean completed;

    public TriggerMaintenance(Selection selection, FollowProgress progress) {
        authorsRequested = selection.options().contains(FollowOption.AUTHORS);
        this.progress = progress;
    }

    /** Installs the missing triggers, and warns about the problems that it cannot correct. */
    public void run(Source source, FollowState state) throws SQLException {
        List<String> tables = new ArrayList<>();
        problems =
                new AuthorTrigger(source).install(state.oidsWithTrigger(), authorsRequested && !completed, tables::add);
        completed |= problems.isEmpty();
        tables.stream()
                .sorted()
                .forEach(table -> progress.note("from now on, the trigger names the authors of " + table));
        problems.forEach(problem -> progress.warn(problem.withStatements()));
    }

    /**
     * Returns the trigger problems that the last run left unresolved, or none if the command does not have
     * {@code --authors}.
     */
    public List<FollowException> refusals() {
        return authorsRequested ? problems : List.of();
    }
}
