package io.blockdb.db;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;

import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Test;

class JsonObjectsTest {
    private static String rewritten(String json) {
        return new String(JsonObjects.toBytes(JsonObjects.parse(json.getBytes(UTF_8))), UTF_8);
    }

    @Test
    void anObjectKeepsEveryDigit() {
        String json =
                "{\"a\":12345678901234567890.10,\"b\":[0.00000001,1E+400,18446744073709551616,null,true],\"é\":{\"😀\":\"\\\"\"}}";

        assertEquals(json, rewritten(json));
    }

    /** The order of {@code Map.of} differs between processes, and a write-once key takes only the same bytes again. */
    @Test
    void namesAreSorted() {
        assertEquals("{\"a\":2,\"b\":1}", rewritten("{\"b\":1,\"a\":2}"));
    }

    @Test
    void refusesWhatJsonCannotHold() {
        List<Object> endless = new ArrayList<>();
        endless.add(endless);
        for (Object wrong : List.of(Double.NaN, Instant.EPOCH, new byte[1], Map.of(1, 2), "\ud800", endless)) {
            assertThrows(IllegalArgumentException.class, () -> JsonObjects.toBytes(Map.of("a", wrong)));
        }
        for (String wrong : List.of("", "[]", "{", "{}{}", "{\"a\":1,\"a\":1}")) {
            assertThrows(IllegalArgumentException.class, () -> rewritten(wrong), wrong);
        }
    }
}
