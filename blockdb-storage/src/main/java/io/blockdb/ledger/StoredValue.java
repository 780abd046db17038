package io.blockdb.ledger;

import java.util.Objects;
import org.jspecify.annotations.Nullable;

/**
 * A value in the ledger: present with its salt, or erased. The arrays are not copied and must not be changed.
 */
public final class StoredValue {
    private static final byte[] EMPTY = {};

    /** The placeholder for an erased value, which has neither bytes nor a salt. */
    public static final StoredValue ERASED = new StoredValue(null, EMPTY);

    private final byte @Nullable [] value;
    private final byte[] salt;

    /** Creates a value with its salt, which is empty if there is none. A null value means that it was erased. */
    public StoredValue(byte @Nullable [] value, byte[] salt) {
        this.value = value;
        this.salt = salt;
    }

    /** Wraps a value that has no salt, and so cannot be erased. */
    public static StoredValue unsalted(byte[] value) {
        return new StoredValue(value, EMPTY);
    }

    public boolean isErased() {
        return value == null;
    }

    /**
     * Returns the value's bytes, without copying them.
     *
     * @throws NullPointerException if the value was erased
     */
    public byte[] value() {
        return Objects.requireNonNull(value, "the value was erased");
    }

    /** Returns the salt, or an empty array if the value is unsalted or erased. */
    public byte[] salt() {
        return salt;
    }
}
