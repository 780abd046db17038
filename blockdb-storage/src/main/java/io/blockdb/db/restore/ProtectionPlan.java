package io.blockdb.db.restore;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.blockdb.access.ApiToken;
import io.blockdb.access.Grant;
import io.blockdb.access.Principal;
import io.blockdb.base.TableName;
import io.blockdb.db.Hold;
import io.blockdb.db.LedgerKey;
import io.blockdb.db.Operation;
import io.blockdb.db.RetentionRule;
import io.blockdb.db.TableInfo;
import io.blockdb.db.TablePolicy;
import io.blockdb.db.restore.LaterProtections.Change;
import io.blockdb.db.restore.LaterProtections.HoldId;
import io.blockdb.db.restore.LaterProtections.Source;
import io.blockdb.db.rules.CredentialsTable;
import io.blockdb.db.rules.HoldsTable;
import io.blockdb.db.rules.KeysTable;
import io.blockdb.db.rules.PrincipalsTable;
import io.blockdb.proof.Origin;
import io.blockdb.proof.VerifierKey;
import java.io.IOException;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Deque;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.function.Predicate;
import java.util.stream.Collectors;

/**
 * Compares one restored ledger with {@link LaterProtections}, and computes the batches that apply the protections that
 * the ledger lacks. Shards with the same legal holds and retention periods get the same batches for them.
 *
 * <p>Not thread-safe.
 */
final class ProtectionPlan {
    /** The most characters kept of a legal hold's name when a numeric suffix must be appended to make it unique. */
    private static final int NAME_STEM_MAX = 58;

    private final RestoredLedger ledger;
    private final LaterProtections later;
    private final Set<TableName> tables;
    private final Map<String, String> names;
    private final Set<TableName> toCreate = new HashSet<>();
    private final Map<String, Principal> principals = new HashMap<>();
    private final List<Step> steps = new ArrayList<>();

    /**
     * One protection to apply.
     *
     * @param sentence describes the resulting state, for the operator
     * @param batch the operations; empty if a repeated erasure has already had the same effect
     */
    record Step(String sentence, List<Operation> batch) {}

    private ProtectionPlan(
            RestoredLedger ledger, LaterProtections later, Set<TableName> tables, Map<String, String> names) {
        this.ledger = ledger;
        this.later = later;
        this.tables = tables;
        this.names = names;
    }

    /**
     * Returns the steps that apply the later protections to one ledger.
     *
     * @param tables the tables that exist in any restored ledger
     * @param names the names of the restored principals, by id
     */
    static List<Step> of(
            RestoredLedger ledger, LaterProtections later, Set<TableName> tables, Map<String, String> names)
            throws IOException {
        ProtectionPlan plan = new ProtectionPlan(ledger, later, tables, names);
        if (ledger.layout() != null) {
            plan.toCreate.addAll(tables);
            plan.toCreate.remove(TableName.DEFAULT);
            ledger.tables().stream()
                    .filter(TableInfo::declared)
                    .map(TableInfo::name)
                    .forEach(plan.toCreate::remove);
        }
        ledger.accounts().forEach(each -> plan.principals.put(each.principal().id(), each.principal()));
        plan.holds();
        plan.periods();
        plan.principals();
        plan.credentials();
        plan.keys();
        return plan.steps;
    }

    /**
     * Describes the legal holds and retention periods that are in effect at the end of the backup, but that {@link #of}
     * does not apply.
     */
    static List<String> skipped(
            RestoredLedger ledger, LaterProtections later, Set<TableName> tables, Map<String, String> names)
            throws IOException {
        String noTable = ": the table did not exist yet";
        List<String> sentences = new ArrayList<>();
        later.standingHolds.forEach((id, placed) -> {
            if (!tables.contains(id.table())) {
                sentences.add(text(id.name(), placed.state()) + placed.source().text(names) + noTable);
            }
        });
        for (Map.Entry<TableName, Change<RetentionRule>> last : later.lastPeriods.entrySet()) {
            TableName table = last.getKey();
            RetentionRule rule = last.getValue().state();
            String fact = text(table, rule) + last.getValue().source().text(names);
            if (!tables.contains(table)) {
                sentences.add(fact + noTable);
            } else if (!LaterProtections.longer(ledger.rule(table), rule).equals(rule)) {
                sentences.add(fact + ": that erases values sooner");
            }
        }
        return sentences;
    }

