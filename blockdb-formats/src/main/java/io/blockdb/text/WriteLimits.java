package io.blockdb.text;

/**
 * The size limits for a write. Commands check them before opening a database, so that a rejected command changes
 * nothing.
 */
public final class WriteLimits {
    public static final int KEY_BYTES = 64_000;
    public static final int VALUE_BYTES = 4 << 20;
    public static final int BATCH_OPERATIONS = 10_000;
    public static final int BATCH_BYTES = 8 << 20;

    private WriteLimits() {}

    /** Returns the key, or throws a {@link UsageException} if it is empty or too long. */
    public static byte[] key(byte[] key) {
        if (key.length == 0) {
            throw new UsageException("the key is empty");
        }
        if (key.length > KEY_BYTES) {
            throw new UsageException("the key has " + CountFormat.format(key.length) + " bytes; at most "
                    + CountFormat.format(KEY_BYTES) + " are allowed");
        }
        return key;
    }

    /** Returns the value, or throws a {@link UsageException} if it is too long. */
    public static byte[] value(byte[] value) {
        if (value.length > VALUE_BYTES) {
            throw new UsageException("the value has " + CountFormat.format(value.length) + " bytes; at most "
                    + CountFormat.format(VALUE_BYTES) + " (" + Sizes.format(VALUE_BYTES) + ") are allowed");
        }
        return value;
    }
}
