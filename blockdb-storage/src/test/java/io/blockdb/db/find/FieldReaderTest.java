package io.blockdb.db.find;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.junit.jupiter.api.Assertions.assertNotSame;

import com.fasterxml.jackson.core.JsonParser;
import java.io.IOException;
import org.junit.jupiter.api.Test;

final class FieldReaderTest {
    private static String firstName(String name) throws IOException {
        try (JsonParser json = FieldReader.parser(("{\"" + name + "\":1}").getBytes(UTF_8))) {
            json.nextToken();
            return json.nextFieldName();
        }
    }

    @Test
    void namesOfEarlierValuesAreNotKept() throws IOException {
        String first = firstName("once");
        for (int i = 0; i < 10; i++) {
            firstName(i + "n".repeat(45_000));
        }
        assertNotSame(first, firstName("once"));
    }
}
