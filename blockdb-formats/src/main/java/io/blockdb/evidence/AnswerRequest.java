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
 * The request for one ledger's section (part) of a query's evidence file: the query, and the values that all parts must
 * share. Cluster members send this record to each other.
 *
 * @param question the query
 * @param authors the query's author filter, with principal names also resolved to ids. It is resolved once, because
 *     only shard 0 stores the names
 * @param fromTime the time at which expiry is evaluated for the start of the period, in microseconds since the Unix
 *     epoch
 * @param toTime the corresponding time for the end of the period
 * @param made when the creation of the file began, in microseconds since the Unix epoch
 * @param page the {@link EvidencePage#hash()} of the HTML page around the parts
 * @param rights what the requester is permitted to see
 * @param complete whether to include the evidence of completeness: the count, the roots or totals, and the state proofs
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
     * Creates the request for a query. Resolves its points in time and its author as a diff does, and rejects a query
     * whose result would mislead.
     *
     * @param store the whole database, with all its shards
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
        // The following diff serves to resolve the points in time, which needs no keys, so its range is normally empty.
        // With an author filter it covers the real range, because only the actual changes can reveal that an end user's
        // name was mistaken for a principal's.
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
        // An evidence file cannot carry a warning, so any warning rejects the query. Otherwise the file could suggest
        // that an author did nothing, although that author was never searched for.
        List<String> warnings = new ArrayList<>(resolved.notes().warnings());
        // Warnings about omitted entries of several users depend on all filters and all pages, so they are recomputed
        // below.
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
            rejectUnreadableFields(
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
     * Returns the request to send to a member that may run release 0.5.0. For a query that selects only
     * {@link Corrections}, the returned request asks for no evidence of completeness. To provide that evidence, release
     * 0.5.0 would disclose all other corrected records with their values.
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
     * Rejects an empty result if the {@code where} condition names a field that no value has, or that could not be
     * compared. A field that only some records lack is normal.
     */
    private static void rejectUnreadableFields(List<Hits.Gap> gaps) {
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
