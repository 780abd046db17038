package io.blockdb.evidence;

import io.blockdb.base.Hash;
import io.blockdb.db.DiffPage;
import io.blockdb.db.DiffQuery;
import io.blockdb.db.DiffTotals;
import io.blockdb.db.Hits;
import io.blockdb.db.KeyRange;
import io.blockdb.service.ActivityRequest;
import io.blockdb.service.ActivityResult;
import io.blockdb.service.DatedCut;
import io.blockdb.service.DiffResult;
import io.blockdb.service.EntryDetail;
import io.blockdb.service.ReadPoint;
import io.blockdb.service.SearchResultPage;
import io.blockdb.service.Store;
import io.blockdb.service.StoreSnapshot;
import io.blockdb.service.Task;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * A question, with what all parts of its file have in common. Members send this record to each other.
 *
 * @param question what is asked
 * @param authors the question's author, as the ledger may have it. Only the first ledger knows the names
 * @param fromTime decides what had expired when the period began
 * @param toTime the same for its end
 * @param made when the file was begun
 * @param page the {@link EvidencePage#hash} of the page around the parts
 * @param rights what the file may show
 * @param complete whether it gets the count, the roots and the proofs of state
 */
public record AnswerRequest(
        EvidenceQuestion question,
        List<String> authors,
        long fromTime,
        long toTime,
        long made,
        Hash page,
        EvidenceRights rights,
        boolean complete) {
    /**
     * Resolves the moments and the author of a question, as a list of changes does.
     *
     * @param store all ledgers
     * @throws IllegalArgumentException if the period does not exist, the author cannot be looked up, or a filter cannot
     *     read its field
     */
    public static AnswerRequest of(
            Store store, EvidenceQuestion question, EvidenceRights rights, long made, boolean complete)
            throws IOException {
        String start = question.from();
        if (start != null && start.startsWith("@") && start.equals(question.to())) {
            throw new IllegalArgumentException(
                    "the period is empty, because a date means its end: for one day, give the day before as 'from'");
        }
        List<String> authors = question.diff().authors();
        // Only the changes themselves show that an end user was taken for a principal. The moments need no key.
        KeyRange keys = authors.isEmpty() ? KeyRange.between(new byte[1], new byte[1]) : question.range();
        StoreSnapshot end = Task.await(store.read(EvidenceQuestion.point(question.to())));
        DiffResult resolved = end.diff(
                question.from() == null ? null : EvidenceQuestion.point(question.from()),
                DiffQuery.of(question.table())
                        .range(keys)
                        .by(authors)
                        .changedField(question.text("changed_field"))
                        .keysOnly()
                        .limit(1),
                rights::mayName);
        // The file cannot carry a warning.
        // Without one, it would suggest that an author did nothing, although nobody searched for that author.
        List<String> warnings = new ArrayList<>(resolved.notes().warnings());
        // Which entries are left out depends on all filters and all pages.
        warnings.removeAll(resolved.notes().leftOut());
        if (warnings.isEmpty()
                && !(authors.isEmpty() && question.text("reference").isEmpty())) {
            warnings.addAll(
                    switch (question.kind()) {
                        case DIFF -> leftOutOfDiff(end, resolved.start(), question, rights);
                        case LOG -> leftOutOfLog(end, resolved.start(), question, rights);
                        case FIND -> List.<String>of();
                    });
        }
        if (!warnings.isEmpty()) {
            throw new IllegalArgumentException("the file would not answer the question. " + String.join(" ", warnings));
        }
        if (!question.text("where").isBlank()) {
            refuseGaps(
                    switch (question.kind()) {
                        case DIFF -> gapsOfEmptyDiff(end, resolved.start(), question, rights);
                        case LOG -> gapsOfEmptyLog(end, resolved.start(), question, rights);
                        case FIND -> gapsOfEmptySearch(store, question);
                    });
        }
        DatedCut from = resolved.from();
        return new AnswerRequest(
                question,
                resolved.notes().authors(),
                from == null ? 0 : from.time(),
                question.to() == null ? made : resolved.to().time(),
                made,
                EvidencePage.current().hash(),
                rights,
                complete);
    }

    /**
     * The request for a member that may run release 0.5.0. To prove an answer that has only {@link Corrections}, that
     * release adds all other corrected records, with their values. It adds none if it is asked for no proof.
     */
    public AnswerRequest forOlderMember() {
        return Corrections.areAskedBy(question)
                ? new AnswerRequest(question, authors, fromTime, toTime, made, page, rights, false)
                : this;
    }

    private static List<String> leftOutOfDiff(
            StoreSnapshot end, @Nullable ReadPoint start, EvidenceQuestion question, EvidenceRights rights)
            throws IOException {
        byte[] next = null;
        DiffResult result;
        do {
            result = end.diff(start, question.diff().totals("").after(next), rights::mayName);
            next = result.page().next();
        } while (next != null && result.notes().leftOut().isEmpty());
        return result.notes().leftOut();
    }

    private static List<String> leftOutOfLog(
            StoreSnapshot end, @Nullable ReadPoint start, EvidenceQuestion question, EvidenceRights rights)
            throws IOException {
        String cursor = null;
        ActivityResult result;
        do {
            result = end.activity(
                    new ActivityRequest(start, ReadPoint.NOW, question.activity(), cursor), rights::mayName);
            cursor = result.cursor();
        } while (cursor != null && result.notes().leftOut().isEmpty());
        return result.notes().leftOut();
    }

    /**
     * A field that some records lack is usual. One that none has, or that cannot be compared, makes an empty answer
     * worthless.
     */
    private static void refuseGaps(List<Hits.Gap> gaps) {
        for (Hits.Gap gap : gaps) {
            if (gap.unknown() || gap.unreadable() > 0) {
                String reason = gap.unknown()
                        ? "no value that was read has the field " + gap.field()
                                + (gap.nearest() == null ? "" : " (did you mean " + gap.nearest() + "?)")
                        : gap.field() + " has an incompatible type or format in record '" + gap.key() + "'";
                throw new IllegalArgumentException("where: the empty answer would mislead, because " + reason
                        + ". Correct the condition, or ask without it");
            }
        }
    }

    private static List<Hits.Gap> gapsOfEmptyDiff(
            StoreSnapshot end, @Nullable ReadPoint start, EvidenceQuestion question, EvidenceRights rights)
            throws IOException {
        DiffTotals totals = DiffTotals.NONE;
        byte[] next = null;
        do {
            DiffPage page = end.diff(start, question.diff().limit(1).after(next), rights::mayName)
                    .page();
            if (!page.changes().isEmpty()) {
                return List.of();
            }
            totals = totals.plus(page.totals());
            next = page.next();
        } while (next != null);
        return totals.gaps();
    }

    private static List<Hits.Gap> gapsOfEmptyLog(
            StoreSnapshot end, @Nullable ReadPoint start, EvidenceQuestion question, EvidenceRights rights)
            throws IOException {
        DiffTotals totals = DiffTotals.NONE;
        String cursor = null;
        do {
            ActivityResult result = end.activity(
                    new ActivityRequest(
                            start, ReadPoint.NOW, question.activity().limit(1), cursor),
                    rights::mayName);
            if (!result.page().rows().isEmpty()) {
                return List.of();
            }
            totals = totals.plus(result.page().gaps());
            cursor = result.cursor();
        } while (cursor != null);
        return totals.gaps();
    }

    private static List<Hits.Gap> gapsOfEmptySearch(Store store, EvidenceQuestion question) throws IOException {
        ReadPoint at = EvidenceQuestion.point(question.to());
        SearchResultPage page = Task.await(store.read(
                        at.sinceExpired(!question.text("since_expired").isEmpty())))
                .find(question.search().limit(1), EntryDetail.KEY, () -> {});
        return page.hits().isEmpty() ? page.gaps() : List.of();
    }
}
