package io.blockdb.db.find;

import io.blockdb.base.TableName;
import io.blockdb.db.find.WhereClause.Expression;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import java.util.function.IntSupplier;
import org.jspecify.annotations.Nullable;

/**
 * A table's constraint on its JSON values. It has the syntax of query conditions, but stricter semantics, with
 * three-valued logic. A value passes only if the whole constraint is true.
 *
 * <p>A field can occur several times in one value: once for each element of an array, or because a name is repeated. A
 * comparison is true if it holds for all occurrences, false if it fails for all, and otherwise unknown. It is also
 * unknown if the field is missing or has another type, even in one element of an array. Only {@code is empty} and
 * {@code is not empty} treat a missing field as an occurrence that is empty.
 *
 * <p>Threading: not thread-safe.
 */
public final class ValueRule {
    // Three-valued logic. With this numbering, "and" is the minimum and "or" the maximum.
    private static final int FALSE = 0;
    private static final int UNKNOWN = 1;
    private static final int TRUE = 2;

    private final String notJsonMessage;
    private final List<Part> parts = new ArrayList<>();
    private final List<Comparison> comparisons = new ArrayList<>();
    private final FieldReader reader;

    private record Part(String violation, IntSupplier state) {}

    /**
     * One comparison of the constraint, with the lowest and highest truth value that it has had in the current JSON
     * value.
     */
    private static final class Comparison {
        final Field field;

        /** The comparison's single test, or one test for each value of an {@code in} list. */
        final List<Expression> tests;

        int lowest;
        int highest;

        Comparison(List<Expression> tests) {
            this.tests = tests;
            this.field = tests.get(0) instanceof FieldRange range
                    ? range.field()
                    : ((WhereClause.Contains) tests.get(0)).field();
        }

        void found(int state) {
            lowest = Math.min(lowest, state);
            highest = Math.max(highest, state);
        }

        void foundNothing() {
            found(field.as() == Field.Conversion.PRESENCE ? FALSE : UNKNOWN);
        }
    }

    /**
     * Parses a table's constraint.
     *
     * @throws IllegalArgumentException if the condition cannot be parsed, or uses the wildcard {@code *}
     */
    public ValueRule(TableName table, String condition) {
        String requires = "table '" + table + "' requires ";
        this.notJsonMessage = requires + "a JSON object, and the value is none";
        for (WhereClause.Part part : WhereClause.parts(condition)) {
            parts.add(new Part(requires + part.text() + ", which is not true of the value", compiled(part.test())));
        }
        this.reader = new FieldReader(
                comparisons.stream().map(each -> each.field).toList(), new Findings(), work -> {}, true);
        reader.reportMissing();
    }

    private IntSupplier compiled(Expression test) {
        if (test instanceof WhereClause.Not not) {
            IntSupplier inside = compiled(not.test());
            return () -> TRUE - inside.getAsInt();
        }
        if (test instanceof WhereClause.Junction joined && !joined.listed()) {
            List<IntSupplier> inside =
                    joined.tests().stream().map(this::compiled).toList();
            return () -> inside.stream()
                    .mapToInt(IntSupplier::getAsInt)
                    .reduce(joined.all() ? Math::min : Math::max)
                    .orElseThrow();
        }
        Comparison comparison =
                new Comparison(test instanceof WhereClause.Junction list ? list.tests() : List.of(test));
        if (comparison.field.equals(Field.ANY)) {
            throw new IllegalArgumentException("a constraint must name its fields: * works only in a search");
        }
        comparisons.add(comparison);
        return () -> comparison.lowest == comparison.highest ? comparison.lowest : UNKNOWN;
    }

    private final class Findings implements FieldReader.Sink {
        @Override
        public void value(int field, byte[] value) throws IOException {
            Comparison comparison = comparisons.get(field);
            int state = FALSE;
            for (int i = 0; state != TRUE && i < comparison.tests.size(); i++) {
                state = Math.max(state, state(comparison.tests.get(i), value));
            }
            comparison.found(state);
        }

        private int state(Expression test, byte[] value) throws IOException {
            if (value[0] != (test instanceof FieldRange range ? range.type() : OrderedEncoding.TEXT)) {
                return UNKNOWN;
            }
            boolean holds = test instanceof WhereClause.Contains contains
                    ? contains.field().compared(reader.text()).contains(contains.part())
                    : ((FieldRange) test).contains(value);
            return holds ? TRUE : FALSE;
        }

        @Override
        public void other(int field, boolean empty) {
            if (!reader.isAtArray()) {
                missing(field);
            }
        }

        @Override
        public void missing(int field) {
            comparisons.get(field).foundNothing();
        }
    }

    /**
     * Checks a value against the constraint. Returns null if it passes, and otherwise a message that names the first
     * failing condition but reveals nothing of the value.
     */
    public @Nullable String violation(byte[] value) {
        for (Comparison comparison : comparisons) {
            comparison.lowest = TRUE;
            comparison.highest = FALSE;
        }
        if (!reader.read(value)) {
            return notJsonMessage;
        }
        for (Part part : parts) {
            if (part.state.getAsInt() != TRUE) {
                return part.violation;
            }
        }
        return null;
    }
}
