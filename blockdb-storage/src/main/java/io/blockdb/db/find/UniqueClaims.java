package io.blockdb.db.find;

import io.blockdb.proof.MerkleTree;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Set;
import java.util.TreeSet;
import org.jspecify.annotations.Nullable;

/**
 * What a value claims in a unique index: each combination of the values of all its fields. No other key may have one of
 * them. The index has each claim as a key, behind those of {@link IndexKeys}, with the key of the entry as its value.
 *
 * <pre>
 *   02 ff | fields, each as {@link OrderedEncoding} encodes it, or as 00 and the leaf hash of that if it is longer than 64 bytes
 * </pre>
 *
 * <p>History: version 1, BlockDB 0.1. Which values are equal is a rule of the ledger, and must never change. So a time
 * claims something only if it has a zone.
 *
 * <p>Threading: one thread at a time.
 */
public final class UniqueClaims {
    /** The most claims of one value. */
    public static final int COUNT_MAX = 1000;

    /** The most claims of a batch, and of the batches that are decided together. Bounds the memory of the decision. */
    public static final int BATCH_MAX = 100_000;

    private static final byte[] BEGINNING = {2, (byte) 0xff};
    private static final int PLAIN_LENGTH_MAX = 64;

    private final FieldReader reader;

    /** For each field, its different values. */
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

    /** The claims of a value, or null if it has more than {@link #COUNT_MAX}. It has none if a field is missing. */
    public @Nullable List<byte[]> of(byte[] json) {
        values.forEach(Set::clear);
        long count = reader.read(json) ? 1 : 0;
        for (Set<byte[]> ofField : values) {
            count = Math.min(count * ofField.size(), COUNT_MAX + 1L);
        }
        if (count == 0 || count > COUNT_MAX) {
            return count == 0 ? List.of() : null;
        }
        List<byte[]> claims = List.of(BEGINNING);
        for (Set<byte[]> ofField : values) {
            List<byte[]> longer = new ArrayList<>(claims.size() * ofField.size());
            for (byte[] before : claims) {
                ofField.forEach(value -> longer.add(OrderedEncoding.joined(before, value)));
            }
            claims = longer;
        }
        return claims;
    }

    /** The key of an index at which its claims begin. */
    public static byte[] first() {
        return BEGINNING.clone();
    }
}
