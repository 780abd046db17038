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
 * A definition that a shard has in another way than shard 0. Its texts name no prefix, reason or condition, because
 * they also reach the log and the health.
 *
 * @param first as shard 0 has it
 * @param shard the other shard
 * @param other as that shard has it
 */
public record DefinitionMismatch(Definition first, int shard, Definition other) {
    private static final int FAILURES_MAX = 100;

    /** Compares the definitions of a shard with those of shard 0. One that a map lacks is not in force. */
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

    /** A report with some notes, and a failure for each mismatch. One that {@link #isPermanent} becomes a note. */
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

    /** Whether only the policy of a table differs. Under 0.4.0, a shard took writes to a table that it had lost. */
    public boolean isPermanent() {
        return first.agreesWith(other);
    }

    /** What differs. */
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

    /** What an admin can do about it. */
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
