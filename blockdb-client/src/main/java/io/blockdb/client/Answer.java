package io.blockdb.client;

import io.blockdb.proof.ProvedRevision;
import java.util.Optional;

/**
 * The result of a verified or proved read. Each row is checked before it is returned. Rows are fetched lazily, so
 * iterating can also throw a {@link BlockDbClientException}. The result can be iterated only once, because all its
 * iterators share one position.
 *
 * <p>Deletions and expired revisions appear only in the result of a history read. Expiry is evaluated with this
 * machine's clock.
 *
 * <p>Not thread-safe.
 */
public interface Answer extends Iterable<ProvedRevision> {
    /**
     * Returns the first row, or empty if there are no rows. For a read of one key, empty means that the key is absent.
     */
    Optional<ProvedRevision> first();

    /**
     * Returns the keys and blocks that the result is based on, and what remains unproved. First checks and discards any
     * rows that have not been read yet, so call it after iterating.
     */
    Verdict verdict();
}
