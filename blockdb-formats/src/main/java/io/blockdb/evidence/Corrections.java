package io.blockdb.evidence;

import io.blockdb.db.DiffQuery;
import io.blockdb.db.RecordChange;
import io.blockdb.proof.ProvedEntry;
import java.util.List;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/**
 * Checks query results that consist of corrections. A <i>correction</i> is a write to a key that has an earlier entry,
 * as every update and delete is. The table's cumulative counts in {@code _totals} at both ends of a period give the
 * period's number of corrections. A file that shows that many therefore has all of them, and need not disclose the
 * newly added records.
 */
final class Corrections {
    private Corrections() {}

    /**
     * Returns whether a query's only filter is on the kind of change, and excludes additions. It compares the filter's
     * text without parsing it, because a file may have filters that this release cannot parse.
     */
    static boolean areAskedBy(EvidenceQuestion question) {
        return question.kind() != EvidenceQuestion.Kind.FIND
                && question.filters().size() == 1
                && Set.of("changed", "deleted", "expired", "erased")
                        .containsAll(List.of(question.text("kind").split(",", -1)));
    }

    /**
     * Counts the corrections that a part shows within its period.
     *
     * @param revisions distinct entries from before the period's end, in ledger order
     * @param start the height of the period's first block
     */
    static long count(List<Evidence.Revision> revisions, long start) {
        return Answer.byKey(revisions).values().stream()
                .flatMap(history -> history.stream().skip(1))
                .filter(revision -> revision.entry().height() >= start)
                .count();
    }

    /**
     * Returns whether a log query's listed writes are correct: among the given writes in the period, exactly those
     * whose kind of change the query selects.
     */
    static boolean listsExactly(
            EvidenceQuestion question, List<Evidence.Revision> revisions, long start, Set<Long> listed) {
        DiffQuery query = question.diff();
        for (List<Evidence.Revision> history : Answer.byKey(revisions).values()) {
            ProvedEntry last = null;
            for (Evidence.Revision revision : history) {
                ProvedEntry write = revision.entry();
                if (write.height() >= start && query.wants(kindOf(last, write)) != listed.contains(write.sequence())) {
                    return false;
                }
                last = write;
            }
        }
        return true;
    }

    /**
     * Classifies a write as an addition, a change or a deletion, given the record's previous entry {@code last}, which
     * is null if there is none.
     */
    static RecordChange.Kind kindOf(@Nullable ProvedEntry last, ProvedEntry write) {
        if (write.deletion()) {
            return RecordChange.Kind.DELETED;
        }
        return last == null || last.deletion() || (last.expiresAt() != 0 && last.expiresAt() <= write.timestamp())
                ? RecordChange.Kind.ADDED
                : RecordChange.Kind.CHANGED;
    }
}
