package io.blockdb.proof;

import io.blockdb.base.Utf8;
import org.jspecify.annotations.Nullable;

/**
 * Validates authors and table names. LEDGER.md requires well-formed UTF-8 (shortest forms, no surrogates) without the
 * control characters U+0000 to U+001F and U+007F to U+009F.
 */
final class PlainText {
    private PlainText() {}

    /**
     * Returns why the text is invalid, or null if it is valid. Does not allocate for printable ASCII, the usual case.
     *
     * @param what the name of the field, for the message
     */
    static @Nullable String problem(byte[] array, int offset, int length, String what) {
        for (int i = offset; i < offset + length; i++) {
            byte b = array[i];
            if (b < 0) {
                return problemOfUnicode(array, offset, length, what);
            }
            if (Character.isISOControl(b)) {
                return control(what, b);
            }
        }
        return null;
    }

    private static @Nullable String problemOfUnicode(byte[] array, int offset, int length, String what) {
        String text = Utf8.decode(array, offset, length);
        if (text == null) {
            return what + " is not UTF-8";
        }
        for (int i = 0; i < text.length(); i++) {
            if (Character.isISOControl(text.charAt(i))) {
                return control(what, text.charAt(i));
            }
        }
        return null;
    }

    private static String control(String what, int character) {
        return "%s has the control character U+%04X".formatted(what, character);
    }
}
