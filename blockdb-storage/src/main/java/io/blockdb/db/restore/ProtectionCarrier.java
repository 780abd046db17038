package io.blockdb.db.restore;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.blockdb.access.Account;
import io.blockdb.access.ApiToken;
import io.blockdb.base.CorruptionException;
import io.blockdb.base.LedgerId;
import io.blockdb.base.TableName;
import io.blockdb.db.LockedException;
import io.blockdb.db.OpenPart;
import io.blockdb.db.Operation;
import io.blockdb.db.RefusedException;
import io.blockdb.db.format.Break;
import io.blockdb.db.format.SystemTables;
import io.blockdb.db.results.ProtectionReport;
import io.blockdb.db.rules.CredentialsTable;
import io.blockdb.db.rules.HoldsTable;
import io.blockdb.db.rules.PrincipalsTable;
import io.blockdb.ledger.LedgerBlock;
import io.blockdb.proof.EntryLeaf;
import java.io.IOException;
import java.util.HashMap;
import java.util.HashSet;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.function.Consumer;
import java.util.stream.Stream;

/**
 * Applies protections, such as legal holds and revocations, from the blocks that a restore omits to the restored
 * ledgers. Protections that must not be applied are reported instead. The carrier first receives all blocks, then
 * {@linkplain #survey surveys} each ledger, and then {@linkplain #carryInto writes} to each. It commits ordinary
 * batches, so the ledger validates them.
 *
 * <p>Not thread-safe.
 */
final class ProtectionCarrier {
    private final boolean carriesProved;
    private final boolean carriesUnproved;

    /** The record keys of the principals, tokens and passwords that are active in the restored blocks. */
    private final Set<String> inUse = new HashSet<>();

    private final LaterProtections toCarry = new LaterProtections(inUse);
    private final LaterProtections toList = new LaterProtections(inUse);
    private final Set<TableName> tables = new HashSet<>();
    private final Map<String, String> names = new HashMap<>();

    /**
     * The descriptions of the applied protections. A set, because all shards get the same legal holds and retention
     * periods.
     */
    private final Set<String> carried = new LinkedHashSet<>();

    private final Set<String> leftOut = new LinkedHashSet<>();
    private long ignoredErasures;
    private boolean hadAdmin;
    private boolean hasAdmin;
    private boolean keysChanged;

    /**
     * Creates a carrier.
     *
     * @param wanted whether to apply protections; if false, they are only reported
     * @param needsSignatures whether the caller has given trusted keys, so that protections in unverified blocks are
     *     only reported. Without keys, no block has more evidence than its hashes
     */
    ProtectionCarrier(boolean wanted, boolean needsSignatures) {
        this.carriesProved = wanted;
        this.carriesUnproved = wanted && !needsSignatures;
    }

    /** Processes an entry of a restored block, to track which principals, tokens and passwords are active. */
    void takeRestored(LedgerBlock block, int index, EntryLeaf leaf) throws CorruptionException {
        if (leaf.isOf(SystemTables.CREDENTIALS) && CredentialsTable.isPassword(leaf.key())) {
            noteUse(leaf.key(), true);
        } else if (leaf.isOf(SystemTables.PRINCIPALS)) {
            byte[] key = leaf.key();
            if (PrincipalsTable.isPrincipal(key)) {
                noteUse(
                        key,
                        PrincipalsTable.principal(key, block.value(index).value())
                                .active());
            } else if (PrincipalsTable.tokenOf(key) != null) {
                noteUse(
                        key,
                        PrincipalsTable.token(key, block.value(index).value()).active());
            }
        }
    }

    private void noteUse(byte[] key, boolean active) {
        if (active) {
            inUse.add(new String(key, UTF_8));
        } else {
            inUse.remove(new String(key, UTF_8));
        }
    }

    /** Collects the protections in a verified block that the restore omits. */
    void takeLater(LedgerBlock block) throws CorruptionException {
        (carriesProved ? toCarry : toList).add(block);
    }

    /** Collects the protections in an unverified block, which follows a gap or is not signed. */
    void takeUnproved(LedgerBlock block) throws CorruptionException {
        (carriesUnproved ? toCarry : toList).add(block);
    }

    /** Counts a value that is restored although an unverified block erases it. */
    void ignoreErasure() {
        ignoredErasures++;
    }

    void survey(RestoredLedger ledger) throws IOException {
        ledger.tables().forEach(table -> tables.add(table.name()));
        for (Account account : ledger.accounts()) {
            names.put(account.principal().id(), account.principal().name());
            hadAdmin |= account.principal().isAdmin();
        }
    }

