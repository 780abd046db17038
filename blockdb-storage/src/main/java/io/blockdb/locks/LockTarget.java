package io.blockdb.locks;

import io.blockdb.base.KeyText;
import io.blockdb.base.TableName;
import java.util.Arrays;
import org.jspecify.annotations.Nullable;

/**
 * What a lock covers: one key of a table, or a range of its keys, whether or not they exist. Keys are compared as
 * unsigned bytes. Key arrays are not copied, and must not be modified.
 *
 * <p>Targets are ordered by table, then by their first key.
 */
public final class LockTarget implements Comparable<LockTarget> {
    private final TableName table;
    private final byte @Nullable [] from;
    private final byte @Nullable [] to;
    private final boolean range;
    private final int hash;

    private LockTarget(TableName table, byte @Nullable [] from, byte @Nullable [] to, boolean range) {
        this.table = table;
        this.from = from;
        this.to = to;
        this.range = range;
        this.hash = 31 * (31 * table.hashCode() + Arrays.hashCode(from)) + Arrays.hashCode(to);
    }

    /** Returns the target for a single key. The array is not copied, and must not be modified. */
    public static LockTarget key(TableName table, byte[] key) {
        return new LockTarget(table, key, null, false);
    }

    /**
     * Returns the target for the keys from {@code from}, inclusive, to {@code to}, exclusive. A null bound means
     * unbounded.
     */
    public static LockTarget range(TableName table, byte @Nullable [] from, byte @Nullable [] to) {
        return new LockTarget(table, from, to, true);
    }

    /** Returns the table that contains the locked keys. */
    public TableName table() {
        return table;
    }

    /** Returns whether this target is a range rather than a single key. */
    public boolean isRange() {
        return range;
    }

    /** Returns the key or, for a range, its inclusive lower bound, which is null if the range has none. */
    public byte @Nullable [] from() {
        return from;
    }

    /** Returns whether this target is a range that can contain no key. */
    boolean isEmpty() {
        return to != null && Arrays.compareUnsigned(from == null ? new byte[0] : from, to) >= 0;
    }

    /** Returns whether the two targets have a key in common. Neither may be an empty range. */
    public boolean overlaps(LockTarget other) {
        return table.equals(other.table) && !endsBefore(other) && !other.endsBefore(this);
    }

    /** Returns whether this target contains all keys of the other target. */
    boolean covers(LockTarget other) {
        return table.equals(other.table) && compareFrom(other) <= 0 && compareEnd(other) >= 0;
    }

    /** Returns whether this target lies entirely before the other, ordering by table and then by key. */
    boolean endsBefore(LockTarget other) {
        int byTable = table.compareTo(other.table);
        if (byTable != 0) {
            return byTable < 0;
        }
        byte[] start = other.from;
        if (start == null) {
            return false;
        }
        if (range) {
            return to != null && Arrays.compareUnsigned(to, start) <= 0;
        }
        return Arrays.compareUnsigned(from, start) < 0;
    }

    private int compareFrom(LockTarget other) {
        // A missing lower bound equals the empty key, which sorts first.
        byte[] mine = from == null ? new byte[0] : from;
        return Arrays.compareUnsigned(mine, other.from == null ? new byte[0] : other.from);
    }

    /** Compares two targets by table, and then by their exclusive upper bounds. */
    @SuppressWarnings("ReferenceEquality") // The bounds are the same only if both are null.
    int compareEnd(LockTarget other) {
        int byTable = table.compareTo(other.table);
        if (byTable != 0) {
            return byTable;
        }
        if (!range && !other.range) {
            return compareFrom(other);
        }
        byte[] mine = end();
        byte[] theirs = other.end();
        if (mine == null || theirs == null) {
            return mine == theirs ? 0 : mine == null ? 1 : -1;
        }
        return Arrays.compareUnsigned(mine, theirs);
    }

    /** Returns this target's exclusive upper bound, or null if it is unbounded. */
    private byte @Nullable [] end() {
        return range || from == null ? to : Arrays.copyOf(from, from.length + 1);
    }

    @Override
    public int compareTo(LockTarget other) {
        int byTable = table.compareTo(other.table);
        if (byTable != 0) {
            return byTable;
        }
        int byFrom = compareFrom(other);
        if (byFrom != 0) {
            return byFrom;
        }
        int byKind = Boolean.compare(range, other.range);
        if (byKind != 0) {
            return byKind;
        }
        return compareEnd(other);
    }

    @Override
    public boolean equals(@Nullable Object object) {
        return object instanceof LockTarget other
                && hash == other.hash
                && range == other.range
                && Arrays.equals(from, other.from)
                && Arrays.equals(to, other.to)
                && table.equals(other.table);
    }

    @Override
    public int hashCode() {
        return hash;
    }

    /** Describes this target for error messages. */
    @Override
    public String toString() {
        String keys = !range
                ? "key " + shown(from)
                : from == null && to == null
                        ? "all keys"
                        : "keys" + (from == null ? "" : " from " + shown(from))
                                + (to == null ? "" : " to before " + shown(to));
        return keys + " of table '" + table + "'";
    }

    private static String shown(byte @Nullable [] bound) {
        return KeyText.of(bound == null ? new byte[0] : bound);
    }
}
