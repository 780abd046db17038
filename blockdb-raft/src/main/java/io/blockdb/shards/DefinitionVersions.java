package io.blockdb.shards;

import io.blockdb.base.TableName;
import io.blockdb.db.RetentionRule;
import io.blockdb.service.Definition;
import io.blockdb.service.DefinitionMismatch;
import java.util.List;
import java.util.Objects;
import org.jspecify.annotations.Nullable;

/**
 * One definition as several shards had it at one moment.
 *
 * @param all in the order of the shards, beginning with shard 0
 * @param newest a version that is known to be newer than all that differ from it; null if all agree, and in doubt
 */
record DefinitionVersions(List<Version> all, @Nullable Version newest) {
    /** @param sequence that of its newest entry in the shard, or -1 if it has none */
    record Version(int shard, long sequence, Definition definition) {
        boolean hasEntry() {
            return sequence >= 0;
        }

        boolean agreesWith(Version other) {
            return definition.agreesWith(other.definition);
        }

        /** Each root of a proved table is a new entry, but changes no definition. */
        boolean isUnchangedIn(Version later) {
            return shard == later.shard
                    && (definition.id().kind() == Definition.Kind.PROVED
                            ? agreesWith(later)
                            : sequence == later.sequence);
        }
    }

    private Version first() {
        return all.get(0);
    }

    Definition.Id id() {
        return first().definition.id();
    }

    List<Integer> shards() {
        return all.stream().map(Version::shard).toList();
    }

    boolean agree() {
        return all.stream().allMatch(first()::agreesWith);
    }

    List<DefinitionMismatch> mismatches() {
        return all.stream()
                .filter(each -> !each.agreesWith(first()))
                .map(each -> new DefinitionMismatch(first().definition, each.shard, each.definition))
                .toList();
    }

    List<DefinitionMismatch> permanentMismatches() {
        return all.stream()
                .filter(each -> each.agreesWith(first()) && !each.definition.isSameAs(first().definition))
                .map(each -> new DefinitionMismatch(first().definition, each.shard, each.definition))
                .toList();
    }

    boolean areUnchangedIn(DefinitionVersions later) {
        return later.all.stream().allMatch(now -> all.stream().anyMatch(each -> each.isUnchangedIn(now)));
    }

    /** Whether any version is about a table. Two holds of one name may be about two tables. */
    boolean concern(TableName table) {
        return all.stream().anyMatch(each -> Objects.equals(table, Definition.tableOf(each.definition.setting())));
    }

    /** Whether a shard is known to have the newest version. */
    boolean isUpToDate(int shard) {
        Version goal = newest;
        return goal != null && all.stream().anyMatch(each -> each.shard == shard && each.agreesWith(goal));
    }

    /**
     * The version that all shards may get without an admin, or null. Clients see the definitions of shard 0. So that
     * shard only gets what it lacks, and nothing that it lists is loosened or replaced.
     */
    @Nullable
    Version safeToCopy() {
        if (newest == null || !first().hasEntry() || first().agreesWith(newest)) {
            return newest;
        }
        boolean lacks = id().kind() == Definition.Kind.RETENTION
                ? erasesNoSooner(
                        newest.definition.retention(), first().definition.retention())
                : first().definition.setting() == null;
        return lacks ? newest : null;
    }

    /** The ledger itself refuses a shorter {@code keep}. */
    private static boolean erasesNoSooner(RetentionRule rule, RetentionRule other) {
        return rule.eraseAfter().isZero()
                || (!other.eraseAfter().isZero() && rule.eraseAfter().compareTo(other.eraseAfter()) >= 0);
    }
}
