package io.blockdb.service;

import io.blockdb.db.Operation;
import io.blockdb.db.RetentionRule;
import io.blockdb.db.VerifyReport;
import java.util.ArrayList;
import java.util.Collection;
import java.util.List;
import java.util.Map;
import java.util.SortedSet;
import java.util.TreeSet;

/**
 * A schema definition that differs between shard 0 and another shard. The messages of this class also appear in the
 * server's log and in health reports, so they omit key prefixes, hold reasons and constraint expressions.
 *
 * @param first the definition in shard 0
 * @param shard the number of the other shard
 * @param other the definition in that shard
 */
public record DefinitionMismatch(Definition first, int shard, Definition other) {
    private static final int FAILURES_MAX = 100;

    /**
     * Returns the differences between the definitions of shard 0 and those of another shard, sorted by id. A definition
     * that is missing from a map counts as not in effect.
     */
    public static List<DefinitionMismatch> between(
            Map<Definition.Id, Definition> first, int shard, Map<Definition.Id, Definition> other) {
        SortedSet<Definition.Id> ids = new TreeSet<>(first.keySet());
        ids.addAll(other.keySet());
        return ids.stream()
                .map(id -> new Definition(id, null))
                .map(off -> new DefinitionMismatch(
                        first.getOrDefault(off.id(), off), shard, other.getOrDefault(off.id(), off)))
                .filter(each -> !each.first.isSameAs(each.other))
                .toList();
    }

    /**
     * Returns a copy of a verification report with the remarks added as notes, and with a failure for each mismatch. A
     * {@linkplain #isPermanent permanent} mismatch becomes a note instead.
     */
    public static VerifyReport addTo(VerifyReport report, Collection<DefinitionMismatch> found, List<String> remarks) {
        List<VerifyReport.Failure> failures = new ArrayList<>(report.failures());
        List<String> notes = new ArrayList<>(report.notes());
        notes.addAll(remarks);
        long omitted = report.failuresOmitted();
        for (DefinitionMismatch each : found) {
            String text = each.text() + ". " + each.advice();
            if (each.isPermanent()) {
                notes.add(text);
            } else if (failures.size() < FAILURES_MAX) {
                failures.add(
                        new VerifyReport.Failure(each.first.id().kind().table().toString(), 0, -1, text));
            } else {
                omitted++;
            }
        }
        return new VerifyReport(
                report.blocks(),
                report.entries(),
                report.bytes(),
                report.micros(),
                report.direct(),
                failures,
                omitted,
                notes);
    }

    /**
     * Returns whether only a table's policy differs, which no command can repair. Release 0.4.0 could cause this,
     * because a shard accepted writes to a table whose definition it had lost.
     */
    public boolean isPermanent() {
        return first.agreesWith(other);
    }

    /** Returns a message that describes the difference between the two shards. */
    public String text() {
        String name = "'" + first.id().name() + "'";
        String subject = switch (first.id().kind()) {
            case TABLE, PROVED -> "table " + name + " is ";
            case HOLD -> "hold " + name + " is ";
            case RETENTION -> "table " + name + " has ";
            case RULE -> first.id().isImplicitTables() ? "implicit tables are " : "the rule of table " + name + " is ";
            case INDEX -> "index " + name + " is ";
        };
        return state(first).equals(state(other))
                ? subject + "not the same in shard 0 and shard " + shard
                : subject + state(first) + " in shard 0, but " + state(other) + " in shard " + shard;
    }

    private static String state(Definition definition) {
        String not = definition.setting() == null ? "not " : "";
        return switch (definition.id().kind()) {
            case TABLE ->
                definition.setting() instanceof Operation.CreateTable table
                        ? table.policy() + (table.erasable() ? " and erasable" : " and not erasable")
                        : "not created";
            case HOLD -> not + "in force";
            case RETENTION ->
                "keep " + RetentionRule.text(definition.retention().keep()) + " and erase_after "
                        + RetentionRule.text(definition.retention().eraseAfter());
            case RULE -> definition.id().isImplicitTables() ? (not.isEmpty() ? "off" : "on") : not + "set";
            case INDEX -> not + "created";
            case PROVED -> not + "proved";
        };
    }

    /** Returns a message that tells an admin how to resolve the mismatch. */
    public String advice() {
        if (isPermanent()) {
            return "A policy never changes, so copy the records to a new table";
        }
        String command = switch (first.id().kind()) {
            case TABLE, RETENTION, PROVED -> "'table create' or 'table alter'";
            case HOLD -> "'hold place' or 'hold release'";
            case RULE -> first.id().isImplicitTables() ? "'table implicit'" : "'table alter'";
            case INDEX -> "'index create' or 'index delete'";
        };
        return "To settle it in all shards, repeat the last " + command;
    }
}
