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
 * Keeps the author trigger on all followed tables. A trigger that it cannot install stops no recording, because a
 * change without its author is better than none.
 *
 * <p>Threading: one thread at a time.
 */
public final class TriggerMaintenance {

    private final boolean asked;
    private final FollowProgress progress;
    private List<FollowException> problems = List.of();

    /**
     * Whether all triggers have been in order once. Whoever disables one after that has a reason, such as a bulk load.
     */
    private boolean completed;

    public TriggerMaintenance(Selection selection, FollowProgress progress) {
        asked = selection.options().contains(FollowOption.AUTHORS);
        this.progress = progress;
    }

    /** Installs what is missing, and warns of the rest. */
    public void run(Source source, FollowState state) throws SQLException {
        List<String> tables = new ArrayList<>();
        problems = new AuthorTrigger(source).install(state.oidsWithTrigger(), asked && !completed, tables::add);
        completed |= problems.isEmpty();
        tables.stream()
                .sorted()
                .forEach(table -> progress.note("from now on, the trigger names the authors of " + table));
        problems.forEach(problem -> progress.warn(problem.withStatements()));
    }

    /** What the command has asked for, and the last run could not do. */
    public List<FollowException> refusals() {
        return asked ? problems : List.of();
    }
}
