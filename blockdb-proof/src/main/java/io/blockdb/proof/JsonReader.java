package io.blockdb.proof;

import static java.nio.charset.StandardCharsets.ISO_8859_1;
import static java.nio.charset.StandardCharsets.UTF_8;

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
 * <p>The parser works on the bytes of UTF-8, and decodes only the strings that are not ASCII. Decoding the whole
 * document would convert all of its base64 to UTF-16, because each signed note contains a dash outside Latin-1.
 *
 * <p>Threading: not thread-safe.
 *
 * @hidden
 */
@Internal
public final class JsonReader {
    private static final int ESCAPED_DIGITS = 4;

    /** Stands for a lone surrogate of a Java string, which has no encoding. No valid UTF-8 contains this byte. */
    private static final char LONE_SURROGATE = 0xff;

    /** The UTF-8 of the document, with one character for each byte. Unlike an array, a string has fast searches. */
    private final String text;

    /** The offset of the next byte. */
    private int position;

    public JsonReader(String text) {
        byte[] utf8 = Utf8.encode(text);
        this.text = utf8 != null ? new String(utf8, ISO_8859_1) : markLoneSurrogates(text);
    }

    private JsonReader(byte[] utf8) {
        this.text = new String(utf8, ISO_8859_1);
    }

    /** Encodes a text with lone surrogates in the form of {@link #text}, so that the parser rejects them in place. */
    private static String markLoneSurrogates(String text) {
        StringBuilder marked = new StringBuilder();
        text.codePoints().forEach(c -> {
            if (Character.getType(c) == Character.SURROGATE) {
                marked.append(LONE_SURROGATE);
            } else {
                marked.append(new String(Character.toString(c).getBytes(UTF_8), ISO_8859_1));
            }
        });
        return marked.toString();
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
        if (!Utf8.isValid(utf8, 0, utf8.length)) {
            throw new MalformedException("it is not UTF-8");
        }
        return new JsonReader(utf8);
    }

    /** Returns whether JSON in UTF-8 begins with an object whose first field has this name. Checks nothing else. */
    static boolean beginsWithField(byte[] utf8, String name) {
        try {
            new JsonReader(utf8).field('{', name);
            return true;
        } catch (MalformedException e) {
            return false;
        }
    }

    /** Returns the value of a mandatory field, or reports the field as missing if the value is null. */
    public static <T> T required(@Nullable T value, String name) throws MalformedException {
        if (value == null) {
            throw new MalformedException("the field '" + name + "' is missing");
        }
        return value;
    }

    private MalformedException malformed(String what) {
        int characters = Utf8.characters(text.substring(0, position).getBytes(ISO_8859_1), 0, position);
        return new MalformedException("not the JSON of a proof: " + what + " at character " + characters);
    }

    private char next() throws MalformedException {
        if (position == text.length()) {
            throw malformed("unexpected end");
        }
        return text.charAt(position++);
    }

    private void skipWhiteSpace() {
        while (position < text.length() && isWhiteSpace(text.charAt(position))) {
            position++;
        }
    }

    private static boolean isWhiteSpace(char c) {
        return c == ' ' || c == '\t' || c == '\r' || c == '\n';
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
            if (c != '\\') {
                throw malformed("an unescaped control character");
            }
            string.append(escaped()).append(plainCharacters());
        }
        checkSurrogates(string);
        return string.toString();
    }

    /** Consumes and decodes the bytes of a string up to the next quote, backslash or control character. */
    private String plainCharacters() throws MalformedException {
        int from = position;
        int end = from;
        int allBits = 0;
        for (char c; end < text.length() && (c = text.charAt(end)) >= 0x20 && c != '"' && c != '\\'; end++) {
            allBits |= c;
        }
        position = end;
        String run = text.substring(from, end);
        String decoded = allBits < 0x80 ? run : Utf8.decode(run.getBytes(ISO_8859_1));
        if (decoded == null) {
            throw malformed("a lone surrogate");
        }
        return decoded;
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
        return bytes("a field");
    }

    /**
     * Reads a string in canonical base64, and returns the decoded bytes.
     *
     * @param what the name of the field, for the error message
     */
    byte[] bytes(String what) throws MalformedException {
        skipWhiteSpace();
        // Base64 contains no backslash. So if the text up to the next quote decodes, that quote ends the string.
        int end = text.startsWith("\"", position) ? text.indexOf('"', position + 1) : -1;
        byte[] bytes = end < 0 ? null : CanonicalBase64.decode(text.substring(position + 1, end));
        if (bytes == null) {
            // The string is malformed, or has escapes such as \/.
            return CanonicalBase64.decode(string(), what);
        }
        position = end + 1;
        return bytes;
    }

    /** Reads the literal null, or a string in canonical base64 like {@link #bytes(String)}. */
    byte @Nullable [] bytesOrNull(String what) throws MalformedException {
        return acceptNull() ? null : bytes(what);
    }

    /** Reads an array of hashes in base64. */
    public List<Hash> hashes() throws MalformedException {
        return hashes("a path");
    }

    /**
     * Reads an array of hashes in base64.
     *
     * @param what the name of the field, for the error message
     */
    List<Hash> hashes(String what) throws MalformedException {
        return list(reader -> {
            byte[] hash = reader.bytes(what);
            if (hash.length != Hash.LENGTH) {
                throw new MalformedException(what + " has a hash of " + hash.length + " bytes, not " + Hash.LENGTH);
            }
            return Hash.of(hash);
        });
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
