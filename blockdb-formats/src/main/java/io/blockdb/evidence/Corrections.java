package io.blockdb.evidence;

import io.blockdb.db.DiffQuery;
import io.blockdb.db.RecordChange;
import io.blockdb.proof.ProvedEntry;
import java.util.List;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/**
 * A <i>correction</i> is a write to a key that has an earlier entry. Every change and every delete is one. Two totals
 * tell how many a period has. So a part that shows this many has all of them, and need not show the new records.
 */
final class Corrections {
    private Corrections() {}

    /**
     * Whether a question selects only corrections, and only by their kind. A file may have filters that cannot be read.
     */
    static boolean areAskedBy(EvidenceQuestion question) {
        return question.kind() != EvidenceQuestion.Kind.FIND
                && question.filters().size() == 1
                && Set.of("changed", "deleted", "expired", "erased")
                        .containsAll(List.of(question.text("kind").split(",", -1)));
    }

    /**
     * The number of corrections that a part shows.
     *
     * @param revisions different entries from before the period's end, in the order of the ledger
     * @param start the first block of the period
     */
    static long count(List<Evidence.Revision> revisions, long start) {
        return Answer.byKey(revisions).values().stream()
                .flatMap(history -> history.stream().skip(1))
                .filter(revision -> revision.entry().height() >= start)
                .count();
    }

    /**
     * Whether the writes that a log lists are exactly the part's writes of the kinds that the question
     * {@link #areAskedBy asks for}.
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

    /** What a write has done to its record, whose entry before it was {@code last}. */
    static RecordChange.Kind kindOf(@Nullable ProvedEntry last, ProvedEntry write) {
        if (write.deletion()) {
            return RecordChange.Kind.DELETED;
        }
        return last == null || last.deletion() || (last.expiresAt() != 0 && last.expiresAt() <= write.timestamp())
                ? RecordChange.Kind.ADDED
                : RecordChange.Kind.CHANGED;
    }
}
