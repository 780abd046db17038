package io.blockdb.evidence;

import io.blockdb.base.Hash;
import io.blockdb.db.DiffQuery;
import io.blockdb.db.KeyRange;
import io.blockdb.service.DatedCut;
import io.blockdb.service.DiffResult;
import io.blockdb.service.Store;
import io.blockdb.service.Task;
import java.io.IOException;
import java.util.List;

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
     * @throws IllegalArgumentException if the period does not exist, or the author cannot be looked up
     */
    public static AnswerRequest of(
            Store store, EvidenceQuestion question, EvidenceRights rights, long made, boolean complete)
            throws IOException {
        List<String> authors = question.diff().authors();
        // Only the changes themselves show that an end user was taken for a principal. The moments need no key.
        KeyRange keys = authors.isEmpty() ? KeyRange.between(new byte[1], new byte[1]) : question.range();
        DiffResult resolved = Task.await(store.read(EvidenceQuestion.point(question.to())))
                .diff(
                        question.from() == null ? null : EvidenceQuestion.point(question.from()),
                        DiffQuery.of(question.table())
                                .range(keys)
                                .by(authors)
                                .keysOnly()
                                .limit(1),
                        rights::mayName);
        // The file cannot carry a warning. Without one, it would clear somebody who was never searched for.
        if (!resolved.notes().warnings().isEmpty()) {
            throw new IllegalArgumentException("the file would not answer the question. "
                    + String.join(" ", resolved.notes().warnings()));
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
}
