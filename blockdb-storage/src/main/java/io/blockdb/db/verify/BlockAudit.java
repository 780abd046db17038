package io.blockdb.db.verify;

import io.blockdb.base.CorruptionException;
import io.blockdb.base.TableName;
import io.blockdb.db.VerifyScope;
import io.blockdb.db.format.SystemTables;
import io.blockdb.ledger.LedgerBlock;
import io.blockdb.ledger.RawBlock;
import io.blockdb.ledger.StoredValue;
import io.blockdb.ledger.ValueLocation;
import io.blockdb.proof.EntryLeaf;
import java.io.IOException;
import java.util.Arrays;
import org.jspecify.annotations.Nullable;

/**
 * Checks a block independently of all others: its checksums, value digests, entry hashes and Merkle root, and the rules
 * of docs/internals/LEDGER.md that concern a single entry. It also sums the hashes of the index entries that the block
 * should produce.
 *
 * <p>Threading: not thread-safe. Each worker thread uses its own instance.
 */
final class BlockAudit {
    private final VerifyScope scope;
    private final EntrySums sums;
    private final EntryHash hash;

    /** A cache of the most recently parsed table names, newest first. Most blocks use only a few tables. */
    private final TableName[] recent = {TableName.DEFAULT, SystemTables.REQUESTS, SystemTables.TABLES};

    BlockAudit(VerifyScope scope, EntrySums sums, EntryHash hash) {
        this.scope = scope;
        this.sums = sums;
        this.hash = hash;
    }

    EntrySums sums() {
        return sums;
    }

    /**
     * Decodes and checks a block. Corruption is reported in the result, not thrown.
     *
     * @throws io.blockdb.base.UnsupportedFormatException if the block has a newer format
     */
    AuditedBlock check(RawBlock raw) throws IOException {
        LedgerBlock block;
        try {
            block = raw.decode();
        } catch (CorruptionException e) {
            return new AuditedBlock(raw, null, e);
        }
        block.hash();
        AuditedBlock audited = new AuditedBlock(raw, block, null);
        // Even a quick verification reads the entries of block 0, because the ledger's first key is needed to check the
        // signatures of checkpoints.
        if (!scope.quick() || block.header().height() == 0) {
            checkEntries(block, audited);
        }
        return audited;
    }

    private void checkEntries(LedgerBlock block, AuditedBlock audited) throws IOException {
        boolean any = false;
        boolean confirmed = scope.table() == null && block.valuesAreConfirmed();
        for (int i = 0; i < block.entryCount(); i++) {
            EntryLeaf leaf;
            try {
                leaf = block.leaf(i);
            } catch (CorruptionException e) {
                audited.problems.add(new AuditedBlock.Problem(e, sequence(block, i), null, null, false));
                any = true;
                continue;
            }
            TableName table = tableOf(leaf);
            if (table.isSystem()) {
                checkSystemEntry(block, audited, i, leaf, table);
            } else {
                recordUsage(audited, i, leaf, table);
            }
            if (scope.covers(table, block.array(), leaf.keyOffset(), leaf.keyLength())) {
                any = true;
                audited.covered++;
                checkEntry(block, audited, i, leaf, table, confirmed);
            }
        }
        if (any) {
            try {
                block.checkEntriesRoot();
            } catch (CorruptionException e) {
                audited.problems.add(new AuditedBlock.Problem(e, -1, null, null, false));
            }
        }
    }

    private static long sequence(LedgerBlock block, int number) {
        return block.header().firstSequence() + number;
    }

    private TableName tableOf(EntryLeaf leaf) {
        for (int i = 0; i < recent.length; i++) {
            if (leaf.isOf(recent[i])) {
                return recent[i];
            }
        }
        TableName table = leaf.table();
        System.arraycopy(recent, 0, recent, 1, recent.length - 1);
        recent[0] = table;
        return table;
    }

