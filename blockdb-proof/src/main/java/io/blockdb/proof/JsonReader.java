package io.blockdb.proof;

import io.blockdb.base.Hash;
import io.blockdb.base.Internal;
import io.blockdb.base.Utf8;
import java.util.ArrayList;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * A strict pull parser for the JSON of proofs (RFC 8259). It accepts no byte-order mark, no lone surrogates, only white
 * space around the value, and only numbers that match {@code 0|[1-9][0-9]*} up to 2^53 - 1. A general-purpose parser is
 * not used, because its lenient features would have to be found and disabled in each of its releases.
 *
 * <p>Threading: not thread-safe.
 *
 * @hidden
 */
@Internal
public final class JsonReader {
    private static final int ESCAPED_DIGITS = 4;

    private final String text;

    private int position;

    public JsonReader(String text) {
        this.text = text;
    }

    /**
     * Parses one element of a JSON array.
     *
     * @param <T> the type of the parsed element
     */
    public interface Item<T> {
        /** Consumes the element at the reader's position, and returns it. */
        T read(JsonReader reader) throws MalformedException;
    }

    /** Creates a reader over JSON in UTF-8, and rejects bytes that are not valid UTF-8. */
    public static JsonReader of(byte[] utf8) throws MalformedException {
        return new JsonReader(decode(utf8));
    }

    /** Returns the value of a mandatory field, or reports the field as missing if the value is null. */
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
        return new MalformedException("not the JSON of a proof: " + what + " at character " + position);
    }

    private char next() throws MalformedException {
        if (position == text.length()) {
            throw malformed("unexpected end");
        }
        return text.charAt(position++);
    }

    private void skipWhiteSpace() {
        while (position < text.length() && " \t\r\n".indexOf(text.charAt(position)) >= 0) {
            position++;
        }
    }

    /** Consumes the expected character, and any white space before it. */
    public void expect(char expected) throws MalformedException {
        if (!accept(expected)) {
            throw malformed("expected '" + expected + "'");
        }
    }

    /** Skips white space, and consumes the next character if it is the expected one. Returns whether it was. */
    public boolean accept(char expected) {
        skipWhiteSpace();
        boolean there = position < text.length() && text.charAt(position) == expected;
        if (there) {
            position++;
        }
        return there;
    }

    /** Checks that only white space follows. */
    public void end() throws MalformedException {
        skipWhiteSpace();
        if (position < text.length()) {
            throw malformed("unexpected data after the object");
        }
    }

    /** Reads a string and resolves its escapes. */
    public String string() throws MalformedException {
        expect('"');
        String plain = plainCharacters();
        if (text.startsWith("\"", position)) {
            position++;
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

    /** Consumes and returns a run of string characters that need neither unescaping nor a surrogate check. */
    private String plainCharacters() {
        int from = position;
        int end = from;
        while (end < text.length() && isPlain(text.charAt(end))) {
            end++;
        }
        position = end;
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
        int from = position;
        long number = 0;
        while (position < text.length() && text.charAt(position) >= '0' && text.charAt(position) <= '9') {
            number = number * 10 + (text.charAt(position) - '0');
            position++;
            if (number > EntryLeaf.NUMBER_MAX) {
                throw malformed("a number above 2^53 - 1");
            }
        }
        boolean leadingZero = position - from > 1 && text.charAt(from) == '0';
        boolean goesOn = position < text.length() && ".eE".indexOf(text.charAt(position)) >= 0;
        if (position == from || leadingZero || goesOn) {
            throw malformed("expected a number without sign, fraction, exponent or leading zeros");
        }
        return number;
    }

    /**
     * Consumes the delimiter {@code before}, the expected field name and the colon. Returns this reader, positioned at
     * the field's value.
     */
    public JsonReader field(char before, String name) throws MalformedException {
        expect(before);
        if (!string().equals(name)) {
            throw malformed("expected the field '" + name + "'");
        }
        expect(':');
        return this;
    }

    /**
     * Consumes the start of an object whose fields may come in any order. Returns the first field's name, or null if
     * the object is empty.
     */
    public @Nullable String firstName() throws MalformedException {
        expect('{');
        return accept('}') ? null : name();
    }

    /**
     * Returns the name of the next field, or null at the end of the object. The caller must have consumed the previous
     * field's value.
     */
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

    /** Skips the value of an unknown field. Validates only its strings and the nesting depth of its brackets. */
    public void skipValue() throws MalformedException {
        int depth = 0;
        for (char c = next(); depth > 0 || (c != ',' && c != '}'); c = next()) {
            if (c == '"') {
                position--;
                String unused = string();
            } else if (c == '{' || c == '[') {
                depth++;
            } else if ((c == '}' || c == ']') && --depth < 0) {
                throw malformed("a bracket that closes nothing");
            }
        }
        position--;
    }

    /** Reads a string in canonical base64, and returns the decoded bytes. */
    public byte[] bytes() throws MalformedException {
        return CanonicalBase64.decode(string(), "a field");
    }

    /** Reads an array of hashes in base64. */
    public List<Hash> hashes() throws MalformedException {
        return Receipt.hashes(strings(), "a path");
    }

    /** Reads a format's version number, and rejects any version but {@code known}. */
    public void version(String what, int known) throws MalformedException {
        Receipt.checkVersion(what, number(), known);
    }

    /** Reads a receipt object without verifying it. */
    public Receipt receipt() throws MalformedException {
        return Receipt.read(this);
    }

    /** Reads one page of a state proof except for its closing brace, so that the caller can read further fields. */
    public StateProof openPage() throws MalformedException {
        return StateProof.readOpen(this);
    }

    /** Reads a consistency proof object without verifying it. */
    public GrowthProof growth() throws MalformedException {
        return GrowthProof.read(this);
    }

    /** Reads one part of a transaction's bundle without verifying it. */
    public Bundle.Part part() throws MalformedException {
        return Bundle.Part.read(this);
    }

    /** Consumes the literal null if it comes next, and returns whether it did. */
    public boolean acceptNull() {
        skipWhiteSpace();
        boolean there = text.startsWith("null", position);
        position += there ? "null".length() : 0;
        return there;
    }

    /** Reads an array of strings. */
    public List<String> strings() throws MalformedException {
        return list(JsonReader::string);
    }

    /** Reads an array, and parses each element with {@code item}. */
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
