package io.blockdb.db.restore;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.blockdb.access.ApiToken;
import io.blockdb.access.Grant;
import io.blockdb.access.Principal;
import io.blockdb.access.Role;
import io.blockdb.base.CorruptionException;
import io.blockdb.base.LedgerId;
import io.blockdb.base.TableName;
import io.blockdb.base.TimeText;
import io.blockdb.db.Operation;
import io.blockdb.db.RetentionRule;
import io.blockdb.db.format.Break;
import io.blockdb.db.format.SystemTables;
import io.blockdb.db.rules.CredentialsTable;
import io.blockdb.db.rules.HoldsTable;
import io.blockdb.db.rules.KeysTable;
import io.blockdb.db.rules.PrincipalsTable;
import io.blockdb.db.rules.RetentionTable;
import io.blockdb.ledger.LedgerBlock;
import io.blockdb.proof.EntryLeaf;
import io.blockdb.proof.VerifierKey;
import java.time.Duration;
import java.util.Collections;
import java.util.HexFormat;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * The strictest state that the blocks after the end of a restore have given to each hold, table, principal and key.
 * What they loosen counts for nothing, because that may be the damage which the restore undoes.
 *
 * <p>Threading: one thread. Memory grows with the number of tables, keys, and restored principals and tokens, but not
 * with the number of their changes.
 */
final class LaterProtections {
    /** What each system table can tighten. A test demands a row for every one. */
    static final Map<TableName, Reader> READERS = Map.ofEntries(
            Map.entry(SystemTables.HOLDS, LaterProtections::hold),
            Map.entry(SystemTables.RETENTION, LaterProtections::periods),
            Map.entry(SystemTables.PRINCIPALS, LaterProtections::principalOrToken),
            Map.entry(SystemTables.CREDENTIALS, LaterProtections::credential),
            Map.entry(SystemTables.KEYS, LaterProtections::key),
            Map.entry(SystemTables.BREAKS, LaterProtections::theft),
            // There may be millions, so LedgerRestoreWriter repeats them while they pass.
            Map.entry(SystemTables.ERASURES, Reader.NOTHING),
            // A carried entry raises the level as far as it needs.
            Map.entry(SystemTables.FORMAT, Reader.NOTHING),
            // These say how records are written and found. They go back together with the records.
            Map.entry(SystemTables.TABLES, Reader.NOTHING),
            Map.entry(SystemTables.RULES, Reader.NOTHING),
            Map.entry(SystemTables.INDEXES, Reader.NOTHING),
            Map.entry(SystemTables.SHARDS, Reader.NOTHING),
            // These describe entries that the restored ledger lacks.
            Map.entry(SystemTables.STATE, Reader.NOTHING),
            Map.entry(SystemTables.TOTALS, Reader.NOTHING),
            Map.entry(SystemTables.SWEEPS, Reader.NOTHING),
            Map.entry(SystemTables.REQUESTS, Reader.NOTHING),
            Map.entry(SystemTables.TRANSACTIONS, Reader.NOTHING),
            Map.entry(SystemTables.PARTS, Reader.NOTHING));

    /** The holds that were placed, and not released since. */
    final Map<HoldId, Change<Operation.PlaceHold>> standingHolds = new LinkedHashMap<>();

    /** The holds that were released, each with its placing if that was later too. No more than can stand. */
    final Map<HoldId, @Nullable Change<Operation.PlaceHold>> releasedHolds = new LinkedHashMap<>();

    final Map<TableName, Change<RetentionRule>> periods = new TreeMap<>();

    /** The newest periods of each table, which may be shorter. They are only listed. */
    final Map<TableName, Change<RetentionRule>> lastPeriods = new TreeMap<>();

    /** By id, with the grants that each has had all the time. */
    final Map<String, Change<Principal>> principals = new TreeMap<>();

    final Map<String, Change<ApiToken>> revokedTokens = new TreeMap<>();

    /** By the id of the principal. The new password stays out, because an intruder may have set it. */
    final Map<String, Source> replacedPasswords = new TreeMap<>();

    /** The newest entry of each key, in the order of their first ones. */
    final Map<VerifierKey, Change<KeysTable.Entry>> keys = new LinkedHashMap<>();

    /** By the id of the stolen key, with its earliest end. */
    final Map<String, Change<Break>> thefts = new TreeMap<>();

    /** Whether {@link #releasedHolds} had no room for a hold that was placed later. */
    boolean omitsHolds;

    /** The first system table with an entry that this release does not understand, or null. */
    @Nullable
    TableName unreadable;

    private final Set<String> restored;

    /** Where an entry was written, by whom, and when. */
    record Source(LedgerId ledger, String author, long time) {
        /** The end of a sentence, by which the operator can tell the change of an intruder. */
        String text(Map<String, String> names) {
            return " (" + TimeText.of(time) + (author.isEmpty() ? "" : ", by " + names.getOrDefault(author, author))
                    + ")";
        }
    }

    /** A state, and the last entry that has tightened it. */
    record Change<T>(T state, Source source) {}

    /** After a release, the name of a hold can be used for other keys. */
    record HoldId(String name, TableName table, String prefix) {
        static HoldId of(String name, TableName table, byte[] prefix) {
            return new HoldId(name, table, HexFormat.of().formatHex(prefix));
        }
    }

    @FunctionalInterface
    interface Reader {
        Reader NOTHING = (into, key, value, source) -> {};

        /** @param value empty if it is erasable */
        void read(LaterProtections into, byte[] key, byte[] value, Source source) throws CorruptionException;
    }

