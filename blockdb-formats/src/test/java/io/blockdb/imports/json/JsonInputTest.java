package io.blockdb.imports.json;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.blockdb.testing.Seed;
import java.io.ByteArrayInputStream;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import java.util.Random;
import org.junit.jupiter.api.Test;

final class JsonInputTest {
    private static final List<String> TEXTS =
            List.of("a", "", "{", "}]", "[,", "\\\"", "\\\\", "\\n", "ä€😀", "x: \\\"{\\\"", ", ", "//");

    private final long seed = Seed.value();
    private final Random random = new Random(seed);
    private final String reproduce = "-Dblockdb.seed=" + seed;

    private static JsonInput open(String text) {
        return new JsonInput(new ByteArrayInputStream(text.getBytes(UTF_8)));
    }

    /** An object, with white space from {@code space} between its tokens. */
    private String object(int depth, String space) {
        StringBuilder text = new StringBuilder("{").append(space);
        int fields = random.nextInt(4);
        for (int i = 0; i < fields; i++) {
            text.append(i == 0 ? "" : "," + space)
                    .append("\"f")
                    .append(i)
                    .append("\":")
                    .append(space);
            text.append(value(depth, space)).append(space);
        }
        return text.append('}').toString();
    }

    private String value(int depth, String space) {
        return switch (random.nextInt(depth > 2 ? 2 : 4)) {
            case 0 -> "\"" + TEXTS.get(random.nextInt(TEXTS.size())) + "\"";
            case 1 -> Integer.toString(random.nextInt(100));
            case 2 -> object(depth + 1, space);
            default -> "[" + space + object(depth + 1, space) + "," + space + value(depth + 1, space) + space + "]";
        };
    }

    @Test
    void sameObjectsInEveryLayout() throws IOException {
        for (int round = 0; round < 300; round++) {
            String space = List.of("", "\n  ", "\r\n\t", "\r").get(random.nextInt(4));
            boolean array = random.nextBoolean();
            String between = array
                    ? "," + space
                    : space.isEmpty() ? List.of("", "\n", " ").get(random.nextInt(3)) : "\n";
            List<String> objects = new ArrayList<>();
            for (int i = random.nextInt(6); i >= 0; i--) {
                objects.add(object(0, space));
            }
            String text = String.join(between, objects);
            text = (random.nextBoolean() ? "\ufeff" : "") + (array ? "[" + space + text + space + "]\n" : text);
            // Objects without line breaks stay unchanged.
            List<String> expected = objects.stream()
                    .map(object -> space.isEmpty() ? object : withoutSpace(object))
                    .toList();
            check(text, expected);
        }
    }

    private static String withoutSpace(String object) {
        return object.replaceAll("[\n\r\t]| {2}", "");
    }

    /** Reads all objects, and the rest again after each object. */
    private void check(String text, List<String> expected) throws IOException {
        JsonInput whole = open(text);
        for (int i = 0; i < expected.size(); i++) {
            assertTrue(whole.next(), () -> text + reproduce);
            assertEquals(expected.get(i), whole.text(), () -> text + reproduce);
            JsonInput rest = open(text);
            rest.skipTo(whole.offset(), whole.linesEnded());
            for (int j = i + 1; j < expected.size(); j++) {
                assertTrue(rest.next(), () -> text + reproduce);
                assertEquals(expected.get(j), rest.text(), () -> text + reproduce);
            }
            assertFalse(rest.next(), () -> text + reproduce);
        }
        assertFalse(whole.next(), () -> text + reproduce);
    }

    @Test
    void positionAfterEveryObject() throws IOException {
        JsonInput input = open("\ufeff{\"a\":1}\r\n\n not JSON \n{\n\"a\":2\n}\n[{},\n{}]");
        List<String> places = new ArrayList<>();
        while (input.next()) {
            places.add(input.line() + " " + input.text() + " @" + input.offset() + " " + input.linesEnded());
        }
        assertEquals(
                List.of("1 {\"a\":1} @12 1", "3 not JSON  @24 3", "4 {\"a\":2} @34 6", "7 {} @37 6", "8 {} @41 7"),
                places);
    }

    @Test
    void textSequencesWithRecordSeparators() throws IOException {
        check("\u001e{\"a\":1}\n\u001e{\"b\":\n\u001e{\"c\":3}\n", List.of("{\"a\":1}", "{\"b\":", "{\"c\":3}"));
        check("\u001e{\n  \"a\":1\n}\n\u001e{\n  \"b\":2\n}\n", List.of("{\"a\":1}", "{\"b\":2}"));
    }
}
