package io.blockdb.db.diff;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.blockdb.access.Grant;
import io.blockdb.access.Principal;
import io.blockdb.base.Author;
import io.blockdb.base.KeyText;
import io.blockdb.base.TableName;
import io.blockdb.base.TimeText;
import io.blockdb.db.RetentionRule;
import io.blockdb.db.format.Break;
import io.blockdb.db.format.SystemTables;
import io.blockdb.db.rules.PrincipalsTable;
import io.blockdb.db.rules.RulesTable;
import io.blockdb.db.rules.ShardsTable;
import io.blockdb.db.rules.StateTable;
import io.blockdb.db.state.PrincipalReader;
import io.blockdb.db.state.ReadView;
import java.io.IOException;
import java.time.Duration;
import java.util.Arrays;
import java.util.Base64;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * Describes an administrative entry for the audit trail: a change to permissions, tables, constraints, indexes,
 * retention, legal holds or signing keys, or a recording gap.
 *
 * @param view the view in which the names of principals are looked up
 * @param before the key's previous value; null if there is none
 * @param after the entry's value; null for {@code _credentials}, whose values are never read
 */
record AdminChange(ReadView view, TableName table, byte[] key, byte @Nullable [] before, byte @Nullable [] after) {
    private static final Set<TableName> TABLES = Set.of(
            SystemTables.PRINCIPALS,
            SystemTables.CREDENTIALS,
            SystemTables.KEYS,
            SystemTables.TABLES,
            SystemTables.RULES,
            SystemTables.INDEXES,
            SystemTables.STATE,
            SystemTables.RETENTION,
            SystemTables.HOLDS,
            SystemTables.BREAKS);
    private static final Map<Character, String> UNITS = Map.of('y', "year", 'd', "day", 'h', "hour", 's', "second");

    /**
     * Returns the system tables whose entries appear in a ledger's audit trail. Shards other than the first contribute
     * only their own signing keys and recording gaps, because their definitions are copies.
     */
    static Set<TableName> tablesOf(ReadView view) throws IOException {
        return shardPosition(view).shard() == 0 ? TABLES : Set.of(SystemTables.KEYS, SystemTables.BREAKS);
    }

    private static StateTable.Place shardPosition(ReadView view) throws IOException {
        // Read the shard layout from the latest state, because a shard's ledger records its first signing keys before
        // the layout.
        ReadView present = view.at(view.state().entries(), 0);
        return StateTable.Place.of(
                present.get(SystemTables.SHARDS, ShardsTable.key()),
                view.state().ledgerId());
    }

    /**
     * Describes the change for users, without its author. Returns null if the entry is automatic, such as a table root,
     * or if another entry describes the same change.
     */
    @Nullable
    String sentence() throws IOException {
        return switch (table.toString()) {
            case "_principals" ->
                PrincipalsTable.isPrincipal(key)
                        ? principal()
                        : PrincipalsTable.tokenOf(key) != null ? token() : group();
            case "_credentials" -> name().endsWith("/password") ? "Set the password of " + nameOf(keyStart()) : null;
            case "_keys" -> signingKey();
            case "_tables" -> definition();
            case "_rules" -> constraint();
            case "_indexes" -> index();
            case "_state" -> proofs();
            case "_retention" -> retention();
            case "_holds" -> hold();
            case "_breaks" -> recordingGap();
            default -> throw new IllegalStateException("no sentence is defined for table " + table);
        };
    }

    /** Returns whether the change affects any of the given tables. A role for all tables affects each of them. */
    boolean concerns(List<TableName> tables) throws IOException {
        List<String> names = tables.stream().map(TableName::toString).toList();
        return switch (table.toString()) {
            case "_principals" ->
                PrincipalsTable.isPrincipal(key)
                        && Stream.concat(grantsOnlyIn(before, after).stream(), grantsOnlyIn(after, before).stream())
                                .anyMatch(grant -> grant.table() == null || tables.contains(grant.table()));
            case "_credentials", "_keys" -> false;
            case "_breaks" -> true;
            case "_holds" -> names.contains(field(after, "table"));
            case "_indexes" -> names.contains(keyStart());
            default -> names.contains(name());
        };
    }

    private String principal() throws IOException {
        String who = nameOf(name());
        String has = roles(grants(after));
        String had = roles(grants(before));
        if (before == null) {
            return "Added the principal " + who + " with " + has;
        }
        return PrincipalsTable.principal(key, Objects.requireNonNull(after)).active()
                ? "Changed the rights of " + who + " from " + had + " to " + has
                : "Removed the principal " + who + ", who had " + had;
    }

    private List<Grant> grantsOnlyIn(byte @Nullable [] value, byte @Nullable [] other) throws IOException {
        List<Grant> others = grants(other);
        return grants(value).stream().filter(grant -> !others.contains(grant)).toList();
    }

    private List<Grant> grants(byte @Nullable [] value) throws IOException {
        return value == null ? List.of() : PrincipalsTable.principal(key, value).grants();
    }

    private static String roles(List<Grant> grants) {
        String all = grants.stream()
                .map(grant -> grant + (grant.table() == null && grant.role().isPerTable() ? " of all tables" : ""))
                .collect(Collectors.joining(", "));
        return grants.isEmpty() ? "no role" : (grants.size() == 1 ? "the role " : "the roles ") + all;
    }

