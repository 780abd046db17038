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
 * {@code _principals}: principals, their API tokens, and {@linkplain GroupEntries groups}. The fields are written in
 * this order:
 *
 * <pre>
 *   ID              {"name":"ada","state":"active","grants":[{"role":"writer","table":"invoices"},{"role":"auditor"}]}
 *   ID/token/TOKEN  {"label":"nightly import","state":"active","expires_at":0}
 * </pre>
 *
 * <p>The id of a principal or token is used once. The name of a removed principal can be used again. {@code state}
 * changes once, to {@code removed} (then there are no grants) or {@code revoked}, and only after the credential was
 * erased.
 *
 * <p>History: level 1.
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

    /** The key of a token, in this table and in {@code _credentials}. */
    public static byte[] tokenKey(String principal, String token) {
        return (principal + TOKEN + token).getBytes(StandardCharsets.US_ASCII);
    }

    public static boolean isPrincipal(byte[] key) {
        return key.length == ID_LENGTH;
    }

    /** The part of a key after the principal's id, or null if the key does not begin with an id. */
    static @Nullable String afterId(byte[] key) {
        String text = new String(key, StandardCharsets.ISO_8859_1);
        return text.length() >= ID_LENGTH && Principal.isId(text.substring(0, ID_LENGTH))
                ? text.substring(ID_LENGTH)
                : null;
    }

    /** The id at the beginning of a key. The key must have one. */
    public static String idIn(byte[] key) {
        return new String(key, 0, ID_LENGTH, StandardCharsets.ISO_8859_1);
    }

    /** The id of the token in a key, or null if the key is not a token's. */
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

    private static boolean isActive(@Nullable String state, String over) {
        if (!ACTIVE.equals(state) && !over.equals(state)) {
            throw new IllegalArgumentException("state: expected " + ACTIVE + " or " + over + ", found " + state);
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

    /** @throws CorruptionException if an entry cannot be parsed */
    static void requireParsable(byte[] key, byte[] value) throws CorruptionException {
        if (isPrincipal(key)) {
            principal(key, value);
        } else if (GroupEntries.idIn(key) != null) {
            GroupEntries.group(value);
        } else {
            token(key, value);
        }
    }

    // ---- Deciding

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
    byte @Nullable [] valueOf(SystemOperation question) throws IOException {
        Operation operation = question.operation();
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
        byte[] key = question.key().key();
        byte[] before = question.value(SystemTables.PRINCIPALS, key);
        if (before == null) {
            return null;
        }
        if (operation instanceof Operation.ChangeGrants change) {
            return value(changed(question, principal(key, before), change));
        }
        return operation instanceof Operation.RemovePrincipal
                ? value(principal(key, before).removed())
                : value(token(key, before).revoked());
    }

    /** The current state of a principal, or null if there never was one with this id. */
    static @Nullable Principal find(SystemOperation question, String id) throws IOException {
        byte[] key = principalKey(id);
        byte[] value = question.value(SystemTables.PRINCIPALS, key);
        return value == null ? null : principal(key, value);
    }

    /** @throws RefusedException if there is no such principal, or it was removed */
    static Principal requireActive(SystemOperation question, String id) throws IOException {
        Principal principal = find(question, id);
        if (principal == null || !principal.active()) {
            throw noPrincipal(question, id);
        }
        return principal;
    }

    /** @throws RefusedException if there is no such token, or it was revoked */
    static void requireActive(SystemOperation question, String principal, String id) throws IOException {
        byte[] key = tokenKey(principal, id);
        byte[] value = question.value(SystemTables.PRINCIPALS, key);
        if (value == null || !token(key, value).active()) {
            throw noToken(question, principal, id);
        }
    }

    private static RefusedException noPrincipal(SystemOperation question, String id) {
        return question.refuse(Reason.NO_SUCH_PRINCIPAL, "there is no principal with id " + id + ", or it was removed");
    }

    private static RefusedException noToken(SystemOperation question, String principal, String id) {
        return question.refuse(
                Reason.NO_SUCH_PRINCIPAL,
                "there is no token with id " + id + " of principal " + principal + ", or it was revoked");
    }

    @Override
    Finding decide(SystemOperation question) throws IOException {
        Operation operation = question.operation();
        if (operation instanceof Operation.AddIfUnchanged guarded) {
            question.requireLevel(GroupEntries.LEVEL, "a first login");
            if (question.current() == null) {
                requireUnchanged(question, guarded.entries());
            }
            return add(
                    question,
                    value(guarded.add().principal()),
                    guarded.add().principal().name());
        }
        if (operation instanceof Operation.AddPrincipal add) {
            return add(question, value(add.principal()), add.principal().name());
        }
        if (operation instanceof Operation.AddToken add) {
            requireActive(question, add.token().principal());
            GroupEntries.requireNoGroup(question, add.token().principal());
            return add(question, value(add.token()), null);
        }
        if (operation instanceof Operation.SetGroup set) {
            return GroupEntries.decide(question, set);
        }
        if (operation instanceof Operation.ChangeGrants change) {
            Principal before = requireActive(question, change.principal());
            Principal after = changed(question, before, change);
            return question.current() != null && after.equals(before) ? question.exists() : question.adds(value(after));
        }
        return operation instanceof Operation.RemovePrincipal remove
                ? remove(question, remove.principal())
                : revoke(question, (Operation.RevokeToken) operation);
    }

    /** @param name name of a new principal, which must differ from all active ones; null if a token is added */
    private static Finding add(SystemOperation question, byte[] value, @Nullable String name) throws IOException {
        DecisionView.CurrentEntry current = question.current();
        if (current == null) {
            if (name != null) {
                requireFree(question, name);
            }
            return question.adds(value);
        }
        if (question.isValue(current, value)) {
            return question.exists();
        }
        throw question.refuse(Reason.PRINCIPAL_CONFLICT, "this id was used before (see _principals); use another one");
    }

    /** The keys with a prefix, and all that the batch has added. */
    static Set<DecisionView.TableKey> keys(SystemOperation question, byte[] prefix) throws IOException {
        Set<DecisionView.TableKey> keys = question.rules().view().keys(SystemTables.PRINCIPALS, prefix);
        for (Planned entry : question.added()) {
            if (entry.table().equals(SystemTables.PRINCIPALS)) {
                keys.add(new DecisionView.TableKey(entry.table(), entry.key()));
            }
        }
        return keys;
    }

    /** @throws RefusedException if a principal was added or changed after the first {@code entries} entries */
    private static void requireUnchanged(SystemOperation question, long entries) throws IOException {
        for (DecisionView.TableKey key : keys(question, new byte[0])) {
            DecisionView.CurrentEntry entry =
                    isPrincipal(key.key()) ? question.rules().view().current(key.table(), key.key()) : null;
            if (entry != null && entry.sequence() >= entries) {
                throw question.refuse(
                        Reason.CREDENTIAL_CHANGED, "another principal was changed concurrently; try again");
            }
        }
    }

    private static void requireFree(SystemOperation question, String name) throws IOException {
        for (DecisionView.TableKey other : keys(question, new byte[0])) {
            byte[] value = isPrincipal(other.key()) ? question.value(SystemTables.PRINCIPALS, other.key()) : null;
            Principal principal = value == null ? null : principal(other.key(), value);
            if (principal != null && principal.active() && principal.name().equals(name)) {
                throw question.refuse(Reason.PRINCIPAL_CONFLICT, "there is already a principal '" + name + "'");
            }
        }
    }

    /** Applies the change to the current grants, so that two concurrent changes both take effect. */
    private static Principal changed(SystemOperation question, Principal before, Operation.ChangeGrants change) {
        Set<Grant> grants = new TreeSet<>(before.grants());
        grants.addAll(change.granted());
        change.revoked().forEach(grants::remove);
        try {
            return before.with(grants);
        } catch (IllegalArgumentException e) {
            throw question.refuse(Reason.INVALID, String.valueOf(e.getMessage()));
        }
    }

    private static Finding remove(SystemOperation question, String id) throws IOException {
        Principal before = find(question, id);
        if (before == null) {
            throw noPrincipal(question, id);
        }
        if (question.current() != null && !before.active()) {
            return question.exists();
        }
        CredentialsTable.requireAllErased(question, id);
        return question.adds(value(before.removed()));
    }

    private static Finding revoke(SystemOperation question, Operation.RevokeToken revoke) throws IOException {
        byte[] key = question.key().key();
        byte[] value = question.value(SystemTables.PRINCIPALS, key);
        if (value == null) {
            throw noToken(question, revoke.principal(), revoke.token());
        }
        ApiToken before = token(key, value);
        if (question.current() != null && !before.active()) {
            return question.exists();
        }
        CredentialsTable.requireErased(question, key);
        return question.adds(value(before.revoked()));
    }

    // ---- Verifying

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
