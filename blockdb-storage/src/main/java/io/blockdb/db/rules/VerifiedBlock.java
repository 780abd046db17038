package io.blockdb.db.rules;

import io.blockdb.base.CorruptionException;
import io.blockdb.base.LedgerId;
import io.blockdb.base.LedgerPoint;
import io.blockdb.base.Position;
import io.blockdb.base.TableName;
import io.blockdb.db.TableInfo;
import io.blockdb.db.TablePolicy;
import io.blockdb.db.format.SystemTables;
import io.blockdb.ledger.BlockEntry;
import io.blockdb.ledger.LedgerBlock;
import io.blockdb.ledger.StoredValue;
import io.blockdb.proof.BlockHeader;
import io.blockdb.proof.EntryLeaf;
import java.io.IOException;
import java.util.ArrayList;
import java.util.Collection;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/**
 * A block from another database or replica that has passed all checks for being appended. It extends the ledger's head,
 * its Merkle root matches its entries, each entry obeys the rules of LEDGER.md for entries and tables, and each value
 * that is present matches its entry. Its entries in {@code _tables}, {@code _principals} and {@code _format} were
 * parsed, so they cannot turn out to be unreadable after the append.
 *
 * <p>It is not checked that batch validation would have accepted the entries. That needs all earlier blocks, and is
 * left to {@code verify}.
 *
 * <p>Threading: not thread-safe.
 */
public final class VerifiedBlock {
    private final LedgerBlock block;
    private final TableCatalog catalog;
    private final List<BlockEntry> entries;
    private final List<EntryLeaf> leaves;
    private final Map<TableName, TableInfo> tablesChanged = new HashMap<>();
    private int level;

    private VerifiedBlock(LedgerBlock block, TableCatalog catalog, int level) throws CorruptionException {
        this.block = block;
        this.catalog = catalog;
        this.level = level;
        this.entries = block.entries();
        this.leaves = new ArrayList<>(entries.size());
        for (int i = 0; i < entries.size(); i++) {
            leaves.add(block.leaf(i));
        }
    }

    /**
     * Checks that a block can be appended to a ledger, and returns it as verified.
     *
     * @param before the end of the ledger's last block
     * @param ledgerId the id of the ledger, or null if it has no block
     * @param catalog the table definitions before the block
     * @param level the feature version before the block
     * @throws CorruptionException if a check fails
     */
    public static VerifiedBlock of(
            LedgerBlock block, LedgerPoint before, @Nullable LedgerId ledgerId, TableCatalog catalog, int level)
            throws IOException {
        block.checkFollows(before);
        if (ledgerId != null && !ledgerId.equals(block.header().ledgerId())) {
            throw block.corrupt("block of another ledger: expected " + ledgerId + ", found "
                    + block.header().ledgerId());
        }
        block.checkEntriesRoot();
        block.checkValues();
        VerifiedBlock verified = new VerifiedBlock(block, catalog, level);
        verified.checkEntries(before.isGenesis());
        return verified;
    }

    private void checkEntries(boolean genesis) throws IOException {
        for (int i = 0; i < leaves.size(); i++) {
            EntryLeaf leaf = leaves.get(i);
            TableName table = leaf.table();
            if (table.isSystem()) {
                readSystemEntry(i, leaf);
            } else if (genesis) {
                throw corrupt(i, "block 0 contains an entry of table '" + table + "'; only system tables are allowed");
            }
            checkTable(i, leaf, table);
        }
        if (leaves.get(leaves.size() - 1).joined()) {
            throw corrupt(leaves.size() - 1, "the last entry of the block claims that its batch continues");
        }
    }

    private void checkTable(int number, EntryLeaf leaf, TableName table) throws CorruptionException {
        TableInfo changed = tablesChanged.get(table);
        TablePolicy policy = (changed != null ? changed : catalog.of(table)).policy();
        if (leaf.kind() == EntryLeaf.KIND_DELETE && policy != TablePolicy.VERSIONED) {
            throw corrupt(number, "a delete in table '" + table + "', which is " + policy);
        }
        boolean mayExpire = table.isSystem() ? table.equals(SystemTables.REQUESTS) : policy == TablePolicy.VERSIONED;
        if (leaf.expiresAt() != 0 && !mayExpire) {
            throw corrupt(number, "an expiry in table '" + table + "', whose entries never expire");
        }
    }

    private void readSystemEntry(int number, EntryLeaf leaf) throws IOException {
        boolean tables = leaf.table().equals(SystemTables.TABLES);
        boolean principals = leaf.table().equals(SystemTables.PRINCIPALS);
        if (!tables && !principals && !leaf.table().equals(SystemTables.FORMAT)) {
            return;
        }
        StoredValue value = entries.get(number).value();
        if (leaf.kind() != EntryLeaf.KIND_PUT || leaf.saltLength() > 0 || value.isErased()) {
            throw corrupt(number, "an entry of table '" + leaf.table() + "' is salted or has no value");
        }
        try {
            if (tables) {
                TableInfo info = TablesTable.parse(leaf.key(), value.value());
                tablesChanged.put(info.name(), info);
            } else if (principals) {
                PrincipalsTable.requireParsable(leaf.key(), value.value());
            } else {
                level = FeatureVersionTable.parse(value.value());
            }
        } catch (CorruptionException e) {
            throw corrupt(number, e.getMessage());
        }
        FeatureVersionTable.requireKnown(level);
    }

    private CorruptionException corrupt(int number, @Nullable String reason) {
        return block.corrupt("entry " + number + " (sequence " + (header().firstSequence() + number) + "): " + reason);
    }

    public BlockHeader header() {
        return block.header();
    }

    public Position position() {
        return block.position();
    }

    /** Returns the block's entries, ready to be appended. */
    public List<BlockEntry> entries() {
        return entries;
    }

    /** Returns the parsed leaf data of the entry with the given index in the block. */
    public EntryLeaf leaf(int number) {
        return leaves.get(number);
    }

    /** Returns the new definitions of the tables that the block creates or alters. */
    public Collection<TableInfo> tablesChanged() {
        return tablesChanged.values();
    }

    /** Returns the ledger's feature version after the block. */
    public int level() {
        return level;
    }
}
