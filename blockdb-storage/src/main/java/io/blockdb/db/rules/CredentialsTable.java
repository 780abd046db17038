package io.blockdb.db.rules;

import io.blockdb.access.ApiToken;
import io.blockdb.access.Identity;
import io.blockdb.access.PasswordHash;
import io.blockdb.base.CorruptionException;
import io.blockdb.base.TableName;
import io.blockdb.db.Decider.Finding;
import io.blockdb.db.Operation;
import io.blockdb.db.Planned;
import io.blockdb.db.RefusedException.Reason;
import io.blockdb.db.format.SystemTables;
import io.blockdb.proof.EntryLeaf;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.util.Arrays;
import java.util.Base64;
import java.util.HashMap;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/**
 * The system table {@code _credentials}, which stores password hashes, token hashes and single sign-on identities. Keys
 * and values have this form, with the JSON fields in this order:
 * <pre>
 *   ID/password     {"scheme":"pbkdf2-hmac-sha256","rounds":600000,"salt":"…base64…","hash":"…base64…"}
 *   ID/token/TOKEN  {"scheme":"sha256","hash":"…base64…"}
 *   ID/identity     {"scheme":"oidc","issuer":"https://login.example.org","subject":"248289761001","name":"Ada"}
 * </pre>
 *
 * <p>Every entry is salted, so that its value can be erased. A credential must be erased before it is replaced, its
 * token is revoked or its principal is removed, in the same batch or an earlier one. No hash is therefore kept longer
 * than it is in use.
 *
 * <p>The table exists from feature version 1. Identities need version 8.
 */
public final class CredentialsTable extends SystemTable {
    /** The lowest feature version that supports single sign-on identities. */
    static final int IDENTITY_LEVEL = 8;

    private static final String IDENTITY = "/identity";
    private static final String IDENTITY_SCHEME = "oidc";
    private static final String PASSWORD = "/password";
    private static final String PASSWORD_SCHEME = "pbkdf2-hmac-sha256";
    private static final String TOKEN_SCHEME = "sha256";

    @Override
    TableName name() {
        return SystemTables.CREDENTIALS;
    }

    // ---- Keys

    public static byte[] passwordKey(String principal) {
        return (principal + PASSWORD).getBytes(StandardCharsets.US_ASCII);
    }

    public static byte[] identityKey(String principal) {
        return (principal + IDENTITY).getBytes(StandardCharsets.US_ASCII);
    }

    /** Returns the key prefix that all credentials of a principal share, and that no other key has. */
    public static byte[] prefix(String principal) {
        return (principal + "/").getBytes(StandardCharsets.US_ASCII);
    }

    public static boolean isPassword(byte[] key) {
        return PASSWORD.equals(PrincipalsTable.afterId(key));
    }

    // ---- Values

    public static byte[] value(PasswordHash hash) {
        Base64.Encoder base64 = Base64.getEncoder();
        return SystemTables.json(out -> {
            out.writeStringField("scheme", PASSWORD_SCHEME);
            out.writeNumberField("rounds", hash.rounds());
            out.writeStringField("salt", base64.encodeToString(hash.salt()));
            out.writeStringField("hash", base64.encodeToString(hash.hash()));
        });
    }

    private static byte[] value(byte[] digest) {
        return SystemTables.json(out -> {
            out.writeStringField("scheme", TOKEN_SCHEME);
            out.writeStringField("hash", Base64.getEncoder().encodeToString(digest));
        });
    }

    private static byte[] value(Identity identity) {
        return SystemTables.json(out -> {
            out.writeStringField("scheme", IDENTITY_SCHEME);
            out.writeStringField("issuer", identity.issuer());
            out.writeStringField("subject", identity.subject());
            out.writeStringField("name", identity.name());
        });
    }

    public static Identity identity(byte[] value) throws CorruptionException {
        Map<String, String> fields = fields(value, IDENTITY_SCHEME);
        try {
            return new Identity(
                    fields.getOrDefault("issuer", ""),
                    fields.getOrDefault("subject", ""),
                    fields.getOrDefault("name", ""));
        } catch (IllegalArgumentException e) {
            throw malformed();
        }
    }

    public static PasswordHash password(byte[] value) throws CorruptionException {
        Map<String, String> fields = fields(value, PASSWORD_SCHEME);
        try {
            return PasswordHash.kept(
                    Integer.parseInt(String.valueOf(fields.get("rounds"))),
                    decoded(fields, "salt"),
                    decoded(fields, "hash"));
        } catch (IllegalArgumentException e) {
            throw malformed();
        }
    }

    /** Parses the value of a token's credential, and returns the SHA-256 of the token's secret. */
    public static byte[] tokenDigest(byte[] value) throws CorruptionException {
        try {
            return decoded(fields(value, TOKEN_SCHEME), "hash");
        } catch (IllegalArgumentException e) {
            throw malformed();
        }
    }

    private static Map<String, String> fields(byte[] value, String scheme) throws CorruptionException {
        Map<String, String> fields;
        try {
            fields = SystemTables.parse(value);
        } catch (CorruptionException e) {
            throw malformed();
        }
        if (!scheme.equals(fields.get("scheme"))) {
            throw malformed();
        }
        return fields;
    }

