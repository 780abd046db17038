package io.blockdb.proof.evidence;

import io.blockdb.base.Author;
import io.blockdb.base.TableName;
import java.time.Duration;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * The writes that a client sent in one batch or transaction, against which a {@link WriteProof} is checked.
 *
 * @param id the request id of a batch, or the id of a transaction. The client must have generated it, or its suffix, at
 *     random, so that the proof of an earlier write cannot be replayed
 * @param transaction true for a transaction, false for a batch
 * @param writes the writes in the order in which they were sent. A transaction may write a key more than once
 * @param elapsed the time since the first write was sent, which widens the tolerance when expiry times are checked
 * @param onBehalfOf the end user and the reference that were sent
 */
public record SentWrites(String id, boolean transaction, List<Write> writes, Duration elapsed, Author onBehalfOf) {

    /**
     * A put or a delete as the client sent it. The arrays are not copied and must not be changed.
     *
     * @param table the table
     * @param key the key
     * @param value the value of a put; null for a delete
     * @param expiresAt the absolute expiry time that was sent, in microseconds since the Unix epoch; 0 if none was
     * @param lifetime the time to live that was sent instead of an absolute expiry; null if none was
     */
    public record Write(
            TableName table,
            byte[] key,
            byte @Nullable [] value,
            long expiresAt,
            @Nullable Duration lifetime) {}

    /** Creates an instance with an immutable copy of the writes. */
    public SentWrites {
        writes = List.copyOf(writes);
    }

    /** Creates an instance for writes that were not made on behalf of an end user. */
    public SentWrites(String id, boolean transaction, List<Write> writes, Duration elapsed) {
        this(id, transaction, writes, elapsed, Author.NONE);
    }
}
