package io.blockdb.db.find;

import java.util.ArrayList;
import java.util.Collections;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;

/**
 * The parsed conditions of a query. A record matches if it satisfies all of {@code ranges} and all of {@code rest}.
 *
 * @param text the conditions as they were written
 * @param ranges the conditions that a secondary index can serve, at most one for each field
 * @param rest the residual conditions, which must be evaluated on the value itself
 */
public record WhereClause(String text, List<FieldRange> ranges, List<Expression> rest) {
    /** The empty clause, which has no conditions. */
    public static final WhereClause NONE = new WhereClause("", List.of(), List.of());

    private static final int DEPTH_MAX = 50;

    /** A node of a condition's syntax tree. As in SQL, it evaluates to true, false or unknown. */
    sealed interface Expression permits FieldRange, Contains, Not, Junction {}

    /** The condition that a string in {@code field} contains the substring {@code part}. */
    record Contains(Field field, String part) implements Expression {}

    record Not(Expression test) implements Expression {}

    /**
     * A conjunction or disjunction of conditions.
     *
     * @param all true for {@code and}, false for {@code or}
     * @param listed whether the conditions are the values of one {@code in} list
     */
    record Junction(boolean all, List<Expression> tests, boolean listed) implements Expression {
        Junction(boolean all, List<Expression> tests) {
            this(all, tests, false);
        }
    }

    /** One top-level conjunct of a condition, with its source text. */
    record Part(String text, Expression test) {}

    /**
     * Parses conditions such as {@code customer.id = 17 and (total >= 1000 or not paid = true)}.
     *
     * @throws IllegalArgumentException if the string cannot be parsed
     */
    public static WhereClause parse(String text) {
        if (text.isBlank()) {
            return NONE;
        }
        QueryTokenizer in = new QueryTokenizer(text);
        Expression whole = disjunction(in, 0);
        in.expectEnd("'and', 'or' or the end");
        Map<Field, FieldRange> ranges = new LinkedHashMap<>();
        List<Expression> rest = new ArrayList<>();
        for (Expression test : conjuncts(whole)) {
            if (test instanceof FieldRange range && range.field().isIndexable()) {
                ranges.put(range.field(), range);
            } else {
                rest.add(test);
            }
        }
        for (Expression test : rest) {
            // If the condition lists alternatives for one field, as "in" does, every match lies between the smallest
            // and the largest alternative. Add that range, so that an index on the field can be used.
            if (test instanceof Junction choice
                    && choice.tests.get(0) instanceof FieldRange first
                    && first.field().isIndexable()
                    && choice.tests.stream().allMatch(first::isAlike)) {
                ranges.putIfAbsent(
                        first.field(),
                        choice.tests.stream().map(FieldRange.class::cast).reduce(first, FieldRange::around));
            }
        }
        return new WhereClause(text, List.copyOf(ranges.values()), List.copyOf(rest));
    }

    /**
     * Parses a condition into its top-level conjuncts. If it has an {@code or} outside parentheses, the whole condition
     * is the only one.
     */
    static List<Part> parts(String text) {
        QueryTokenizer in = new QueryTokenizer(text);
        List<Part> parts = new ArrayList<>();
        do {
            int begin = in.position();
            Expression test = primary(in, 0);
            parts.add(new Part(text.substring(begin, in.position()).strip(), test));
        } while (in.take("and"));
        if (in.atEnd()) {
            return Collections.unmodifiableList(parts);
        }
        in = new QueryTokenizer(text);
        Expression whole = disjunction(in, 0);
        in.expectEnd("'and', 'or' or the end");
        return List.of(new Part(text.strip(), whole));
    }

    private static List<Expression> conjuncts(Expression test) {
        return test instanceof Junction joined && joined.all ? joined.tests : List.of(test);
    }

    private static Expression joined(boolean all, List<Expression> tests) {
        return tests.size() == 1 ? tests.get(0) : new Junction(all, tests);
    }

    private static Expression disjunction(QueryTokenizer in, int depth) {
        List<Expression> tests = new ArrayList<>();
        do {
            tests.add(conjunction(in, depth));
        } while (in.take("or"));
        return joined(false, tests);
    }

    /**
     * Parses conditions that are joined by {@code and}. The ranges of each field are intersected, so one element of an
     * array must satisfy all of them.
     */
    private static Expression conjunction(QueryTokenizer in, int depth) {
        Map<Field, FieldRange> ranges = new LinkedHashMap<>();
        List<Expression> tests = new ArrayList<>();
        do {
            for (Expression test : conjuncts(primary(in, depth))) {
                if (test instanceof FieldRange range) {
                    ranges.merge(range.field(), range, FieldRange::and);
                } else {
                    tests.add(test);
                }
            }
        } while (in.take("and"));
        tests.addAll(ranges.values());
        return joined(true, tests);
    }

    private static Expression primary(QueryTokenizer in, int depth) {
        if (depth > DEPTH_MAX) {
            throw in.expected("at most " + DEPTH_MAX + " levels of parentheses and 'not'");
        }
        if (in.take("(")) {
            Expression inside = disjunction(in, depth + 1);
            in.expect(")", "'and', 'or' or )");
            return inside;
        }
        if (in.takeUnlessField("not")) {
            return new Not(primary(in, depth + 1));
        }
        if (in.take("*")) {
            in.countName();
            boolean negated = in.take("not");
            in.expect("contains", "'contains' after *");
            Expression test = new Contains(Field.ANY, FieldRange.text(Field.ANY, in));
            return negated ? new Not(test) : test;
        }
        Field field = in.field();
        if (field.as() == Field.Conversion.VALUE && in.take(":nocase")) {
            field = new Field(field.path(), Field.Conversion.NO_CASE);
        }
        if (in.take("is")) {
            boolean negated = in.take("not");
            in.expect("empty", "'empty' or 'not empty'");
            return negated ? FieldRange.present(field) : new Not(FieldRange.present(field));
        }
        if (in.take("!=") || in.take("<>")) {
            return new Not(FieldRange.equalTo(field, in));
        }
        return in.take("not") ? new Not(comparison(field, in)) : comparison(field, in);
    }

    private static Expression comparison(Field field, QueryTokenizer in) {
        if (in.take("contains")) {
            return new Contains(field, FieldRange.text(field, in));
        }
        if (!in.take("in")) {
            return FieldRange.read(field, in);
        }
        in.expect("(", "a list of values in parentheses");
        List<Expression> values = new ArrayList<>();
        do {
            in.countName();
            values.add(FieldRange.equalTo(field, in));
        } while (in.take(","));
        in.expect(")", "a comma or )");
        return values.size() == 1 ? values.get(0) : new Junction(false, values, true);
    }
}