    /**
     * Applies the collected protections to one ledger. The ledger's decided transactions must be resolved first,
     * because they may change legal holds and retention periods.
     *
     * @param now the current time, in microseconds since the epoch
     */
    void carryInto(RestoredLedger ledger, long now) throws IOException {
        for (ProtectionPlan.Step step : ProtectionPlan.of(ledger, toCarry, tables, names)) {
            carry(ledger, step);
        }
        for (ProtectionPlan.Step step : ProtectionPlan.of(ledger, toList, tables, names)) {
            // Although this protection was only to be reported, apply it if its batch is empty or only revokes a token.
            // Such a batch erases no secret, because a repeated erasure has already done that. So the password or token
            // no longer works anyway.
            if (step.batch().stream().allMatch(Operation.RevokeToken.class::isInstance)) {
                carry(ledger, step);
            } else {
                leftOut.add(step.sentence());
            }
        }
        for (LaterProtections later : List.of(toCarry, toList)) {
            leftOut.addAll(ProtectionPlan.skipped(ledger, later, tables, names));
        }
        for (Account account : ledger.accounts()) {
            hasAdmin |= account.principal().isAdmin() && canLogIn(ledger, account, now);
        }
    }

    private void carry(RestoredLedger ledger, ProtectionPlan.Step step) throws IOException {
        try {
            if (!step.batch().isEmpty()) {
                write(ledger, step.batch());
            }
            carried.add(step.sentence());
            keysChanged |= step.batch().stream().anyMatch(Operation.RetireKey.class::isInstance);
        } catch (RefusedException e) {
            leftOut.add(step.sentence() + ": " + e.getMessage());
        }
    }

    /**
     * Commits a batch. If a prepared part of a cross-shard transaction holds a conflicting lock, aborts that part
     * first. That is safe because the transaction's home shard has recorded no outcome, and nobody can commit the
     * transaction after the restore.
     */
    private static void write(RestoredLedger ledger, List<Operation> batch) throws IOException {
        for (; ; ) {
            try {
                ledger.write(batch);
                return;
            } catch (LockedException e) {
                OpenPart part = e.holder();
                if (part == null) {
                    throw e;
                }
                ledger.write(List.of(new Operation.EndPart(part.transaction(), Operation.EndPart.ABORTED)));
            }
        }
    }

    private static boolean canLogIn(RestoredLedger ledger, Account account, long now) throws IOException {
        String id = account.principal().id();
        for (String credential : ledger.credentials(id).keySet()) {
            String tokenId = PrincipalsTable.tokenOf(credential.getBytes(UTF_8));
            ApiToken token = tokenId == null ? null : ledger.token(id, tokenId);
            if (token == null || !token.isExpired(now)) {
                return true;
            }
        }
        return account.group() != null;
    }

    /** Returns the key compromises that the omitted blocks of one ledger report, unless they are only to be listed. */
    List<Break> thefts(LedgerId ledger) {
        return toCarry.thefts.values().stream()
                .filter(compromise -> compromise.source().ledger().equals(ledger))
                .map(LaterProtections.Change::state)
                .toList();
    }

    /**
     * Returns whether to adopt a key compromise from the backup's list of recording gaps. Returns false if the omitted
     * blocks already report the compromise. Otherwise also warns the operator, because that list is not signed.
     */
    boolean takesNotedTheft(Break compromise, Consumer<String> messages) {
        if (Stream.of(toCarry, toList)
                .map(later -> later.thefts.get(compromise.subject()))
                .anyMatch(known -> known != null && known.state().blocks() <= compromise.blocks())) {
            return false;
        }
        messages.accept("an unsigned note of the backup says that key " + compromise.subject() + " was stolen. "
                + (carriesProved
                        ? "The key stays marked. If that is forged, restore again with --salvage --skip-later-protections"
                        : "That is not carried over"));
        return carriesProved;
    }

    private String sentence(LaterProtections.Change<Break> compromise) {
        return "key " + compromise.state().subject() + " is marked as stolen"
                + compromise.source().text(names);
    }

    ProtectionReport report() {
        toCarry.thefts.values().forEach(compromise -> carried.add(sentence(compromise)));
        toList.thefts.values().forEach(compromise -> leftOut.add(sentence(compromise)));
        for (LaterProtections later : List.of(toCarry, toList)) {
            if (later.omitsHolds) {
                leftOut.add("further holds that were placed and released later: at most " + HoldsTable.STANDING_MAX
                        + " can stand");
            }
            if (later.unreadable != null) {
                leftOut.add("entries of " + later.unreadable + " that this release cannot read");
            }
        }
        if (ignoredErasures > 0) {
            leftOut.add(ignoredErasures == 1 ? "1 value is erased" : ignoredErasures + " values are erased");
        }
        return new ProtectionReport(List.copyOf(carried), List.copyOf(leftOut), hadAdmin && !hasAdmin, keysChanged);
    }
}
