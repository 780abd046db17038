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
 * Records which retention rules and legal holds were in effect at each sequence. {@code verify} fills it while reading
 * the ledger in order.
 *
 * <p>Threading: not thread-safe. Memory grows with the number of changes to rules and holds.
 */
public final class RetentionHistory {
    private final Map<TableName, NavigableMap<Long, RetentionRule>> rules = new HashMap<>();
    private final Map<String, Span> active = new HashMap<>();
    private final List<Span> released = new ArrayList<>();

    /**
     * A legal hold, with the sequences of the entries that placed and released it. {@code to} is {@code Long.MAX_VALUE}
     * while it is active.
     */
    private record Span(HoldsTable.Entry hold, long from, long to) {}

    /** Records a table's new retention rule, and returns the rule that it replaces. */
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

    /** Returns the currently active legal hold with the given name, or null if there is none. */
    HoldsTable.@Nullable Entry activeHold(String name) {
        Span span = active.get(name);
        return span == null ? null : span.hold();
    }

    /** Records an entry of {@code _holds}, which places or releases a legal hold. */
    void add(HoldsTable.Entry hold, long sequence) {
        Span before = active.remove(hold.name());
        if (before != null) {
            released.add(new Span(before.hold(), before.from(), sequence));
        }
        if (hold.active()) {
            active.put(hold.name(), new Span(hold, sequence, Long.MAX_VALUE));
        }
    }

    /**
     * Returns the retention rule and legal holds that protected a table when the entry with the given sequence was
     * written.
     */
    public ErasureProtection at(TableName table, long sequence) {
        return new ErasureProtection(
                table,
                ruleAt(table, sequence),
                Stream.concat(released.stream(), active.values().stream())
                        .filter(span -> span.from() < sequence && sequence < span.to())
                        .map(Span::hold)
                        .toList());
    }
}
