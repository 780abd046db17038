package io.blockdb.db.find;

import com.fasterxml.jackson.core.JsonFactory;
import com.fasterxml.jackson.core.JsonGenerator;
import com.fasterxml.jackson.core.JsonParser;
import com.fasterxml.jackson.core.JsonToken;
import io.blockdb.db.Hits;
import io.blockdb.db.SearchLimitException;
import java.io.IOException;
import java.io.StringWriter;
import java.math.BigDecimal;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/**
 * Extracts one field from a JSON value for output, without type conversion. If the field's path passes through an
 * array, the result is an array of the elements' values.
 *
 * <p>Threading: not thread-safe.
 */
public final class Projection {
    private static final JsonFactory JSON = new JsonFactory();

    private final JsonParser in;
    private final List<String> path;
    private final StringWriter text = new StringWriter();
    private final JsonGenerator out;
    private @Nullable Object plain;
    private int found;
    private boolean inArray;

    private Projection(JsonParser in, List<String> path) throws IOException {
        this.in = in;
        this.path = path;
        this.out = JSON.createGenerator(text);
    }

    /**
     * Extracts a query's output columns from a value, by column name. All are null if the value is not JSON.
     *
     * @param lengthMax the maximum total length of the columns, in characters. It is needed because nested columns
     *     repeat parts of the value
     */
    public static Map<String, @Nullable Object> of(QueryOutputs outputs, byte @Nullable [] value, long lengthMax) {
        Map<String, @Nullable Object> fields = new LinkedHashMap<>();
        long length = 0;
        for (QueryOutputs.Column column : outputs.columns()) {
            Object field = value == null ? null : of(column.field(), value);
            length += String.valueOf(field).length();
            if (length > lengthMax) {
                throw new SearchLimitException("the fields of one entry have more than " + lengthMax
                        + " characters together: leave out those that lie inside another one");
            }
            fields.put(column.name(), field);
        }
        return fields;
    }

    private static @Nullable Object of(Field field, byte[] value) {
        try (JsonParser in = FieldReader.parser(value)) {
            return new Projection(in, field.path()).read();
        } catch (IOException e) {
            return null; // The value is not JSON.
        }
    }

    private @Nullable Object read() throws IOException {
        out.writeStartArray();
        in.nextToken();
        read(0, false);
        out.close();
        if (found == 0 || in.nextToken() != null) {
            return null;
        }
        StringBuffer all = text.getBuffer();
        if (found > 1 || inArray) {
            return new Hits.Json(all.toString());
        }
        return plain != null ? plain : new Hits.Json(all.substring(1, all.length() - 1));
    }

    private void read(int depth, boolean element) throws IOException {
        JsonToken token = in.currentToken();
        if (token == null) {
            throw new IOException("the JSON ends too early");
        } else if (depth == path.size() && token != JsonToken.VALUE_NULL) {
            found++;
            inArray |= element;
            plain = plain(token);
            copy(in, out);
        } else if (token == JsonToken.START_ARRAY) {
            while (in.nextToken() != JsonToken.END_ARRAY) {
                read(depth, true);
            }
        } else if (token == JsonToken.START_OBJECT) {
            for (String name = in.nextFieldName(); name != null; name = in.nextFieldName()) {
                in.nextToken();
                if (name.equals(path.get(depth))) {
                    read(depth + 1, element);
                } else {
                    in.skipChildren();
                }
            }
        }
    }

    private @Nullable Object plain(JsonToken token) throws IOException {
        if (token.isNumeric()) {
            try {
                return GroupAggregator.bounded(new BigDecimal(in.getText()));
            } catch (NumberFormatException e) {
                return null; // The number's exponent is too large.
            }
        }
        return token.isBoolean() ? (Object) in.getBooleanValue() : token.isScalarValue() ? in.getText() : null;
    }

    /** Copies the parser's current JSON value to a generator. Numbers are copied exactly as they are written. */
    static void copy(JsonParser in, JsonGenerator out) throws IOException {
        int open = 0;
        do {
            JsonToken token = open == 0 ? in.currentToken() : in.nextToken();
            if (token.isNumeric()) {
                out.writeNumber(in.getText());
            } else {
                out.copyCurrentEvent(in);
            }
            open += token.isStructStart() ? 1 : token.isStructEnd() ? -1 : 0;
        } while (open > 0);
    }
}
