package io.blockdb.hashing;

import org.jspecify.annotations.Nullable;

/**
 * Computes the SHA-256 of independent messages. A message consists of calls of {@code update}, and ends with
 * {@link #digestTo}. Its bytes are consumed at once, but its hash may arrive in the target at any time until
 * {@link #flush} returns.
 *
 * <p>Threading: one thread.
 */
public sealed interface HashBatch extends AutoCloseable permits JdkHashBatch, VectorHashBatch {
    /** The longest message. With its padding it has 32 blocks. */
    int MESSAGE_MAX = 32 * 64 - 9;

    /** A batch that uses the JDK. Only its hashes may be stored, served or signed. */
    static HashBatch jdk() {
        return new JdkHashBatch();
    }

    /**
     * A vectorised batch, or null if the JDK is at least as fast for this many messages. Use it only for hashes that
     * are compared and discarded, and repeat the check with the JDK before reporting a mismatch.
     */
    static @Nullable HashBatch vectorised(int messages) {
        return VectorHashing.acquire(messages);
    }

    HashBatch update(byte oneByte);

    HashBatch update(byte[] bytes, int offset, int length);

    default HashBatch update(byte[] bytes) {
        return update(bytes, 0, bytes.length);
    }

    /** Ends the message, and names the place for its 32 bytes. */
    void digestTo(byte[] target, int offset);

    /** Writes all outstanding hashes. More messages may follow. */
    void flush();

    /** Discards the outstanding messages. The batch must not be used again. */
    @Override
    void close();
}