    private String token() throws IOException {
        String label = field(after, "label");
        String token = "the token " + PrincipalsTable.tokenOf(key) + (label.isEmpty() ? "" : " ('" + label + "')")
                + " of " + nameOf(name().substring(0, name().indexOf('/')));
        long expiry = Long.parseLong(field(after, "expires_at"));
        return isActive()
                ? "Created " + token + ", which " + (expiry == 0 ? "never expires" : "expires " + TimeText.of(expiry))
                : "Revoked " + token;
    }

    private String group() throws IOException {
        return "Gave the rights of %s to everybody from %s whose claim %s has '%s'"
                .formatted(nameOf(keyEnd()), field(after, "issuer"), field(after, "claim"), field(after, "value"));
    }

    private String signingKey() throws IOException {
        StateTable.Place position = shardPosition(view);
        String node = field(after, "node");
        return (isActive() ? "Added" : "Retired") + " the signing key " + name() + (node.isEmpty() ? "" : " of " + node)
                + (position.shards() > 1 ? " in shard " + position.shard() : "");
    }

    private String recordingGap() throws IOException {
        StateTable.Place position = shardPosition(view);
        return Break.parse(Objects.requireNonNull(after), "").sentence(position.shard(), position.shards());
    }

    private String definition() throws IOException {
        return before == null
                ? "Defined table " + name() + " as " + properties(after)
                : "Changed table " + name() + " from " + properties(before) + " to " + properties(after);
    }

    private static String properties(byte @Nullable [] value) throws IOException {
        return field(value, "policy")
                + (Boolean.parseBoolean(field(value, "erasable")) ? " and erasable" : " and not erasable");
    }

    private String constraint() throws IOException {
        if (Arrays.equals(key, RulesTable.IMPLICIT)) {
            return (RulesTable.allowsImplicit(after) ? "Allowed" : "Forbade")
                    + " writes to tables that were not created";
        }
        String was = field(before, "require");
        String is = field(after, "require");
        String rule = " the rule of table " + name();
        if (is.isEmpty()) {
            return "Removed" + rule + ", which was '" + was + "'";
        }
        return (was.isEmpty() ? "Set" + rule : "Changed" + rule + " from '" + was + "'") + " to '" + is + "'";
    }

    private String index() throws IOException {
        boolean unique = Boolean.parseBoolean(field(isActive() ? after : before, "unique"));
        return (isActive() ? "Created" : "Deleted") + (unique ? " the unique index " : " the index ") + keyEnd()
                + " of table " + keyStart() + " on " + field(after, "fields");
    }

    private @Nullable String proofs() throws IOException {
        StateTable.Entry state = StateTable.parse(after);
        return state.root() != null
                ? null
                : "Switched " + (state.proved() ? "on" : "off") + " the proofs of table " + name();
    }

    private String retention() throws IOException {
        String changes = Stream.of(
                        period("keep", "the time for which values of table " + name() + " must be kept"),
                        period("erase_after", "the time after which values of table " + name() + " are erased"))
                .filter(Objects::nonNull)
                .collect(Collectors.joining(". "));
        return changes.isEmpty() ? "Left the retention of table " + name() + " as it was" : changes;
    }

    /** Describes the change of one retention period, or returns null if it is unchanged. */
    private @Nullable String period(String field, String what) throws IOException {
        long was = before == null ? 0 : Long.parseLong(field(before, field));
        long is = Long.parseLong(field(after, field));
        if (was == is) {
            return null;
        }
        if (was == 0) {
            return "Set " + what + " to " + duration(is) + "; there was none";
        }
        return is == 0
                ? "Removed " + what + ", which was " + duration(was)
                : (is < was ? "Shortened " : "Extended ") + what + " from " + duration(was) + " to " + duration(is);
    }

    private static String duration(long seconds) {
        String text = RetentionRule.text(Duration.ofSeconds(seconds));
        String number = text.substring(0, text.length() - 1);
        return number + " " + UNITS.get(text.charAt(number.length())) + (number.equals("1") ? "" : "s");
    }

    private String hold() throws IOException {
        byte[] prefix = Base64.getDecoder().decode(field(after, "prefix"));
        return (isActive() ? "Placed" : "Released") + " the hold " + name() + " on table " + field(after, "table")
                + (prefix.length == 0 ? "" : ", for keys that begin with " + KeyText.of(prefix)) + "; reason: "
                + field(after, "reason");
    }

    private String nameOf(String id) throws IOException {
        Principal principal = PrincipalReader.find(view, id);
        return Author.parse(id).describe(principal == null ? null : principal.name());
    }

    private String name() {
        return new String(key, UTF_8);
    }

    /** Returns the key up to its last slash. The last one is used because a table name may itself contain slashes. */
    private String keyStart() {
        return name().substring(0, name().lastIndexOf('/'));
    }

    /** Returns the part of the key after its last slash. */
    private String keyEnd() {
        return name().substring(name().lastIndexOf('/') + 1);
    }

    private boolean isActive() throws IOException {
        return field(after, "state").equals("active");
    }

    private static String field(byte @Nullable [] value, String name) throws IOException {
        return value == null ? "" : SystemTables.parse(value).getOrDefault(name, "");
    }
}
