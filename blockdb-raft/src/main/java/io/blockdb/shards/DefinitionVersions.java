package io.blockdb.shards;

import io.blockdb.base.TableName;
import io.blockdb.db.RetentionRule;
import io.blockdb.service.Definition;
import io.blockdb.service.DefinitionMismatch;
import java.util.List;
import java.util.Objects;
import org.jspecify.annotations.Nullable;

/**
 * The versions that several shards had of one definition (such as a table, index or legal hold) at one point in time.
 *
 * @param all one version for each shard that was read, in ascending order, beginning with shard 0
 * @param newest a version known to be newer than all that differ from it; null if all agree or the order is unknown
 */
record DefinitionVersions(List<Version> all, @Nullable Version newest) {
    /**
     * One shard's version of a definition.
     *
     * @param sequence the sequence number of the definition's newest entry in that shard, or -1 if there is none
     */
    record Version(int shard, long sequence, Definition definition) {
        boolean hasEntry() {
            return sequence >= 0;
        }

        boolean agreesWith(Version other) {
            return definition.agreesWith(other.definition);
        }

        /**
         * Returns whether a later read of the same shard found the definition unchanged. For a proved table this
         * compares the content, because each new table root is a new entry but no change of definition.
         */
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

    /**
     * Returns whether any version applies to a table. The versions can name different tables, because the name of a
     * legal hold can be reused.
     */
    boolean concern(TableName table) {
        return all.stream().anyMatch(each -> Objects.equals(table, Definition.tableOf(each.definition.setting())));
    }

    /** Returns whether a shard is known to have the newest version. */
    boolean isUpToDate(int shard) {
        Version goal = newest;
        return goal != null && all.stream().anyMatch(each -> each.shard == shard && each.agreesWith(goal));
    }

    /**
     * Returns the version that may be copied to all shards without an administrator, or null if there is none. Clients
     * see the definitions of shard 0. So shard 0 may receive a definition that it lacks, but none of its definitions
     * may be loosened or replaced.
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

    /**
     * Returns whether {@code rule} erases values no earlier than {@code other}. The {@code keep} period needs no check,
     * because the ledger itself rejects a shorter one.
     */
    private static boolean erasesNoSooner(RetentionRule rule, RetentionRule other) {
        return rule.eraseAfter().isZero()
                || (!other.eraseAfter().isZero() && rule.eraseAfter().compareTo(other.eraseAfter()) >= 0);
    }
}
