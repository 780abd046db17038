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
 * Collects the protections in the blocks that a restore omits. For each legal hold, retention period, principal and
 * key, that is the strictest state in those blocks. Changes that relax a protection are ignored, because they may be
 * the incident that the restore undoes.
 *
 * <p>Not thread-safe. Memory grows with the number of tables, keys, and restored principals and tokens, but not with
 * the number of changes to them.
 */
final class LaterProtections {
    /**
     * For each system table, the function that collects the protections in its entries. A test requires a row for every
     * system table.
     */
    static final Map<TableName, Reader> READERS = Map.ofEntries(
            Map.entry(SystemTables.HOLDS, LaterProtections::hold),
            Map.entry(SystemTables.RETENTION, LaterProtections::periods),
            Map.entry(SystemTables.PRINCIPALS, LaterProtections::principalOrToken),
            Map.entry(SystemTables.CREDENTIALS, LaterProtections::credential),
            Map.entry(SystemTables.KEYS, LaterProtections::key),
            Map.entry(SystemTables.BREAKS, LaterProtections::keyCompromise),
            // There may be millions of erasures, so LedgerRestoreWriter repeats them as the blocks stream past.
            Map.entry(SystemTables.ERASURES, Reader.NOTHING),
            // Applying a protection raises the feature version as far as necessary.
            Map.entry(SystemTables.FORMAT, Reader.NOTHING),
            // These tables define how records are written and indexed, so they are rolled back with the records.
            Map.entry(SystemTables.TABLES, Reader.NOTHING),
            Map.entry(SystemTables.RULES, Reader.NOTHING),
            Map.entry(SystemTables.INDEXES, Reader.NOTHING),
            Map.entry(SystemTables.SHARDS, Reader.NOTHING),
            // These tables describe entries that the restored ledger lacks.
            Map.entry(SystemTables.STATE, Reader.NOTHING),
            Map.entry(SystemTables.TOTALS, Reader.NOTHING),
            Map.entry(SystemTables.SWEEPS, Reader.NOTHING),
            Map.entry(SystemTables.REQUESTS, Reader.NOTHING),
            Map.entry(SystemTables.TRANSACTIONS, Reader.NOTHING),
            Map.entry(SystemTables.PARTS, Reader.NOTHING));

    /** The legal holds that the omitted blocks place, and do not release. */
    final Map<HoldId, Change<Operation.PlaceHold>> standingHolds = new LinkedHashMap<>();

    /**
     * The legal holds that the omitted blocks release. The map value is the operation that placed the hold, or null if
     * the omitted blocks did not place it. The size is bounded by the maximum number of active holds.
     */
    final Map<HoldId, @Nullable Change<Operation.PlaceHold>> releasedHolds = new LinkedHashMap<>();

    final Map<TableName, Change<RetentionRule>> periods = new TreeMap<>();

    /**
     * Each table's newest retention periods, which may be shorter than those in {@link #periods}. They are only
     * reported, never applied.
     */
    final Map<TableName, Change<RetentionRule>> lastPeriods = new TreeMap<>();

    /** The changed principals, by id, each with only the grants that it has kept throughout the omitted blocks. */
    final Map<String, Change<Principal>> principals = new TreeMap<>();

    final Map<String, Change<ApiToken>> revokedTokens = new TreeMap<>();

    /**
     * The first password change of each principal, by the principal's id. The new password is not kept, because an
     * intruder may have set it.
     */
    final Map<String, Source> replacedPasswords = new TreeMap<>();

    /** The newest entry for each public key, in the order in which the keys first appear. */
    final Map<VerifierKey, Change<KeysTable.Entry>> keys = new LinkedHashMap<>();

    /**
     * The reported key compromises, by key id. Of several reports for a key, the one that leaves the fewest blocks
     * valid is kept.
     */
    final Map<String, Change<Break>> thefts = new TreeMap<>();

