package io.blockdb.client.rows;

import static java.nio.charset.StandardCharsets.UTF_8;

import com.fasterxml.jackson.core.JsonFactory;
import com.fasterxml.jackson.core.JsonGenerator;
import com.fasterxml.jackson.core.JsonParser;
import com.fasterxml.jackson.core.JsonToken;
import com.fasterxml.jackson.core.StreamReadConstraints;
import java.io.IOException;
import java.util.HexFormat;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.StringJoiner;
import org.jspecify.annotations.Nullable;

/** Builds and splits JSON as strings, without converting numbers, so that they keep their exact digits. */
public final class JsonText {

    /**
     * The maximum nesting depth of a column's JSON. Queries must still be able to parse the record that contains it.
     */
    private static final int DEPTH_MAX = 200;

    private static final JsonFactory JSON = JsonFactory.builder()
            .disable(JsonFactory.Feature.CANONICALIZE_FIELD_NAMES)
            .streamReadConstraints(StreamReadConstraints.builder()
                    .maxNumberLength(Integer.MAX_VALUE)
                    .maxNameLength(Integer.MAX_VALUE)
                    .build())
            .build();

    private JsonText() {}

    public static String quote(String text) {
        int plain = 0;
        while (plain < text.length() && !needsEscape(text.charAt(plain))) {
            plain++;
        }
        if (plain == text.length()) {
            return '"' + text + '"';
        }
        StringBuilder json = new StringBuilder(text.length() + 16).append('"');
        text.codePoints().forEach(point -> {
            int brief = "\"\\\n\r\t".indexOf(point);
            if (brief >= 0) {
                json.append('\\').append("\"\\nrt".charAt(brief));
            } else if (needsEscape(point)) {
                json.append("\\u").append(HexFormat.of().toHexDigits((char) point));
            } else {
                json.appendCodePoint(point);
            }
        });
        return json.append('"').toString();
    }

    private static boolean needsEscape(int point) {
        return point < ' '
                || point == '"'
                || point == '\\'
                || (point >= Character.MIN_SURROGATE && point <= Character.MAX_SURROGATE);
    }

    /**
     * Returns JSON without insignificant white space, keeping only the last value of a duplicate field. Input that is
     * not JSON, or is nested too deeply, is returned as a quoted JSON string.
     */
    public static String normalize(String text) {
        try (JsonParser parser = JSON.createParser(text)) {
            String json = parser.nextToken() == null ? null : value(parser, DEPTH_MAX);
            return json != null && parser.nextToken() == null ? json : quote(text);
        } catch (IOException notJson) {
            return quote(text);
        }
    }

    /**
     * Splits a JSON object into the normalised JSON of each field, by name. Returns an empty map if the input is null
     * or not a JSON object.
     */
    public static Map<String, String> fields(byte @Nullable [] object) {
        try (JsonParser parser = JSON.createParser(object == null ? "" : new String(object, UTF_8))) {
            return parser.nextToken() == JsonToken.START_OBJECT ? fields(parser, 2 * DEPTH_MAX) : Map.of();
        } catch (IOException notJson) {
            return Map.of();
        }
    }

    private static Map<String, String> fields(JsonParser parser, int depthLeft) throws IOException {
        Map<String, String> fields = new LinkedHashMap<>();
        while (parser.nextToken() != JsonToken.END_OBJECT) {
            String name = parser.currentName();
            parser.nextToken();
            fields.put(name, value(parser, depthLeft - 1));
        }
        return fields;
    }

    /**
     * Counts the top-level fields of a JSON object without materialising them. Returns 0 if the input is not a JSON
     * object.
     */
    public static int countFields(byte[] object) {
        try (JsonParser parser = JSON.createParser(object)) {
            int count = 0;
            for (boolean isObject = parser.nextToken() == JsonToken.START_OBJECT;
                    isObject && parser.nextToken() == JsonToken.FIELD_NAME;
                    count++) {
                parser.nextToken();
                parser.skipChildren();
            }
            return count;
        } catch (IOException notJson) {
            return 0;
        }
    }

    public static void writeStrings(JsonGenerator json, String field, List<String> texts) throws IOException {
        json.writeFieldName(field);
        json.writeArray(texts.toArray(String[]::new), 0, texts.size());
    }

    /**
     * Returns the JSON object that replaces a column value too long for a record. It holds the SHA-256 and the byte
     * length of the value's text in UTF-8.
     */
    public static String digest(byte[] sha256, long bytes) {
        return "{\"sha256\":\"" + HexFormat.of().formatHex(sha256) + "\",\"bytes\":" + bytes + "}";
    }

    public static String object(Map<String, String> fields) {
        StringJoiner object = new StringJoiner(",", "{", "}");
        fields.forEach((name, json) -> object.add(quote(name) + ':' + json));
        return object.toString();
    }

    private static String value(JsonParser parser, int depthLeft) throws IOException {
        if (depthLeft < 0) {
            throw new IOException("nested too deeply");
        }
        return switch (parser.currentToken()) {
            case START_OBJECT -> object(fields(parser, depthLeft));
            case START_ARRAY -> {
                StringBuilder array = new StringBuilder("[");
                while (parser.nextToken() != JsonToken.END_ARRAY) {
                    array.append(array.length() > 1 ? "," : "").append(value(parser, depthLeft - 1));
                }
                yield array.append(']').toString();
            }
            case VALUE_STRING -> quote(parser.getText());
            default -> parser.getText();
        };
    }
}
