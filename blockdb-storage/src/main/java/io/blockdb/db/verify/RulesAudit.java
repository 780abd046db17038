package io.blockdb.db.verify;

import io.blockdb.base.CorruptionException;
import io.blockdb.base.TableName;
import io.blockdb.base.UnsupportedFormatException;
import io.blockdb.db.TableInfo;
import io.blockdb.db.TablePolicy;
import io.blockdb.db.VerifyReport.Failure;
import io.blockdb.db.format.SystemTables;
import io.blockdb.db.index.LastBlockCache;
import io.blockdb.db.rules.AllSystemTables;
import io.blockdb.db.rules.SystemTable;
import io.blockdb.db.rules.SystemTableHistory;
import io.blockdb.db.rules.TableCatalog;
import io.blockdb.io.SequenceSet;
import io.blockdb.ledger.Ledger;
import io.blockdb.ledger.LedgerBlock;
import io.blockdb.ledger.StoredValue;
import io.blockdb.proof.EntryLeaf;
import java.io.IOException;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/**
 * Checks the blocks of a ledger, in order, against the rules of {@code apply} that depend on system tables: level,
 * keys, tables and their policies, principals and credentials, retention rules and holds. Each entry is checked against
 * the state before it. Erasures are collected for {@link ErasureCheck}.
 *
 * <p>Not checked here: whether a write-once key has only one entry ({@link UniqueKeyAudit}), and rules that depend on
 * the newest revision of a versioned key.
 *
 * <p>Threading: one thread at a time. Memory grows with the number of tables and keys.
 */
final class RulesAudit {
    /** These tables grow with the writes. No rule depends on their entries, except on those of open parts. */
    private static final Set<TableName> NOT_REMEMBERED = Set.of(
            SystemTables.ERASURES,
            SystemTables.SWEEPS,
            SystemTables.STATE,
            SystemTables.TOTALS,
            SystemTables.TRANSACTIONS,
            SystemTables.PARTS);

    private final CorruptionCollector damages;
    private final AuditState state;
    private final SystemTableHistory history;

    /** @param fromGenesis whether the verification has begun with block 0 */
    RulesAudit(CorruptionCollector damages, boolean fromGenesis, ErasureCheck erasures, AuditState state) {
        this.state = state;
        this.damages = damages;
        this.history = new SystemTableHistory(fromGenesis, erasures, erasures.retention);
    }

    /** Learns the rules at the point of the state, by reading the few entries that have made them. */
    void restore(Ledger ledger) throws IOException {
        LastBlockCache blocks = new LastBlockCache(ledger);
        for (SequenceSet entries : List.of(state.ruleEntries, state.openParts)) {
            for (long sequence = entries.next(0); sequence != SequenceSet.NONE; sequence = entries.next(sequence + 1)) {
                LedgerBlock block = blocks.of(sequence);
                int number = (int) (sequence - block.header().firstSequence());
                EntryLeaf leaf = block.leaf(number);
                // A credential may be half overwritten. Its rules need no value, because it can be erased.
                byte[] value = leaf.saltLength() > 0
                        ? null
                        : blocks.value(block, number).value();
                history.ledgerId = block.header().ledgerId();
                // The entry was found to be right before. Without its neighbours it may not seem so.
                Objects.requireNonNull(AllSystemTables.named(leaf.table())).check(leaf, value, sequence, history);
            }
        }
        history.used.addAll(state.usedTables);
    }

    /** Puts the rest of what {@link #restore} needs into the state. */
    void record() {
        state.usedTables = history.used;
        state.openParts = new SequenceSet();
        history.openParts().forEach(state.openParts::add);
    }

    /** The tables after the last block. */
    TableCatalog catalog() {
        return history.catalog;
    }

    /** The tables that have entries, without system tables. */
    Set<TableName> used() {
        return history.used;
    }

    /** The keys of the ledger after the last block, by their ids. */
    Map<String, SystemTableHistory.Key> keys() {
        return history.keys;
    }

