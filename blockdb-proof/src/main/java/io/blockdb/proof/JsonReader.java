package io.blockdb.proof;

import io.blockdb.base.Hash;
import io.blockdb.base.Internal;
import io.blockdb.base.Utf8;
import java.util.ArrayList;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * Reads the JSON of a receipt (RFC 8259) and nothing beyond it: no byte-order mark, no lone surrogates, only white
 * space around the value, numbers as {@code 0|[1-9][0-9]*} up to 2^53 - 1. A general parser is not used, because its
 * lenient features would have to be found and disabled in every release.
 *
 * <p>Threading: one thread.
 *
 * @hidden
 */
@Internal
public final class JsonReader {
    private static final int ESCAPED_DIGITS = 4;

    /** What the JDK's fast decoder makes of bytes that are not UTF-8. */
    private final String text;

    private int at;

    public JsonReader(String text) {
        this.text = text;
    }

    /**
     * Reads one item of an array.
     *
     * @param <T> the item
     */
    public interface Item<T> {
        /** Consumes the item. */
        T read(JsonReader reader) throws MalformedException;
    }

    /** A reader of UTF-8. */
    public static JsonReader of(byte[] utf8) throws MalformedException {
        return new JsonReader(decode(utf8));
    }

    /** The value of a field that an object must have. */
    public static <T> T required(@Nullable T value, String name) throws MalformedException {
        if (value == null) {
            throw new MalformedException("the field '" + name + "' is missing");
        }
        return value;
    }

    /** Decodes UTF-8 strictly. */
    static String decode(byte[] utf8) throws MalformedException {
        String text = Utf8.decode(utf8);
        if (text == null) {
            throw new MalformedException("it is not UTF-8");
        }
        return text;
    }

    private MalformedException malformed(String what) {
        return new MalformedException("not the JSON of a proof: " + what + " at character " + at);
    }

    private char next() throws MalformedException {
        if (at == text.length()) {
            throw malformed("unexpected end");
        }
        return text.charAt(at++);
    }

    private void skipWhiteSpace() {
        while (at < text.length() && " \t\r\n".indexOf(text.charAt(at)) >= 0) {
            at++;
        }
    }

    /** Consumes the expected character, and any white space before it. */
    public void expect(char expected) throws MalformedException {
        if (!accept(expected)) {
            throw malformed("expected '" + expected + "'");
        }
    }

    /** Consumes the character if it is the next one after any white space. */
    public boolean accept(char expected) {
        skipWhiteSpace();
        boolean there = at < text.length() && text.charAt(at) == expected;
        if (there) {
            at++;
        }
        return there;
    }

    /** Checks that only white space follows. */
    public void end() throws MalformedException {
        skipWhiteSpace();
        if (at < text.length()) {
            throw malformed("unexpected data after the object");
        }
    }

    /** Reads a string and resolves its escapes. */
    public String string() throws MalformedException {
        expect('"');
        String plain = plainCharacters();
        if (text.startsWith("\"", at)) {
            at++;
            return plain;
        }
        StringBuilder string = new StringBuilder(plain);
        for (char c; (c = next()) != '"'; ) {
            if (c < 0x20) {
                throw malformed("an unescaped control character");
            }
            string.append(c == '\\' ? escaped() : c).append(plainCharacters());
        }
        checkSurrogates(string);
        return string.toString();
    }

    /** Consumes the characters of a string that stand for themselves and need no further check. */
    private String plainCharacters() {
        int from = at;
        int end = from;
        while (end < text.length() && isPlain(text.charAt(end))) {
            end++;
        }
        at = end;
        return text.substring(from, end);
    }

    private static boolean isPlain(char c) {
        return c >= 0x20 && c != '"' && c != '\\' && c < Character.MIN_SURROGATE;
    }

    private char escaped() throws MalformedException {
        char c = next();
        int simple = "\"\\/bfnrt".indexOf(c);
        if (simple >= 0) {
            return "\"\\/\b\f\n\r\t".charAt(simple);
        }
        if (c != 'u') {
            throw malformed("an unknown escape");
        }
        int code = 0;
        for (int i = 0; i < ESCAPED_DIGITS; i++) {
            char digit = next();
            int value = digit < 0x80 ? Character.digit(digit, 16) : -1;
            if (value < 0) {
                throw malformed("an escape without four hex digits");
            }
            code = code << 4 | value;
        }
        return (char) code;
    }

