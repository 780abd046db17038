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
 * Tells whether JSON values fulfil conditions, and where they belong in an order. It also adds up the fields of a
 * query, and counts the fields that it could not read.
 *
 * <p>Threading: one thread at a time.
 */
public final class QueryMatcher {
    // With this order, "and" is the minimum and "or" the maximum.
    private static final int FALSE = 0;
    private static final int UNKNOWN = 1;
    private static final int TRUE = 2;

    private final ParsedQuery query;
    private final IntConsumer work;
    private final List<FieldUsage> uses;
    private final List<FieldUsage> places = new ArrayList<>();
    private final IntSupplier rest;

    /** The fields of the uses, and then those of the outputs. */
    private final List<Field> fields = new ArrayList<>();

    private final FieldReader reader;
    private FieldGapCollector gapCollector;
    private @Nullable GroupAggregator aggregator;

    /** What the conditions and the order need of one field. */
    private static final class FieldUsage {
        final List<Leaf> leaves = new ArrayList<>(0);

        /** Every entry found has a value in it. */
        @Nullable
        FieldRange range;

        @Nullable
        SortField direction;

        /** A bit for each type that is compared; 0 if the field only sorts. */
        int types;

        /** The value that comes first of those in the range; null if there is none yet. */
        byte @Nullable [] first;
    }

    /** A comparison outside the ranges. It is unknown until the field has a value of its type. */
    private static final class Leaf {
        final Expression test;
        final int type;
        int state;

        Leaf(Expression test, int type) {
            this.test = test;
            this.type = type;
        }
    }

    /** @param work counts the elements of long values; an exception that it throws ends {@link #place} */
    public QueryMatcher(ParsedQuery query, IntConsumer work) {
        this.query = query;
        this.work = work;
        Map<Field, FieldUsage> byField = new LinkedHashMap<>();
        for (FieldRange range : query.ranges()) {
            use(byField, range.field(), range.type()).range = range;
        }
        this.rest = compiled(new WhereClause.Junction(true, query.where().rest()), byField);
        for (SortField order : query.sortFields()) {
            FieldUsage usage = byField.computeIfAbsent(order.field(), unused -> new FieldUsage());
            usage.range = usage.range == null ? FieldRange.all(order.field()) : usage.range;
            usage.direction = order;
            places.add(usage);
        }
        this.uses = List.copyOf(byField.values());
        fields.addAll(byField.keySet());
        query.outputs().columns().forEach(column -> fields.add(column.field()));
        this.reader = new FieldReader(fields, new FieldSink(), work, true);
        query.outputs().columns().stream()
                .filter(column -> column.role() == QueryOutputs.Role.SUM)
                .forEach(column -> reader.watchCurrenciesOf(column.field()));
        this.gapCollector = new FieldGapCollector(fields);
        this.aggregator = newTotals(query);
    }

    private static @Nullable GroupAggregator newTotals(ParsedQuery query) {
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
     * The place of a value in the order: bytes that are greater the later it comes, and that are not the beginning of
     * another place. Null if the value does not fulfil the conditions, or lacks a field of the order.
     *
     * @param json null if the value was erased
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
        if (rest.getAsInt() != TRUE) {
            return null;
        }
        ByteWriter place = new ByteWriter(places.isEmpty() ? 1 : 32);
        for (FieldUsage usage : places) {
            if (usage.first != null) {
                place.bytes(usage.first);
            }
        }
        return place.toBytes();
    }

    /**
     * Counts what the value of the last {@link #place} lacks. Called once for each entry that is read.
     *
     * @param found whether it has a place
     */
    public void recordGaps(byte[] key, byte @Nullable [] json, boolean found) {
        // An erased value is missing from a sum too, unless a condition has counted it.
        boolean summed = aggregator != null && (found || (json == null && uses.isEmpty()));
        gapCollector.count(key, json, summed ? fields.size() : uses.size());
    }

    /**
     * Keeps or forgets the gaps that were recorded since the last call. Returns of how many values they are kept in
     * all.
     */
    public long settleGaps(boolean keep) {
        return gapCollector.settle(keep);
    }

    /** Adds the value of the last {@link #place} to its group, if the query has groups. */
    public void total() {
        if (aggregator != null) {
            aggregator.add();
        }
    }

    /** Forgets what was counted and added, because the search begins again. */
    public void reset() {
        gapCollector = new FieldGapCollector(fields);
        aggregator = newTotals(query);
    }

    /** The answer of a search with its gaps and groups. */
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
