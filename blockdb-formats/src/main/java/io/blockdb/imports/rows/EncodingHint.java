package io.blockdb.imports.rows;

import java.nio.ByteBuffer;
import java.nio.CharBuffer;
import java.nio.charset.Charset;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.StringJoiner;

/**
 * Shows how a word that is not UTF-8 reads in the usual encodings. Nearly all bytes are valid in each of them, so only
 * somebody who knows the word can choose.
 */
final class EncodingHint {
    private static final List<String> USUAL = List.of(
            "windows-1252", "windows-1250", "windows-1251", "x-MacRoman", "IBM850", "Shift_JIS", "GB18030", "EUC-KR");

    /** How far the word may reach to each side, in bytes. */
    private static final int REACH = 12;

    private EncodingHint() {}

    /** @param text its position is at the invalid byte */
    static String of(ByteBuffer text) {
        int from = text.position();
        while (from > 0 && text.position() - from < REACH && Character.isLetter(text.get(from - 1))) {
            from--;
        }
        int to = text.position();
        while (to < text.limit() && to - text.position() < REACH && (text.get(to) < 0 || text.get(to) >= '@')) {
            to++;
        }
        Map<String, String> encodings = new LinkedHashMap<>();
        for (String name : USUAL) {
            if (Charset.isSupported(name)) {
                ByteBuffer bytes = text.slice(from, to - from);
                CharBuffer word = CharBuffer.allocate(2 * REACH);
                boolean whole = to - text.position() < REACH;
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
