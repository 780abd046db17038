package io.blockdb.db.find;

import io.blockdb.base.ByteWriter;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.TreeSet;
import java.util.function.IntConsumer;
import org.jspecify.annotations.Nullable;

/**
 * Derives the entries that a record has in a secondary index. An array gives one index entry per element. A record
 * whose value lacks the first indexed field is not in the index. There are two kinds of index key:
 * <pre>
 *   01 | fields | record key    a regular entry. Each field is encoded by {@link OrderedEncoding}, or is 05 if it is
 *                               missing, and is inverted if it is descending
 *   00 | sequence, 8 bytes      an overflow ("odd") entry, for a record whose values are too long or too many.
 *                               Every query must read these
 * </pre>
 *
 * <p>The value of a regular entry is the offset of the record key in the index key (2 bytes), followed by a flags byte.
 * Bit 0 is set if the record has several index entries, and bit 1 if a field is missing. The value of an overflow entry
 * is the record key.
 *
 * <p>Format version 1 is that of BlockDB 0.1. Version 2 also indexes dates, and times without a zone, and version 3
 * times with a zone name. The versions differ only if the index {@link #hasTimes}.
 *
 * <p>Threading: not thread-safe.
 */
public final class IndexKeys {
    static final int USUAL = 1;
    private static final int OVERFLOW = 0;
    private static final byte[] ABSENT = {5};
    private static final byte[] NO_TAIL = {};
    private static final int SEVERAL = 1;
    private static final int INCOMPLETE = 2;

    /** The maximum total length of the encoded fields in a regular index key, in bytes. */
    private static final int LENGTH_MAX = 1000;

    /**
     * The maximum number of values per field, and of combinations of all fields' values. A record with more gets an
     * overflow entry.
     */
    private static final int COUNT_MAX = 1000;

    private static final int KEY_LENGTH_MAX = 64_000;

    private final SortField[] fields;
    private final FieldReader reader;
    private final ByteWriter out = new ByteWriter(64);

    /** Derives the additional keys that enforce uniqueness. Null unless the index is unique. */
    private final @Nullable UniqueClaims claims;

    /** For each field, one of the current record's encoded values, or null if it has none. */
    private final byte[] @Nullable [] currentValues;

    /** All encoded values of each field that occurs more than once in the current record, by field index. */
    private final Map<Integer, TreeSet<byte[]>> several = new HashMap<>();

    private boolean overflow;

    /**
     * One entry of a secondary index. Its key is split into {@code head} and {@code tail}, so that the entries for an
     * array's elements can share the record key, which may be long. No head is a prefix of another.
     */
    public record Pair(byte[] head, byte[] tail, byte[] value) {
        public byte[] key() {
            return OrderedEncoding.joined(head, tail);
        }
    }

    /**
     * Creates the key generator for an index on the given fields.
     *
     * @param unique whether to generate the keys of {@link UniqueClaims} too
     * @param work receives the number of tokens read in long values. It may throw to abort {@link #of}
     */
    public IndexKeys(List<SortField> fields, boolean unique, IntConsumer work) {
        this.claims = unique ? new UniqueClaims(fields) : null;
        this.fields = fields.toArray(new SortField[0]);
        this.currentValues = new byte[fields.size()][];
        this.reader = new FieldReader(fields.stream().map(SortField::field).toList(), this::take, work, true);
    }

    /** Returns whether any of the indexed fields has the conversion {@code :time}. */
    public static boolean hasTimes(List<SortField> fields) {
        return fields.stream().anyMatch(each -> each.field().as() == Field.Conversion.TIME);
    }

    private void take(int field, byte[] value) {
        if (value.length > LENGTH_MAX) {
            overflow = true;
            return;
        }
        byte[] directed = fields[field].directed(value);
        byte[] before = currentValues[field];
        if (before == null) {
            currentValues[field] = directed;
            return;
        }
        TreeSet<byte[]> all = several.computeIfAbsent(field, unused -> new TreeSet<>(Arrays::compareUnsigned));
        all.add(before);
        if (all.size() < COUNT_MAX) {
            all.add(directed);
        } else {
            overflow = true;
        }
    }

    /** Returns the index entries for a record's key, sequence and value, sorted and without duplicates. */
    public List<Pair> of(byte[] key, long sequence, byte[] json) {
        List<Pair> pairs = searchEntries(key, sequence, json);
        List<byte[]> claimed = claims == null ? null : claims.of(json);
        if (claimed == null) {
            return pairs;
        }
        List<Pair> all = new ArrayList<>(pairs);
        claimed.forEach(claim -> all.add(new Pair(claim, NO_TAIL, key)));
        return all;
    }

