package io.blockdb.db.find;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.blockdb.base.TableName;
import java.nio.charset.StandardCharsets;
import java.util.Arrays;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

/** Conditions, fields and orders, as they are written. */
class QueryMatcherTest {
    private static final String INVOICE = "{\"customer\": {\"id\": 17, \"name\": \"O'Neil\"}, \"total\": 1200.50,"
            + " \"paid\": false, \"note\": null, \"date\": \"2026-03-05T10:00:00+01:00\", \"amount\": \"99.5\","
            + " \"tags\": [\"new\", \"eu\"], \"a.b\": 1, \"empty\": {}, \"Größe\": \"ü\","
            + " \"lines\": [{\"sku\": \"x1\", \"count\": 2}, {\"sku\": \"y2\", \"count\": 9}]}";

    private static QueryMatcher matcher(String where, List<SortField> order) {
        return new QueryMatcher(
                new ParsedQuery(
                        TableName.DEFAULT,
                        WhereClause.parse(where),
                        order,
                        QueryOutputs.NONE,
                        1,
                        1,
                        false,
                        true,
                        null,
                        null),
                done -> {});
    }

    private static boolean matches(String where, String json) {
        return matcher(where, List.of()).place(json.getBytes(StandardCharsets.UTF_8)) != null;
    }

    @ParameterizedTest
    @ValueSource(
            strings = {
                "customer.id = 17",
                "customer.id = 17.0 and total >= 1000 and total<1200.51",
                "customer.id=17 AND total>1 and customer.id=17",
                "customer.name = 'O''Neil'",
                "customer.name = \"O'Neil\"",
                "customer.name starts with 'O'",
                "paid = false",
                "paid >= false and paid <= true",
                "date = '2026-03-05T10:00:00+01:00'",
                "date:time = 2026-03-05T09:00:00Z",
                "date:time >= '2026-03-05T09:00:00Z' and date:time < '2026-03-05T09:00:01Z'",
                "amount:number > 99",
                "total:number > 99",
                "tags = 'eu'",
                "tags != 'us'",
                "tags in ('eu') or missing = 1",
                "tags = 'eu' and tags contains 'ew'",
                "not(total<>1200.5)",
                "date:time = 2026-03-05",
                "lines.sku = 'y2' and lines.count = 2",
                "\"a.b\" = 1",
                "'customer'.\"id\" = 17",
                "note is empty and missing is empty and paid is not empty and tags is not empty",
                "customer.name:nocase = 'o''NEIL' and Größe:nocase in ('Ü')",
                "tags:nocase contains 'Ew' and lines.sku:nocase starts with 'Y'",
                "Größe >= 'u'"
            })
    void found(String where) {
        assertTrue(matches(where, INVOICE));
    }

    @ParameterizedTest
    @ValueSource(
            strings = {
                "customer.id = '17'",
                "customer.id > 17",
                "customer.id < 17",
                "customer = 17",
                "Customer.id = 17",
                "total < '2'",
                "note = false",
                "not note = false",
                "amount != 1",
                "tags != 'eu'",
                "(lines.count > 2) and (lines.count < 9 and paid = false)",
                "note >= 0",
                "missing = 1",
                "amount > 99",
                "amount:time >= 2026-03-05T09:00:00Z",
                "customer.name starts with 'o'",
                "lines.count > 2 and lines.count < 9",
                "tags > 'eu' and tags < 'new'",
                "a.b = 1",
                "customer is empty or total is empty or note is not empty",
                "tags:nocase != 'EU' or total:nocase != 'x'",
                "empty = 1"
            })
    void notFound(String where) {
        assertFalse(matches(where, INVOICE));
    }

    @Test
    void fieldsMayHaveTheNamesOfOperators() {
        assertTrue(matches(
                "not starts with 'a' and or = 1 and in.not = 2 and not >= 'a'",
                "{\"not\":\"ab\",\"or\":1,\"in\":{\"not\":2}}"));
    }

    @Test
    void conditionsAreBounded() {
        for (String where : List.of("(".repeat(100_000), "not ".repeat(100_000), "a in (" + "1,".repeat(3000) + "1)")) {
            assertThrows(IllegalArgumentException.class, () -> WhereClause.parse(where));
        }
    }

    @Test
    void valuesThatAreNotJsonAreNotFound() {
        for (String value : List.of("", "17", "{\"a\": 1", "{\"a\": 1} x", "{\"a\": 1}{}", "{a: 1}", "[", "{\"a\"")) {
            assertFalse(matches("a = 1", value), value);
        }
        assertTrue(matches("a = 1", " [{\"a\": 2}, {\"a\": 1}] "));
        assertTrue(matches("a = 1", "{\"a\": 1e0, \"b\": 1e99999999999}"));
    }

    @ParameterizedTest
    @CsvSource(
            delimiter = '|',
            quoteCharacter = '`',
            value = {
                "customer.id | expected =, !=, <, <=, >, >=, 'in', 'contains', 'starts with' or 'is empty' at character 12, found the end",
                "customer.id is 17 | expected 'empty' or 'not empty' at character 16, found '17'",
                "total >= 12,400 | expected 'and', 'or' or the end at character 12, found ',400'",
                "(a = 1 or b = 2 | expected 'and', 'or' or ) at character 16, found the end",
                "a in 1 | expected a list of values in parentheses at character 6, found '1'",
                "city = Basel | expected a number, true, false or a text in quotes at character 8, found 'Basel'",
                "city = 'Basel | expected a closing ' for the text at character 8, found ''Basel'",
                "total:number = '1 EUR' | expected a number at character 23, found the end",
                "total:money = 1 | expected =, !=, <, <=, >, >=, 'in', 'contains', 'starts with' or 'is empty' at character 6, found ':money = 1'",
                "= 1 | expected the name of a field (in quotes if it has special characters) at character 1, found '="
                        + " 1'",
                "total starts with 1 | expected a text in quotes, and a field without a type, at character 19, found"
                        + " '1'",
            })
    void unreadableConditions(String where, String message) {
        IllegalArgumentException e = assertThrows(IllegalArgumentException.class, () -> WhereClause.parse(where));
        assertEquals("'" + where + "': " + message, e.getMessage());
    }

    private static int order(String order, String a, String b) {
        QueryMatcher matcher = matcher("", SortField.parse(order));
        byte[] first = matcher.place(a.getBytes(StandardCharsets.UTF_8));
        byte[] second = matcher.place(b.getBytes(StandardCharsets.UTF_8));
        return first == null || second == null ? 99 : Integer.signum(Arrays.compareUnsigned(first, second));
    }

    @Test
    void orders() {
        String a = "{\"x\": 1, \"y\": \"b\", \"z\": [1, 5]}";
        String b = "{\"x\": 1, \"y\": \"a\", \"z\": [3]}";
        assertEquals(0, order("x", a, b));
        assertEquals(1, order("x, y", a, b));
        assertEquals(-1, order("x:asc, y:desc", a, b));
        assertEquals(-1, order("z", a, b));
        assertEquals(-1, order("z:desc", a, b));
        assertEquals(99, order("x, w", a, b));
        assertEquals(
                "[x.y:time:desc, \"a b\".c]",
                SortField.parse(" x.y:time:desc ,'a b'.c:asc").toString());
        assertThrows(IllegalArgumentException.class, () -> SortField.parse("x y"));
    }
}
