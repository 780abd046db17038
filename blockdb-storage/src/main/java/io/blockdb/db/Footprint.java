package io.blockdb.db;

import io.blockdb.base.ByteReader;
import io.blockdb.base.ByteWriter;
import io.blockdb.base.CorruptionException;
import io.blockdb.base.Internal;
import io.blockdb.base.TableName;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Collections;
import java.util.List;
import java.util.NavigableSet;
import java.util.Set;
import java.util.TreeSet;
import java.util.stream.Collectors;

/**
 * The write set and read set of a batch, used to detect conflicts with prepared transactions. The write set contains
 * keys, and the read set keys and ranges. All are stored as {@linkplain TableName#indexKey index keys}, which include
 * the table name.
 *
 * <p>Threading: one thread fills the sets. Afterwards, any thread may read them.
 *
 * @hidden
 */
@Internal
public final class Footprint {
    private final NavigableSet<byte[]> written = new TreeSet<>(Arrays::compareUnsigned);
    private final List<Range> read = new ArrayList<>();

    private record Range(byte[] from, byte[] to) {
        static Range of(TableName table, KeyRange range) {
            byte[] from = range.from();
            byte[] to = range.to();
            return new Range(
                    table.indexKey(from == null ? new byte[0] : from),
                    to == null ? table.indexKeyBehindAll() : table.indexKey(to));
        }

        static Range ofKey(byte[] key) {
            return new Range(key, Arrays.copyOf(key, key.length + 1));
        }

        boolean holdsAnyOf(NavigableSet<byte[]> keys) {
            byte[] next = keys.ceiling(from);
            return next != null && Arrays.compareUnsigned(next, to) < 0;
        }
    }

    /** Creates a footprint with empty read and write sets. */
    public Footprint() {}

    /** Adds a key to the write set. */
    public void addWrite(TableName table, byte[] key) {
        written.add(table.indexKey(key));
    }

    /** Adds a key to the read set. */
    public Footprint addRead(TableName table, byte[] key) {
        read.add(Range.ofKey(table.indexKey(key)));
        return this;
    }

    /** Adds a key range to the read set. */
    public Footprint addRead(TableName table, KeyRange range) {
        read.add(Range.of(table, range));
        return this;
    }

    /** Adds all keys of all tables to the read set. The range ends at the byte 0xff, which no table name contains. */
    public Footprint addReadOfAll() {
        read.add(new Range(new byte[0], new byte[] {(byte) 0xff}));
        return this;
    }

    /** Adds the conditions' keys and ranges to the read set. */
    public Footprint addReads(List<Condition> conditions) {
        for (Condition condition : conditions) {
            if (condition instanceof Condition.OfKey ofKey) {
                addRead(ofKey.table(), ofKey.key());
            } else if (condition instanceof Condition.RangeUnchanged unchanged) {
                addRead(unchanged.table(), unchanged.range());
            }
        }
        return this;
    }

    int writeCount() {
        return written.size();
    }

    /** Returns the user tables that have a key in the write set. */
    public Set<TableName> writtenTables() {
        return written.stream()
                .map(key -> TableName.ofIndexKey(key, 0, key.length))
                .filter(table -> !table.isSystem())
                .collect(Collectors.toSet());
    }

    /** Returns the given table's keys in the write set, in ascending order and without the table prefix. */
    public List<byte[]> written(TableName table) {
        Range all = Range.of(table, KeyRange.all());
        return written.subSet(all.from, all.to).stream()
                .map(key -> Arrays.copyOfRange(key, table.indexPrefixLength(), key.length))
                .toList();
    }

    /** Returns whether either footprint writes a key that the other one reads or writes. */
    public boolean conflictsWith(Footprint other) {
        return !Collections.disjoint(written, other.written) || readsAnyOf(other.written) || other.readsAnyOf(written);
    }

    private boolean readsAnyOf(NavigableSet<byte[]> keys) {
        for (Range range : read) {
            if (range.holdsAnyOf(keys)) {
                return true;
            }
        }
        return false;
    }

    /** Encodes the write set and the read set, as specified in the section Shards of LEDGER.md. */
    public void encode(ByteWriter out) {
        out.varint(written.size());
        written.forEach(key -> out.sized(key));
        out.varint(read.size());
        for (Range range : read) {
            boolean oneKey = Arrays.equals(range.to, Range.ofKey(range.from).to);
            out.sized(range.from).sized(oneKey ? new byte[0] : range.to);
        }
    }

    /** Decodes a footprint that {@link #encode} has written. */
    public static Footprint decode(ByteReader in) throws CorruptionException {
        Footprint keys = new Footprint();
        for (long left = in.varint(); left > 0; left--) {
            keys.written.add(in.sized());
        }
        for (long left = in.varint(); left > 0; left--) {
            byte[] from = in.sized();
            byte[] to = in.sized();
            keys.read.add(to.length == 0 ? Range.ofKey(from) : new Range(from, to));
        }
        return keys;
    }
}
