package io.blockdb.db;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertNull;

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
}