    /**
     * Checks an entry's value against its digest, and adds the expected index entry to the sums.
     *
     * @param confirmed whether the value is already known to match its digest
     */
    private void checkEntry(
            LedgerBlock block, AuditedBlock audited, int number, EntryLeaf leaf, TableName table, boolean confirmed)
            throws IOException {
        long sequence = sequence(block, number);
        byte @Nullable [] value = null;
        try {
            StoredValue stored = block.value(number);
            if (stored.isErased()) {
                audited.erased.add(sequence);
            } else {
                value = stored.value();
                if (!confirmed && !leaf.digestMatches(stored.salt(), value)) {
                    audited.problems.add(problem(
                            block.corrupt("entry " + number
                                    + ": the value does not match its entry: expected digest "
                                    + leaf.valueDigest() + ", found "
                                    + EntryLeaf.digest(stored.salt(), value)),
                            sequence,
                            leaf,
                            table));
                }
            }
        } catch (CorruptionException e) {
            audited.problems.add(problem(e, sequence, leaf, table));
        }
        if (sequence < sums.end()) {
            ValueLocation location = block.valuePlace(number);
            hash.ofLedger(table, leaf, block.array(), sequence, value, location);
            sums.add(sequence, hash);
        }
    }

    private static AuditedBlock.Problem problem(
            CorruptionException corruption, long sequence, EntryLeaf leaf, TableName table) {
        return new AuditedBlock.Problem(corruption, sequence, table, leaf.key(), leaf.saltLength() > 0);
    }

    private static void recordUsage(AuditedBlock audited, int number, EntryLeaf leaf, TableName table) {
        AuditedBlock.TableUsage usage = null;
        for (int i = 0; i < audited.uses.size() && usage == null; i++) {
            AuditedBlock.TableUsage known = audited.uses.get(i);
            usage = known.table.equals(table) ? known : null;
        }
        if (usage == null) {
            usage = new AuditedBlock.TableUsage(table);
            audited.uses.add(usage);
        }
        if (leaf.kind() == EntryLeaf.KIND_DELETE) {
            usage.delete = usage.delete < 0 ? number : usage.delete;
        } else if (leaf.saltLength() == 0) {
            usage.unsalted = usage.unsalted < 0 ? number : usage.unsalted;
        }
        if (leaf.expiresAt() != 0) {
            usage.expiry = usage.expiry < 0 ? number : usage.expiry;
        }
    }

    private static void checkSystemEntry(
            LedgerBlock block, AuditedBlock audited, int number, EntryLeaf leaf, TableName table)
            throws CorruptionException {
        String problem = null;
        if (table.equals(SystemTables.REQUESTS)) {
            problem = problemOfRequest(block, number, leaf);
        } else if (table.equals(SystemTables.CREDENTIALS)) {
            audited.changesRules = true;
            problem = leaf.kind() != EntryLeaf.KIND_PUT || leaf.saltLength() == 0 || leaf.expiresAt() != 0
                    ? "is not a put with a salt: it deletes, expires or has no salt"
                    : null;
        } else if (table.equals(SystemTables.PARTS)) {
            audited.changesRules = true;
            problem = leaf.kind() != EntryLeaf.KIND_PUT || leaf.expiresAt() != 0 ? "deletes or expires" : null;
        } else if (SystemTables.KNOWN.contains(table)) {
            audited.changesRules = true;
            problem = leaf.kind() != EntryLeaf.KIND_PUT || leaf.saltLength() != 0 || leaf.expiresAt() != 0
                    ? "is not a plain put: it deletes, expires or has a salt"
                    : null;
        }
        if (problem != null) {
            audited.problems.add(
                    problem(block.corrupt("entry " + number + " " + problem), sequence(block, number), leaf, table));
        }
    }

    /**
     * Returns what is wrong with an entry that records a request id, or null. The rest of its batch and its block
     * determine its content.
     */
    private static @Nullable String problemOfRequest(LedgerBlock block, int number, EntryLeaf leaf)
            throws CorruptionException {
        byte[] author = SystemTables.requestKey(leaf.author(), new byte[0]);
        byte[] key = leaf.key();
        long expires = block.header().timestamp() + SystemTables.REQUEST_LIFETIME_MICROS;
        if (leaf.kind() != EntryLeaf.KIND_PUT || leaf.saltLength() != 0 || leaf.valueLength() != 0) {
            return "of a request id is not a put of an empty value";
        }
        if (leaf.expiresAt() != expires) {
            return "of a request id: expected expires_at " + expires + ", found " + leaf.expiresAt();
        }
        if (leaf.joined() || number == 0 || !block.leaf(number - 1).joined()) {
            return "of a request id is not the last one of a batch with other entries";
        }
        return key.length <= author.length || !Arrays.equals(author, Arrays.copyOf(key, author.length))
                ? "of a request id: its key does not begin with its author"
                : null;
    }
}
