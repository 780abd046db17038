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
 * Checks that each entry of the ledger obeys the validation rules that system tables defined at that point: the feature
 * version, signing keys, tables and their policies, principals and credentials, retention rules and legal holds. Blocks
 * must be added in order. Erasures are passed on to {@link ErasureCheck}.
 *
 * <p>It does not check that a write-once key has only one entry ({@link UniqueKeyAudit} does), nor rules that depend on
 * the newest revision of a versioned key.
 *
 * <p>Threading: not thread-safe. Memory grows with the number of tables and signing keys.
 */
final class RulesAudit {
    /**
     * The system tables whose entries are left out of {@link AuditState#ruleEntries}, because they grow with the
     * writes. No rule depends on them, except on the entries of unresolved prepared transactions, which are saved
     * separately.
     */
    private static final Set<TableName> NOT_REMEMBERED = Set.of(
            SystemTables.ERASURES,
            SystemTables.SWEEPS,
            SystemTables.STATE,
            SystemTables.TOTALS,
            SystemTables.TRANSACTIONS,
            SystemTables.PARTS);

    private final CorruptionCollector findings;
    private final AuditState state;
    private final SystemTableHistory history;

    /**
     * Creates the audit, with no rules loaded yet.
     *
     * @param fromGenesis whether the verification checks every entry from block 0 on, so that all rules are known
     */
    RulesAudit(CorruptionCollector findings, boolean fromGenesis, ErasureCheck erasures, AuditState state) {
        this.state = state;
        this.findings = findings;
        this.history = new SystemTableHistory(fromGenesis, erasures, erasures.retention);
    }

    /** Reloads the rules for a resumed verification, by rereading the few entries that the {@link AuditState} lists. */
    void restore(Ledger ledger) throws IOException {
        LastBlockCache blocks = new LastBlockCache(ledger);
        for (SequenceSet entries : List.of(state.ruleEntries, state.openParts)) {
            for (long sequence = entries.next(0); sequence != SequenceSet.NONE; sequence = entries.next(sequence + 1)) {
                LedgerBlock block = blocks.of(sequence);
                int number = (int) (sequence - block.header().firstSequence());
                EntryLeaf leaf = block.leaf(number);
                // Skip erasable values: a credential may be half overwritten, and its rules do not need the value.
                byte[] value = leaf.saltLength() > 0
                        ? null
                        : blocks.value(block, number).value();
                history.ledgerId = block.header().ledgerId();
                // Replay the entry for its effect on the history, and ignore the result. It has passed before, but may
                // seem invalid without the rest of its batch.
                Objects.requireNonNull(AllSystemTables.named(leaf.table())).check(leaf, value, sequence, history);
            }
        }
        history.used.addAll(state.usedTables);
    }

    /**
     * Stores the used tables and the unresolved prepared transactions in the {@link AuditState}, for a later
     * {@link #restore}.
     */
    void record() {
        state.usedTables = history.used;
        state.openParts = new SequenceSet();
        history.openParts().forEach(state.openParts::add);
    }

    /** Returns the table definitions as of the last block added. */
    TableCatalog catalog() {
        return history.catalog;
    }

    /** Returns the tables that have entries, excluding system tables. */
    Set<TableName> used() {
        return history.used;
    }

    /** Returns the ledger's signing keys as of the last block added, by key id. */
    Map<String, SystemTableHistory.Key> keys() {
        return history.keys;
    }

    /** Checks the next readable block. */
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
        boolean startsLedger = block.entryCount() >= 2
                && block.leaf(0).isOf(SystemTables.FORMAT)
                && block.leaf(1).isOf(SystemTables.KEYS);
        if (!startsLedger) {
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

    /** Checks a block entry by entry, because its system table entries may change the rules within it. */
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
                continue; // BlockAudit has already reported this corruption.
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
        findings.add(new Failure(block.corrupt(what), block.header().height(), sequence, null, null));
    }
}
