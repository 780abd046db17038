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
 * What a database has beside its records, and a new one needs to protect them in the same way.
 *
 * @param holds those that stand
 * @param implicitTables whether a table that was not created takes writes
 */
public record Definitions(
        List<Table> tables,
        List<Operation.PlaceHold> holds,
        List<Operation.CreateIndex> indexes,
        List<Granted> grants,
        boolean implicitTables) {

    /**
     * The database that has made an export.
     *
     * @param time its clock, in microseconds since the Unix epoch. No exported record is younger
     * @param checkpoints for each of its ledgers, one that covers all exported records
     */
    public record Source(long time, List<Checkpoint> checkpoints) {}

    /** @param rule what it requires of values; empty for nothing */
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
     * A grant, and who has it. A principal has another id in each database, so it is known by its account of single
     * sign-on, its group, or else its name.
     */
    public record Granted(
            String name,
            @Nullable Identity identity,
            @Nullable Group group,
            Grant grant) {
        /** What this principal has in common with the same one of another database. */
        Object principal() {
            return principal(name, identity, group);
        }

        static Object principal(Account account) {
            return principal(account.principal().name(), account.identity(), account.group());
        }

        private static Object principal(String name, @Nullable Identity identity, @Nullable Group group) {
            return identity != null ? List.of(identity.issuer(), identity.subject()) : group != null ? group : name;
        }

        /** The principal, for messages. */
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

    /** What there is beside the tables, such as {@code 1 hold, 2 grants}; empty if there is nothing. */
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
