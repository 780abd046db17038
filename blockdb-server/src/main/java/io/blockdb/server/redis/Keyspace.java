package io.blockdb.server.redis;

import io.blockdb.base.TableName;
import io.blockdb.db.KeyRange;
import io.blockdb.db.Revision;
import io.blockdb.proof.EntryLeaf;
import io.blockdb.service.Deadline;
import io.blockdb.service.Entry;
import io.blockdb.service.EntryDetail;
import io.blockdb.service.ErrorCode;
import io.blockdb.service.HostedStore;
import io.blockdb.service.MemoryBudget;
import io.blockdb.service.ScanCursor;
import io.blockdb.service.StoreException;
import io.blockdb.service.StoreScan;
import io.blockdb.service.StoreSnapshot;
import io.blockdb.service.Task;
import io.blockdb.service.Tx;
import java.io.IOException;
import java.util.LinkedHashMap;
import java.util.Map;
import java.util.Objects;
import org.jspecify.annotations.Nullable;

/**
 * The view of the data on which Redis commands operate: a snapshot or transaction, overlaid with a write buffer. The
 * buffer keeps only the last change to each key until {@link #flush} passes the changes to a transaction, so repeated
 * changes to a key need no extra memory.
 *
 * <p>Threading: used by one thread at a time.
 */
final class Keyspace {
    private static final long MICROS_PER_MILLI = 1_000;

    /** The latest expiry time that the ledger can store, in milliseconds since the Unix epoch. */
    private static final long MILLIS_MAX = EntryLeaf.NUMBER_MAX / MICROS_PER_MILLI;

    /** The number of key reads between two checks of the deadline. */
    private static final int READS_PER_DEADLINE_CHECK = 32;

    private final CommandContext context;
    private final @Nullable StoreSnapshot snapshot;
    private final @Nullable Tx transaction;
    private final Map<RedisKey, Revision> changes = new LinkedHashMap<>();
    private TableName table = RedisTables.of(0);
    private long changedBytes;
    private int reads;

    /**
     * The context in which one command or transaction runs. Times are in milliseconds since the Unix epoch.
     *
     * @param received the time of the first attempt, from which relative expiry times count
     * @param now the time of the current attempt, which is later after waiting for a lock or retrying a conflict
     * @param valueMax the maximum size of a value, in bytes
     * @param deadline throws once the request timeout has passed
     * @param memory is charged for the keys and values that the transaction holds
     */
    record CommandContext(
            long received, long now, int valueMax, Deadline deadline, MemoryBudget.Account memory, HostedStore store) {}

    /**
     * Creates a view that reads from the snapshot or the transaction. If both are null, the view can only buffer puts.
     */
    Keyspace(CommandContext context, @Nullable StoreSnapshot snapshot, @Nullable Tx transaction) {
        this.context = context;
        this.snapshot = snapshot;
        this.transaction = transaction;
    }

    CommandContext terms() {
        return context;
    }

    /** Returns the table to which key arguments currently refer. */
    TableName table() {
        return table;
    }

    void use(TableName other) {
        this.table = other;
    }

    /**
     * Returns the last change to each key since the last {@link #flush}, in the order in which the keys were first
     * changed. A revision without a value is a delete.
     */
    Map<RedisKey, Revision> changes() {
        return changes;
    }

    /** Returns the total size of the keys and values in the write buffer, in bytes. */
    long changedBytes() {
        return changedBytes;
    }

    /** Returns a key's latest revision, including buffered changes, or null if the key is absent. */
    @Nullable
    Revision find(byte[] key) throws IOException {
        if (!RedisKey.isPossible(key.length)) {
            return null;
        }
        Revision changed = changes.isEmpty() ? null : changes.get(RedisKey.of(table, key));
        if (changed != null) {
            return changed.value() == null ? null : changed;
        }
        if (++reads % READS_PER_DEADLINE_CHECK == 0) {
            context.deadline().run();
        }
        Entry entry;
        if (transaction == null) {
            entry = Objects.requireNonNull(snapshot).get(table, key, EntryDetail.VALUE);
        } else {
            context.memory().take(key.length + RedisKey.OVERHEAD, "this transaction");
            entry = transaction.get(table, key, EntryDetail.VALUE);
        }
        return entry == null ? null : entry.revision();
    }

    /**
     * Returns the version that {@code WATCH} records for a key. An existing key's version is the sequence number of its
     * last write or erasure. An absent key's version is negative: the bitwise complement of the lowest sequence number
     * that a later entry can have.
     */
    long version(byte[] key) throws IOException {
        Revision newest = find(key);
        if (newest != null) {
            return lastChange(newest);
        }
        return ~(RedisKey.isPossible(key.length)
                ? Objects.requireNonNull(snapshot).nextSequence(table, key)
                : 0);
    }

