package io.blockdb.records;

import io.blockdb.base.TableName;
import io.blockdb.db.DiffPage;
import io.blockdb.db.DiffQuery;
import io.blockdb.db.DiffTotals;
import io.blockdb.db.RecordChange;
import io.blockdb.db.find.JointAuthors;
import io.blockdb.service.ReadPoint;
import io.blockdb.service.Recording;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;

/**
 * Collects the warnings of one page. A sentence that applies to several tables is reported once, after their names.
 *
 * <p>Not thread-safe.
 */
final class PageWarnings {
    private static final String ERASED = "Rows may be missing: the owner of an erased value is unknown.";

    /** Replaces the usual cause of a gap, which speaks of a replication log. An outbox reads no such log. */
    private static final String UNRECORDED = "not every change in the SQL database was recorded";

    private final Backend ledger;
    private final Map<String, Set<TableName>> tablesBySentence = new LinkedHashMap<>();
    private final Set<TableName> searchedForErasures = new HashSet<>();

    PageWarnings(Backend ledger) {
        this.ledger = ledger;
    }

    void add(TableName table, String warning) {
        // Keep only the first sentence of a warning about joint authors. The others name options of the command line.
        int end = warning.startsWith(JointAuthors.WARNING_START) ? warning.indexOf(". ") : -1;
        tablesBySentence
                .computeIfAbsent(end < 0 ? warning : warning.substring(0, end + 1), unused -> new LinkedHashSet<>())
                .add(table);
    }

    /**
     * Adds the recording gaps of the selections' tables in a period.
     *
     * @param from the start of the period, exclusive; null if it has none
     */
    void addGaps(List<? extends Selection<?>> selections, @Nullable ReadPoint from, ReadPoint to) {
        selections.stream()
                .map(Selection::table)
                .distinct()
                .forEach(table -> ledger.gaps(table, from, to)
                        .forEach(gap -> add(table, gap.replace(Recording.Kind.GAP.cause(), UNRECORDED))));
    }

    /**
     * Adds a warning if a condition may have missed erased values. The counts of a search do not tell an erased value
     * from a null field, so this method looks for an erasure in the table.
     */
    void addErased(TableName table, DiffTotals searched) {
        if (searched.gaps().stream().noneMatch(gap -> gap.missing() > 0) || !searchedForErasures.add(table)) {
            return;
        }
        DiffQuery query =
                DiffQuery.of(table).only(RecordChange.Kind.ERASED).keysOnly().limit(1);
        DiffPage page;
        do {
            page = ledger.state(ReadPoint.NOW, query).orElseThrow().page();
            query = query.after(page.next());
        } while (page.changes().isEmpty() && page.next() != null);
        if (!page.changes().isEmpty()) {
            add(table, ERASED);
        }
    }

    List<String> sentences() {
        return tablesBySentence.entrySet().stream()
                .map(each -> each.getValue().stream()
                        .map(TableName::toString)
                        .collect(Collectors.joining(
                                ", ", each.getValue().size() > 1 ? "Tables " : "Table ", ": " + each.getKey())))
                .toList();
    }
}
