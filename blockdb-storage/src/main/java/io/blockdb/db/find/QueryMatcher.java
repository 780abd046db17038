package io.blockdb.db.find;

import io.blockdb.base.ByteWriter;
import io.blockdb.db.Hits;
import io.blockdb.db.find.FieldGapCollector.FieldState;
import io.blockdb.db.find.WhereClause.Expression;
import java.io.IOException;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.function.IntConsumer;
import java.util.function.IntSupplier;
import org.jspecify.annotations.Nullable;

/**
 * Evaluates a query on JSON values, one at a time: tests the conditions with SQL's three-valued logic, and computes the
 * sort key. It also aggregates groups, and counts missing or unusable fields (gaps).
 *
 * <p>Threading: not thread-safe.
 */
public final class QueryMatcher {
    // Three-valued logic. With this numbering, "and" is the minimum and "or" the maximum.
    private static final int FALSE = 0;
    private static final int UNKNOWN = 1;
    private static final int TRUE = 2;

    private final ParsedQuery query;
    private final IntConsumer work;
    private final List<FieldUsage> uses;
    private final List<FieldUsage> sortUsages = new ArrayList<>();
    private final IntSupplier residualCondition;

    /** The fields to read from each value: first one for each element of {@link #uses}, and then the output columns. */
    private final List<Field> fields = new ArrayList<>();

    private final FieldReader reader;
    private FieldGapCollector gapCollector;
    private @Nullable GroupAggregator aggregator;

    /** How the conditions and the sort order use one field. */
    private static final class FieldUsage {
        final List<Leaf> leaves = new ArrayList<>(0);

        /**
         * The range in which a matching record must have a value of this field, or null if there is no such
         * requirement.
         */
        @Nullable
        FieldRange range;

        @Nullable
        SortField direction;

        /** A bit set of the value types that conditions compare this field with; 0 if the field is only sorted by. */
        int types;

        /**
         * The current record's first value in {@link #range}, in sort order and encoded for it; null if none was found
         * yet.
         */
        byte @Nullable [] first;
    }

    /**
     * A comparison that is not one of the query's top-level ranges. Its state is unknown until the field yields a value
     * of the comparison's type.
     */
    private static final class Leaf {
        final Expression test;
        final int type;
        int state;

        Leaf(Expression test, int type) {
            this.test = test;
            this.type = type;
        }
    }

    /**
     * Creates the matcher for a query.
     *
     * @param work receives units of work as long values are read. It may throw to abort {@link #place}
     */
    public QueryMatcher(ParsedQuery query, IntConsumer work) {
        this.query = query;
        this.work = work;
        Map<Field, FieldUsage> byField = new LinkedHashMap<>();
        for (FieldRange range : query.ranges()) {
            use(byField, range.field(), range.type()).range = range;
        }
        this.residualCondition =
                compiled(new WhereClause.Junction(true, query.where().rest()), byField);
        for (SortField order : query.sortFields()) {
            FieldUsage usage = byField.computeIfAbsent(order.field(), unused -> new FieldUsage());
            usage.range = usage.range == null ? FieldRange.all(order.field()) : usage.range;
            usage.direction = order;
            sortUsages.add(usage);
        }
        this.uses = List.copyOf(byField.values());
        fields.addAll(byField.keySet());
        query.outputs().columns().forEach(column -> fields.add(column.field()));
        this.reader = new FieldReader(fields, new FieldSink(), work, true);
        query.outputs().columns().stream()
                .filter(column -> column.role() == QueryOutputs.Role.SUM)
                .forEach(column -> reader.watchCurrenciesOf(column.field()));
        this.gapCollector = new FieldGapCollector(fields);
        this.aggregator = newAggregator(query);
    }

    private static @Nullable GroupAggregator newAggregator(ParsedQuery query) {
        return query.outputs().isGrouped()
                ? new GroupAggregator(query.outputs(), query.limit(), query.afterGroup())
                : null;
    }

    private static int bit(int type) {
        return 1 << (type >> 4);
    }

    private static FieldUsage use(Map<Field, FieldUsage> byField, Field field, int type) {
        FieldUsage usage = byField.computeIfAbsent(field, unused -> new FieldUsage());
        usage.types |= bit(type);
        return usage;
    }

    private static IntSupplier compiled(Expression test, Map<Field, FieldUsage> byField) {
        if (test instanceof WhereClause.Not not) {
            IntSupplier inside = compiled(not.test(), byField);
            return () -> TRUE - inside.getAsInt();
        }
        if (test instanceof WhereClause.Junction joined) {
            IntSupplier[] parts =
                    joined.tests().stream().map(each -> compiled(each, byField)).toArray(IntSupplier[]::new);
            return () -> {
                int state = joined.all() ? TRUE : FALSE;
                for (IntSupplier part : parts) {
                    state = joined.all() ? Math.min(state, part.getAsInt()) : Math.max(state, part.getAsInt());
                }
                return state;
            };
        }
        Leaf leaf = new Leaf(test, test instanceof FieldRange range ? range.type() : OrderedEncoding.TEXT);
        Field field = test instanceof FieldRange range ? range.field() : ((WhereClause.Contains) test).field();
        use(byField, field, leaf.type).leaves.add(leaf);
        if (field.as() == Field.Conversion.PRESENCE) {
            return () -> leaf.state == TRUE ? TRUE : FALSE;
        }
        return () -> leaf.state;
    }

