package io.blockdb.postgres.records;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.blockdb.base.KeyText;
import io.blockdb.base.TableName;
import java.util.Arrays;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/**
 * The table and key of a ledger record. The key is kept as bytes, because another client may have written one that is
 * not valid UTF-8.
 */
public record RowKey(TableName table, byte[] bytes) {

    /**
     * Matches the derived key of a later event under a reused outbox key, such as {@code 17%%2}. No row's own key
     * matches, because each {@code %} in a key column is escaped.
     */
    private static final Pattern LATER_USE = Pattern.compile("(.+)%%[0-9]+", Pattern.DOTALL);

    public RowKey(TableName table, String text) {
        this(table, text.getBytes(UTF_8));
    }

    public String text() {
        return new String(bytes, UTF_8);
    }

    /**
     * Returns the record key of the n-th event that an outbox has had under this key, counted from 1: {@code 17},
     * {@code 17%%2}, and so on.
     */
    public RowKey forUse(long use) {
        return use == 1 ? this : new RowKey(table, text() + "%%" + use);
    }

    /** Returns the key that an event has in the PostgreSQL outbox, by removing the suffix that {@link #forUse} adds. */
    public RowKey inSource() {
        Matcher derived = LATER_USE.matcher(text());
        return derived.matches() ? new RowKey(table, derived.group(1)) : this;
    }

    /**
     * Returns an upper bound on the bytes that the key takes in a batch: in its write, its condition, and the key lists
     * of the transaction record.
     */
    public int weight() {
        int escaped = 0;
        for (byte next : bytes) {
            escaped += next < 0 || next == '"' || next == '\\' ? 3 : next < ' ' ? 6 : 1;
        }
        return 64 + 6 * escaped;
    }

    @Override
    public boolean equals(Object other) {
        return other instanceof RowKey key && table.equals(key.table) && Arrays.equals(bytes, key.bytes);
    }

    @Override
    public int hashCode() {
        return 31 * table.hashCode() + Arrays.hashCode(bytes);
    }

    @Override
    public String toString() {
        return "table '" + table + "', key " + KeyText.of(bytes);
    }
}
