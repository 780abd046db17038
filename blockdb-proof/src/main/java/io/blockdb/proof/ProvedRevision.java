package io.blockdb.proof;

import io.blockdb.base.RecordText;
import io.blockdb.base.TimeText;
import java.time.Instant;
import java.util.Optional;
import org.jspecify.annotations.Nullable;

/**
 * A revision that a proof of state or a receipt shows.
 *
 * @param key the key
 * @param deletion whether the entry deletes the key; otherwise it puts a value
 * @param value the proved value; null for a deletion, and if the value is withheld or erased
 * @param author the principal that wrote it; empty if unknown
 * @param expiresAt when the entry expires, in microseconds since the Unix epoch; 0 = never
 * @param sequence number of the entry in the ledger
 * @param height number of its block
 * @param erasureSequence sequence of the entry in {@code _erasures} whose receipt shows that the value was erased; -1
 *     if there is no such receipt
 */
public record ProvedRevision(
        byte[] key,
        boolean deletion,
        byte @Nullable [] value,
        String author,
        long expiresAt,
        long sequence,
        long height,
        long erasureSequence) {
    /** Whether a revision has its value, and why not. */
    public enum State {
        /** The value is proved. */
        PRESENT,
        /** The entry deletes the key. */
        DELETED,
        /** A receipt shows that the value was erased. */
        ERASED,
        /** The value is missing, and nothing shows why. */
        WITHHELD
    }

    /** A revision without the receipt of an erasure. */
    public ProvedRevision(
            byte[] key,
            boolean deletion,
            byte @Nullable [] value,
            String author,
            long expiresAt,
            long sequence,
            long height) {
        this(key, deletion, value, author, expiresAt, sequence, height, -1);
    }

    /** Whether it has its value, and why not. */
    public State state() {
        if (deletion) {
            return State.DELETED;
        }
        return value != null ? State.PRESENT : erasureSequence >= 0 ? State.ERASED : State.WITHHELD;
    }

    /** Whether a key with this newest revision exists at a time, in microseconds since the Unix epoch. */
    public boolean existsAt(long time) {
        return !deletion && (expiresAt == 0 || expiresAt > time);
    }

    /** When it expires; empty if it never does. */
    public Optional<Instant> expiry() {
        return TimeText.expiry(expiresAt);
    }

    @Override
    public String toString() {
        return RecordText.of(this);
    }
}
