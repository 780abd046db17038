package io.blockdb.client.rows;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.blockdb.proof.Sha256;
import java.math.BigDecimal;
import java.security.MessageDigest;
import java.util.Arrays;
import java.util.Base64;
import java.util.HashMap;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/**
 * A hash of each column of an SQL row, with which the outbox relay checks whether the ledger's record equals that row.
 * Sending the old values instead could restore erased data. A short value can be guessed from its hash, so the hashes
 * are never written to the ledger.
 *
 * @param byColumn the hashes by column name, as defined in docs/internals/formats.md
 * @param former the hashes of the same row in an earlier representation, which the ledger's record may still have;
 *     null if the two representations agree
 */
public record ColumnHashes(
        Map<String, String> byColumn, @Nullable ColumnHashes former) {
    private static final int HASH_BYTES = 16;
    private static final int NUMBER_LENGTH_MAX = 1000;
    private static final String OF_NULL = hash(Sha256.create(), "null");

    /**
     * Hashes the columns of a row.
     *
     * @param fields the JSON of each column by name, as {@link JsonText} writes it
     */
    public static ColumnHashes of(Map<String, String> fields) {
        MessageDigest sha256 = Sha256.create();
        Map<String, String> hashes = new HashMap<>();
        fields.forEach((column, json) -> hashes.put(column, hash(sha256, canonical(json))));
        return new ColumnHashes(hashes, null);
    }

    /** Hashes the fields of a stored record. The result is empty if the value is not a JSON object. */
    public static ColumnHashes of(byte[] value) {
        return of(JsonText.fields(value));
    }

    /**
     * Returns whether any column has the same hash in two records but a different representation, such as 1.5 and 1.50.
     * A diff of the records shows that as a change.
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

    /**
     * Normalises a column's JSON before hashing: strips trailing zeros, and maps booleans to 1 and 0. The hash then
     * survives a change of scale, or a driver that reads {@code TINYINT(1)} as a number.
     */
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

    /** Returns whether both rows have columns, and all the columns that they share have equal hashes. */
    public boolean agreesWith(ColumnHashes other) {
        return !byColumn.isEmpty()
                && !other.byColumn.isEmpty()
                && byColumn.entrySet().stream()
                        .allMatch(column -> column.getValue()
                                .equals(other.byColumn.getOrDefault(column.getKey(), column.getValue())));
    }

    /**
     * Returns whether a record holds this row in its {@link #former} representation. A record with a column that only
     * the present representation has does not, because the former hashes cannot vouch for that column.
     */
    public boolean formerlyAgreesWith(ColumnHashes record) {
        return former != null
                && former.agreesWith(record)
                && record.byColumn.keySet().stream()
                        .allMatch(column -> former.byColumn.containsKey(column) || !byColumn.containsKey(column));
    }

    /** Returns whether this row has a non-null column that the other row lacks. */
    public boolean hasValueBeyond(ColumnHashes other) {
        return byColumn.entrySet().stream()
                .anyMatch(column -> !other.byColumn.containsKey(column.getKey())
                        && !column.getValue().equals(OF_NULL));
    }
}
