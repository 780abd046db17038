package io.blockdb.imports.rows;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import java.io.ByteArrayInputStream;
import java.io.IOException;
import java.nio.charset.Charset;
import java.nio.charset.StandardCharsets;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Test;

final class TextInputTest {
    private static final String TEXT = "id,näme 😀 €\r\n".repeat(20_000);

    @Test
    void anyEncodingBecomesUtf8() throws IOException {
        for (Charset charset : List.of(
                StandardCharsets.UTF_8,
                StandardCharsets.UTF_16LE,
                StandardCharsets.UTF_16BE,
                Charset.forName("GB18030"))) {
            byte[] written = TEXT.getBytes(charset);
            TextInput input = new TextInput(new ByteArrayInputStream(written), charset);
            assertEquals(TEXT, new String(input.readAllBytes(), StandardCharsets.UTF_8), charset.name());
            new TextInput(new ByteArrayInputStream(written), charset).check();
        }
    }

    @Test
    void readsTheTextBeforeInvalidBytes() throws IOException {
        byte[] good = TEXT.getBytes(StandardCharsets.UTF_8);
        // A truncated character, at the end and before another one.
        for (String rest : List.of("", "\n")) {
            byte[] all = (TEXT + "x\r€" + rest).getBytes(StandardCharsets.UTF_8);
            byte[] cut = new byte[all.length - 1];
            System.arraycopy(all, 0, cut, 0, good.length + 4);
            System.arraycopy(all, good.length + 5, cut, good.length + 4, rest.length());
            TextInput input = new TextInput(new ByteArrayInputStream(cut), StandardCharsets.UTF_8);
            assertEquals(TEXT + "x\r", new String(input.readNBytes(good.length + 2), StandardCharsets.UTF_8));
            IOException thrown = assertThrows(TextInput.EncodingException.class, input::read);
            String message = String.valueOf(thrown.getMessage());
            assertTrue(message.startsWith("line 20002 is not UTF-8 (found 0xe2 0x82): name its encoding"), message);
        }
    }

    @Test
    void theHintShowsTheWordInItsEncoding() {
        Map.of("windows-1250", "Łódź", "windows-1251", "Сумма", "x-MacRoman", "Bäcker", "Shift_JIS", "東京都千代田区の銀行")
                .forEach((name, word) -> {
                    byte[] row = ("1;" + word + ";5\n").getBytes(Charset.forName(name));
                    TextInput input = new TextInput(new ByteArrayInputStream(row), StandardCharsets.UTF_8);
                    String message = String.valueOf(
                            assertThrows(IOException.class, input::check).getMessage());
                    String start = word.substring(0, Math.min(6, word.length()));
                    assertTrue(message.contains("'" + start + "' in " + name), message);
                });
    }
}
