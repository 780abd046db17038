package io.blockdb.client.rows;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.blockdb.proof.Sha256;
import java.util.HexFormat;
import java.util.List;
import java.util.Optional;
import java.util.StringJoiner;
import java.util.stream.Stream;

/**
 * Converts between the values of an SQL row's key columns, as strings, and the key of its BlockDB record. Different
 * rows get different keys.
 */
public final class RowKeys {
    private static final int BYTES_MAX = 8_000;

    private RowKeys() {}

    /**
     * Returns the record key for the values of a row's key columns: the escaped values, joined with slashes. A key of
     * more than {@link #BYTES_MAX} bytes is replaced by its SHA-256.
     */
    public static String join(List<String> columns) {
        StringJoiner parts = new StringJoiner("/");
        for (String column : columns) {
            String part = column.replace("%", "%25");
            parts.add(columns.size() > 1 ? part.replace("/", "%2F") : part);
        }
        String text = parts.toString();
        byte[] utf8 = text.getBytes(UTF_8);
        if (utf8.length > BYTES_MAX) {
            return "%%" + HexFormat.of().formatHex(Sha256.create().digest(utf8));
        }
        return text.isEmpty() ? "%" : text;
    }

    /**
     * Splits a record key into the values of {@code count} key columns, reversing {@link #join}. Returns empty if the
     * key is hashed, or if no row with that many key columns can have it.
     */
    public static Optional<List<String>> split(String key, int count) {
        String text = key.equals("%") ? "" : key;
        List<String> columns = Stream.of(count > 1 ? text.split("/", -1) : new String[] {text})
                .map(part -> part.replace("%2F", "/").replace("%25", "%"))
                .toList();
        return columns.size() == count && join(columns).equals(key) ? Optional.of(columns) : Optional.empty();
    }

    /** Returns whether a record key is the hash that {@link #join} substitutes for a very long key. */
    public static boolean isHashed(String key) {
        return key.matches("%%[0-9a-f]{64}");
    }
}
