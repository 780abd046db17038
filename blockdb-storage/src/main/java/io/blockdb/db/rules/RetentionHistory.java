package io.blockdb.db.rules;

import io.blockdb.base.TableName;
import io.blockdb.db.RetentionRule;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.NavigableMap;
import java.util.TreeMap;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * Which retention rules and holds stood when, as verify finds them in the order of the ledger.
 *
 * <p>Threading: one thread at a time. Memory grows with the number of changes of rules and holds.
 */
public final class RetentionHistory {
    private final Map<TableName, NavigableMap<Long, RetentionRule>> rules = new HashMap<>();
    private final Map<String, Span> standing = new HashMap<>();
    private final List<Span> released = new ArrayList<>();

    /** A hold, with the sequences of the entries that place and release it. */
    private record Span(HoldsTable.Entry hold, long from, long to) {}

    /** Adds a rule, and returns the one before it. */
    RetentionRule set(TableName table, RetentionRule rule, long sequence) {
        RetentionRule before = ruleAt(table, sequence);
        rules.computeIfAbsent(table, unused -> new TreeMap<>()).put(sequence, rule);
        return before;
    }

    private RetentionRule ruleAt(TableName table, long sequence) {
        NavigableMap<Long, RetentionRule> changes = rules.get(table);
        Map.Entry<Long, RetentionRule> newest = changes == null ? null : changes.lowerEntry(sequence);
        return newest == null ? RetentionRule.NONE : newest.getValue();
    }

    /** The hold of a name that stands after the entries so far, or null. */
    HoldsTable.@Nullable Entry activeHold(String name) {
        Span span = standing.get(name);
        return span == null ? null : span.hold();
    }

    /** Places or releases a hold. */
    void add(HoldsTable.Entry hold, long sequence) {
        Span before = standing.remove(hold.name());
        if (before != null) {
            released.add(new Span(before.hold(), before.from(), sequence));
        }
        if (hold.active()) {
            standing.put(hold.name(), new Span(hold, sequence, Long.MAX_VALUE));
        }
    }

    /** What protected a table when the entry with a sequence was written. */
    public ErasureProtection at(TableName table, long sequence) {
        return new ErasureProtection(
                table,
                ruleAt(table, sequence),
                Stream.concat(released.stream(), standing.values().stream())
                        .filter(span -> span.from() < sequence && sequence < span.to())
                        .map(Span::hold)
                        .toList());
    }
}
