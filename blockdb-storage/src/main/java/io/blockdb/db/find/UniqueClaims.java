package io.blockdb.db.find;

import io.blockdb.proof.MerkleTree;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Set;
import java.util.TreeSet;
import org.jspecify.annotations.Nullable;

/**
 * Derives the <i>claims</i> of a value in a unique index: every combination of the values of the indexed fields. No two
 * records may have the same claim. The index stores each claim as a key, which sorts after the regular keys of
 * {@link IndexKeys}, with the record key as its value.
 *
 * <pre>
 *   02 ff | fields    each encoded by {@link OrderedEncoding}, or as 00 and the leaf hash of that encoding if it is
 *                     longer than 64 bytes
 * </pre>
 *
 * <p>This is version 1 of the format, as in BlockDB 0.1. Which values are equal is part of the ledger's validation
 * rules, and must never change. So although queries also accept dates and times without a zone, a field with
 * {@code :time} yields a claim only if it has a zone.
 *
 * <p>Threading: not thread-safe.
 */
public final class UniqueClaims {
    /** The maximum number of keys (claims) that one value may have in a unique index. */
    public static final int COUNT_MAX = 1000;

    /**
     * The maximum number of unique index keys (claims) in one batch, and in all batches that are validated together. It
     * bounds the memory for validation.
     */
    public static final int BATCH_MAX = 100_000;

    private static final byte[] PREFIX = {2, (byte) 0xff};
    private static final int PLAIN_LENGTH_MAX = 64;

    private final FieldReader reader;

    /** For each indexed field, the distinct encoded values in the current record. */
    private final List<Set<byte[]>> values = new ArrayList<>();

    public UniqueClaims(List<SortField> fields) {
        fields.forEach(field -> values.add(new TreeSet<>(Arrays::compareUnsigned)));
        this.reader = new FieldReader(fields.stream().map(SortField::field).toList(), this::take, done -> {}, false);
    }

    private void take(int field, byte[] value) {
        if (values.get(field).size() <= COUNT_MAX) {
            values.get(field).add(value.length <= PLAIN_LENGTH_MAX ? value : hashed(value));
        }
    }

    private static byte[] hashed(byte[] value) {
        return OrderedEncoding.joined(new byte[1], MerkleTree.leafHash(value).toBytes());
    }

    /**
     * Returns a value's keys (claims) in the unique index, or null if it has more than {@link #COUNT_MAX}. The list is
     * empty if a field is missing.
     */
    public @Nullable List<byte[]> of(byte[] json) {
        values.forEach(Set::clear);
        long count = reader.read(json) ? 1 : 0;
        for (Set<byte[]> ofField : values) {
            count = Math.min(count * ofField.size(), COUNT_MAX + 1L);
        }
        if (count == 0 || count > COUNT_MAX) {
            return count == 0 ? List.of() : null;
        }
        List<byte[]> claims = List.of(PREFIX);
        for (Set<byte[]> ofField : values) {
            List<byte[]> longer = new ArrayList<>(claims.size() * ofField.size());
            for (byte[] before : claims) {
                ofField.forEach(value -> longer.add(OrderedEncoding.joined(before, value)));
            }
            claims = longer;
        }
        return claims;
    }

    /** Returns the prefix of all claims, which is the index key at which they begin. */
    public static byte[] first() {
        return PREFIX.clone();
    }
}