    /**
     * Returns whether a key is unchanged since {@link #version} was taken. For an absent key it searches the history,
     * because the key may have been created and deleted in between.
     *
     * @param present opens a snapshot that is at least as recent as the transaction's reads. Not used outside a
     *     transaction
     */
    boolean hasVersion(byte[] key, long version, Task<StoreSnapshot> present) throws IOException {
        Revision newest = find(key);
        if (newest != null) {
            return version == lastChange(newest);
        }
        if (version >= 0 || !RedisKey.isPossible(key.length)) {
            return version < 0;
        }
        StoreSnapshot read = snapshot != null ? snapshot : present.run();
        return read.history(table, key, ~version, 1, 0).revisions().isEmpty();
    }

    private static long lastChange(Revision newest) {
        return Math.max(newest.sequence(), newest.erasureSequence());
    }

    /**
     * Opens a cursor over the keys of a range, in byte order. In a transaction, it flushes the write buffer first. The
     * caller closes the cursor.
     *
     * @param expected an estimate of how many keys will be read
     */
    ScanCursor keys(KeyRange range, int expected) throws IOException {
        if (transaction == null) {
            return Objects.requireNonNull(snapshot)
                    .scan(new StoreScan(table, range, EntryDetail.KEY, false, false, expected));
        }
        flush(transaction);
        return transaction.scan(table, range, EntryDetail.KEY);
    }

    /**
     * Returns a key's value, or null if the key is absent.
     *
     * @throws CommandException if the value was erased
     */
    byte @Nullable [] get(byte[] key) throws IOException {
        return value(find(key));
    }

    /**
     * Returns a revision's value, or null if the revision is null. Throws a {@link CommandException} if the value was
     * erased.
     */
    static byte @Nullable [] value(@Nullable Revision revision) {
        if (revision != null && revision.value() == null) {
            throw new CommandException(
                    "ERR the value was erased from the ledger, see _erasures, sequence " + revision.erasureSequence());
        }
        return revision == null ? null : revision.value();
    }

    /** Returns a revision's expiry time in milliseconds since the Unix epoch, or -1 if it never expires or is null. */
    static long expiryMillis(@Nullable Revision revision) {
        return revision == null || revision.expiresAt() == 0 ? -1 : revision.expiresAt() / MICROS_PER_MILLI;
    }

    /**
     * Throws a {@link CommandException} if the key is empty or too long, or if {@code valueLength} exceeds the limit.
     */
    void check(byte[] key, long valueLength) {
        if (!RedisKey.isPossible(key.length)) {
            throw new CommandException(
                    "ERR a key has 1 to " + EntryLeaf.KEY_LENGTH_MAX + " bytes, this one has " + key.length);
        }
        if (valueLength > context.valueMax()) {
            throw new CommandException("ERR a value has at most " + context.valueMax()
                    + " bytes (limits.value_size), this one has " + valueLength);
        }
    }

    /**
     * Buffers a put, or a delete if the expiry time has already passed.
     *
     * @param expiryMillis the expiry time in milliseconds since the Unix epoch, or -1 for never. It is capped at the
     *     latest time that the ledger can store
     */
    void put(byte[] key, byte[] value, long expiryMillis) throws IOException {
        check(key, value.length);
        if (expiryMillis >= 0 && expiryMillis <= context.now()) {
            delete(key);
        } else {
            long expiresAt = Math.max(0, Math.min(expiryMillis, MILLIS_MAX)) * MICROS_PER_MILLI;
            change(new Revision(table, key, -1, Revision.State.PRESENT, value, expiresAt, -1));
        }
    }

    /** Buffers a delete if the key exists, and returns whether it existed. */
    boolean delete(byte[] key) throws IOException {
        boolean exists = find(key) != null;
        if (exists) {
            change(new Revision(table, key, -1, Revision.State.DELETED, null, 0, -1));
        }
        return exists;
    }

    private void change(Revision revision) {
        Revision before = changes.put(RedisKey.of(table, revision.key()), revision);
        changedBytes += size(revision) - size(before);
        if (transaction != null) {
            if (changedBytes > EntryLeaf.KEY_PLUS_VALUE_MAX) {
                throw new StoreException(
                        ErrorCode.TOO_LARGE,
                        "at most " + EntryLeaf.KEY_PLUS_VALUE_MAX
                                + " bytes can be written together, and nothing was written: send less at once");
            }
            context.memory().give(before == null ? 0 : size(before) + RedisKey.OVERHEAD);
            context.memory().take(size(revision) + RedisKey.OVERHEAD, "this transaction");
        }
    }

    private static long size(@Nullable Revision revision) {
        byte[] value = revision == null ? null : revision.value();
        return (revision == null ? 0 : revision.key().length) + (value == null ? 0L : value.length);
    }

    /**
     * Passes the buffered changes to a transaction, and empties the buffer. Their memory stays charged, because the
     * transaction holds them until it ends.
     */
    void flush(Tx into) throws IOException {
        for (Revision change : changes.values()) {
            byte[] value = change.value();
            if (value != null) {
                into.put(change.table(), change.key(), value, change.expiresAt());
            } else if (into.get(change.table(), change.key(), EntryDetail.VALUE) != null) {
                into.delete(change.table(), change.key());
            }
        }
        changes.clear();
        changedBytes = 0;
    }
}