    private static byte[] decoded(Map<String, String> fields, String name) {
        return Base64.getDecoder().decode(fields.getOrDefault(name, ""));
    }

    /**
     * Returns the exception for an unparsable credential. It has no cause, because the parser's message might quote
     * part of a secret.
     */
    private static CorruptionException malformed() {
        return new CorruptionException(SystemTables.CREDENTIALS.toString(), 0, 0, "an entry does not parse");
    }

    // ---- Validating operations

    @Override
    byte @Nullable [] keyOf(Operation operation) {
        if (operation instanceof Operation.SetPassword set) {
            return passwordKey(set.principal());
        }
        if (operation instanceof Operation.SetIdentity set) {
            return identityKey(set.principal());
        }
        return operation instanceof Operation.SetToken set
                ? PrincipalsTable.tokenKey(set.principal(), set.token())
                : null;
    }

    @Override
    byte[] valueOf(SystemOperation op) {
        if (op.operation() instanceof Operation.SetIdentity set) {
            return value(set.identity());
        }
        return op.operation() instanceof Operation.SetPassword set
                ? value(set.hash())
                : value(((Operation.SetToken) op.operation()).digest());
    }

    @Override
    Finding decide(SystemOperation op) throws IOException {
        if (op.operation() instanceof Operation.SetPassword set) {
            PrincipalsTable.requireActive(op, set.principal());
        } else if (op.operation() instanceof Operation.SetToken set) {
            PrincipalsTable.requireActive(op, set.principal());
            PrincipalsTable.requireActive(op, set.principal(), set.token());
        } else if (op.operation() instanceof Operation.SetIdentity set) {
            PrincipalsTable.requireActive(op, set.principal());
            op.requireLevel(IDENTITY_LEVEL, "single sign-on");
        }
        GroupEntries.requireNoGroup(op, PrincipalsTable.idIn(op.key().key()));
        if (op.salt().length != EntryLeaf.SALT_LENGTH) {
            throw op.refuse(Reason.INVALID, "a credential needs a salt");
        }
        DecisionView.CurrentEntry current = op.current();
        byte[] value = valueOf(op);
        if (current != null && !op.isErased(current) && op.isValue(current, value)) {
            return op.exists();
        }
        requireErased(op, op.key().key());
        return op.adds(value);
    }

    /**
     * Checks that the credential with the given key is absent, already erased, or erased by an earlier operation of
     * this batch.
     *
     * @throws io.blockdb.db.RefusedException if the credential would survive the batch
     */
    static void requireErased(SystemOperation op, byte[] key) throws IOException {
        DecisionView.CurrentEntry current = op.rules().view().current(SystemTables.CREDENTIALS, key);
        if (current == null || op.isErased(current)) {
            return;
        }
        byte[] erasure = SystemTables.erasureKey(current.sequence());
        for (Planned entry : op.added()) {
            if (entry.table().equals(SystemTables.ERASURES) && Arrays.equals(entry.key(), erasure)) {
                return;
            }
        }
        throw op.refuse(
                Reason.CREDENTIAL_CHANGED,
                "a credential of this principal was changed concurrently (see _credentials, sequence "
                        + current.sequence() + "), and this batch does not erase it; try again");
    }

    /**
     * Checks that no credential of a principal survives the batch that removes the principal.
     *
     * @throws io.blockdb.db.RefusedException if a credential is not erased, or the batch sets a new one
     */
    static void requireAllErased(SystemOperation op, String principal) throws IOException {
        for (DecisionView.TableKey key : op.rules().view().keys(SystemTables.CREDENTIALS, prefix(principal))) {
            requireErased(op, key.key());
        }
        for (Planned entry : op.added()) {
            if (entry.table().equals(SystemTables.CREDENTIALS)
                    && PrincipalsTable.idIn(entry.key()).equals(principal)) {
                throw op.refuse(
                        Reason.INVALID, "the batch sets a credential of a principal, and removes the principal");
            }
        }
    }

    // ---- Verifying stored entries

    @Override
    @Nullable
    public String check(EntryLeaf leaf, byte @Nullable [] value, long sequence, SystemTableHistory history) {
        if (!history.isWhole) {
            return null;
        }
        byte[] key = leaf.key();
        String token = PrincipalsTable.tokenOf(key);
        boolean identity = history.level >= IDENTITY_LEVEL && IDENTITY.equals(PrincipalsTable.afterId(key));
        if (token == null && !identity && !isPassword(key)) {
            return "_credentials: the key names no password or token";
        }
        String id = PrincipalsTable.idIn(key);
        Long before = history.credentials
                .computeIfAbsent(id, unused -> new HashMap<>())
                .put(token == null ? PrincipalsTable.afterId(key) : token, sequence);
        ApiToken issued = token == null ? null : history.tokens.get(id + token);
        if (!history.isActive(id) || (token != null && (issued == null || !issued.active()))) {
            return "_credentials: a credential of a principal or token that is not there";
        }
        if (history.groups.containsKey(id)) {
            return "_credentials: a credential of a group";
        }
        return before == null || history.erasures.isErased(before)
                ? null
                : "_credentials: replaces the entry at sequence " + before + ", which was not erased";
    }
}
