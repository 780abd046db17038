package io.blockdb.db;

import io.blockdb.base.Author;
import io.blockdb.base.Internal;
import io.blockdb.base.TableName;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * A list of writes that {@link BlockDb#write} commits atomically:
 * {@code new WriteBatch().put(key, value).delete(table, key)}. The {@code expect…} methods add preconditions, for
 * compare-and-set.
 *
 * <p>A batch has at most 10,000 operations, 10,000 conditions, and 8 MiB of keys and values, and it may write each key
 * only once. These limits are checked when the batch is written. Keys and values are not copied, so do not modify their
 * arrays until the write has completed.
 *
 * <p>Threading: not thread-safe.
 */
public final class WriteBatch {
    private final List<Operation> operations = new ArrayList<>();
    private final List<Condition> conditions = new ArrayList<>(0);
    private Author author = Author.NONE;
    private byte @Nullable [] requestId;
    private boolean retried = true;

    /** Adds a put of a key in the write-once table {@code default}. */
    public WriteBatch put(byte[] key, byte[] value) {
        return put(TableName.DEFAULT, key, value);
    }

    /** Adds a put of a key in the given table. */
    public WriteBatch put(TableName table, byte[] key, byte[] value) {
        operations.add(new Operation.Put(table, key, value, 0));
        return this;
    }

    /**
     * Adds a put with an expiry time, which requires a versioned table. The key reads as absent once it has expired.
     *
     * @param expiresAt the expiry time, in microseconds since the Unix epoch; 0 for no expiry.
     *     {@link BlockDb#expiryAfter} computes it from a time to live
     */
    public WriteBatch put(TableName table, byte[] key, byte[] value, long expiresAt) {
        operations.add(new Operation.Put(table, key, value, expiresAt));
        return this;
    }

    /**
     * Adds a delete of a key in a versioned table. The key then reads as absent, but its history remains. The batch is
     * rejected if the key is already absent.
     */
    public WriteBatch delete(TableName table, byte[] key) {
        operations.add(new Operation.Delete(table, key));
        return this;
    }

    /**
     * Adds the condition that a key has not changed since it was read. The batch need not write that key. If any
     * condition fails, {@link BlockDb#write} throws {@link ConflictException} and writes nothing.
     *
     * @param sequence the sequence of the key's newest revision, as returned by {@link BlockDb#find}. If that
     *     revision's value was erased, pass {@link Revision#erasureSequence} instead
     */
    public WriteBatch expect(TableName table, byte[] key, long sequence) {
        conditions.add(new Condition.Unchanged(table, key, sequence));
        return this;
    }

    /**
     * Adds the condition that a key is absent: never written, deleted or expired. If it fails, {@link BlockDb#write}
     * throws {@link ConflictException} and writes nothing.
     */
    public WriteBatch expectAbsent(TableName table, byte[] key) {
        conditions.add(new Condition.Absent(table, key));
        return this;
    }

    /**
     * Adds the condition that no key in a range has been written, deleted or erased, or has expired, since a snapshot
     * was taken. If it fails, {@link BlockDb#write} throws {@link ConflictException} and writes nothing.
     *
     * <p>The ranges of a batch may contain at most 10,000 keys in total. Deleted and expired keys do not count, except
     * in a cluster that may still have a member of release 0.3.0 or older.
     */
    public WriteBatch expectUnchanged(TableName table, KeyRange range, Snapshot snapshot) {
        return expect(new Condition.RangeUnchanged(table, range, snapshot.sequence(), snapshot.timeMicros()));
    }

    /** Returns a copy of this batch, with its conditions replaced by the given ones. */
    public WriteBatch withConditions(List<? extends Condition> others) {
        WriteBatch copy = new WriteBatch();
        copy.author = author;
        copy.operations.addAll(operations);
        copy.conditions.addAll(others);
        copy.requestId = requestId;
        copy.retried = retried;
        return copy;
    }

    /** Adds an arbitrary operation, which may write to a system table. */
    WriteBatch add(Operation operation) {
        operations.add(operation);
        return this;
    }

    WriteBatch expect(Condition condition) {
        conditions.add(condition);
        return this;
    }

    /**
     * Sets the author that is recorded permanently in each of the batch's entries: an opaque id of at most 255 bytes of
     * UTF-8, without control characters.
     *
     * @throws IllegalArgumentException if the batch has an end user, and {@code name} is neither empty nor a
     *     principal's id
     */
    public WriteBatch author(String name) {
        this.author = author.through(name);
        return this;
    }

    /**
     * Sets the end user on whose behalf the batch is written, and an optional reference, such as a ticket number. Each
     * entry records both permanently, together with the {@linkplain #author(String) author}.
     *
     * @param endUser 1 to 128 bytes of UTF-8, without {@code /} and {@code #}
     * @param reference 1 to 100 bytes of UTF-8, or null
     * @throws IllegalArgumentException if {@link Author#onBehalfOf} rejects the arguments, or the batch's author is
     *     neither empty nor a principal's id
     */
    public WriteBatch onBehalfOf(String endUser, @Nullable String reference) {
        return onBehalfOf(Author.onBehalfOf(endUser, reference));
    }

    /**
     * Sets the batch's end user and reference to those of the given author, whose principal is ignored. Each entry
     * records both, together with the batch's {@linkplain #author(String) author}.
     *
     * @throws IllegalArgumentException if the batch's author is neither empty nor a principal's id
     */
    public WriteBatch onBehalfOf(Author endUser) {
        this.author = endUser.through(author.principal());
        return this;
    }

    /**
     * Sets a request id (idempotency key), which makes the batch safe to retry. If the same author repeats the batch
     * with the same id within 24 hours, nothing is written and the original commit is returned, even if the conditions
     * no longer hold. A different batch with that id is rejected with {@link RefusedException.Reason#REQUEST_CONFLICT}.
     *
     * @param id 1 to 128 bytes, which are copied
     */
    public WriteBatch requestId(byte[] id) {
        this.requestId = id.clone();
        return this;
    }

    /** Sets the request id (idempotency key) to the UTF-8 bytes of a string. See {@link #requestId(byte[])}. */
    public WriteBatch requestId(String id) {
        return requestId(id.getBytes(StandardCharsets.UTF_8));
    }

    /**
     * Makes {@link BlockDb#writeAsync} fail in the cases where later batches could otherwise overtake this one. It then
     * throws {@link LockedException} instead of waiting for a lock, and fails with
     * {@link RefusedException.Reason#TABLE_CHANGED} instead of retrying.
     *
     * @hidden
     */
    @Internal
    public WriteBatch withoutRetry() {
        retried = false;
        return this;
    }

    /**
     * Returns whether an asynchronous write of this batch may wait for locks and retry: true unless
     * {@link #withoutRetry} was called.
     *
     * @hidden
     */
    @Internal
    public boolean isRetried() {
        return retried;
    }

    /** Returns the number of operations in this batch, not counting conditions. */
    public int size() {
        return operations.size();
    }

    /** Returns an unmodifiable view of the operations, in the order in which they were added. */
    public List<Operation> operations() {
        return Collections.unmodifiableList(operations);
    }

    /** Returns an unmodifiable view of the conditions, in the order in which they were added. */
    public List<Condition> conditions() {
        return Collections.unmodifiableList(conditions);
    }

    /**
     * Returns the author as the ledger will store it, including the end user and the reference, or an empty string if
     * none is set.
     */
    public String author() {
        return author.toString();
    }

    /** Returns a copy of the request id, or null if none is set. */
    public byte @Nullable [] requestId() {
        return requestId == null ? null : requestId.clone();
    }
}