    private final class FieldSink implements FieldReader.Sink {
        @Override
        public void value(int field, byte[] value) throws IOException {
            FieldState seen = FieldState.USABLE;
            if (field < uses.size()) {
                FieldUsage usage = uses.get(field);
                take(usage, value);
                seen = usage.types == 0 || (usage.types & bit(value[0])) != 0 ? seen : FieldState.LEFT_OUT;
            } else if (aggregator != null && !aggregator.take(field - uses.size(), value, reader.text())) {
                seen = FieldState.LEFT_OUT;
            }
            gapCollector.observe(field, seen, reader);
        }

        @Override
        public void currency(String field, String text) {
            if (aggregator != null) {
                aggregator.takeCurrency(field, text);
            }
        }

        @Override
        public void other(int field, boolean empty) throws IOException {
            gapCollector.observe(field, empty ? FieldState.NULL : FieldState.LEFT_OUT, reader);
        }
    }

    private void take(FieldUsage usage, byte[] value) throws IOException {
        byte[] before = usage.first;
        SortField direction = usage.direction;
        if (usage.range != null && (before == null || direction != null) && usage.range.contains(value)) {
            byte[] directed = direction == null ? value : direction.directed(value);
            usage.first = before == null || Arrays.compareUnsigned(directed, before) < 0 ? directed : before;
        }
        for (Leaf leaf : usage.leaves) {
            if (leaf.state != TRUE && leaf.type == value[0]) {
                work.accept(1 + value.length / 64);
                boolean holds = leaf.test instanceof WhereClause.Contains contains
                        ? contains.field().compared(reader.text()).contains(contains.part())
                        : ((FieldRange) leaf.test).contains(value);
                leaf.state = holds ? TRUE : FALSE;
            }
        }
    }

    private void begin() {
        for (FieldUsage usage : uses) {
            usage.first = null;
            for (Leaf leaf : usage.leaves) {
                leaf.state = UNKNOWN;
            }
        }
        gapCollector.begin();
        if (aggregator != null) {
            aggregator.begin();
        }
    }

    /**
     * Evaluates the query on a value, and returns its sort key, which is prefix-free and compares as unsigned bytes.
     * The key is empty if the query has no order. Returns null if the value fails the conditions, or lacks a sort
     * field.
     *
     * @param json the value, or null if it was erased
     */
    public byte @Nullable [] place(byte @Nullable [] json) {
        begin();
        if (json == null) {
            return null;
        }
        if (!fields.isEmpty() && !reader.read(json)) {
            begin();
        }
        for (FieldUsage usage : uses) {
            if (usage.range != null && usage.first == null) {
                return null;
            }
        }
        if (residualCondition.getAsInt() != TRUE) {
            return null;
        }
        ByteWriter sortKey = new ByteWriter(sortUsages.isEmpty() ? 1 : 32);
        for (FieldUsage usage : sortUsages) {
            if (usage.first != null) {
                sortKey.bytes(usage.first);
            }
        }
        return sortKey.toBytes();
    }

    /**
     * Counts the missing and unusable fields of the value that was last passed to {@link #place}. Call it once for each
     * entry that is read.
     *
     * @param found whether the value matched the query
     */
    public void recordGaps(byte[] key, byte @Nullable [] json, boolean found) {
        // An erased value is also missing from the aggregates. Count it as a gap in the aggregated fields only if the
        // query has no condition or sort field under which it is already counted.
        boolean summed = aggregator != null && (found || (json == null && uses.isEmpty()));
        gapCollector.count(key, json, summed ? fields.size() : uses.size());
    }

    /**
     * Commits or, if {@code keep} is false, rolls back what {@link #recordGaps} has counted since the last call.
     * Returns the total number of values that remain counted.
     */
    public long settleGaps(boolean keep) {
        return gapCollector.settle(keep);
    }

    /** Adds the value that was last passed to {@link #place} to its group, if the query has aggregates. */
    public void total() {
        if (aggregator != null) {
            aggregator.add();
        }
    }

    /** Discards all gap counts and aggregates, because the query restarts. */
    public void reset() {
        gapCollector = new FieldGapCollector(fields);
        aggregator = newAggregator(query);
    }

    /** Returns a query's result, completed with this matcher's groups and its reports of missing fields. */
    public Hits completed(Hits found) {
        return new Hits(
                found.hits(),
                found.count(),
                aggregator == null ? found.complete() : aggregator.isComplete(),
                found.examined(),
                found.index(),
                gapCollector.gaps(found.examined()),
                aggregator == null ? List.of() : aggregator.groups());
    }
}
