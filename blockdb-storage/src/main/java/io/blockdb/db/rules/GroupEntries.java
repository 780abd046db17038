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
 * The entries of {@code _principals} that make a principal a group. Each is written once, in the batch that adds the
 * principal. A group has no credentials, and two active principals are never the same group.
 *
 * <pre>
 *   group/ID  {"issuer":"https://login.example.org","claim":"groups","value":"finance"}
 * </pre>
 *
 * <p>History: level 9.
 */
public final class GroupEntries {
    /** The level of the rules that groups and first logins need. */
    public static final int LEVEL = 9;

    private static final String PREFIX = "group/";

    private GroupEntries() {}

    /** The key of a principal's entry. With an empty id, the prefix of all. */
    public static byte[] key(String principal) {
        return (PREFIX + principal).getBytes(StandardCharsets.US_ASCII);
    }

    /** The id of the principal in a key, or null if the key is not a group's. */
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

    static Finding decide(SystemOperation question, Operation.SetGroup set) throws IOException {
        question.requireLevel(LEVEL, "a group");
        byte[] value = value(set.group());
        DecisionView.CurrentEntry current = question.current();
        if (current != null && question.isValue(current, value)) {
            return question.exists();
        }
        PrincipalsTable.requireActive(question, set.principal());
        long own = question.added().stream()
                .filter(entry -> entry.table().isSystem()
                        && new String(entry.key(), StandardCharsets.ISO_8859_1).startsWith(set.principal()))
                .count();
        if (own != 1
                || question.value(SystemTables.PRINCIPALS, question.key().key()) != null
                || question.rules()
                                .view()
                                .current(SystemTables.PRINCIPALS, PrincipalsTable.principalKey(set.principal()))
                        != null) {
            throw question.refuse(
                    Reason.INVALID, "only a principal that this batch adds, without credentials, can become a group");
        }
        for (DecisionView.TableKey key : PrincipalsTable.keys(question, key(""))) {
            Principal other = Arrays.equals(value, question.value(key.table(), key.key()))
                    ? PrincipalsTable.find(question, String.valueOf(idIn(key.key())))
                    : null;
            if (other != null && other.active()) {
                throw question.refuse(
                        Reason.PRINCIPAL_CONFLICT, "principal '" + other.name() + "' is this group already");
            }
        }
        return question.adds(value);
    }

    /** @throws io.blockdb.db.RefusedException if a principal is a group */
    static void requireNoGroup(SystemOperation question, String principal) throws IOException {
        if (question.value(SystemTables.PRINCIPALS, key(principal)) != null) {
            throw question.refuse(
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