    /** @param restored the keys of the principals, tokens and passwords that the restored blocks have in use */
    LaterProtections(Set<String> restored) {
        this.restored = restored;
    }

    /** Takes a block of any shard. All shards get the same holds and periods, even if only one has recorded them. */
    void add(LedgerBlock block) throws CorruptionException {
        for (int i = 0; i < block.entryCount(); i++) {
            EntryLeaf leaf = block.leaf(i);
            if (leaf.table().isSystem() && !read(block, i, leaf) && unreadable == null) {
                unreadable = leaf.table();
            }
        }
    }

    private boolean read(LedgerBlock block, int index, EntryLeaf leaf) throws CorruptionException {
        Reader reader = READERS.get(leaf.table());
        if (reader == null) {
            return false;
        }
        byte[] value = leaf.saltLength() > 0 ? new byte[0] : block.value(index).value();
        try {
            reader.read(
                    this,
                    leaf.key(),
                    value,
                    new Source(
                            block.header().ledgerId(),
                            leaf.author(),
                            block.header().timestamp()));
            return true;
        } catch (CorruptionException | IllegalArgumentException malformed) {
            return false; // A forged entry must not prevent the restore of the blocks before it.
        }
    }

    private void hold(byte[] key, byte[] value, Source source) throws CorruptionException {
        HoldsTable.Entry hold = HoldsTable.parse(key, value);
        HoldId id = HoldId.of(hold.name(), hold.table(), hold.prefix());
        if (hold.active()) {
            Operation.PlaceHold place =
                    new Operation.PlaceHold(hold.name(), hold.table(), hold.prefix(), hold.reason());
            standingHolds.put(id, new Change<>(place, source));
            releasedHolds.remove(id);
            return;
        }
        Change<Operation.PlaceHold> placed = standingHolds.remove(id);
        if (releasedHolds.size() < HoldsTable.STANDING_MAX) {
            releasedHolds.putIfAbsent(id, placed);
        } else {
            omitsHolds |= placed != null;
        }
    }

    private void periods(byte[] key, byte[] value, Source source) throws CorruptionException {
        TableName table = TableName.of(new String(key, UTF_8));
        Change<RetentionRule> change = new Change<>(RetentionTable.parse(value), source);
        lastPeriods.merge(
                table, change, (old, next) -> source.time() < old.source().time() ? old : next);
        periods.merge(table, change, (old, next) -> tightened(old, longer(old.state(), next.state()), source));
    }

    private void principalOrToken(byte[] key, byte[] value, Source source) throws CorruptionException {
        String id = new String(key, UTF_8);
        if (!restored.contains(id)) {
            return;
        }
        if (PrincipalsTable.isPrincipal(key)) {
            principals.merge(
                    id,
                    new Change<>(PrincipalsTable.principal(key, value), source),
                    (old, next) -> tightened(old, intersection(old.state(), next.state()), source));
        } else {
            // The second entry of a token can only revoke it.
            revokedTokens.put(id, new Change<>(PrincipalsTable.token(key, value), source));
        }
    }

    private void credential(byte[] key, byte[] unusedValue, Source source) {
        if (CredentialsTable.isPassword(key) && restored.contains(new String(key, UTF_8))) {
            replacedPasswords.putIfAbsent(PrincipalsTable.idIn(key), source);
        }
    }

    private void key(byte[] unusedId, byte[] value, Source source) throws CorruptionException {
        KeysTable.Entry entry = KeysTable.parse(value);
        SystemTables.checkText("node", entry.node());
        keys.put(entry.key(), new Change<>(entry, source));
    }

    /** The other breaks tighten nothing. A restore takes those that concern its blocks from the note of the backup. */
    private void theft(byte[] unusedKey, byte[] value, Source source) throws CorruptionException {
        Break theft = Break.parse(value, SystemTables.RESTORE_AUTHOR);
        if (theft.kind() == Break.Kind.STOLEN_KEY) {
            thefts.merge(
                    theft.subject(),
                    new Change<>(theft, source),
                    (old, next) -> theft.blocks() < old.state().blocks() ? next : old);
        }
    }

    private static <T> Change<T> tightened(Change<T> old, T state, Source source) {
        return state.equals(old.state()) ? old : new Change<>(state, source);
    }

    /** The longer of each period. Never to erase is the longest. */
    static RetentionRule longer(RetentionRule a, RetentionRule b) {
        List<Duration> eraseAfter = List.of(a.eraseAfter(), b.eraseAfter());
        return new RetentionRule(
                Collections.max(List.of(a.keep(), b.keep())),
                eraseAfter.contains(Duration.ZERO) ? Duration.ZERO : Collections.max(eraseAfter));
    }

    /** A principal with what both of its states allow. An admin who has become a reader stays a reader. */
    static Principal intersection(Principal a, Principal b) {
        if (!a.active() || !b.active()) {
            return a.removed();
        }
        List<Grant> kept = a.grants().stream().filter(grant -> allows(b, grant)).toList();
        Principal rest = a.with(kept);
        Stream<Grant> narrowed = b.grants().stream().filter(grant -> allows(a, grant) && !allows(rest, grant));
        return a.with(Stream.concat(kept.stream(), narrowed)
                .limit(Principal.GRANTS_MAX)
                .toList());
    }

    private static boolean allows(Principal principal, Grant grant) {
        return !Collections.disjoint(principal.grants(), List.of(grant, Grant.of(grant.role()), Grant.of(Role.ADMIN)));
    }
}
