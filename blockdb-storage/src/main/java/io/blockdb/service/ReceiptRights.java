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
 * A caller's permissions for receipts: the entries whose inclusion proofs the caller may obtain. Cluster members send
 * this record to each other.
 *
 * @param author the caller's principal id; empty if there is none
 * @param audits whether the caller may obtain every receipt
 * @param readsAll whether the caller may read all user tables
 * @param reads the tables that the caller may read if {@code readsAll} is false
 */
public record ReceiptRights(String author, boolean audits, boolean readsAll, List<TableName> reads) {
    /** Unrestricted permissions, for a caller with direct access to the data directory. */
    public static final ReceiptRights ALL = new ReceiptRights("", true, true, List.of());

    /** The system table that records erasures. Its values contain the reasons for them. */
    public static final TableName ERASURES = SystemTables.ERASURES;

    /** The system tables whose keys are the names of the tables that they describe. */
    private static final List<TableName> ABOUT_TABLES = List.of(SystemTables.TABLES, SystemTables.STATE);

    /**
     * Returns whether the caller may obtain the receipt of an entry. Permission to read a table also covers the system
     * entries about that table: its policy, state roots, entry counts ({@code _totals}) and erasures. The shard layout
     * is visible to everyone, because every verifier needs it.
     *
     * @param erasure the entry's value if the entry is in {@code _erasures}; otherwise null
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
