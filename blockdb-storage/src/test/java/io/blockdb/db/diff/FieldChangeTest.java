package io.blockdb.db.diff;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertNull;

import io.blockdb.db.FieldChange;
import java.util.List;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;

class FieldChangeTest {
    private static List<FieldChange> between(String before, String after) {
        return FieldChange.between(
                before.replace('\'', '"').getBytes(UTF_8),
                after.replace('\'', '"').getBytes(UTF_8));
    }

    @Test
    void fieldsKeepTheirDigitsAndTypes() {
        assertEquals(
                List.of(
                        new FieldChange("a.\"b c\"", "1.10", "\"1.10\""),
                        new FieldChange("a.d", "[1,{\"e\":\"2\"}]", null),
                        new FieldChange("f", "{}", "null")),
                between(
                        "{'a': {'b c': 1.10, 'd': [1, {'e': '2'}]}, 'f': {}, 'g': 1}",
                        "{'g':1,'f':null,'a':{'b c':'1.10'}}"));
    }

    @Test
    void anAmbiguousOrHugeValueHasNoFields() {
        String repeatsItsName = IntStream.range(0, 100)
                .mapToObj(i -> "'" + i + "':0")
                .collect(Collectors.joining(",", "{'" + "n".repeat(40_000) + "':{", "}}"));
        for (String value : List.of(
                "",
                "[]",
                "{",
                "{'a':",
                "{'a':[1",
                "{} 1",
                "{'a':1,'a':2}",
                "{'a':".repeat(5_000),
                "{}" + " ".repeat(200_000),
                repeatsItsName)) {
            assertNull(between("{}", value));
        }
    }

    private static List<String> elements(Object before, Object after) {
        return between("{'a':" + before + "}", "{'a':" + after + "}").get(0).elements().stream()
                .map(each -> (each.field() + " " + each.before() + " " + each.after()).replace('"', '\''))
                .toList();
    }

    @Test
    void arraysAreComparedAsLists() {
        assertEquals(List.of("a[1] {'n':1} null"), elements("[{'n':1},{'n':2},{'n':3}]", "[{'n':2},{'n':3}]"));
        assertEquals(
                List.of("a[1] 0 null", "a[2].n 2 2.0", "a[4] null 4"),
                elements("[0,1,{'m':1,'n':2},3]", "[1,{'m':1,'n':2.0},3,4]"));
        assertEquals(List.of("a[1] 1 null", "a[2] null 1"), elements("[1,2]", "[2,1]"));
        assertEquals(List.of("a[1] 1 null", "a[2] 2 null", "a[1] null 3"), elements("[1,2]", "[3]"));
        assertEquals(List.of("a[2] null 1"), elements("[1]", "[1,1]"));
        assertEquals(List.of(), elements("[1]", "1"));
    }

    @Test
    void longArraysStayWholeIfTheyDifferTooMuch() {
        List<Integer> numbers = IntStream.range(0, 15_000).boxed().toList();
        assertEquals(List.of("a[1] 0 null"), elements(numbers, numbers.subList(1, 15_000)));
        assertEquals(List.of(), elements(numbers, numbers.subList(1, 14_999)));
        assertEquals(List.of(), elements(numbers, "[]"));
    }
}
