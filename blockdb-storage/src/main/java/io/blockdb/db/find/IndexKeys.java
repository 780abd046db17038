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
 * The keys that an entry has in an index of some fields. An array gives one key for each element. A value without the
 * first field is not in the index.
 *
 * <pre>
 *   01 | fields, each as {@link OrderedEncoding} encodes it (inverted if it descends), or 05 if it is missing | key
 *   00 | sequence, 8 bytes                 an entry with too long or too many values, which every search must read
 * </pre>
 *
 * <p>The value is the length of what precedes the key, in 2 bytes, and a byte with bit 0 if the entry has several keys
 * and bit 1 if a field is missing. In the second case it is the key.
 *
 * <p>History: version 1, BlockDB 0.1. Version 2 also has dates and times without a zone, and version 3 has times with
 * the name of a zone. They differ only if the index {@link #hasTimes}.
 *
 * <p>Threading: one thread at a time.
 */
public final class IndexKeys {
    static final int USUAL = 1;
    private static final int ODD = 0;
    private static final byte[] ABSENT = {5};
    private static final byte[] NO_TAIL = {};
    private static final int SEVERAL = 1;
    private static final int INCOMPLETE = 2;

    /** The longest fields of a usual entry together. */
    private static final int LENGTH_MAX = 1000;

    /** The most values of a field, and the most combinations of the values of all fields, of a usual entry. */
    private static final int COUNT_MAX = 1000;

    private static final int KEY_LENGTH_MAX = 64_000;

    private final SortField[] fields;
    private final FieldReader reader;
    private final ByteWriter out = new ByteWriter(64);

    /** Null unless the index is unique. */
    private final @Nullable UniqueClaims claims;

    /** For each field, one of its values, or null. */
    private final byte[] @Nullable [] only;

    /** For each field, its values if there are several. */
    private final Map<Integer, TreeSet<byte[]>> several = new HashMap<>();

    private boolean odd;

    /**
     * A key and a value of the index. The key is in two parts, so that the elements of an array share the key of their
     * entry, which may be long. No head is the beginning of another one.
     */
    public record Pair(byte[] head, byte[] tail, byte[] value) {
        public byte[] key() {
            return OrderedEncoding.joined(head, tail);
        }
    }

    /**
     * @param unique whether the keys include the {@link UniqueClaims}
     * @param work counts the elements of long values; an exception that it throws ends {@link #of}
     */
    public IndexKeys(List<SortField> fields, boolean unique, IntConsumer work) {
        this.claims = unique ? new UniqueClaims(fields) : null;
        this.fields = fields.toArray(new SortField[0]);
        this.only = new byte[fields.size()][];
        this.reader = new FieldReader(fields.stream().map(SortField::field).toList(), this::take, work, true);
    }

    /** Whether an index of these fields reads times. */
    public static boolean hasTimes(List<SortField> fields) {
        return fields.stream().anyMatch(each -> each.field().as() == Field.Conversion.TIME);
    }

    private void take(int field, byte[] value) {
        if (value.length > LENGTH_MAX) {
            odd = true;
            return;
        }
        byte[] directed = fields[field].directed(value);
        byte[] before = only[field];
        if (before == null) {
            only[field] = directed;
            return;
        }
        TreeSet<byte[]> all = several.computeIfAbsent(field, unused -> new TreeSet<>(Arrays::compareUnsigned));
        all.add(before);
        if (all.size() < COUNT_MAX) {
            all.add(directed);
        } else {
            odd = true;
        }
    }

    /** What the index has for an entry, without duplicates and in order. */
    public List<Pair> of(byte[] key, long sequence, byte[] json) {
        List<Pair> pairs = searched(key, sequence, json);
        List<byte[]> claimed = claims == null ? null : claims.of(json);
        if (claimed == null) {
            return pairs;
        }
        List<Pair> all = new ArrayList<>(pairs);
        claimed.forEach(claim -> all.add(new Pair(claim, NO_TAIL, key)));
        return all;
    }

    private List<Pair> searched(byte[] key, long sequence, byte[] json) {
        Arrays.fill(only, null);
        several.clear();
        odd = false;
        if (!reader.read(json) || (only[0] == null && !odd)) {
            return List.of();
        }
        if (several.isEmpty() && !odd) {
            Pair single = pair(key, false);
            if (!odd) {
                return List.of(single);
            }
        }
        long count = 1;
        for (TreeSet<byte[]> values : several.values()) {
            count *= values.size();
            odd |= count > COUNT_MAX;
        }
        List<Pair> pairs = new ArrayList<>();
        if (!odd) {
            combine(0, key, count > 1, pairs);
        }
        return odd ? List.of(new Pair(new ByteWriter(9).u8(ODD).i64(sequence).toBytes(), NO_TAIL, key)) : pairs;
    }

    /** Adds a pair for every combination of the values of this field and the later ones. */
    private void combine(int field, byte[] key, boolean oneOfSeveral, List<Pair> pairs) {
        TreeSet<byte[]> values = several.get(field);
        if (odd) {
            return;
        }
        if (field == only.length) {
            pairs.add(pair(key, oneOfSeveral));
        } else if (values == null) {
            combine(field + 1, key, oneOfSeveral, pairs);
        } else {
            for (byte[] value : values) {
                only[field] = value;
                combine(field + 1, key, oneOfSeveral, pairs);
            }
        }
    }

    /** The pair for the values in {@link #only}. */
    private Pair pair(byte[] key, boolean oneOfSeveral) {
        int marks = oneOfSeveral ? SEVERAL : 0;
        out.clear();
        out.u8(USUAL);
        for (int i = 0; i < only.length; i++) {
            byte[] value = only[i];
            marks |= value == null ? INCOMPLETE : 0;
            out.bytes(value == null ? fields[i].directed(ABSENT) : value);
        }
        int length = out.size();
        odd |= length > LENGTH_MAX || length + key.length > KEY_LENGTH_MAX;
        return new Pair(out.toBytes(), key, new byte[] {(byte) (length >> Byte.SIZE), (byte) length, (byte) marks});
    }

    /** Whether an entry of an index must be read by every search. */
    public static boolean isOdd(byte[] indexKey) {
        return indexKey[0] == ODD;
    }

    /** The first key behind those of {@link #isOdd}. */
    public static byte[] endOfOdd() {
        return new byte[] {USUAL};
    }

    /** Whether the entry has more keys in the index. */
    public static boolean isOneOfSeveral(byte[] indexKey, byte[] indexValue) {
        return !isOdd(indexKey) && (indexValue[2] & SEVERAL) != 0;
    }

    /** Whether the key has all fields of the entry, with their only values. */
    public static boolean isComplete(byte[] indexKey, byte[] indexValue) {
        return !isOdd(indexKey) && indexValue[2] == 0;
    }

    /** Whether an entry that was read from an index has the form that {@link #keyOf} and its neighbours rely on. */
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

    /** The key of the entry that an entry of an index stands for. */
    public static byte[] keyOf(byte[] indexKey, byte[] indexValue) {
        return isOdd(indexKey) ? indexValue : Arrays.copyOfRange(indexKey, keyOffset(indexValue), indexKey.length);
    }
}
