package io.blockdb.imports.json;

import static java.nio.charset.StandardCharsets.ISO_8859_1;
import static java.nio.charset.StandardCharsets.UTF_8;

import com.fasterxml.jackson.core.JsonParser;
import com.fasterxml.jackson.core.JsonProcessingException;
import com.fasterxml.jackson.core.JsonToken;
import java.io.IOException;
import java.io.InputStream;
import java.io.Reader;
import java.util.ArrayDeque;
import java.util.Deque;
import org.jspecify.annotations.Nullable;

/**
 * Keeps one array of each JSON object, such as {@code Records} in {@code {"Records": [...]}}. It replaces the rest by
 * blanks, so the elements keep their bytes, offsets and lines.
 *
 * <p>Threading: one thread at a time.
 */
public final class EnvelopeInput extends InputStream {
    /** White space, a byte-order mark, a record separator, and the signs of an array of envelopes. */
    private static final String BETWEEN = " \t\r\n\u00ef\u00bb\u00bf\u001e[,]";

    private static final int SUGGESTED_LENGTH_MAX = 100;

    /** A part of the input is not a whole object with the array. */
    public static final class MissingArrayException extends IOException {
        private static final long serialVersionUID = 1L;
        private final String reason;

        private MissingArrayException(long line, String reason) {
            super("line " + line + ": " + reason);
            this.reason = reason;
        }

        /** The message without the line. */
        public String reason() {
            return reason;
        }
    }

    private final InputStream in;
    private final String field;

    /** The field with one character for each of its bytes. */
    private final String wanted;

    /** For each open object on the way to the array, its path with a dot at the end. */
    private final Deque<String> paths = new ArrayDeque<>();

    /** The beginning of the last string. */
    private final StringBuilder name = new StringBuilder();

    private long line = 1;
    private long depth;
    private boolean quoted;
    private boolean escaped;
    private boolean inArray;
    private boolean found;

    /** @param field the name of the array; {@code a.b} is the array b in the object a */
    public EnvelopeInput(InputStream in, String field) {
        this.in = in;
        this.field = field;
        this.wanted = new String(field.getBytes(UTF_8), ISO_8859_1);
    }

    /** The first field of an object that is an array of objects; null if it has none. */
    public static @Nullable String likelyArray(Reader object) throws IOException {
        try (JsonParser json = ObjectParser.BOUNDED.parser(object)) {
            json.disable(JsonParser.Feature.STRICT_DUPLICATE_DETECTION); // It would keep all names in memory.
            return json.nextToken() == JsonToken.START_OBJECT ? likelyArray(json, "") : null;
        } catch (JsonProcessingException e) {
            return null;
        }
    }

    private static @Nullable String likelyArray(JsonParser json, String prefix) throws IOException {
        int depth = json.getParsingContext().getNestingDepth();
        String array = null;
        while (array == null && json.nextToken() == JsonToken.FIELD_NAME) {
            String path = prefix + json.currentName();
            JsonToken value = json.nextToken();
            if (path.length() <= SUGGESTED_LENGTH_MAX && value == JsonToken.START_OBJECT) {
                array = likelyArray(json, path + ".");
            } else if (path.length() <= SUGGESTED_LENGTH_MAX && value == JsonToken.START_ARRAY) {
                array = json.nextToken() == JsonToken.START_OBJECT ? path : null;
            }
            while (array == null && json.getParsingContext().getNestingDepth() > depth) {
                json.nextToken();
            }
        }
        return array;
    }

    @Override
    public int read() throws IOException {
        byte[] one = new byte[1];
        return readNBytes(one, 0, 1) == 0 ? -1 : one[0] & 0xff;
    }

    @Override
    public int read(byte[] bytes, int offset, int length) throws IOException {
        int read = in.read(bytes, offset, length);
        if (read < 0 && depth > 0) {
            throw new MissingArrayException(line, "the input ends before the end of its JSON object");
        }
        for (int i = offset; i < offset + read; i++) {
            boolean kept = inArray || bytes[i] == '\n' || bytes[i] == '\r';
            line += bytes[i] == '\n' ? 1 : 0;
            advance((char) (bytes[i] & 0xff));
            bytes[i] = kept || inArray ? bytes[i] : (byte) ' ';
        }
        return read;
    }

    private void advance(char next) throws MissingArrayException {
        if (quoted) {
            quoted = escaped || next != '"';
            escaped = !escaped && next == '\\';
            if (quoted && name.length() <= wanted.length()) {
                name.append(next);
            }
        } else if (depth == 0 && next != '{') {
            require(BETWEEN.indexOf(next) >= 0);
        } else if (next == '"') {
            quoted = true;
            name.setLength(0);
        } else if (next == '{' || next == '[') {
            open(next == '[');
        } else if (next == '}' || next == ']') {
            if (depth-- == paths.size()) {
                paths.pop();
            }
            inArray &= depth > paths.size();
            require(depth > 0 || found);
        }
    }

    private void open(boolean array) {
        if (depth == 0) {
            found = false;
            paths.push("");
        } else if (depth == paths.size()) {
            String path = paths.element() + name;
            inArray = array && wanted.equals(path);
            found |= inArray;
            if (!array && wanted.startsWith(path + ".")) {
                paths.push(path + ".");
            }
        }
        depth++;
    }

    private void require(boolean valid) throws MissingArrayException {
        if (!valid) {
            throw new MissingArrayException(line, "expected a JSON object with the array '" + field + "'");
        }
    }

    @Override
    public void close() throws IOException {
        in.close();
    }
}
