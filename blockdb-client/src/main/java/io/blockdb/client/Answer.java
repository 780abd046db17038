package io.blockdb.client;

import io.blockdb.proof.ProvedRevision;
import java.util.Optional;

/**
 * The rows of a verified or proved read. Each row is checked before it is handed out. A list is fetched as it is
 * needed, so its iterator can throw {@link BlockDbClientException}s too. All iterators share one position.
 *
 * <p>Only a history has deletions and expired revisions. This machine's clock decides what has expired.
 *
 * <p>Threading: one thread at a time.
 */
public interface Answer extends Iterable<ProvedRevision> {
    /** The first row. For a question about one key, empty means that the key is absent. */
    Optional<ProvedRevision> first();

    /** What the answer rests on, and what is not proved. Checks and skips the rows that were not read yet. */
    Verdict verdict();
}
