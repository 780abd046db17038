package io.blockdb.client.rows;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.blockdb.proof.Sha256;
import java.math.BigDecimal;
import java.security.MessageDigest;
import java.util.Arrays;
import java.util.Base64;
import java.util.HashMap;
import java.util.Map;

/**
 * A hash of each column of a row, with which a relay finds out whether the ledger has that row. Sending the values
 * would bring erased ones back. A short value can be guessed from its hash, so the ledger never gets one.
 *
 * @param byColumn as docs/internals/formats.md defines them
 */
public record ColumnHashes(Map<String, String> byColumn) {
    private static final int HASH_BYTES = 16;
    private static final int NUMBER_LENGTH_MAX = 1000;
    private static final String OF_NULL = hash(Sha256.create(), "null");

    /** @param fields the JSON of each column, as {@link JsonText} writes it */
    public static ColumnHashes of(Map<String, String> fields) {
        MessageDigest sha256 = Sha256.create();
        Map<String, String> hashes = new HashMap<>();
        fields.forEach((column, json) -> hashes.put(column, hash(sha256, canonical(json))));
        return new ColumnHashes(hashes);
    }

    /** The hashes of a record. A value that is no JSON object has none. */
    public static ColumnHashes of(byte[] value) {
        return of(JsonText.fields(value));
    }

    /**
     * Whether a column has the same hash in two records, but another text. A comparison of the records shows that as a
     * change.
     */
    public static boolean differInFormat(byte[] first, byte[] second) {
        Map<String, String> others = JsonText.fields(second);
        return JsonText.fields(first).entrySet().stream().anyMatch(field -> {
            String other = others.get(field.getKey());
            return other != null
                    && !other.equals(field.getValue())
                    && canonical(other).equals(canonical(field.getValue()));
        });
    }

    /** A column keeps its hash if its scale changes, or if another driver takes a {@code TINYINT(1)} for a number. */
    private static String canonical(String json) {
        char first = json.charAt(0);
        if (first == 't' || first == 'f') {
            return first == 't' ? "1" : "0";
        }
        if ((first != '-' && !Character.isDigit(first)) || json.length() > NUMBER_LENGTH_MAX) {
            return json;
        }
        try {
            return new BigDecimal(json).stripTrailingZeros().toString();
        } catch (NumberFormatException | ArithmeticException hugeExponent) {
            return json;
        }
    }

    private static String hash(MessageDigest sha256, String json) {
        return Base64.getEncoder()
                .withoutPadding()
                .encodeToString(Arrays.copyOf(sha256.digest(json.getBytes(UTF_8)), HASH_BYTES));
    }

    /** Whether both have columns, and agree in those that they share. */
    public boolean agreesWith(ColumnHashes other) {
        return !byColumn.isEmpty()
                && !other.byColumn.isEmpty()
                && byColumn.entrySet().stream()
                        .allMatch(column -> column.getValue()
                                .equals(other.byColumn.getOrDefault(column.getKey(), column.getValue())));
    }

    /** Whether this has a column that the other lacks, and that is not null. */
    public boolean hasValueBeyond(ColumnHashes other) {
        return byColumn.entrySet().stream()
                .anyMatch(column -> !other.byColumn.containsKey(column.getKey())
                        && !column.getValue().equals(OF_NULL));
    }
}
