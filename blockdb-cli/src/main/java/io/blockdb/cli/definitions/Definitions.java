package io.blockdb.cli.definitions;

import io.blockdb.access.Account;
import io.blockdb.access.Grant;
import io.blockdb.access.Group;
import io.blockdb.access.Identity;
import io.blockdb.base.TableName;
import io.blockdb.db.Operation;
import io.blockdb.db.RetentionRule;
import io.blockdb.db.TableInfo;
import io.blockdb.proof.Checkpoint;
import io.blockdb.text.CountFormat;
import java.util.ArrayList;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * A database's schema and access rules: everything besides the records that a new database needs in order to protect
 * those records in the same way.
 *
 * @param holds the active legal holds
 * @param implicitTables whether tables accept writes without having been created explicitly
 */
public record Definitions(
        List<Table> tables,
        List<Operation.PlaceHold> holds,
        List<Operation.CreateIndex> indexes,
        List<Granted> grants,
        boolean implicitTables) {

    /**
     * Identifies the database from which an export was made.
     *
     * @param time that database's clock at the export, in microseconds since the Unix epoch. No exported record is
     *     newer
     * @param checkpoints one checkpoint for each ledger, which covers all exported records of that ledger
     */
    public record Source(long time, List<Checkpoint> checkpoints) {}

    /**
     * The definition of one table.
     *
     * @param proved whether the table has state proofs
     * @param rule the constraint on the table's values; empty for none
     */
    public record Table(TableInfo info, RetentionRule retention, boolean proved, String rule) {
        public TableName name() {
            return info.name();
        }

        boolean hasRetention() {
            return !retention.equals(RetentionRule.NONE);
        }

        boolean hasProperties() {
            return hasRetention() || proved || !rule.isEmpty();
        }
    }

    /**
     * A grant, with the principal that holds it. A principal has a different id in each database, so it is identified
     * by its single sign-on identity, its group, or else its name.
     */
    public record Granted(
            String name,
            @Nullable Identity identity,
            @Nullable Group group,
            Grant grant) {
        /**
         * Returns a key that is equal for the same principal in different databases: its issuer and subject, its group,
         * or else its name.
         */
        Object principal() {
            return principal(name, identity, group);
        }

        static Object principal(Account account) {
            return principal(account.principal().name(), account.identity(), account.group());
        }

        private static Object principal(String name, @Nullable Identity identity, @Nullable Group group) {
            return identity != null ? List.of(identity.issuer(), identity.subject()) : group != null ? group : name;
        }

        /** Describes the principal for messages. */
        String who() {
            String account = identity != null
                    ? " (subject %s at %s)".formatted(identity.subject(), identity.issuer())
                    : group != null
                            ? " (group %s in the claim %s at %s)"
                                    .formatted(group.value(), group.claim(), group.issuer())
                            : "";
            return "principal '" + name + "'" + account;
        }
    }

    /**
     * Summarises the definitions other than the tables themselves, such as {@code 1 hold, 2 grants}. Returns an empty
     * string if there are none.
     */
    public String summary() {
        List<String> parts = new ArrayList<>();
        count(parts, holds.size(), "hold");
        count(parts, tables.stream().filter(table -> !table.rule.isEmpty()).count(), "value rule");
        count(parts, tables.stream().filter(Table::hasRetention).count(), "retention rule");
        if (!indexes.isEmpty()) {
            parts.add(CountFormat.format(indexes.size()) + (indexes.size() == 1 ? " index" : " indexes"));
        }
        count(parts, grants.size(), "grant");
        long proved = tables.stream().filter(Table::proved).count();
        if (proved > 0) {
            parts.add("--proved of " + CountFormat.format(proved, "table"));
        }
        if (!implicitTables) {
            parts.add("'table implicit off'");
        }
        return String.join(", ", parts);
    }

    private static void count(List<String> parts, long count, String noun) {
        if (count > 0) {
            parts.add(CountFormat.format(count, noun));
        }
    }
}
