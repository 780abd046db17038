package io.blockdb.db.restore;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.blockdb.access.Grant;
import io.blockdb.access.Principal;
import io.blockdb.base.TableName;
import io.blockdb.db.RetentionRule;
import io.blockdb.db.format.Break;
import io.blockdb.db.format.SystemTables;
import io.blockdb.db.rules.CredentialsTable;
import io.blockdb.db.rules.HoldsTable;
import io.blockdb.db.rules.KeysTable;
import io.blockdb.db.rules.PrincipalsTable;
import io.blockdb.db.rules.RetentionTable;
import java.io.IOException;
import java.util.Base64;
import java.util.HexFormat;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;

/**
 * Generates the CLI commands that repeat an abandoned fork's protections in the surviving history. Protections are
 * legal holds, erasures, revocations and the like. Unlike in a restore, they cannot be applied automatically, because
 * the surviving history runs on other machines, and accepts changes only from its admins.
 *
 * <p>The commands contain no stored data that a shell could interpret.
 */
public final class ForkCommands {
    /** The system tables that one command changes in every shard, so that only one shard's entries need commands. */
    public static final Set<TableName> FOR_ALL_SHARDS =
            Set.of(SystemTables.HOLDS, SystemTables.RETENTION, SystemTables.KEYS);

    private static final String SERVER = "blockdb-cli --url URL ";
    private static final String REASON = " --reason \"repeated from a history that was given up\"";
    private static final Pattern PLAIN = Pattern.compile("\\w[\\w./:@-]*");

    private final CommonPast past;
    private final long commonEntries;

    /** Reads the state that both histories share, as of the fork. It returns null for a missing key. */
    @FunctionalInterface
    public interface CommonPast {
        byte @Nullable [] get(TableName table, byte[] key) throws IOException;
    }

    public ForkCommands(CommonPast past, long commonEntries) {
        this.past = past;
        this.commonEntries = commonEntries;
    }

    /**
     * Returns the commands that repeat a system table entry written after the fork, or an empty list if none is needed.
     *
     * @param value the entry's value, or null for a credential
     */
    public List<String> of(TableName table, byte[] key, byte @Nullable [] value) throws IOException {
        if (value == null) {
            return password(key);
        } else if (table.equals(SystemTables.HOLDS)) {
            return List.of(hold(HoldsTable.parse(key, value)));
        } else if (table.equals(SystemTables.RETENTION)) {
            return periods(key, value);
        } else if (table.equals(SystemTables.ERASURES)) {
            return erasure(SystemTables.erasedSequence(key, 0, key.length), SystemTables.parse(value));
        } else if (table.equals(SystemTables.PRINCIPALS)) {
            return revocations(key, value);
        } else if (table.equals(SystemTables.KEYS) && past.get(table, key) != null) {
            String member = KeysTable.parse(value).node().replaceAll("[^\\w.-]", "_");
            return List.of("blockdb-cli --url URL_OF_" + member + " key rotate");
        } else if (table.equals(SystemTables.BREAKS)) {
            return keyCompromise(Break.parse(value, ""));
        }
        return List.of();
    }

    /**
     * Returns the command that places or releases a legal hold. A release is repeated too, because the hold would
     * otherwise block a later erasure.
     */
    private static String hold(HoldsTable.Entry hold) {
        if (!hold.active()) {
            return SERVER + "hold release " + hold.name() + REASON;
        }
        String prefix = hold.prefix().length == 0 ? "" : " --prefix " + argument(hold.prefix());
        return SERVER + "hold place " + hold.name() + " --table " + hold.table() + prefix + REASON;
    }

    private List<String> periods(byte[] table, byte[] value) throws IOException {
        RetentionRule before = RetentionTable.parse(past.get(SystemTables.RETENTION, table));
        RetentionRule after = LaterProtections.longer(before, RetentionTable.parse(value));
        String options = (after.keep().equals(before.keep()) ? "" : " --keep " + RetentionRule.text(after.keep()))
                + (after.eraseAfter().equals(before.eraseAfter())
                        ? ""
                        : " --erase-after " + RetentionRule.text(after.eraseAfter()));
        return options.isEmpty() ? List.of() : List.of(SERVER + "table alter " + new String(table, UTF_8) + options);
    }

    private List<String> erasure(long sequence, Map<String, String> fields) {
        TableName table = TableName.of(fields.getOrDefault("table", ""));
        byte[] key = Base64.getDecoder().decode(fields.getOrDefault("key", ""));
        return sequence >= commonEntries || table.isSystem()
                ? List.of()
                : List.of(SERVER + "erase " + argument(key) + " --table " + table + " --sequence " + sequence + REASON);
    }

    private List<String> password(byte[] key) throws IOException {
        if (!CredentialsTable.isPassword(key)) {
            return List.of();
        }
        String id = PrincipalsTable.idIn(key);
        return past.get(SystemTables.PRINCIPALS, PrincipalsTable.principalKey(id)) == null
                ? List.of()
                : List.of(SERVER + "auth set-password " + id);
    }

    private List<String> revocations(byte[] key, byte[] value) throws IOException {
        byte[] common = past.get(SystemTables.PRINCIPALS, key);
        if (common == null) {
            return List.of();
        }
        if (!PrincipalsTable.isPrincipal(key)) {
            return List.of(SERVER + "auth token revoke " + PrincipalsTable.tokenOf(key));
        }
        Principal after = PrincipalsTable.principal(key, value);
        if (!after.active()) {
            return List.of(SERVER + "auth remove " + after.id());
        }
        return PrincipalsTable.principal(key, common).grants().stream()
                .filter(grant -> !after.grants().contains(grant))
                .map(grant -> SERVER + "auth revoke " + after.id() + options(grant))
                .toList();
    }

    private List<String> keyCompromise(Break event) throws IOException {
        return event.kind() == Break.Kind.STOLEN_KEY
                        && past.get(SystemTables.KEYS, event.subject().getBytes(UTF_8)) != null
                ? List.of(SERVER + "key list --stolen " + event.subject())
                : List.of();
    }

    private static String options(Grant grant) {
        return " --role " + grant.role() + (grant.table() == null ? "" : " --table " + grant.table());
    }

    private static String argument(byte[] key) {
        String text = new String(key, UTF_8);
        return PLAIN.matcher(text).matches() ? text : HexFormat.of().formatHex(key) + " --key-encoding hex";
    }
}
