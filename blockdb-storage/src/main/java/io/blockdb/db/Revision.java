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
 * One entry of a key. Compared by identity. The arrays are not copied.
 *
 * <p>Threading: any thread, as long as nobody changes the arrays.
 */
public final class Revision {
    /** The state of the value. */
    public enum State {
        /** The value is there. */
        PRESENT,
        /** The entry is a delete. */
        DELETED,
        /** The value was erased. {@link Revision#erasureSequence} names the entry that erased it. */
        ERASED
    }

    private final TableName table;
    private final byte[] key;
    private final long sequence;
    private final State state;
    private final byte @Nullable [] value;
    private final long expiresAt;
    private final long erasureSequence;

    /** Null unless it was read from a ledger of this process. */
    private @Nullable BlockInfoCache blocks;

    /**
     * Creates a revision from another source, such as a server. The arrays are not copied.
     *
     * @param value null unless the state is {@link State#PRESENT}
     * @param expiresAt when the entry expires, in microseconds since the Unix epoch; 0 if never
     * @param erasureSequence -1 if the value was not erased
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
     * Names the ledger that it was read from, before it is handed out.
     *
     * @hidden
     */
    @Internal
    public Revision in(@Nullable BlockInfoCache ledger) {
        this.blocks = ledger;
        return this;
    }

    /** The table. */
    public TableName table() {
        return table;
    }

    /** The key. */
    public byte[] key() {
        return key;
    }

    /** Sequence of the entry. */
    public long sequence() {
        return sequence;
    }

    /** The state of the value. */
    public State state() {
        return state;
    }

    /** The value, or null unless {@link #state} is {@link State#PRESENT}. */
    public byte @Nullable [] value() {
        return value;
    }

    /** When the entry expires, in microseconds since the Unix epoch; 0 if never. */
    public long expiresAt() {
        return expiresAt;
    }

    /** Sequence of the entry in {@code _erasures} that erased the value, or -1 if it was not erased. */
    public long erasureSequence() {
        return erasureSequence;
    }

    /**
     * Who wrote it; empty if none was recorded. {@link io.blockdb.base.Author#parse} finds the end user in it. The
     * index has no authors, so this reads the entry's block, and the database must be open.
     *
     * @throws IllegalStateException if the entry is not committed yet
     */
    public String author() throws IOException {
        return blocks().author(sequence);
    }

    /** The time of its block, in microseconds since the Unix epoch. It is read as {@link #author} is. */
    public long timestamp() throws IOException {
        return blocks().of(sequence).timestamp();
    }

    /** The {@link #timestamp} as an instant. */
    public Instant time() throws IOException {
        return TimeText.instant(timestamp());
    }

    /** When it expires; empty if it never does. */
    public Optional<Instant> expiry() {
        return TimeText.expiry(expiresAt);
    }

    /**
     * The value as {@link JsonObjects#parse(byte[])} reads it, with every digit.
     *
     * @throws IllegalStateException if it is a delete, or was erased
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
        // A system table may hold credentials.
        String shown = value == null || table.isSystem() ? "" : " " + KeyText.of(value);
        return table + "/" + KeyText.of(key) + "#" + sequence + " " + state + shown;
    }
}