    private void add(String fact, Source source, List<Operation> batch) {
        steps.add(new Step(fact + source.text(names), batch));
    }

    /**
     * Returns a batch with the operation, preceded by the creation of its table if this shard has not declared it. A
     * table that was never created explicitly exists only in the shards that have its records.
     */
    private List<Operation> inTable(TableName table, Operation definition) {
        return toCreate.remove(table)
                ? List.of(new Operation.CreateTable(table, TablePolicy.WRITE_ONCE, false), definition)
                : List.of(definition);
    }

    /**
     * Plans the missing legal holds. Those still active at the end of the backup come first, because the number of
     * active holds is limited.
     */
    private void holds() throws IOException {
        Map<String, HoldId> active = new HashMap<>();
        Deque<String> releasable = new ArrayDeque<>();
        for (Hold hold : ledger.holds()) {
            HoldId id = HoldId.of(hold.name(), hold.table(), hold.prefix());
            active.put(hold.name(), id);
            if (later.releasedHolds.containsKey(id)) {
                releasable.add(hold.name());
            }
        }
        Predicate<HoldId> isMissing = id -> tables.contains(id.table()) && !id.equals(active.get(id.name()));
        later.standingHolds.forEach((id, placed) -> {
            if (isMissing.test(id)) {
                if (active.size() >= HoldsTable.STANDING_MAX && !releasable.isEmpty()) {
                    String name = releasable.remove();
                    active.remove(name);
                    String why = "the backup releases it later, and another hold needs its place";
                    steps.add(new Step(
                            "hold " + name + " is released: " + why, List.of(new Operation.ReleaseHold(name, why))));
                }
                place(id, placed, "", active);
            }
        });
        later.releasedHolds.forEach((id, placed) -> {
            if (placed != null && isMissing.test(id)) {
                place(id, placed, ", although it was released later", active);
            }
        });
    }

    private void place(HoldId id, Change<Operation.PlaceHold> placed, String remark, Map<String, HoldId> active) {
        Operation.PlaceHold hold = placed.state();
        String name = hold.name();
        for (int number = 2; active.containsKey(name); number++) {
            name = hold.name().substring(0, Math.min(hold.name().length(), NAME_STEM_MAX)) + "-" + number;
        }
        active.put(name, id);
        add(
                text(name, hold) + remark,
                placed.source(),
                inTable(hold.table(), new Operation.PlaceHold(name, hold.table(), hold.prefix(), hold.reason())));
    }

    private static String text(String name, Operation.PlaceHold hold) {
        String keys = hold.prefix().length == 0 ? "" : "the prefix '" + new String(hold.prefix(), UTF_8) + "' of ";
        return "hold " + name + " covers " + keys + "table " + hold.table();
    }

    private static String text(TableName table, RetentionRule rule) {
        return "table " + table + " has --keep " + RetentionRule.text(rule.keep()) + " and --erase-after "
                + RetentionRule.text(rule.eraseAfter());
    }

    private void periods() throws IOException {
        for (Map.Entry<TableName, Change<RetentionRule>> change : later.periods.entrySet()) {
            TableName table = change.getKey();
            RetentionRule before = ledger.rule(table);
            RetentionRule rule =
                    LaterProtections.longer(before, change.getValue().state());
            if (tables.contains(table) && !rule.equals(before)) {
                add(
                        text(table, rule),
                        change.getValue().source(),
                        inTable(
                                table,
                                new Operation.SetRetention(
                                        table,
                                        rule.keep().toSeconds(),
                                        rule.eraseAfter().toSeconds())));
            }
        }
    }

