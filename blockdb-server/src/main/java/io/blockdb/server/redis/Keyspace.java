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
 * The keys as commands see and change them. It keeps only the last change of each key, until {@link #flush} hands the
 * changes to a transaction. So many changes of one key take the memory of one.
 *
 * <p>Threading: one thread at a time.
 */
final class Keyspace {
    private static final long MICROS_PER_MILLI = 1_000;

    /** The latest time that the ledger can hold, in milliseconds since the Unix epoch. */
    private static final long MILLIS_MAX = EntryLeaf.NUMBER_MAX / MICROS_PER_MILLI;

    /** How many keys are read between two looks at the clock. */
    private static final int READS_BETWEEN = 32;

    private final CommandContext terms;
    private final @Nullable StoreSnapshot moment;
    private final @Nullable Tx transaction;
    private final Map<RedisKey, Revision> changes = new LinkedHashMap<>();
    private TableName table = RedisTables.of(0);
    private long changedBytes;
    private int reads;

    /**
     * What holds for one command or transaction. Times are in milliseconds since the Unix epoch.
     *
     * @param received when it was run for the first time, from which lifetimes count
     * @param now when it is run, which is later if it met a conflict
     * @param valueMax the most bytes of a value
     * @param deadline ends it
     * @param memory counts what a transaction keeps for it
     */
    record CommandContext(
            long received, long now, int valueMax, Deadline deadline, MemoryBudget.Account memory, HostedStore store) {}

    /** Reads from a moment or in a transaction. Without both, it only collects puts. */
    Keyspace(CommandContext terms, @Nullable StoreSnapshot moment, @Nullable Tx transaction) {
        this.terms = terms;
        this.moment = moment;
        this.transaction = transaction;
    }

    CommandContext terms() {
        return terms;
    }

    /** The table of the keys that are named. */
    TableName table() {
        return table;
    }

    void use(TableName other) {
        this.table = other;
    }

    /** The changes since the last {@link #flush}, in order. One without a value is a delete. */
    Map<RedisKey, Revision> changes() {
        return changes;
    }

    /** The bytes of their keys and values. */
    long changedBytes() {
        return changedBytes;
    }

    /** The newest revision of a key; null if it is absent. */
    @Nullable
    Revision find(byte[] key) throws IOException {
        if (!RedisKey.isPossible(key.length)) {
            return null;
        }
        Revision changed = changes.isEmpty() ? null : changes.get(RedisKey.of(table, key));
        if (changed != null) {
            return changed.value() == null ? null : changed;
        }
        if (++reads % READS_BETWEEN == 0) {
            terms.deadline().run();
        }
        Entry entry;
        if (transaction == null) {
            entry = Objects.requireNonNull(moment).get(table, key, EntryDetail.VALUE);
        } else {
            terms.memory().take(key.length + RedisKey.OVERHEAD, "this transaction");
            entry = transaction.get(table, key, EntryDetail.VALUE);
        }
        return entry == null ? null : entry.revision();
    }

    /**
     * What {@code WATCH} remembers of a key: the sequence of its last change, which may be an erasure. For an absent
     * key it is negative: the complement of the lowest sequence that a later entry can have.
     */
    long version(byte[] key) throws IOException {
        Revision newest = find(key);
        if (newest != null) {
            return lastChange(newest);
        }
        return ~(RedisKey.isPossible(key.length)
                ? Objects.requireNonNull(moment).nextSequence(table, key)
                : 0);
    }

    /**
     * Whether a key still has its {@link #version}. An absent key may have been created and deleted meanwhile.
     *
     * @param present gives a moment that has all that this has read
     */
    boolean hasVersion(byte[] key, long version, Task<StoreSnapshot> present) throws IOException {
        Revision newest = find(key);
        if (newest != null) {
            return version == lastChange(newest);
        }
        if (version >= 0 || !RedisKey.isPossible(key.length)) {
            return version < 0;
        }
        StoreSnapshot read = moment != null ? moment : present.run();
        return read.history(table, key, ~version, 1, 0).revisions().isEmpty();
    }

    private static long lastChange(Revision newest) {
        return Math.max(newest.sequence(), newest.erasureSequence());
    }

    /**
     * The keys of a range, in the order of their bytes. The caller closes them.
     *
     * @param expected about how many will be read
     */
    ScanCursor keys(KeyRange range, int expected) throws IOException {
        if (transaction == null) {
            return Objects.requireNonNull(moment)
                    .scan(new StoreScan(table, range, EntryDetail.KEY, false, false, expected));
        }
        flush(transaction);
        return transaction.scan(table, range, EntryDetail.KEY);
    }

    /**
     * The value of a key; null if it is absent.
     *
     * @throws CommandException if it was erased
     */
    byte @Nullable [] get(byte[] key) throws IOException {
        return value(find(key));
    }

    /** The value of a revision; null if there is none. */
    static byte @Nullable [] value(@Nullable Revision revision) {
        if (revision != null && revision.value() == null) {
            throw new CommandException(
                    "ERR the value was erased from the ledger, see _erasures, sequence " + revision.erasureSequence());
        }
        return revision == null ? null : revision.value();
    }

    /** When a revision expires, in milliseconds since the Unix epoch; -1 if never, or if there is none. */
    static long expiryMillis(@Nullable Revision revision) {
        return revision == null || revision.expiresAt() == 0 ? -1 : revision.expiresAt() / MICROS_PER_MILLI;
    }

    /** Fails if there cannot be such a key, or a value of such a length. */
    void check(byte[] key, long valueLength) {
        if (!RedisKey.isPossible(key.length)) {
            throw new CommandException(
                    "ERR a key has 1 to " + EntryLeaf.KEY_LENGTH_MAX + " bytes, this one has " + key.length);
        }
        if (valueLength > terms.valueMax()) {
            throw new CommandException("ERR a value has at most " + terms.valueMax()
                    + " bytes (limits.value_size), this one has " + valueLength);
        }
    }

    /**
     * Puts a key.
     *
     * @param expiryMillis when it expires, in milliseconds since the Unix epoch; -1 if never. A time that the ledger
     *     cannot hold becomes the latest that it can
     */
    void put(byte[] key, byte[] value, long expiryMillis) throws IOException {
        check(key, value.length);
        if (expiryMillis >= 0 && expiryMillis <= terms.now()) {
            delete(key);
        } else {
            long expiresAt = Math.max(0, Math.min(expiryMillis, MILLIS_MAX)) * MICROS_PER_MILLI;
            change(new Revision(table, key, -1, Revision.State.PRESENT, value, expiresAt, -1));
        }
    }

    /** Deletes a key. Returns whether there was one. */
    boolean delete(byte[] key) throws IOException {
        boolean there = find(key) != null;
        if (there) {
            change(new Revision(table, key, -1, Revision.State.DELETED, null, 0, -1));
        }
        return there;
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
            terms.memory().give(before == null ? 0 : size(before) + RedisKey.OVERHEAD);
            terms.memory().take(size(revision) + RedisKey.OVERHEAD, "this transaction");
        }
    }

    private static long size(@Nullable Revision revision) {
        byte[] value = revision == null ? null : revision.value();
        return (revision == null ? 0 : revision.key().length) + (value == null ? 0L : value.length);
    }

    /** Hands the changes to a transaction. It keeps each of them until it ends, so their memory stays counted. */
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
