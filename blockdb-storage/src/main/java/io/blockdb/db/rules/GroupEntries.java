package io.blockdb.db.rules;

import io.blockdb.access.Group;
import io.blockdb.access.Principal;
import io.blockdb.base.CorruptionException;
import io.blockdb.db.Decider.Finding;
import io.blockdb.db.Operation;
import io.blockdb.db.RefusedException.Reason;
import io.blockdb.db.format.SystemTables;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.util.Arrays;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/**
 * The entries of {@code _principals} that make a principal represent a single sign-on group. Each is written once, in
 * the batch that adds the principal. A group has no credentials, and no two active principals represent the same group.
 * <pre>
 *   group/ID  {"issuer":"https://login.example.org","claim":"groups","value":"finance"}
 * </pre>
 *
 * <p>Groups need feature version 9.
 */
public final class GroupEntries {
    /** The lowest feature version that supports groups, and adding a principal at its first login. */
    public static final int LEVEL = 9;

    private static final String PREFIX = "group/";

    private GroupEntries() {}

    /** Returns the key of a principal's group entry. An empty id gives the prefix of all such keys. */
    public static byte[] key(String principal) {
        return (PREFIX + principal).getBytes(StandardCharsets.US_ASCII);
    }

    /** Returns the principal id in the key of a group entry, or null if the key is of another kind. */
    public static @Nullable String idIn(byte[] key) {
        String text = new String(key, StandardCharsets.ISO_8859_1);
        String id = text.startsWith(PREFIX) ? text.substring(PREFIX.length()) : "";
        return Principal.isId(id) ? id : null;
    }

    public static byte[] value(Group group) {
        return SystemTables.json(out -> {
            out.writeStringField("issuer", group.issuer());
            out.writeStringField("claim", group.claim());
            out.writeStringField("value", group.value());
        });
    }

    public static Group group(byte[] value) throws CorruptionException {
        Map<String, String> fields = SystemTables.parse(value);
        try {
            return new Group(
                    fields.getOrDefault("issuer", ""),
                    fields.getOrDefault("claim", ""),
                    fields.getOrDefault("value", ""));
        } catch (IllegalArgumentException e) {
            throw PrincipalsTable.malformed(e);
        }
    }

    static Finding decide(SystemOperation op, Operation.SetGroup set) throws IOException {
        op.requireLevel(LEVEL, "a group");
        byte[] value = value(set.group());
        DecisionView.CurrentEntry current = op.current();
        if (current != null && op.isValue(current, value)) {
            return op.exists();
        }
        PrincipalsTable.requireActive(op, set.principal());
        long entriesOfPrincipal = op.added().stream()
                .filter(entry -> entry.table().isSystem()
                        && new String(entry.key(), StandardCharsets.ISO_8859_1).startsWith(set.principal()))
                .count();
        if (entriesOfPrincipal != 1
                || op.value(SystemTables.PRINCIPALS, op.key().key()) != null
                || op.rules().view().current(SystemTables.PRINCIPALS, PrincipalsTable.principalKey(set.principal()))
                        != null) {
            throw op.refuse(
                    Reason.INVALID, "only a principal that this batch adds, without credentials, can become a group");
        }
        for (DecisionView.TableKey key : PrincipalsTable.keys(op, key(""))) {
            Principal other = Arrays.equals(value, op.value(key.table(), key.key()))
                    ? PrincipalsTable.find(op, String.valueOf(idIn(key.key())))
                    : null;
            if (other != null && other.active()) {
                throw op.refuse(Reason.PRINCIPAL_CONFLICT, "principal '" + other.name() + "' is this group already");
            }
        }
        return op.adds(value);
    }

    /**
     * Checks that a principal is not a group, before it is given a credential or a token.
     *
     * @throws io.blockdb.db.RefusedException if the principal is a group
     */
    static void requireNoGroup(SystemOperation op, String principal) throws IOException {
        if (op.value(SystemTables.PRINCIPALS, key(principal)) != null) {
            throw op.refuse(
                    Reason.INVALID, "a group has no password, token or subject: its members log in by single sign-on");
        }
    }

    static @Nullable String check(String id, Group group, SystemTableHistory history) {
        boolean taken = history.groups.entrySet().stream()
                .anyMatch(other -> other.getValue().equals(group) && history.isActive(other.getKey()));
        boolean first = history.groups.put(id, group) == null;
        return history.level >= LEVEL && first && !taken && history.isActive(id) && !history.credentials.containsKey(id)
                ? null
                : "principal " + id + " cannot become this group: that needs level " + LEVEL
                        + ", a new principal, and a group that no other principal is";
    }
}