    /** Adds the next readable block. */
    void add(AuditedBlock audited, LedgerBlock block) throws IOException {
        if (block.header().height() == 0) {
            checkGenesis(block, audited);
        }
        if (audited.changesRules) {
            addInOrder(block);
        } else if (history.isWhole) {
            for (AuditedBlock.TableUsage usage : audited.uses) {
                check(block, usage);
            }
        }
    }

    private void checkGenesis(LedgerBlock block, AuditedBlock audited) throws CorruptionException {
        for (AuditedBlock.TableUsage usage : audited.uses) {
            report(
                    block,
                    -1,
                    "block 0 contains an entry of table '" + usage.table + "'; only system tables are allowed");
        }
        boolean founds = block.entryCount() >= 2
                && block.leaf(0).isOf(SystemTables.FORMAT)
                && block.leaf(1).isOf(SystemTables.KEYS);
        if (!founds) {
            report(block, -1, "block 0 does not begin with the level of the rules and the ledger's first key");
        }
    }

    private void check(LedgerBlock block, AuditedBlock.TableUsage usage) {
        history.used.add(usage.table);
        TableInfo info = history.catalog.of(usage.table);
        if (usage.delete >= 0 && info.policy() != TablePolicy.VERSIONED) {
            report(block, usage.delete, "a delete in table '" + usage.table + "', which is " + info.policy());
        }
        if (usage.expiry >= 0 && info.policy() != TablePolicy.VERSIONED) {
            report(block, usage.expiry, "an expiry in table '" + usage.table + "', whose entries never expire");
        }
        if (usage.unsalted >= 0 && info.erasable()) {
            report(block, usage.unsalted, "a put without a salt in table '" + usage.table + "', which is erasable");
        }
    }

    /** Checks entry by entry, because the rules change within the block. */
    private void addInOrder(LedgerBlock block) throws IOException {
        history.ledgerId = block.header().ledgerId();
        history.batch.clear();
        for (int i = 0; i < block.entryCount(); i++) {
            EntryLeaf leaf;
            StoredValue value;
            try {
                leaf = block.leaf(i);
                value = leaf.table().isSystem() ? block.value(i) : StoredValue.ERASED;
            } catch (CorruptionException e) {
                continue; // BlockAudit reported it.
            }
            TableName table = leaf.table();
            if (!table.isSystem()) {
                AuditedBlock.TableUsage usage = new AuditedBlock.TableUsage(table);
                boolean delete = leaf.kind() == EntryLeaf.KIND_DELETE;
                usage.delete = delete ? i : -1;
                usage.unsalted = !delete && leaf.saltLength() == 0 ? i : -1;
                usage.expiry = leaf.expiresAt() != 0 ? i : -1;
                if (history.isWhole) {
                    check(block, usage);
                }
            } else {
                addSystemEntry(block, i, leaf, value.isErased() ? null : value.value());
            }
            if (leaf.joined()) {
                history.batch.add(leaf);
            } else {
                history.batch.clear();
            }
        }
    }

    private void addSystemEntry(LedgerBlock block, int number, EntryLeaf leaf, byte @Nullable [] value)
            throws IOException {
        SystemTable table = AllSystemTables.named(leaf.table());
        if (table == null) {
            return;
        }
        if (!NOT_REMEMBERED.contains(leaf.table())) {
            state.ruleEntries.add(sequence(block, number));
        }
        String problem;
        try {
            problem = table.check(leaf, value, sequence(block, number), history);
        } catch (UnsupportedFormatException e) {
            throw e;
        } catch (IOException e) {
            problem = "an entry of " + leaf.table() + " does not parse: " + e.getMessage();
        }
        if (problem != null) {
            report(block, number, problem);
        }
    }

    private static long sequence(LedgerBlock block, int number) {
        return block.header().firstSequence() + number;
    }

    private void report(LedgerBlock block, int number, String problem) {
        long sequence = number < 0 ? -1 : sequence(block, number);
        String what = number < 0 ? problem : "entry " + number + ": " + problem;
        damages.add(new Failure(block.corrupt(what), block.header().height(), sequence, null, null));
    }
}
