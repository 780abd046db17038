package io.blockdb.service;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.blockdb.base.TableName;
import io.blockdb.db.format.SystemTables;
import io.blockdb.proof.JsonReader;
import io.blockdb.proof.MalformedException;
import io.blockdb.proof.ShardLayout;
import io.blockdb.proof.evidence.Totals;
import java.io.IOException;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * The entries whose receipts a caller may get. Members send this record to each other.
 *
 * @param author the id of the caller; empty if it has none
 * @param audits whether it may get every receipt
 * @param readsAll whether it may read all tables of clients
 * @param reads the tables that it may read otherwise
 */
public record ReceiptRights(String author, boolean audits, boolean readsAll, List<TableName> reads) {
    /** The rights of somebody who has the directory. */
    public static final ReceiptRights ALL = new ReceiptRights("", true, true, List.of());

    /** The table of erasures, whose values have their reasons. */
    public static final TableName ERASURES = SystemTables.ERASURES;

    /** These have the name of a table as their key. */
    private static final List<TableName> ABOUT_TABLES = List.of(SystemTables.TABLES, SystemTables.STATE);

    /**
     * Whether the caller may get the receipt of an entry. A reader of a table also gets those of the system entries
     * that say something about that table: its policy, its roots, its totals, and its erasures. Every verifier needs
     * the layout.
     *
     * @param erasure the value of the entry, if it is an erasure
     */
    public boolean sees(TableName table, byte[] key, byte @Nullable [] erasure) throws IOException {
        if (audits || table.equals(ShardLayout.TABLE)) {
            return true;
        }
        if (ABOUT_TABLES.contains(table)) {
            return isRead(new String(key, UTF_8));
        }
        if (table.equals(Totals.TABLE)) {
            return isRead(Totals.tableIn(key));
        }
        if (table.equals(ERASURES)) {
            return erasure != null && isRead(erasedTable(erasure));
        }
        return isRead(table.toString());
    }

    private boolean isRead(String table) {
        return readsAll
                ? !table.startsWith("_")
                : reads.stream().anyMatch(read -> read.toString().equals(table));
    }

    private static String erasedTable(byte[] erasure) throws IOException {
        try {
            return JsonReader.of(erasure).field('{', "table").string();
        } catch (MalformedException e) {
            throw new IOException("an entry of " + ERASURES + " does not name its table: " + e.getMessage(), e);
        }
    }
}
