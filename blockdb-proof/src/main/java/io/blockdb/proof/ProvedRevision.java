package io.blockdb.proof;

import io.blockdb.base.RecordText;
import io.blockdb.base.TimeText;
import java.time.Instant;
import java.util.Optional;
import org.jspecify.annotations.Nullable;

/**
 * One revision of a key, as proved by a state proof or a receipt.
 *
 * @param key the key
 * @param deletion whether the entry deletes the key; otherwise it puts a value
 * @param value the proved value; null for a deletion, and if the value is withheld or erased
 * @param author the principal that wrote the entry; empty if unknown
 * @param expiresAt when the entry expires, in microseconds since the Unix epoch; 0 = never
 * @param sequence the entry's sequence number in the ledger
 * @param height the height of the entry's block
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
    /** Whether a revision's value is present and, if not, why it is missing. */
    public enum State {
        /** The value is present, and matches the entry's digest. */
        PRESENT,
        /** The entry deletes the key, so it has no value. */
        DELETED,
        /** A receipt shows that the value was erased. */
        ERASED,
        /** The server omitted the value, and no receipt shows that it was erased. */
        WITHHELD
    }

    /** Creates a revision for which no erasure is proved. */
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

    /** Returns whether the revision's value is present and, if not, why it is missing. */
    public State state() {
        if (deletion) {
            return State.DELETED;
        }
        return value != null ? State.PRESENT : erasureSequence >= 0 ? State.ERASED : State.WITHHELD;
    }

    /**
     * Returns whether the key exists at the given time if this is its newest revision, that is, whether the revision is
     * an unexpired put.
     *
     * @param time microseconds since the Unix epoch
     */
    public boolean existsAt(long time) {
        return !deletion && (expiresAt == 0 || expiresAt > time);
    }

    /** Returns when the revision expires, or empty if it never does. */
    public Optional<Instant> expiry() {
        return TimeText.expiry(expiresAt);
    }

    @Override
    public String toString() {
        return RecordText.of(this);
    }
}
