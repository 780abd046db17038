package io.blockdb.imports.rows;

import java.nio.ByteBuffer;
import java.nio.CharBuffer;
import java.nio.charset.Charset;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.StringJoiner;

/**
 * Builds the hint for a file that is not valid UTF-8, by decoding the offending word in several common encodings.
 * Nearly any bytes are valid in each of those encodings, so only a user who recognises the word can choose the right
 * one.
 */
final class EncodingHint {
    private static final List<String> COMMON_ENCODINGS = List.of(
            "windows-1252", "windows-1250", "windows-1251", "x-MacRoman", "IBM850", "Shift_JIS", "GB18030", "EUC-KR");

    /** The maximum number of bytes, on each side of the invalid byte, that count as part of the displayed word. */
    private static final int CONTEXT_BYTES = 12;

    private EncodingHint() {}

    /**
     * Returns advice that shows how the word around an invalid byte reads in each common encoding.
     *
     * @param text the undecoded input, positioned at the invalid byte
     */
    static String of(ByteBuffer text) {
        int from = text.position();
        while (from > 0 && text.position() - from < CONTEXT_BYTES && Character.isLetter(text.get(from - 1))) {
            from--;
        }
        int to = text.position();
        while (to < text.limit() && to - text.position() < CONTEXT_BYTES && (text.get(to) < 0 || text.get(to) >= '@')) {
            to++;
        }
        Map<String, String> encodings = new LinkedHashMap<>();
        for (String name : COMMON_ENCODINGS) {
            if (Charset.isSupported(name)) {
                ByteBuffer bytes = text.slice(from, to - from);
                CharBuffer word = CharBuffer.allocate(2 * CONTEXT_BYTES);
                boolean whole = to - text.position() < CONTEXT_BYTES;
                if (!Charset.forName(name)
                        .newDecoder()
                        .decode(bytes, word, whole)
                        .isError()) {
                    encodings.merge(word.flip().toString(), name, (one, other) -> one + " and " + other);
                }
            }
        }
        StringJoiner readings = new StringJoiner(", ");
        encodings.forEach((word, names) -> readings.add("'" + word + "' in " + names));
        return "name its encoding with --encoding, and check the result with --dry-run. The text there is " + readings;
    }
}
