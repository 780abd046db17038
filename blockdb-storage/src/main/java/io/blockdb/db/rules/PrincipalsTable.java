package io.blockdb.db.rules;

import com.fasterxml.jackson.core.JsonParser;
import com.fasterxml.jackson.core.JsonToken;
import io.blockdb.access.ApiToken;
import io.blockdb.access.Grant;
import io.blockdb.access.Principal;
import io.blockdb.access.Role;
import io.blockdb.base.CorruptionException;
import io.blockdb.base.TableName;
import io.blockdb.db.Decider.Finding;
import io.blockdb.db.Operation;
import io.blockdb.db.Planned;
import io.blockdb.db.RefusedException;
import io.blockdb.db.RefusedException.Reason;
import io.blockdb.db.format.SystemTables;
import io.blockdb.proof.EntryLeaf;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeSet;
import org.jspecify.annotations.Nullable;

/**
 * The system table {@code _principals}, which stores principals, their API tokens, and
 * {@linkplain GroupEntries groups}. Keys and values have this form, with the JSON fields in this order:
 * <pre>
 *   ID              {"name":"ada","state":"active","grants":[{"role":"writer","table":"invoices"},{"role":"auditor"}]}
 *   ID/token/TOKEN  {"label":"nightly import","state":"active","expires_at":0}
 * </pre>
 *
 * <p>The id of a principal or token is never reused, but the name of a removed principal can be. {@code state} changes
 * at most once, to {@code removed} for a principal or {@code revoked} for a token, and only after the matching
 * credentials were erased. A removed principal has no grants.
 *
 * <p>The table exists from feature version 1.
 */
public final class PrincipalsTable extends SystemTable {
    private static final String ACTIVE = "active";
    private static final String REMOVED = "removed";
    private static final String REVOKED = "revoked";
    private static final String TOKEN = "/token/";
    private static final int ID_LENGTH = 16;

    @Override
    TableName name() {
        return SystemTables.PRINCIPALS;
    }

    // ---- Keys

    public static byte[] principalKey(String principal) {
        return principal.getBytes(StandardCharsets.US_ASCII);
    }

    /** Returns the key of an API token, which is the same in {@code _principals} and {@code _credentials}. */
    public static byte[] tokenKey(String principal, String token) {
        return (principal + TOKEN + token).getBytes(StandardCharsets.US_ASCII);
    }

    public static boolean isPrincipal(byte[] key) {
        return key.length == ID_LENGTH;
    }

    /** Returns what follows the principal id in a key, or null if the key does not begin with an id. */
    static @Nullable String afterId(byte[] key) {
        String text = new String(key, StandardCharsets.ISO_8859_1);
        return text.length() >= ID_LENGTH && Principal.isId(text.substring(0, ID_LENGTH))
                ? text.substring(ID_LENGTH)
                : null;
    }

    /** Returns the principal id at the start of a key. The key must begin with one. */
    public static String idIn(byte[] key) {
        return new String(key, 0, ID_LENGTH, StandardCharsets.ISO_8859_1);
    }

    /** Returns the token id in a key of the form {@code ID/token/TOKEN}, or null for any other key. */
    public static @Nullable String tokenOf(byte[] key) {
        String rest = afterId(key);
        String id = rest != null && rest.startsWith(TOKEN) ? rest.substring(TOKEN.length()) : "";
        return Principal.isId(id) ? id : null;
    }

    // ---- Values

    public static byte[] value(Principal principal) {
        return SystemTables.json(out -> {
            out.writeStringField("name", principal.name());
            out.writeStringField("state", principal.active() ? ACTIVE : REMOVED);
            out.writeArrayFieldStart("grants");
            for (Grant grant : principal.grants()) {
                out.writeStartObject();
                out.writeStringField("role", grant.role().toString());
                TableName table = grant.table();
                if (table != null) {
                    out.writeStringField("table", table.toString());
                }
                out.writeEndObject();
            }
            out.writeEndArray();
        });
    }

    public static byte[] value(ApiToken token) {
        return SystemTables.json(out -> {
            out.writeStringField("label", token.label());
            out.writeStringField("state", token.active() ? ACTIVE : REVOKED);
            out.writeNumberField("expires_at", token.expiresAt());
        });
    }

