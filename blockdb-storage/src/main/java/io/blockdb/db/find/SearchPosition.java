package io.blockdb.db.find;

import java.nio.ByteBuffer;
import java.util.Arrays;
import org.jspecify.annotations.Nullable;

/**
 * Encodes the position at which the next page of a query continues (keyset pagination). The first byte identifies the
 * order of the results:
 * <pre>
 *   0 | record key                              key order
 *   1 | index sequence, 8 bytes | index key     the order of the secondary index created at that sequence
 *   2 | sort key | record key                   the query's own sort order
 *   3 | values of a group                       the order of groups
 * </pre>
 */
public final class SearchPosition {
    private static final byte OF_KEYS = 0;
    private static final byte OF_INDEX = 1;
    private static final byte OF_ORDER = 2;
    static final byte OF_GROUPS = 3;
    private static final int INDEX_HEAD = 1 + Long.BYTES;

    private SearchPosition() {}

    public static byte[] ofKeys(byte[] key) {
        return joined(new byte[] {OF_KEYS}, key);
    }

    public static byte[] ofIndex(long sequence, byte[] indexKey) {
        return ByteBuffer.allocate(INDEX_HEAD + indexKey.length)
                .put(OF_INDEX)
                .putLong(sequence)
                .put(indexKey)
                .array();
    }

    public static byte[] ofOrder(byte[] sortKeyAndKey) {
        return joined(new byte[] {OF_ORDER}, sortKeyAndKey);
    }

    public static byte[] joined(byte[] a, byte[] b) {
        byte[] both = Arrays.copyOf(a, a.length + b.length);
        System.arraycopy(b, 0, both, a.length, b.length);
        return both;
    }

    /**
     * Checks that a position is null, or is valid for a query that lists entries. {@code ordered} says whether the
     * query has a sort order.
     *
     * @throws IllegalArgumentException if the position belongs to another kind of query
     */
    public static void check(byte @Nullable [] position, boolean ordered) {
        if (position != null
                && (position.length == 0
                        || position[0] < OF_KEYS
                        || position[0] > OF_ORDER
                        || (position[0] == OF_ORDER) != ordered
                        || (position[0] == OF_INDEX && position.length < INDEX_HEAD))) {
            throw ofAnotherSearch();
        }
    }

    /**
     * Checks that a position is null, or that of a group.
     *
     * @throws IllegalArgumentException if it belongs to another kind of query
     */
    public static void checkGroup(byte @Nullable [] position) {
        if (position != null && (position.length < 2 || position[0] != OF_GROUPS)) {
            throw ofAnotherSearch();
        }
    }

    private static IllegalArgumentException ofAnotherSearch() {
        return new IllegalArgumentException("the search cannot continue there: the position belongs to another search");
    }

    /**
     * Returns the sequence that identifies the secondary index whose order a position follows, or -1 if it follows
     * none.
     */
    public static long index(byte @Nullable [] position) {
        return position != null && position[0] == OF_INDEX
                ? ByteBuffer.wrap(position).getLong(1)
                : -1;
    }

    /** Returns whether a position follows the key order of the table. */
    public static boolean isOfKeys(byte @Nullable [] position) {
        return position != null && position[0] == OF_KEYS;
    }

    /** Returns a position without its type byte and index sequence, or null if the position is null. */
    public static byte @Nullable [] keyOf(byte @Nullable [] position) {
        return position == null
                ? null
                : Arrays.copyOfRange(position, position[0] == OF_INDEX ? INDEX_HEAD : 1, position.length);
    }
}
