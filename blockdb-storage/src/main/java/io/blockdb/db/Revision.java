package io.blockdb.db;

import io.blockdb.base.Internal;
import io.blockdb.base.KeyText;
import io.blockdb.base.TableName;
import io.blockdb.base.TimeText;
import io.blockdb.db.state.BlockInfoCache;
import java.io.IOException;
import java.time.Instant;
import java.util.Map;
import java.util.Optional;
import org.jspecify.annotations.Nullable;

/**
 * One version of a record: a put or delete of a key, with its sequence and its value. {@code equals} compares revisions
 * by identity. The arrays are not copied.
 *
 * <p>Threading: thread-safe, provided that nobody modifies the arrays.
 */
public final class Revision {
    /** Whether a revision has a value, is a delete, or was erased. */
    public enum State {
        /** The revision is a put, and its value is available. */
        PRESENT,
        /** The revision is a delete, and has no value. */
        DELETED,
        /** The revision is a put whose value was erased. {@link Revision#erasureSequence} identifies the erasure. */
        ERASED
    }

    private final TableName table;
    private final byte[] key;
    private final long sequence;
    private final State state;
    private final byte @Nullable [] value;
    private final long expiresAt;
    private final long erasureSequence;

    /**
     * The source of this revision's author and timestamp. Null unless the revision was read from a ledger in this
     * process.
     */
    private @Nullable BlockInfoCache blocks;

    /**
     * Creates a revision from data obtained elsewhere, such as from a server. It has no {@link #author} or
     * {@link #timestamp}. The arrays are not copied.
     *
     * @param value the value; null unless the state is {@link State#PRESENT}
     * @param expiresAt the expiry time, in microseconds since the Unix epoch; 0 if the entry never expires
     * @param erasureSequence the sequence of the entry that erased the value; -1 if it was not erased
     */
    public Revision(
            TableName table,
            byte[] key,
            long sequence,
            State state,
            byte @Nullable [] value,
            long expiresAt,
            long erasureSequence) {
        this.table = table;
        this.key = key;
        this.sequence = sequence;
        this.state = state;
        this.value = value;
        this.expiresAt = expiresAt;
        this.erasureSequence = erasureSequence;
    }

    /**
     * Attaches the block cache of the ledger that this revision was read from, for {@link #author} and
     * {@link #timestamp}. Call this before sharing the revision.
     *
     * @hidden
     */
    @Internal
    public Revision in(@Nullable BlockInfoCache ledger) {
        this.blocks = ledger;
        return this;
    }

    /** Returns the table that the key belongs to. */
    public TableName table() {
        return table;
    }

    /** Returns the key. The array is not copied. */
    public byte[] key() {
        return key;
    }

    /** Returns the entry's sequence in the ledger, or -1 for a transaction's own uncommitted write. */
    public long sequence() {
        return sequence;
    }

    /** Returns whether this revision has a value, is a delete, or was erased. */
    public State state() {
        return state;
    }

    /** Returns the value, or null unless {@link #state} is {@link State#PRESENT}. The array is not copied. */
    public byte @Nullable [] value() {
        return value;
    }

    /** Returns the expiry time in microseconds since the Unix epoch, or 0 if the entry never expires. */
    public long expiresAt() {
        return expiresAt;
    }

    /** Returns the sequence of the entry in {@code _erasures} that erased the value, or -1 if it was not erased. */
    public long erasureSequence() {
        return erasureSequence;
    }

    /**
     * Returns the entry's author, or an empty string if none was recorded. {@link io.blockdb.base.Author#parse}
     * extracts the end user. The index does not store authors, so this may read the entry's block, and the database
     * must still be open.
     *
     * @throws IllegalStateException if the entry is not committed yet, or was not read from a database in this process
     */
    public String author() throws IOException {
        return blocks().author(sequence);
    }

    /**
     * Returns the timestamp of the entry's block, in microseconds since the Unix epoch. This may read the block, so the
     * database must still be open.
     *
     * @throws IllegalStateException if the entry is not committed yet, or was not read from a database in this process
     */
    public long timestamp() throws IOException {
        return blocks().of(sequence).timestamp();
    }

    /** Returns the {@link #timestamp} as an {@link Instant}. */
    public Instant time() throws IOException {
        return TimeText.instant(timestamp());
    }

    /** Returns the expiry time, or empty if the entry never expires. */
    public Optional<Instant> expiry() {
        return TimeText.expiry(expiresAt);
    }

    /**
     * Parses the value as a JSON object with {@link JsonObjects#parse(byte[])}, which preserves numeric precision.
     *
     * @throws IllegalStateException if this revision is a delete, or its value was erased
     * @throws IllegalArgumentException if the value is not a JSON object
     */
    public Map<String, @Nullable Object> json() {
        if (value == null) {
            throw new IllegalStateException("the entry has no value: " + this);
        }
        return JsonObjects.parse(value);
    }

    private BlockInfoCache blocks() {
        if (blocks == null) {
            throw new IllegalStateException(
                    "this revision has neither author nor time: it is not committed yet, or is of another database");
        }
        return blocks;
    }

    @Override
    public String toString() {
        // Omit the values of system tables, which may contain credentials.
        String shown = value == null || table.isSystem() ? "" : " " + KeyText.of(value);
        return table + "/" + KeyText.of(key) + "#" + sequence + " " + state + shown;
    }
}
