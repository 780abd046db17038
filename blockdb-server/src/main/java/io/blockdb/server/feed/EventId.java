package io.blockdb.server.feed;

import io.blockdb.base.Hash;
import io.blockdb.base.LedgerId;
import java.nio.ByteBuffer;
import org.jspecify.annotations.Nullable;

/**
 * A watcher's position in the change stream, sent to clients as an opaque event id for resuming. The id also identifies
 * the ledger, and the block just before the position. When a client resumes, the server can therefore detect that
 * entries already sent were lost and replaced, for example by a restore.
 *
 * @param ledger the id of the watched ledger
 * @param next the sequence of the first entry that has not been processed for the watcher
 * @param block the first eight bytes of the hash of the block that contains entry {@code next - 1}; 0 if {@code next}
 *     is 0
 */
record EventId(LedgerId ledger, long next, long block) {
    private static final int HEX_OF_LONG = 16;

    /** Returns the first eight bytes of a block's hash, as a big-endian number. */
    static long shortHash(Hash hash) {
        return ByteBuffer.wrap(hash.toBytes()).getLong();
    }

    /** Parses the output of {@link #toString}; returns null if the string is malformed. */
    static @Nullable EventId parse(String text) {
        String[] parts = text.split("-", -1);
        if (parts.length != 3 || parts[1].length() > HEX_OF_LONG || parts[2].length() != HEX_OF_LONG) {
            return null;
        }
        try {
            EventId id = new EventId(
                    LedgerId.parse(parts[0]),
                    Long.parseUnsignedLong(parts[1], HEX_OF_LONG),
                    Long.parseUnsignedLong(parts[2], HEX_OF_LONG));
            return id.next >= 0 && id.toString().equals(text) ? id : null;
        } catch (IllegalArgumentException notOne) {
            return null;
        }
    }

    @Override
    public String toString() {
        return ledger + "-" + Long.toHexString(next) + "-" + "%016x".formatted(block);
    }
}