    public static Principal principal(byte[] key, byte[] value) throws CorruptionException {
        try (JsonParser in = SystemTables.JSON.createParser(value)) {
            expect(in.nextToken(), JsonToken.START_OBJECT);
            String name = "";
            String state = "";
            List<Grant> grants = new ArrayList<>();
            for (JsonToken next = in.nextToken(); next == JsonToken.FIELD_NAME; next = in.nextToken()) {
                String field = in.currentName();
                in.nextToken();
                switch (field) {
                    case "name" -> name = text(in);
                    case "state" -> state = text(in);
                    case "grants" -> grants = grants(in);
                    default -> throw new IllegalArgumentException("unknown field '" + field + "'");
                }
            }
            expect(in.currentToken(), JsonToken.END_OBJECT);
            boolean active = isActive(state, REMOVED);
            if (!active && !grants.isEmpty()) {
                throw new IllegalArgumentException("a removed principal has grants");
            }
            return new Principal(new String(key, StandardCharsets.ISO_8859_1), name, active, grants);
        } catch (IOException | IllegalArgumentException e) {
            throw malformed(e);
        }
    }

    private static List<Grant> grants(JsonParser in) throws IOException {
        expect(in.currentToken(), JsonToken.START_ARRAY);
        List<Grant> grants = new ArrayList<>();
        while (in.nextToken() == JsonToken.START_OBJECT) {
            String role = "";
            @Nullable TableName table = null;
            while (in.nextToken() == JsonToken.FIELD_NAME) {
                String field = in.currentName();
                in.nextToken();
                switch (field) {
                    case "role" -> role = text(in);
                    case "table" -> table = TableName.of(text(in));
                    default -> throw new IllegalArgumentException("unknown field '" + field + "' of a grant");
                }
            }
            grants.add(new Grant(Role.parse(role), table));
        }
        expect(in.currentToken(), JsonToken.END_ARRAY);
        return grants;
    }

    private static String text(JsonParser in) throws IOException {
        expect(in.currentToken(), JsonToken.VALUE_STRING);
        return in.getText();
    }

    private static void expect(@Nullable JsonToken found, JsonToken expected) {
        if (found != expected) {
            throw new IllegalArgumentException("expected " + expected + ", found " + found);
        }
    }

    private static boolean isActive(@Nullable String state, String inactiveState) {
        if (!ACTIVE.equals(state) && !inactiveState.equals(state)) {
            throw new IllegalArgumentException(
                    "state: expected " + ACTIVE + " or " + inactiveState + ", found " + state);
        }
        return ACTIVE.equals(state);
    }

    public static ApiToken token(byte[] key, byte[] value) throws CorruptionException {
        Map<String, String> fields = SystemTables.parse(value);
        String token = tokenOf(key);
        try {
            if (token == null) {
                throw new IllegalArgumentException("the key names no token");
            }
            return new ApiToken(
                    idIn(key),
                    token,
                    String.valueOf(fields.get("label")),
                    Long.parseLong(String.valueOf(fields.get("expires_at"))),
                    isActive(fields.get("state"), REVOKED));
        } catch (IllegalArgumentException e) {
            throw malformed(e);
        }
    }

    static CorruptionException malformed(Exception cause) {
        return new CorruptionException(
                SystemTables.PRINCIPALS.toString(), 0, 0, "an entry does not parse: " + cause.getMessage(), cause);
    }

    /**
     * Checks that an entry of {@code _principals} can be parsed.
     *
     * @throws CorruptionException if it cannot
     */
    static void requireParsable(byte[] key, byte[] value) throws CorruptionException {
        if (isPrincipal(key)) {
            principal(key, value);
        } else if (GroupEntries.idIn(key) != null) {
            GroupEntries.group(value);
        } else {
            token(key, value);
        }
    }

    // ---- Validating operations

    @Override
    byte @Nullable [] keyOf(Operation operation) {
        if (operation instanceof Operation.AddIfUnchanged guarded) {
            return keyOf(guarded.add());
        }
        if (operation instanceof Operation.AddPrincipal add) {
            return principalKey(add.principal().id());
        }
        if (operation instanceof Operation.ChangeGrants change) {
            return principalKey(change.principal());
        }
        if (operation instanceof Operation.RemovePrincipal remove) {
            return principalKey(remove.principal());
        }
        if (operation instanceof Operation.AddToken add) {
            return tokenKey(add.token().principal(), add.token().id());
        }
        if (operation instanceof Operation.SetGroup set) {
            return GroupEntries.key(set.principal());
        }
        return operation instanceof Operation.RevokeToken revoke ? tokenKey(revoke.principal(), revoke.token()) : null;
    }

    @Override
    byte @Nullable [] valueOf(SystemOperation op) throws IOException {
        Operation operation = op.operation();
        if (operation instanceof Operation.AddIfUnchanged guarded) {
            return value(guarded.add().principal());
        }
        if (operation instanceof Operation.AddPrincipal add) {
            return value(add.principal());
        }
        if (operation instanceof Operation.AddToken add) {
            return value(add.token());
        }
        if (operation instanceof Operation.SetGroup set) {
            return GroupEntries.value(set.group());
        }
        byte[] key = op.key().key();
        byte[] before = op.value(SystemTables.PRINCIPALS, key);
        if (before == null) {
            return null;
        }
        if (operation instanceof Operation.ChangeGrants change) {
            return value(changed(op, principal(key, before), change));
        }
        return operation instanceof Operation.RemovePrincipal
                ? value(principal(key, before).removed())
                : value(token(key, before).revoked());
    }

