package io.blockdb.hashing;

import org.jspecify.annotations.Nullable;

/**
 * Computes the SHA-256 hashes of many independent messages. Supply each message with calls of {@code update}, and end
 * it with {@link #digestTo}. The input is consumed immediately, but the hash may be written to its target at any time
 * until {@link #flush} returns.
 *
 * <p>Threading: not thread-safe.
 */
public sealed interface HashBatch extends AutoCloseable permits JdkHashBatch, VectorHashBatch {
    /** The maximum length of one message in bytes. With its padding, such a message fills 32 SHA-256 blocks. */
    int MESSAGE_MAX = 32 * 64 - 9;

    /** Returns a batch that uses the JDK's SHA-256. Only hashes from the JDK may be stored, served or signed. */
    static HashBatch jdk() {
        return new JdkHashBatch();
    }

    /**
     * Returns a SIMD batch, or null if none is free or the JDK is at least as fast for this many messages. Use it only
     * for hashes that are compared and discarded, and repeat the check with the JDK before reporting a mismatch.
     */
    static @Nullable HashBatch vectorised(int messages) {
        return VectorHashing.acquire(messages);
    }

    HashBatch update(byte oneByte);

    HashBatch update(byte[] bytes, int offset, int length);

    default HashBatch update(byte[] bytes) {
        return update(bytes, 0, bytes.length);
    }

    /**
     * Ends the current message. Its 32-byte hash is written to {@code target} at {@code offset}, at the latest by the
     * next {@link #flush}.
     */
    void digestTo(byte[] target, int offset);

    /** Computes the hashes of all pending messages, and writes them to their targets. More messages may follow. */
    void flush();

    /** Discards any pending messages, and releases the batch. It must not be used again. */
    @Override
    void close();
}
