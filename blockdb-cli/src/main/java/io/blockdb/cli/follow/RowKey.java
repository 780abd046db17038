package io.blockdb.cli.follow;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.blockdb.base.KeyText;
import io.blockdb.base.TableName;
import java.util.Arrays;

/** The table and the key of a record. The key is bytes, because somebody else may have written one that is no text. */
record RowKey(TableName table, byte[] bytes) {

    RowKey(TableName table, String text) {
        this(table, text.getBytes(UTF_8));
    }

    String text() {
        return new String(bytes, UTF_8);
    }

    /** At least what the key takes in a batch: in its write, its condition, and the lists of the transaction's record. */
    int weight() {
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