    private List<Pair> searchEntries(byte[] key, long sequence, byte[] json) {
        Arrays.fill(currentValues, null);
        several.clear();
        overflow = false;
        if (!reader.read(json) || (currentValues[0] == null && !overflow)) {
            return List.of();
        }
        if (several.isEmpty() && !overflow) {
            Pair single = pair(key, false);
            if (!overflow) {
                return List.of(single);
            }
        }
        long count = 1;
        for (TreeSet<byte[]> values : several.values()) {
            count *= values.size();
            overflow |= count > COUNT_MAX;
        }
        List<Pair> pairs = new ArrayList<>();
        if (!overflow) {
            combine(0, key, count > 1, pairs);
        }
        return overflow
                ? List.of(new Pair(new ByteWriter(9).u8(OVERFLOW).i64(sequence).toBytes(), NO_TAIL, key))
                : pairs;
    }

    /** Recursively adds an index entry for every combination of the values of {@code field} and all later fields. */
    private void combine(int field, byte[] key, boolean oneOfSeveral, List<Pair> pairs) {
        TreeSet<byte[]> values = several.get(field);
        if (overflow) {
            return;
        }
        if (field == currentValues.length) {
            pairs.add(pair(key, oneOfSeveral));
        } else if (values == null) {
            combine(field + 1, key, oneOfSeveral, pairs);
        } else {
            for (byte[] value : values) {
                currentValues[field] = value;
                combine(field + 1, key, oneOfSeveral, pairs);
            }
        }
    }

    /**
     * Builds the regular index entry for the values in {@link #currentValues}. Sets {@link #overflow} if its key is too
     * long.
     */
    private Pair pair(byte[] key, boolean oneOfSeveral) {
        int flags = oneOfSeveral ? SEVERAL : 0;
        out.clear();
        out.u8(USUAL);
        for (int i = 0; i < currentValues.length; i++) {
            byte[] value = currentValues[i];
            flags |= value == null ? INCOMPLETE : 0;
            out.bytes(value == null ? fields[i].directed(ABSENT) : value);
        }
        int length = out.size();
        overflow |= length > LENGTH_MAX || length + key.length > KEY_LENGTH_MAX;
        return new Pair(out.toBytes(), key, new byte[] {(byte) (length >> Byte.SIZE), (byte) length, (byte) flags});
    }

    /**
     * Returns whether an index key belongs to an overflow entry, whose record has values that are too long or too many
     * to index. Every query must read such entries.
     */
    public static boolean isOdd(byte[] indexKey) {
        return indexKey[0] == OVERFLOW;
    }

    /** Returns the first index key after all overflow entries ({@link #isOdd}). */
    public static byte[] endOfOdd() {
        return new byte[] {USUAL};
    }

    /** Returns whether the record of an index entry has further entries in the same index. */
    public static boolean isOneOfSeveral(byte[] indexKey, byte[] indexValue) {
        return !isOdd(indexKey) && (indexValue[2] & SEVERAL) != 0;
    }

    /**
     * Returns whether an index key fully describes its record's indexed fields: none is missing, and each has a single
     * value.
     */
    public static boolean isComplete(byte[] indexKey, byte[] indexValue) {
        return !isOdd(indexKey) && indexValue[2] == 0;
    }

    /** Returns whether a stored index entry has the structure that {@link #keyOf} and the other accessors rely on. */
    public static boolean isWellFormed(byte[] indexKey, byte[] indexValue) {
        if (indexKey.length == 0 || (!isOdd(indexKey) && indexValue.length < 3)) {
            return false;
        }
        int keyLength = isOdd(indexKey) ? indexValue.length : indexKey.length - keyOffset(indexValue);
        return keyLength > 0 && keyLength <= KEY_LENGTH_MAX;
    }

    private static int keyOffset(byte[] indexValue) {
        return (indexValue[0] & 0xff) << 8 | indexValue[1] & 0xff;
    }

    /** Returns the key of the record that an index entry points to. */
    public static byte[] keyOf(byte[] indexKey, byte[] indexValue) {
        return isOdd(indexKey) ? indexValue : Arrays.copyOfRange(indexKey, keyOffset(indexValue), indexKey.length);
    }
}
