package io.blockdb.client;

import io.blockdb.base.Author;
import io.blockdb.client.wire.Write;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;

/**
 * A list of writes that {@link BlockDbClient#write} commits atomically:
 * {@code new Batch().put(Key.of("a"), "1").delete(Key.of("t", "b"))}. A batch holds at most 10,000 operations and 8 MiB
 * of keys and values, unless the server has lower limits. Byte arrays are not copied, and must not be modified until
 * the write has completed.
 *
 * <p>Not thread-safe.
 */
public final class Batch {
    private static final Pattern IDEMPOTENCY_KEY = Pattern.compile("[\\x21-\\x7e]{1,128}");

    private final List<Operation> operations = new ArrayList<>();
    /**
     * The sequence number that each key with a condition must have, or {@link Write#ABSENT} if the key must be absent.
     */
    private final Map<Key, Long> conditions = new HashMap<>(0);

    private @Nullable String idempotencyKey;
    private Author onBehalfOf = Author.NONE;

    /** A put or a delete. The value is null for a delete, and {@code ttlSeconds} is 0 if the entry never expires. */
    private record Operation(Key key, byte @Nullable [] value, long ttlSeconds) {}

    /** Adds a put of a key and its value, and returns this batch. */
    public Batch put(Key key, byte[] value) {
        operations.add(new Operation(key, value, 0));
        return this;
    }

    /** Adds a put whose value is a string, encoded as UTF-8, and returns this batch. */
    public Batch put(Key key, String value) {
        return put(key, StrictText.utf8(value));
    }

    /**
     * Adds a put whose revision expires, and returns this batch. The table must be versioned.
     *
     * @param timeToLive how long after the write the revision expires
     * @throws IllegalArgumentException unless {@code timeToLive} is a whole number of seconds, at least one
     */
    public Batch put(Key key, byte[] value, Duration timeToLive) {
        if (timeToLive.getSeconds() < 1 || timeToLive.getNano() != 0) {
            throw new IllegalArgumentException(
                    "the time to live must be a whole number of seconds, at least one, not " + timeToLive);
        }
        operations.add(new Operation(key, value, timeToLive.getSeconds()));
        return this;
    }

    /**
     * Adds a delete, and returns this batch. The table must be versioned. A deleted key reads as absent, but keeps its
     * history.
     */
    public Batch delete(Key key) {
        operations.add(new Operation(key, null, 0));
        return this;
    }

    /**
     * Adds a compare-and-swap condition: the batch commits only if the key has not changed since you read it. Otherwise
     * nothing is written, and the write throws a {@link RefusedException} for which
     * {@link RefusedException#isConditionFailed} is true.
     *
     * @param key a key that the batch writes
     * @param sequence the sequence number of the revision that you read. If its value was erased, pass the erasure's
     *     sequence number instead
     * @throws IllegalArgumentException if the sequence number is below 1, or the key already has a different condition
     */
    public Batch expect(Key key, long sequence) {
        if (sequence < 1) {
            throw new IllegalArgumentException("the sequence number of an entry is at least 1, not " + sequence);
        }
        return condition(key, sequence);
    }

    /**
     * Adds the condition that a key is absent: never written, deleted or expired. If the key exists, nothing is
     * written, and the write throws a {@link RefusedException} for which {@link RefusedException#isConditionFailed} is
     * true.
     *
     * @param key a key that the batch writes
     * @throws IllegalArgumentException if the key already has a different condition
     */
    public Batch expectAbsent(Key key) {
        return condition(key, Write.ABSENT);
    }

    private Batch condition(Key key, long expected) {
        Long other = conditions.putIfAbsent(key, expected);
        if (other != null && other != expected) {
            throw new IllegalArgumentException("the batch has another condition on " + key + ", and both cannot hold");
        }
        return this;
    }

    /**
     * Sets the batch's idempotency key (request id). If the same write is sent again with this key within 24 hours,
     * even by another process, the server returns the original commit and writes nothing. The client generates a key
     * for every write that needs one, so you need this method only to resend a write after an
     * {@link OutcomeUnknownException}.
     *
     * @param key 1 to 128 printable ASCII characters without spaces
     * @throws IllegalArgumentException if the key does not have that form
     */
    public Batch idempotencyKey(String key) {
        if (!IDEMPOTENCY_KEY.matcher(key).matches()) {
            throw new IllegalArgumentException(
                    "an idempotency key has 1 to 128 printable ASCII characters and no spaces");
        }
        this.idempotencyKey = key;
        return this;
    }

    /**
     * Names the end user on whose behalf the batch is written. Each entry records that user in addition to the calling
     * principal. If you resend a batch under its idempotency key, pass the same end user and reference, or it counts as
     * a new write.
     *
     * @param reference a reason for the change, such as a ticket number, or null for none
     * @throws IllegalArgumentException if {@link Author#onBehalfOf} rejects either string
     */
    public Batch onBehalfOf(String endUser, @Nullable String reference) {
        return by(Author.onBehalfOf(endUser, reference));
    }

    Batch by(Author endUser) {
        this.onBehalfOf = endUser;
        return this;
    }

    Author onBehalfOf() {
        return onBehalfOf;
    }

    /** Returns the number of puts and deletes in this batch. */
    public int size() {
        return operations.size();
    }

    /**
     * Returns the operations in their wire form, each condition attached to the first operation on its key.
     *
     * @throws IllegalArgumentException if the batch is empty, or has a condition on a key that it does not write
     */
    List<Write> writes() {
        Map<Key, Long> unattached = new HashMap<>(conditions);
        List<Write> writes = new ArrayList<>(operations.size());
        for (Operation each : operations) {
            Key key = each.key();
            writes.add(new Write(
                    key.tableName(), key.bytes(), each.value(), each.ttlSeconds(), 0, unattached.remove(key)));
        }
        if (!unattached.isEmpty()) {
            throw new IllegalArgumentException(
                    "the batch has a condition on " + unattached.keySet() + " and does not write it");
        }
        if (writes.isEmpty()) {
            throw new IllegalArgumentException("the batch is empty");
        }
        return writes;
    }

    @Nullable
    String idempotencyKey() {
        return idempotencyKey;
    }
}
