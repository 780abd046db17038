package io.blockdb.locks;

import io.blockdb.base.KeyText;
import io.blockdb.base.TableName;
import java.util.Arrays;
import org.jspecify.annotations.Nullable;

/**
 * What a lock covers: one key of a table, or a range of its keys, whether they exist or not. Keys are ordered by their
 * unsigned bytes. Arrays are not copied, so nobody may change them.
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

    /** One key. It is not copied, so nobody may change it. */
    public static LockTarget key(TableName table, byte[] key) {
        return new LockTarget(table, key, null, false);
    }

    /** The keys from {@code from}, inclusive, to {@code to}, exclusive. Null means no bound. */
    public static LockTarget range(TableName table, byte @Nullable [] from, byte @Nullable [] to) {
        return new LockTarget(table, from, to, true);
    }

    /** The table. */
    public TableName table() {
        return table;
    }

    /** Whether this is a range, not a single key. */
    public boolean isRange() {
        return range;
    }

    /** The key; of a range its lower bound, inclusive, or null for none. */
    public byte @Nullable [] from() {
        return from;
    }

    /** Whether this is a range that has no keys. */
    boolean isEmpty() {
        return to != null && Arrays.compareUnsigned(from == null ? new byte[0] : from, to) >= 0;
    }

    /** Whether a key is in both. Neither may be empty. */
    public boolean overlaps(LockTarget other) {
        return table.equals(other.table) && !endsBefore(other) && !other.endsBefore(this);
    }

    /** Whether all keys of the other one are in this one. */
    boolean covers(LockTarget other) {
        return table.equals(other.table) && compareFrom(other) <= 0 && compareEnd(other) >= 0;
    }

    /** Whether every key of this one is less than those of the other one. */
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
        // A missing bound is the same as the empty key, the least of all.
        byte[] mine = from == null ? new byte[0] : from;
        return Arrays.compareUnsigned(mine, other.from == null ? new byte[0] : other.from);
    }

    /** Compares by table, then by the end: the least key that is behind all keys of a target. */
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

    /** The least key that is behind all keys; null if there is none. */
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

    /** Names the target in a message. */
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