    private void checkSurrogates(CharSequence string) throws MalformedException {
        for (int i = 0; i < string.length(); i++) {
            if (Character.isHighSurrogate(string.charAt(i))
                    && i + 1 < string.length()
                    && Character.isLowSurrogate(string.charAt(i + 1))) {
                i++;
            } else if (Character.isSurrogate(string.charAt(i))) {
                throw malformed("a lone surrogate");
            }
        }
    }

    /** Reads a string, or null for the literal null. */
    @Nullable
    public String stringOrNull() throws MalformedException {
        return acceptNull() ? null : string();
    }

    /** Reads a number from 0 to 2^53 - 1. */
    public long number() throws MalformedException {
        skipWhiteSpace();
        int from = at;
        long number = 0;
        while (at < text.length() && text.charAt(at) >= '0' && text.charAt(at) <= '9') {
            number = number * 10 + (text.charAt(at) - '0');
            at++;
            if (number > EntryLeaf.NUMBER_MAX) {
                throw malformed("a number above 2^53 - 1");
            }
        }
        boolean leadingZero = at - from > 1 && text.charAt(from) == '0';
        boolean goesOn = at < text.length() && ".eE".indexOf(text.charAt(at)) >= 0;
        if (at == from || leadingZero || goesOn) {
            throw malformed("expected a number without sign, fraction, exponent or leading zeros");
        }
        return number;
    }

    /** Consumes the character before a field, and the name of the field, which must be the expected one. */
    public JsonReader field(char before, String name) throws MalformedException {
        expect(before);
        if (!string().equals(name)) {
            throw malformed("expected the field '" + name + "'");
        }
        expect(':');
        return this;
    }

    /** Begins an object whose fields may have any order. Returns the name of the first one, or null if it has none. */
    public @Nullable String firstName() throws MalformedException {
        expect('{');
        return accept('}') ? null : name();
    }

    /** After the value of a field, returns the name of the next one, or null at the end of the object. */
    public @Nullable String nextName() throws MalformedException {
        if (accept(',')) {
            return name();
        }
        expect('}');
        return null;
    }

    private String name() throws MalformedException {
        String name = string();
        expect(':');
        return name;
    }

    /** Passes over the value of a field that the caller does not know. Only its strings and brackets are checked. */
    public void skipValue() throws MalformedException {
        int depth = 0;
        for (char c = next(); depth > 0 || (c != ',' && c != '}'); c = next()) {
            if (c == '"') {
                at--;
                String unused = string();
            } else if (c == '{' || c == '[') {
                depth++;
            } else if ((c == '}' || c == ']') && --depth < 0) {
                throw malformed("a bracket that closes nothing");
            }
        }
        at--;
    }

    /** Reads a string of canonical base64. */
    public byte[] bytes() throws MalformedException {
        return CanonicalBase64.decode(string(), "a field");
    }

    /** Reads an array of hashes in base64. */
    public List<Hash> hashes() throws MalformedException {
        return Receipt.hashes(strings(), "a path");
    }

    /** Reads the number of a format's version, which must be the known one. */
    public void version(String what, int known) throws MalformedException {
        Receipt.checkVersion(what, number(), known);
    }

    /** Reads a receipt. */
    public Receipt receipt() throws MalformedException {
        return Receipt.read(this);
    }

    /** Reads a page of a proof of state, without its closing brace. */
    public StateProof openPage() throws MalformedException {
        return StateProof.readOpen(this);
    }

    /** Reads a consistency proof. */
    public GrowthProof growth() throws MalformedException {
        return GrowthProof.read(this);
    }

    /** Reads a part of a bundle. */
    public Bundle.Part part() throws MalformedException {
        return Bundle.Part.read(this);
    }

    /** Consumes the literal null if it is next. */
    public boolean acceptNull() {
        skipWhiteSpace();
        boolean there = text.startsWith("null", at);
        at += there ? "null".length() : 0;
        return there;
    }

    /** Reads an array of strings. */
    public List<String> strings() throws MalformedException {
        return list(JsonReader::string);
    }

    /** Reads an array. */
    public <T> List<T> list(Item<T> item) throws MalformedException {
        expect('[');
        List<T> items = new ArrayList<>();
        if (!accept(']')) {
            do {
                items.add(item.read(this));
            } while (accept(','));
            expect(']');
        }
        return items;
    }
}
