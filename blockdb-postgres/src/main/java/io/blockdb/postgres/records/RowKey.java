package io.blockdb.postgres.records;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.blockdb.base.KeyText;
import io.blockdb.base.TableName;
import java.util.Arrays;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/** The table and the key of a record. The key is bytes, because somebody else may have written one that is no text. */
public record RowKey(TableName table, byte[] bytes) {

    /** No row has such a key, because each {@code %} in its columns is escaped. */
    private static final Pattern LATER_USE = Pattern.compile("(.+)%%[0-9]+", Pattern.DOTALL);

    public RowKey(TableName table, String text) {
        this(table, text.getBytes(UTF_8));
    }

    public String text() {
        return new String(bytes, UTF_8);
    }

    /**
     * The record's key for the n-th event that an outbox has had under this key: {@code 17}, {@code 17%%2}, and so on.
     */
    public RowKey forUse(long use) {
        return use == 1 ? this : new RowKey(table, text() + "%%" + use);
    }

    /** Undoes {@link #forUse}. */
    public RowKey inSource() {
        Matcher derived = LATER_USE.matcher(text());
        return derived.matches() ? new RowKey(table, derived.group(1)) : this;
    }

    /**
     * At least what the key takes in a batch: in its write, its condition, and the lists of the transaction's record.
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