    /** Whether {@link #releasedHolds} was full, and dropped a hold that the omitted blocks both place and release. */
    boolean omitsHolds;

    /** The first system table found with an entry that this release cannot parse, or null if there is none. */
    @Nullable
    TableName unreadable;

    private final Set<String> restored;

    /** The origin of an entry: its ledger, its author, and its block's timestamp in microseconds since the epoch. */
    record Source(LedgerId ledger, String author, long time) {
        /**
         * Formats the time and author as a suffix for a message, so that the operator can recognise an intruder's
         * change.
         */
        String text(Map<String, String> names) {
            return " (" + TimeText.of(time) + (author.isEmpty() ? "" : ", by " + names.getOrDefault(author, author))
                    + ")";
        }
    }

    /** The state of a protection, and the origin of the last entry that made it stricter. */
    record Change<T>(T state, Source source) {}

    /**
     * Identifies a legal hold by its name and the keys that it covers, because a released hold's name can be reused for
     * other keys.
     */
    record HoldId(String name, TableName table, String prefix) {
        static HoldId of(String name, TableName table, byte[] prefix) {
            return new HoldId(name, table, HexFormat.of().formatHex(prefix));
        }
    }

    @FunctionalInterface
    interface Reader {
        Reader NOTHING = (into, key, value, source) -> {};

        /**
         * Collects the protection in one entry of a system table.
         *
         * @param value the entry's value; empty if it is erasable
         */
        void read(LaterProtections into, byte[] key, byte[] value, Source source) throws CorruptionException;
    }

    /**
     * Creates an empty collection.
     *
     * @param restored the record keys of the principals, tokens and passwords that are active in the restored blocks
     */
    LaterProtections(Set<String> restored) {
        this.restored = restored;
    }

    /**
     * Collects the protections in an omitted block of any shard. All shards will get the same legal holds and retention
     * periods, even if only one has recorded them.
     */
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
            return false; // A malformed entry may be forged, and must not prevent restoring the blocks before it.
        }
    }

    private void hold(byte[] key, byte[] value, Source source) throws CorruptionException {
        HoldsTable.Entry hold = HoldsTable.parse(key, value);
        HoldId id = HoldId.of(hold.name(), hold.table(), hold.prefix());
        if (hold.active()) {
            Operation.PlaceHold placement =
                    new Operation.PlaceHold(hold.name(), hold.table(), hold.prefix(), hold.reason());
            standingHolds.put(id, new Change<>(placement, source));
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
            // A later entry for a restored token can only be its revocation.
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

    /**
     * Collects a recording gap if it reports a key compromise. Other gaps are not protections. A restore takes them
     * from the backup's list of gaps instead, if they lie within the restored blocks.
     */
    private void keyCompromise(byte[] unusedKey, byte[] value, Source source) throws CorruptionException {
        Break gap = Break.parse(value, SystemTables.RESTORE_AUTHOR);
        if (gap.kind() == Break.Kind.STOLEN_KEY) {
            thefts.merge(
                    gap.subject(),
                    new Change<>(gap, source),
                    (old, next) -> gap.blocks() < old.state().blocks() ? next : old);
        }
    }

    private static <T> Change<T> tightened(Change<T> old, T state, Source source) {
        return state.equals(old.state()) ? old : new Change<>(state, source);
    }

    /**
     * Returns a retention rule with the longer of each period. An erase-after period of zero means never, and so is the
     * longest.
     */
    static RetentionRule longer(RetentionRule a, RetentionRule b) {
        List<Duration> eraseAfter = List.of(a.eraseAfter(), b.eraseAfter());
        return new RetentionRule(
                Collections.max(List.of(a.keep(), b.keep())),
                eraseAfter.contains(Duration.ZERO) ? Duration.ZERO : Collections.max(eraseAfter));
    }

    /**
     * Returns the principal with only the permissions that both of its states allow. For example, an admin who has
     * become a reader stays a reader.
     */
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
