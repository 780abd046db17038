package io.blockdb.db.find;

import io.blockdb.base.ByteWriter;
import io.blockdb.db.Hits;
import io.blockdb.db.find.Survey.Seen;
import io.blockdb.db.find.Where.Test;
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
 * Tells whether JSON values fulfil conditions, and where they belong in an order. It also adds up the fields of a query,
 * and counts the fields that it could not read.
 *
 * <p>Threading: one thread at a time.
 */
public final class Matcher {
    // With this order, "and" is the minimum and "or" the maximum.
    private static final int FALSE = 0;
    private static final int UNKNOWN = 1;
    private static final int TRUE = 2;

    private final Criteria query;
    private final IntConsumer work;
    private final List<Use> uses;
    private final List<Use> places = new ArrayList<>();
    private final IntSupplier rest;

    /** The fields of the uses, and then those of the outputs. */
    private final List<Field> fields = new ArrayList<>();

    private final FieldReader reader;
    private Survey survey;
    private @Nullable Totals totals;

    /** What the conditions and the order need of one field. */
    private static final class Use {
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
        final Test test;
        final int type;
        int state;

        Leaf(Test test, int type) {
            this.test = test;
            this.type = type;
        }
    }

    /** @param work counts the elements of long values; an exception that it throws ends {@link #place} */
    public Matcher(Criteria query, IntConsumer work) {
        this.query = query;
        this.work = work;
        Map<Field, Use> byField = new LinkedHashMap<>();
        for (FieldRange range : query.ranges()) {
            use(byField, range.field(), range.type()).range = range;
        }
        this.rest = compiled(new Where.Joined(true, query.where().rest()), byField);
        for (SortField order : query.sortFields()) {
            Use use = byField.computeIfAbsent(order.field(), unused -> new Use());
            use.range = use.range == null ? FieldRange.all(order.field()) : use.range;
            use.direction = order;
            places.add(use);
        }
        this.uses = List.copyOf(byField.values());
        fields.addAll(byField.keySet());
        query.outputs().columns().forEach(column -> fields.add(column.field()));
        this.reader = new FieldReader(fields, new Taker(), work, true);
        this.survey = new Survey(fields);
        this.totals = newTotals(query);
    }

    private static @Nullable Totals newTotals(Criteria query) {
        return query.outputs().isGrouped() ? new Totals(query.outputs(), query.limit(), query.afterGroup()) : null;
    }

    private static int bit(int type) {
        return 1 << (type >> 4);
    }

    private static Use use(Map<Field, Use> byField, Field field, int type) {
        Use use = byField.computeIfAbsent(field, unused -> new Use());
        use.types |= bit(type);
        return use;
    }

    private static IntSupplier compiled(Test test, Map<Field, Use> byField) {
        if (test instanceof Where.Not not) {
            IntSupplier inside = compiled(not.test(), byField);
            return () -> TRUE - inside.getAsInt();
        }
        if (test instanceof Where.Joined joined) {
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
        Leaf leaf = new Leaf(test, test instanceof FieldRange range ? range.type() : Ordered.TEXT);
        Field field = test instanceof FieldRange range ? range.field() : ((Where.Contains) test).field();
        use(byField, field, leaf.type).leaves.add(leaf);
        return () -> leaf.state;
    }

    private final class Taker implements FieldReader.Sink {
        @Override
        public void value(int field, byte[] value) throws IOException {
            Seen seen = Seen.USABLE;
            if (field < uses.size()) {
                Use use = uses.get(field);
                take(use, value);
                seen = use.types == 0 || (use.types & bit(value[0])) != 0 ? seen : Seen.OTHER;
            } else if (totals != null && !totals.take(field - uses.size(), value, reader.text())) {
                seen = Seen.LEFT_OUT;
            }
            survey.see(field, seen, reader);
        }

        @Override
        public void other(int field, boolean empty) throws IOException {
            survey.see(field, empty ? Seen.NULL : field < uses.size() ? Seen.OTHER : Seen.LEFT_OUT, reader);
        }
    }

    private void take(Use use, byte[] value) throws IOException {
        byte[] before = use.first;
        SortField direction = use.direction;
        if (use.range != null && (before == null || direction != null) && use.range.contains(value)) {
            byte[] directed = direction == null ? value : direction.directed(value);
            use.first = before == null || Arrays.compareUnsigned(directed, before) < 0 ? directed : before;
        }
        for (Leaf leaf : use.leaves) {
            if (leaf.state != TRUE && leaf.type == value[0]) {
                work.accept(1 + value.length / 64);
                boolean holds = leaf.test instanceof Where.Contains contains
                        ? reader.text().contains(contains.part())
                        : ((FieldRange) leaf.test).contains(value);
                leaf.state = holds ? TRUE : FALSE;
            }
        }
    }

    private void begin() {
        for (Use use : uses) {
            use.first = null;
            for (Leaf leaf : use.leaves) {
                leaf.state = UNKNOWN;
            }
        }
        survey.begin();
        if (totals != null) {
            totals.begin();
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
        for (Use use : uses) {
            if (use.range != null && use.first == null) {
                return null;
            }
        }
        if (rest.getAsInt() != TRUE) {
            return null;
        }
        ByteWriter place = new ByteWriter(places.isEmpty() ? 1 : 32);
        for (Use use : places) {
            if (use.first != null) {
                place.bytes(use.first);
            }
        }
        return place.toBytes();
    }

    /**
     * Counts what the value of the last {@link #place} lacks. Called once for each entry that is read.
     *
     * @param found whether it has a place
     */
    public void survey(byte[] key, byte @Nullable [] json, boolean found) {
        // An erased value is missing from a sum too, unless a condition has counted it.
        boolean summed = totals != null && (found || (json == null && uses.isEmpty()));
        survey.count(key, json, summed ? fields.size() : uses.size());
    }

    /** Adds the value of the last {@link #place} to its group, if the query has groups. */
    public void total() {
        if (totals != null) {
            totals.add();
        }
    }

    /** Forgets what was counted and added, because the search begins again. */
    public void reset() {
        survey = new Survey(fields);
        totals = newTotals(query);
    }

    /** The answer of a search with its gaps and groups. */
    public Hits completed(Hits found) {
        return new Hits(
                found.hits(),
                found.count(),
                totals == null ? found.complete() : totals.isComplete(),
                found.examined(),
                found.index(),
                survey.gaps(found.examined()),
                totals == null ? List.of() : totals.groups());
    }
}
