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
 * A stream filter that extracts one array from each top-level JSON object (the envelope), such as {@code Records} from
 * {@code {"Records": [...]}}. It replaces everything outside the array, except line breaks, with spaces. The array's
 * elements therefore keep their bytes, byte offsets and line numbers.
 *
 * <p>Not thread-safe.
 */
public final class EnvelopeInput extends InputStream {
    /**
     * The bytes allowed between top-level objects: white space, a UTF-8 byte-order mark, the RFC 7464 record separator,
     * and the brackets and commas of an enclosing array.
     */
    private static final String BETWEEN = " \t\r\n\u00ef\u00bb\u00bf\u001e[,]";

    private static final int SUGGESTED_LENGTH_MAX = 100;

    /** Thrown if the input contains anything other than complete JSON objects that have the requested array. */
    public static final class MissingArrayException extends IOException {
        private static final long serialVersionUID = 1L;
        private final String reason;

        private MissingArrayException(long line, String reason) {
            super("line " + line + ": " + reason);
            this.reason = reason;
        }

        /** Returns the error message without its line number. */
        public String reason() {
            return reason;
        }
    }

    private final InputStream in;
    private final String field;

    /**
     * The dotted path of the requested array, with one char for each UTF-8 byte, so that it can be compared with
     * undecoded input.
     */
    private final String wantedPath;

    /**
     * A stack with the path prefix of each open object that leads to the requested array: empty for the top-level
     * object, then for example "a." and "a.b.".
     */
    private final Deque<String> paths = new ArrayDeque<>();

    /**
     * The start of the most recent JSON string, which may be a field name. It is truncated once it is too long to match
     * the requested path.
     */
    private final StringBuilder lastString = new StringBuilder();

    private long line = 1;
    private long depth;
    private boolean quoted;
    private boolean escaped;
    private boolean inArray;
    private boolean found;

    /**
     * Creates a filter that keeps only the given array.
     *
     * @param field the name of the array; {@code a.b} means the array b in the object a
     */
    public EnvelopeInput(InputStream in, String field) {
        this.in = in;
        this.field = field;
        this.wantedPath = new String(field.getBytes(UTF_8), ISO_8859_1);
    }

    /**
     * Returns the dotted path of the first field in a JSON object whose value is an array of objects. Returns null if
     * there is none, or if the text is not a valid JSON object up to that field.
     */
    public static @Nullable String likelyArray(Reader object) throws IOException {
        try (JsonParser json = ObjectParser.BOUNDED.parser(object)) {
            json.disable(JsonParser.Feature.STRICT_DUPLICATE_DETECTION); // It keeps all field names in memory.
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
            if (quoted && lastString.length() <= wantedPath.length()) {
                lastString.append(next);
            }
        } else if (depth == 0 && next != '{') {
            require(BETWEEN.indexOf(next) >= 0);
        } else if (next == '"') {
            quoted = true;
            lastString.setLength(0);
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
            String path = paths.element() + lastString;
            inArray = array && wantedPath.equals(path);
            found |= inArray;
            if (!array && wantedPath.startsWith(path + ".")) {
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