    /** Returns a principal as the earlier operations of the batch have left it, or null if the id was never used. */
    static @Nullable Principal find(SystemOperation op, String id) throws IOException {
        byte[] key = principalKey(id);
        byte[] value = op.value(SystemTables.PRINCIPALS, key);
        return value == null ? null : principal(key, value);
    }

    /**
     * Returns the active principal with the given id.
     *
     * @throws RefusedException if there is no such principal, or it was removed
     */
    static Principal requireActive(SystemOperation op, String id) throws IOException {
        Principal principal = find(op, id);
        if (principal == null || !principal.active()) {
            throw noPrincipal(op, id);
        }
        return principal;
    }

    /**
     * Checks that a principal has an active API token with the given id.
     *
     * @throws RefusedException if there is no such token, or it was revoked
     */
    static void requireActive(SystemOperation op, String principal, String id) throws IOException {
        byte[] key = tokenKey(principal, id);
        byte[] value = op.value(SystemTables.PRINCIPALS, key);
        if (value == null || !token(key, value).active()) {
            throw noToken(op, principal, id);
        }
    }

    private static RefusedException noPrincipal(SystemOperation op, String id) {
        return op.refuse(Reason.NO_SUCH_PRINCIPAL, "there is no principal with id " + id + ", or it was removed");
    }

    private static RefusedException noToken(SystemOperation op, String principal, String id) {
        return op.refuse(
                Reason.NO_SUCH_PRINCIPAL,
                "there is no token with id " + id + " of principal " + principal + ", or it was revoked");
    }

    @Override
    Finding decide(SystemOperation op) throws IOException {
        Operation operation = op.operation();
        if (operation instanceof Operation.AddIfUnchanged guarded) {
            op.requireLevel(GroupEntries.LEVEL, "a first login");
            if (op.current() == null) {
                requireUnchanged(op, guarded.entries());
            }
            return add(
                    op,
                    value(guarded.add().principal()),
                    guarded.add().principal().name());
        }
        if (operation instanceof Operation.AddPrincipal add) {
            return add(op, value(add.principal()), add.principal().name());
        }
        if (operation instanceof Operation.AddToken add) {
            requireActive(op, add.token().principal());
            GroupEntries.requireNoGroup(op, add.token().principal());
            return add(op, value(add.token()), null);
        }
        if (operation instanceof Operation.SetGroup set) {
            return GroupEntries.decide(op, set);
        }
        if (operation instanceof Operation.ChangeGrants change) {
            Principal before = requireActive(op, change.principal());
            Principal after = changed(op, before, change);
            return op.current() != null && after.equals(before) ? op.exists() : op.adds(value(after));
        }
        return operation instanceof Operation.RemovePrincipal remove
                ? remove(op, remove.principal())
                : revoke(op, (Operation.RevokeToken) operation);
    }

    /**
     * Validates the addition of a principal or an API token. Adding the same value again is idempotent.
     *
     * @param name the new principal's name, which no active principal may have; null if a token is added
     */
    private static Finding add(SystemOperation op, byte[] value, @Nullable String name) throws IOException {
        DecisionView.CurrentEntry current = op.current();
        if (current == null) {
            if (name != null) {
                requireNameUnused(op, name);
            }
            return op.adds(value);
        }
        if (op.isValue(current, value)) {
            return op.exists();
        }
        throw op.refuse(Reason.PRINCIPAL_CONFLICT, "this id was used before (see _principals); use another one");
    }

    /**
     * Returns the keys of {@code _principals} that begin with a prefix, plus all keys that the current batch has added
     * to that table, whatever their prefix.
     */
    static Set<DecisionView.TableKey> keys(SystemOperation op, byte[] prefix) throws IOException {
        Set<DecisionView.TableKey> keys = op.rules().view().keys(SystemTables.PRINCIPALS, prefix);
        for (Planned entry : op.added()) {
            if (entry.table().equals(SystemTables.PRINCIPALS)) {
                keys.add(new DecisionView.TableKey(entry.table(), entry.key()));
            }
        }
        return keys;
    }

