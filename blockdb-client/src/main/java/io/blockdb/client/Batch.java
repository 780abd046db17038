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
 * Writes that are committed together or not at all: {@code new Batch().put(Key.of("a"), "1").delete(Key.of("t", "b"))}.
 * At most 10,000 operations and 8 MiB of keys and values, unless the server allows less. Arrays are not copied and must
 * not change until the write is answered.
 *
 * <p>Threading: one thread at a time.
 */
public final class Batch {
    private static final Pattern IDEMPOTENCY_KEY = Pattern.compile("[\\x21-\\x7e]{1,128}");

    private final List<Operation> operations = new ArrayList<>();
    /** For each key with a condition, the expected sequence number, or {@link Write#ABSENT}. */
    private final Map<Key, Long> conditions = new HashMap<>(0);

    private @Nullable String idempotencyKey;
    private Author onBehalfOf = Author.NONE;

    /** One write. Its value is null for a delete, and its lifetime is 0 if it does not expire. */
    private record Operation(Key key, byte @Nullable [] value, long ttlSeconds) {}

    /** Puts a key. */
    public Batch put(Key key, byte[] value) {
        operations.add(new Operation(key, value, 0));
        return this;
    }

    /** Puts a key; the value is the text in UTF-8. */
    public Batch put(Key key, String value) {
        return put(key, StrictText.utf8(value));
    }

    /**
     * Puts a key of a versioned table. The revision expires some time after it was written.
     *
     * @param timeToLive at least one second, in whole seconds
     */
    public Batch put(Key key, byte[] value, Duration timeToLive) {
        if (timeToLive.getSeconds() < 1 || timeToLive.getNano() != 0) {
            throw new IllegalArgumentException(
                    "the time to live must be a whole number of seconds, at least one, not " + timeToLive);
        }
        operations.add(new Operation(key, value, timeToLive.getSeconds()));
        return this;
    }

    /** Deletes a key of a versioned table: from then on it reads as absent, but its history stays. */
    public Batch delete(Key key) {
        operations.add(new Operation(key, null, 0));
        return this;
    }

    /**
     * Writes the batch only if nobody has changed a key since it was read. Otherwise nothing is written, and the call
     * fails with a {@link RefusedException} that says so ({@link RefusedException#isConditionFailed}).
     *
     * @param key a key that the batch writes
     * @param sequence sequence number of the revision that was read
     */
    public Batch expect(Key key, long sequence) {
        if (sequence < 1) {
            throw new IllegalArgumentException("the sequence number of an entry is at least 1, not " + sequence);
        }
        return condition(key, sequence);
    }

    /** Writes the batch only if a key is absent: never written, deleted or expired. As {@link #expect}. */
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
     * Sets an idempotency key. If the same write is repeated within 24 hours, even by another process, the server
     * answers with the first commit and writes nothing. The client generates a key for every write that needs one, so
     * this is needed only to repeat a write after an {@link OutcomeUnknownException}.
     *
     * @param key 1 to 128 printable ASCII characters without spaces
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
     * Records an end user in each entry, beside the caller. A batch with an earlier idempotency key must repeat both
     * texts.
     *
     * @param reference such as the number of a ticket, or null
     * @throws IllegalArgumentException if {@link Author#onBehalfOf} refuses a text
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

    /** Number of operations. */
    public int size() {
        return operations.size();
    }

    /**
     * The operations with their conditions.
     *
     * @throws IllegalArgumentException if there are none, or a condition is on a key that the batch does not write
     */
    List<Write> writes() {
        Map<Key, Long> left = new HashMap<>(conditions);
        List<Write> writes = new ArrayList<>(operations.size());
        for (Operation each : operations) {
            Key key = each.key();
            writes.add(new Write(key.tableName(), key.bytes(), each.value(), each.ttlSeconds(), 0, left.remove(key)));
        }
        if (!left.isEmpty()) {
            throw new IllegalArgumentException(
                    "the batch has a condition on " + left.keySet() + " and does not write it");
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
