package io.blockdb.postgres.mirror;

import com.fasterxml.jackson.core.JsonFactory;
import com.fasterxml.jackson.core.JsonGenerator;
import com.fasterxml.jackson.core.JsonParser;
import com.fasterxml.jackson.core.JsonStreamContext;
import com.fasterxml.jackson.core.JsonToken;
import com.fasterxml.jackson.core.StreamReadConstraints;
import io.blockdb.base.Utf8;
import java.io.IOException;
import java.io.StringWriter;
import java.util.ArrayList;
import java.util.List;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;

/**
 * A record's value, converted to JSON that PostgreSQL's type jsonb accepts. NUL and lone surrogates become U+FFFD,
 * and a number that {@code numeric} might not hold becomes a string. One unusual field therefore does not hide the
 * record's other fields from queries.
 *
 * @param fields the top-level fields of an object that are not null, up to a limit
 */
record JsonbValue(String json, List<FieldColumn> fields) {

    private static final int NUMBER_LENGTH_MAX = 1000;
    private static final int NAME_LENGTH_MAX = 1000;
    private static final int FIELDS_MAX = 10_000;
    private static final Pattern HUGE_EXPONENT = Pattern.compile("[eE][+-]?0*+\\d{4}");

    private static final JsonFactory JSON = JsonFactory.builder()
            .disable(JsonFactory.Feature.INTERN_FIELD_NAMES)
            .disable(JsonFactory.Feature.CANONICALIZE_FIELD_NAMES)
            .streamReadConstraints(StreamReadConstraints.builder()
                    .maxNestingDepth(500)
                    .maxNumberLength(Integer.MAX_VALUE)
                    .maxNameLength(Integer.MAX_VALUE)
                    .build())
            .build();

    /** Converts a record's value. Returns null if the value is not JSON, or is nested too deeply. */
    static @Nullable JsonbValue of(byte[] value) {
        String text = Utf8.decode(value);
        if (text == null) {
            return null;
        }
        StringWriter json = new StringWriter(text.length());
        List<FieldColumn> fields = new ArrayList<>();
        try (JsonParser in = JSON.createParser(text);
                JsonGenerator out = JSON.createGenerator(json)) {
            do {
                JsonStreamContext parent = in.getParsingContext();
                JsonToken token = in.nextToken();
                if (token == null) {
                    return null;
                }
                FieldColumn.SqlType type = copy(token, in, out);
                String name = parent.getNestingDepth() == 1 ? parent.getCurrentName() : null;
                if (type != null && name != null && name.length() <= NAME_LENGTH_MAX && fields.size() < FIELDS_MAX) {
                    fields.add(new FieldColumn(storable(name), type));
                }
            } while (!in.getParsingContext().inRoot());
            out.flush();
            return in.nextToken() == null ? new JsonbValue(json.toString(), fields) : null;
        } catch (IOException notJson) {
            return null;
        }
    }

    /**
     * Copies one JSON token, and returns the column type of the value that it begins. Returns null for a JSON null, a
     * field name or a closing bracket.
     */
    private static FieldColumn.@Nullable SqlType copy(JsonToken token, JsonParser in, JsonGenerator out)
            throws IOException {
        String text = in.getText();
        if (token.isNumeric()
                && text.length() <= NUMBER_LENGTH_MAX
                && !HUGE_EXPONENT.matcher(text).find()) {
            out.writeNumber(text);
            return FieldColumn.SqlType.NUMERIC;
        }
        if (token.isNumeric() || token == JsonToken.VALUE_STRING) {
            out.writeString(storable(text));
            return FieldColumn.SqlType.TEXT;
        }
        if (token == JsonToken.FIELD_NAME) {
            out.writeFieldName(storable(text));
        } else {
            out.copyCurrentEvent(in);
        }
        return token.isBoolean()
                ? FieldColumn.SqlType.BOOLEAN
                : token.isStructStart() ? FieldColumn.SqlType.JSONB : null;
    }

    private static String storable(String text) {
        for (int i = 0; i < text.length(); i++) {
            if (isUnstorable(text.charAt(i))) {
                StringBuilder replaced = new StringBuilder();
                text.codePoints().forEach(point -> replaced.appendCodePoint(isUnstorable(point) ? 0xfffd : point));
                return replaced.toString();
            }
        }
        return text;
    }

    private static boolean isUnstorable(int point) {
        return point == 0 || (point >= Character.MIN_SURROGATE && point <= Character.MAX_SURROGATE);
    }
}
