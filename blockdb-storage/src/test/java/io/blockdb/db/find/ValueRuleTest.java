package io.blockdb.db.find;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertNull;
import static org.junit.jupiter.api.Assertions.assertThrows;

import io.blockdb.base.TableName;
import java.util.List;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Test;

/** Which values a rule lets pass. In the values, ' stands for a double quote. */
class ValueRuleTest {
    private static final TableName TABLE = TableName.of("t");

    private static @Nullable String violation(ValueRule rule, String value) {
        return rule.violation(value.replace('\'', '"').getBytes(UTF_8));
    }

    /** One object reads all values, and each failing one is followed by those that pass: none may leave a trace. */
    private static void check(String condition, List<String> passing, String... failing) {
        ValueRule rule = new ValueRule(TABLE, condition);
        for (String bad : failing) {
            assertEquals(true, violation(rule, bad) != null, condition + " lets pass " + bad);
            passing.forEach(good -> assertNull(violation(rule, good), good));
        }
    }

    @Test
    void aFieldThatIsMissingOrOfAnotherTypeFailsHoweverTheComparisonIsWritten() {
        for (String condition : List.of("n >= 0", "not n < 0", "n != -1", "n not in (-1, -2)", "n in (0, 1)")) {
            check(
                    condition,
                    List.of("{'n':0}", "{'n':1.0,'m':-1}", "{'n':[0,1]}", "{'n':0,'n':1}", "[{'n':0},{'n':1}]"),
                    "{'n':-1}",
                    "{}",
                    "[]",
                    "{'N':1}",
                    "{'m':{'n':1}}",
                    "{'n':null}",
                    "{'n':'1'}",
                    "{'n':true}",
                    "{'n':{}}",
                    "{'n':[]}",
                    "{'n':1e99999999999}",
                    "{'n':[1,-1]}",
                    "{'n':[-1,1]}",
                    "{'n':[1,null]}",
                    "{'n':[1,'x']}",
                    "{'n':[1,[]]}",
                    "{'n':[1,[-1]]}",
                    "{'n':1,'n':-1}",
                    "{'n':-1,'n':1}",
                    "{'n':1,'\\u006e':-1}",
                    "{'n':1,'n':null}",
                    "{'n':1,'n':[]}",
                    "[{'n':1},{}]",
                    "[{'n':1},7]");
        }
    }

    @Test
    void eachElementOnTheWayMustHaveTheField() {
        for (String condition : List.of("a.b.c > 0", "a.b.c is not empty")) {
            check(
                    condition,
                    List.of("{'a':{'b':{'c':1}}}", "{'a':[{'b':{'c':1}},{'b':[{'c':2},{'c':3}]}]}"),
                    "{'a':[{'b':{'c':1}},{}]}",
                    "{'a':[{},{'b':{'c':1}}]}",
                    "{'a':[{'b':{'c':1}},{'b':{}}]}",
                    "{'a':[{'b':{'c':1}},{'b':[]}]}",
                    "{'a':[{'b':{'c':1}},null]}",
                    "{'a':[{'b':{'c':1},'b':{'c':1}},{}]}",
                    "{'a':{'b':{'c':1}},'a':{}}",
                    "{'a':{'b':{'c':1}},'a':5}",
                    "{'a':[]}");
        }
    }

    @Test
    void anOptionalFieldNeedsIsEmpty() {
        check(
                "tip is empty or tip >= 0",
                List.of("{}", "{'tip':null}", "{'tip':''}", "{'tip':[]}", "{'tip':3}"),
                "{'tip':-3}",
                "{'tip':'x'}",
                "{'tip':null,'tip':-3}",
                "{'tip':[null,-3]}");
    }

    @Test
    void aListIsOneComparisonAndOrIsNot() {
        check("c in ('A', 'B', 1)", List.of("{'c':['A','B',1]}"), "{'c':['A','C']}");
        check("c = 'A' or c = 'B'", List.of("{'c':['B','B']}"), "{'c':['A','B']}");
    }

    @Test
    void textsAndConversionsAreThoseOfASearch() {
        check(
                "id starts with 'x' and mail:nocase contains '@A' and n:number < 10 and day:time <= 2026-03-31",
                List.of("{'id':'x1','mail':'b@a','n':'9.5','day':'2026-03-31T23:00:00Z'}"),
                "{'id':['x1','y'],'mail':'b@a','n':'9.5','day':'2026-03-31'}",
                "{'id':'x1','mail':['b@a','b'],'n':'9.5','day':'2026-03-31'}",
                "{'id':'x1','mail':'b@a','n':['9','ten'],'day':'2026-03-31'}",
                "{'id':'x1','mail':'b@a','n':9,'day':'2026-04-01'}");
        check("n < 0.3", List.of("{'n':0.29999999999999999999}"), "{'n':0.30000000000000000001}");
    }

    @Test
    void whatIsNoJsonFailsEvenIfTheRuleAsksForNothing() {
        ValueRule rule = new ValueRule(TABLE, "secret is empty");
        for (String value : List.of("", "text", "5", "{'secret':1} x", "{'secret':1", "{}{'secret':1}")) {
            assertEquals("table 't' requires a JSON object, and the value is none", violation(rule, value), value);
        }
    }

    @Test
    void theMessageNamesTheFirstPartThatFailsAsItWasWritten() {
        ValueRule rule = new ValueRule(TABLE, "n >= 0 AND  n<9 and (a = 1 or b = 'x and y')");
        String message = "table 't' requires %s, which is not true of the value";
        assertEquals(message.formatted("n >= 0"), violation(rule, "{'n':-1}"));
        assertEquals(message.formatted("n<9"), violation(rule, "{'n':9}"));
        assertEquals(message.formatted("(a = 1 or b = 'x and y')"), violation(rule, "{'n':1}"));
        ValueRule either = new ValueRule(TABLE, "a = 1 and b = 1 or c = 1");
        assertNull(violation(either, "{'c':1}"));
        assertEquals(message.formatted("a = 1 and b = 1 or c = 1"), violation(either, "{'a':1}"));
    }

    @Test
    void allOfAConditionMustBeRead() {
        for (String condition : List.of("n", "n >= 0 m = 1", "n = 1 and", "n = 1 or", "(n = 1", "n = 1)")) {
            assertThrows(IllegalArgumentException.class, () -> new ValueRule(TABLE, condition), condition);
        }
    }
}