    /**
     * Checks that no principal was added or changed after the first {@code entries} entries of the ledger.
     *
     * @throws RefusedException if one was
     */
    private static void requireUnchanged(SystemOperation op, long entries) throws IOException {
        for (DecisionView.TableKey key : keys(op, new byte[0])) {
            DecisionView.CurrentEntry entry =
                    isPrincipal(key.key()) ? op.rules().view().current(key.table(), key.key()) : null;
            if (entry != null && entry.sequence() >= entries) {
                throw op.refuse(Reason.CREDENTIAL_CHANGED, "another principal was changed concurrently; try again");
            }
        }
    }

    private static void requireNameUnused(SystemOperation op, String name) throws IOException {
        for (DecisionView.TableKey other : keys(op, new byte[0])) {
            byte[] value = isPrincipal(other.key()) ? op.value(SystemTables.PRINCIPALS, other.key()) : null;
            Principal principal = value == null ? null : principal(other.key(), value);
            if (principal != null && principal.active() && principal.name().equals(name)) {
                throw op.refuse(Reason.PRINCIPAL_CONFLICT, "there is already a principal '" + name + "'");
            }
        }
    }

    /**
     * Returns the principal with the given grants added and revoked. The change is applied to the current grants, so
     * that two concurrent changes both take effect.
     */
    private static Principal changed(SystemOperation op, Principal before, Operation.ChangeGrants change) {
        Set<Grant> grants = new TreeSet<>(before.grants());
        grants.addAll(change.granted());
        change.revoked().forEach(grants::remove);
        try {
            return before.with(grants);
        } catch (IllegalArgumentException e) {
            throw op.refuse(Reason.INVALID, String.valueOf(e.getMessage()));
        }
    }

    private static Finding remove(SystemOperation op, String id) throws IOException {
        Principal before = find(op, id);
        if (before == null) {
            throw noPrincipal(op, id);
        }
        if (op.current() != null && !before.active()) {
            return op.exists();
        }
        CredentialsTable.requireAllErased(op, id);
        return op.adds(value(before.removed()));
    }

    private static Finding revoke(SystemOperation op, Operation.RevokeToken revoke) throws IOException {
        byte[] key = op.key().key();
        byte[] value = op.value(SystemTables.PRINCIPALS, key);
        if (value == null) {
            throw noToken(op, revoke.principal(), revoke.token());
        }
        ApiToken before = token(key, value);
        if (op.current() != null && !before.active()) {
            return op.exists();
        }
        CredentialsTable.requireErased(op, key);
        return op.adds(value(before.revoked()));
    }

    // ---- Verifying stored entries

    @Override
    @Nullable
    public String check(EntryLeaf leaf, byte @Nullable [] value, long sequence, SystemTableHistory history)
            throws IOException {
        if (value == null) {
            return null;
        }
        String group = GroupEntries.idIn(leaf.key());
        String problem = isPrincipal(leaf.key())
                ? check(principal(leaf.key(), value), history)
                : group != null
                        ? GroupEntries.check(group, GroupEntries.group(value), history)
                        : check(token(leaf.key(), value), history);
        return problem == null || !history.isWhole ? null : "_principals: " + problem;
    }

    private static @Nullable String check(Principal principal, SystemTableHistory history) {
        String id = principal.id();
        Principal before = history.principals.put(id, principal);
        if (before != null && !before.active()) {
            return "principal " + id + " was removed, but a later entry adds it again";
        }
        if (before != null && !before.name().equals(principal.name())) {
            return "the name of principal " + id + " never changes: expected " + before.name() + ", found "
                    + principal.name();
        }
        if (!principal.active()) {
            history.principalNames.remove(principal.name());
            if (before == null) {
                return "principal " + id + " is removed, but was never added";
            }
            boolean erased = history.credentials.getOrDefault(id, Map.of()).values().stream()
                    .allMatch(history.erasures::isErased);
            return erased ? null : "principal " + id + " is removed, but one of its credentials was not erased";
        }
        String other = history.principalNames.put(principal.name(), id);
        return other == null || other.equals(id)
                ? null
                : "principals " + other + " and " + id + " have the same name '" + principal.name() + "'";
    }

    private static @Nullable String check(ApiToken token, SystemTableHistory history) {
        ApiToken before = history.tokens.put(token.principal() + token.id(), token);
        if (before == null) {
            return token.active() && history.isActive(token.principal())
                    ? null
                    : "token " + token.id() + " is new, but revoked or without an active principal";
        }
        if (!before.active() || token.active() || !token.equals(before.revoked())) {
            return "token " + token.id() + " was changed; a token can only be revoked, once";
        }
        Long credential =
                history.credentials.getOrDefault(token.principal(), Map.of()).get(token.id());
        return credential == null || history.erasures.isErased(credential)
                ? null
                : "token " + token.id() + " is revoked, but its credential was not erased";
    }
}