    private void principals() throws IOException {
        for (Change<Principal> change : later.principals.values()) {
            String id = change.state().id();
            Principal before = principals.get(id);
            if (before == null || !before.active()) {
                continue;
            }
            Principal after = LaterProtections.intersection(before, change.state());
            principals.put(id, after);
            if (!after.active()) {
                List<Operation> batch = erasures(id, CredentialsTable.prefix(id), "principal removed");
                batch.add(new Operation.RemovePrincipal(id));
                add("principal " + before.name() + " is removed", change.source(), batch);
            } else if (!after.equals(before)) {
                List<Grant> revoked = onlyOf(before, after);
                add(
                        "principal " + before.name() + " is no longer " + text(revoked)
                                + (after.grants().isEmpty() ? "" : ", and stays " + text(after.grants())),
                        change.source(),
                        List.of(new Operation.ChangeGrants(id, onlyOf(after, before), revoked)));
            }
        }
    }

    private static List<Grant> onlyOf(Principal one, Principal other) {
        return one.grants().stream()
                .filter(grant -> !other.grants().contains(grant))
                .toList();
    }

    private static String text(List<Grant> grants) {
        return grants.stream().map(Grant::toString).collect(Collectors.joining(" and "));
    }

    /**
     * Plans the token revocations and the erasure of replaced passwords. Skips removed principals, because a removal
     * ends all their credentials.
     */
    private void credentials() throws IOException {
        for (Change<ApiToken> change : later.revokedTokens.values()) {
            Principal owner = principals.get(change.state().principal());
            if (owner != null && owner.active()) {
                String id = change.state().id();
                List<Operation> batch = erasures(owner.id(), PrincipalsTable.tokenKey(owner.id(), id), "token revoked");
                batch.add(new Operation.RevokeToken(owner.id(), id));
                add("token " + id + " of " + owner.name() + " is revoked", change.source(), batch);
            }
        }
        for (Map.Entry<String, Source> change : later.replacedPasswords.entrySet()) {
            Principal owner = principals.get(change.getKey());
            if (owner != null && owner.active()) {
                add(
                        "principal " + owner.name() + " needs a new password, because the old one was replaced",
                        change.getValue(),
                        erasures(owner.id(), CredentialsTable.passwordKey(owner.id()), "password replaced"));
            }
        }
    }

    /**
     * Returns operations that erase a principal's credentials under a key prefix. The list is empty unless the backup
     * has lost the block that erased those credentials.
     */
    private List<Operation> erasures(String principal, byte[] prefix, String reason) throws IOException {
        List<Operation> batch = new ArrayList<>();
        ledger.credentials(principal).forEach((key, sequence) -> {
            if (key.startsWith(new String(prefix, UTF_8))) {
                batch.add(new Operation.Erase(sequence, reason));
            }
        });
        return batch;
    }

    /**
     * Plans the changes to the signing keys. A new key alone is not a protection. But if any key was retired, all later
     * key changes are applied, so that the ledger matches the private keys and the key list that the owner has saved
     * last.
     */
    private void keys() throws IOException {
        List<LedgerKey> restored = ledger.keys();
        Origin origin = restored.get(0).key().origin();
        Set<VerifierKey> known = restored.stream().map(LedgerKey::key).collect(Collectors.toSet());
        List<Change<KeysTable.Entry>> changes = later.keys.values().stream()
                .filter(change -> change.state().key().origin().equals(origin))
                .toList();
        if (changes.stream().allMatch(change -> change.state().active())) {
            return;
        }
        for (Change<KeysTable.Entry> change : changes) {
            KeysTable.Entry key = change.state();
            if (!known.contains(key.key())) {
                add(text(key), change.source(), List.of(new Operation.AddKey(key.key(), key.node())));
            }
        }
        for (Change<KeysTable.Entry> change : changes) {
            KeysTable.Entry key = change.state();
            if (!key.active()) {
                add(text(key), change.source(), List.of(new Operation.RetireKey(key.key(), key.node())));
            }
        }
    }

    private static String text(KeysTable.Entry key) {
        return "key " + key.key().keyId() + " of " + key.node() + (key.active() ? " is added" : " is retired");
    }
}
