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
 * Writes that are committed atomically: {@code new WriteBatch().put(key, value).delete(table, key)}. A batch has at
 * most 10,000 operations, 10,000 conditions, and 8 MiB of keys and values. Arrays are not copied; do not change them
 * until the write has returned.
 *
 * <p>Threading: one thread at a time.
 */
public final class WriteBatch {
    private final List<Operation> operations = new ArrayList<>();
    private final List<Condition> conditions = new ArrayList<>(0);
    private Author author = Author.NONE;
    private byte @Nullable [] requestId;
    private boolean retried = true;

    /** Puts a key into table {@code default}. */
    public WriteBatch put(byte[] key, byte[] value) {
        return put(TableName.DEFAULT, key, value);
    }

    /** Puts a key. */
    public WriteBatch put(TableName table, byte[] key, byte[] value) {
        operations.add(new Operation.Put(table, key, value, 0));
        return this;
    }

    /**
     * Puts a key that expires into a versioned table.
     *
     * @param expiresAt when the entry expires, in microseconds since the Unix epoch; 0 if never. {@link
     *     BlockDb#expiryAfter} computes it from a lifetime
     */
    public WriteBatch put(TableName table, byte[] key, byte[] value, long expiresAt) {
        operations.add(new Operation.Put(table, key, value, expiresAt));
        return this;
    }

    /** Deletes a key of a versioned table. The key then reads as absent; its history remains. */
    public WriteBatch delete(TableName table, byte[] key) {
        operations.add(new Operation.Delete(table, key));
        return this;
    }

    /**
     * Writes the batch only if nobody has changed a key since it was read. The key need not be one that the batch
     * writes. If a condition does not hold, nothing is written and {@link BlockDb#write} throws a {@link
     * ConflictException}.
     *
     * @param sequence sequence of the key's newest revision, as {@link BlockDb#find} returned it. If its value was
     *     erased, {@link Revision#erasureSequence} instead
     */
    public WriteBatch expect(TableName table, byte[] key, long sequence) {
        conditions.add(new Condition.Unchanged(table, key, sequence));
        return this;
    }

    /** Writes the batch only if a key is absent: never written, deleted or expired. As {@link #expect}. */
    public WriteBatch expectAbsent(TableName table, byte[] key) {
        conditions.add(new Condition.Absent(table, key));
        return this;
    }

    /**
     * Writes the batch only if no key of a range has changed since a snapshot was taken: none was put, deleted or
     * erased, or has expired. The ranges of a batch may have 10,000 keys together, deleted and expired ones included.
     * As {@link #expect}.
     */
    public WriteBatch expectUnchanged(TableName table, KeyRange range, Snapshot snapshot) {
        return expect(new Condition.RangeUnchanged(table, range, snapshot.sequence(), snapshot.timeMicros()));
    }

    /** A copy of this batch with other conditions. */
    public WriteBatch withConditions(List<? extends Condition> others) {
        WriteBatch copy = new WriteBatch();
        copy.author = author;
        copy.operations.addAll(operations);
        copy.conditions.addAll(others);
        copy.requestId = requestId;
        copy.retried = retried;
        return copy;
    }

    /** Adds any operation, also one on a system table. */
    WriteBatch add(Operation operation) {
        operations.add(operation);
        return this;
    }

    WriteBatch expect(Condition condition) {
        conditions.add(condition);
        return this;
    }

    /**
     * Sets the author of the entries: an opaque id of at most 255 bytes of UTF-8 without control characters. Every
     * entry stores it.
     *
     * @throws IllegalArgumentException if the batch has an end user, and the name is no id of a principal
     */
    public WriteBatch author(String name) {
        this.author = author.through(name);
        return this;
    }

    /** As {@link #onBehalfOf(Author)}, with the limits of {@link Author#onBehalfOf}. The reference may be null. */
    public WriteBatch onBehalfOf(String endUser, @Nullable String reference) {
        return onBehalfOf(Author.onBehalfOf(endUser, reference));
    }

    /**
     * Records the end user and the reference of an author in each entry, beside {@link #author(String)}.
     *
     * @throws IllegalArgumentException if the author of the batch is neither empty nor the id of a principal
     */
    public WriteBatch onBehalfOf(Author endUser) {
        this.author = endUser.through(author.principal());
        return this;
    }

    /**
     * Sets a request id. If the same author repeats the batch with the same id within 24 hours, nothing is written and
     * the first commit is returned, whether or not the conditions still hold.
     *
     * @param id 1 to 128 bytes
     */
    public WriteBatch requestId(byte[] id) {
        this.requestId = id.clone();
        return this;
    }

    /** As {@link #requestId(byte[])}, with the UTF-8 bytes of a string. */
    public WriteBatch requestId(String id) {
        return requestId(id.getBytes(StandardCharsets.UTF_8));
    }

    /**
     * Makes {@link BlockDb#writeAsync} fail where later batches could otherwise overtake this one. It then throws a
     * {@link LockedException} instead of waiting for a lock, and fails with
     * {@link RefusedException.Reason#TABLE_CHANGED} instead of trying again.
     *
     * @hidden
     */
    @Internal
    public WriteBatch withoutRetry() {
        retried = false;
        return this;
    }

    /**
     * False after {@link #withoutRetry}.
     *
     * @hidden
     */
    @Internal
    public boolean isRetried() {
        return retried;
    }

    /** Number of operations. */
    public int size() {
        return operations.size();
    }

    /** The operations, in order. An unmodifiable view. */
    public List<Operation> operations() {
        return Collections.unmodifiableList(operations);
    }

    /** The conditions, in order. An unmodifiable view. */
    public List<Condition> conditions() {
        return Collections.unmodifiableList(conditions);
    }

    /** The author as the ledger will have it, with the end user; or an empty string. */
    public String author() {
        return author.toString();
    }

    /** The request id, or null. */
    public byte @Nullable [] requestId() {
        return requestId == null ? null : requestId.clone();
    }
}
