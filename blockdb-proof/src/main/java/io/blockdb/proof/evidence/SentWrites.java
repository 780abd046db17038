package io.blockdb.proof.evidence;

import io.blockdb.base.Author;
import io.blockdb.base.TableName;
import java.time.Duration;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * What a client has sent in one batch or transaction. It is the question that a {@link WriteProof} must answer.
 *
 * @param id the request id of a batch, or the id of a transaction. The client has drawn it, or its end, at random
 * @param transaction whether it is a transaction
 * @param writes in the order in which they were sent. A transaction may write a key more than once
 * @param elapsed the time since the first of them was sent
 * @param onBehalfOf the end user and the reference that were sent
 */
public record SentWrites(String id, boolean transaction, List<Write> writes, Duration elapsed, Author onBehalfOf) {

    /**
     * A put or a delete. The arrays are not copied and must not be changed.
     *
     * @param table the table
     * @param key the key
     * @param value null for a delete
     * @param expiresAt the expiry that was sent, in microseconds since the Unix epoch; 0 if none was
     * @param lifetime the lifetime that was sent in its place; null if none was
     */
    public record Write(
            TableName table,
            byte[] key,
            byte @Nullable [] value,
            long expiresAt,
            @Nullable Duration lifetime) {}

    /** Copies the list. */
    public SentWrites {
        writes = List.copyOf(writes);
    }

    /** Writes that name no end user. */
    public SentWrites(String id, boolean transaction, List<Write> writes, Duration elapsed) {
        this(id, transaction, writes, elapsed, Author.NONE);
    }
}
