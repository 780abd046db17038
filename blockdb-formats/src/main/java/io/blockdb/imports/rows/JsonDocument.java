package io.blockdb.imports.rows;

import com.fasterxml.jackson.core.JsonFactory;
import com.fasterxml.jackson.core.JsonParser;
import com.fasterxml.jackson.core.JsonProcessingException;
import com.fasterxml.jackson.core.JsonToken;
import com.fasterxml.jackson.core.StreamReadConstraints;
import com.fasterxml.jackson.core.StreamReadFeature;
import com.fasterxml.jackson.core.json.JsonReadFeature;
import io.blockdb.imports.json.ObjectParser;
import io.blockdb.text.CountFormat;
import io.blockdb.text.UsageException;
import java.io.IOException;
import java.io.InputStream;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Set;

/** Validates a whole JSON document before any of its objects is imported. */
final class JsonDocument {
    private static final int FIELDS_SHOWN = 5;

    private static final JsonFactory JSON = JsonFactory.builder()
            .disable(JsonFactory.Feature.CANONICALIZE_FIELD_NAMES)
            .disable(StreamReadFeature.AUTO_CLOSE_SOURCE)
            .disable(StreamReadFeature.INCLUDE_SOURCE_IN_LOCATION)
            .enable(JsonReadFeature.ALLOW_RS_CONTROL_CHAR)
            .streamReadConstraints(StreamReadConstraints.builder()
                    .maxStringLength(LineInput.LINE_MAX)
                    .build())
            .build();

    private final Set<String> missing;
    private final List<String> fields = new ArrayList<>();
    private int fieldCount;
    private boolean nested;
    private final String hint;

    /**
     * Creates a validator for one document.
     *
     * @param wanted the fields that every row must have
     * @param hint advice to append to the error message if the document is a single object that lacks those fields
     */
    JsonDocument(Set<String> wanted, String hint) {
        this.hint = hint;
        this.missing = new HashSet<>(wanted);
    }

    /**
     * Parses the whole document.
     *
     * @throws UsageException if the document is not valid JSON, or is a single object that lacks the required fields
     *     but has nested values that may contain the rows
     */
    void check(InputStream text) throws IOException {
        try (JsonParser parser = JSON.createParser(text)) {
            boolean object = parser.nextToken() == JsonToken.START_OBJECT;
            if (object) {
                readFields(parser);
            }
            boolean more = parser.nextToken() != null;
            while (parser.nextToken() != null) {
                // The remaining tokens are read only to validate the syntax.
            }
            if (object && !more) {
                checkRows();
            }
        } catch (JsonProcessingException e) {
            throw new UsageException(
                    "line " + e.getLocation().getLineNr() + ": " + ObjectParser.problem(e) + "; nothing was written");
        }
    }

    private void readFields(JsonParser parser) throws IOException {
        while (parser.nextToken() != JsonToken.END_OBJECT) {
            String name = parser.currentName();
            JsonToken value = parser.nextToken();
            missing.removeIf(wanted -> wanted.equals(name) || wanted.startsWith(name + "."));
            fieldCount++;
            if (fields.size() < FIELDS_SHOWN) {
                fields.add("'" + name + "'" + (value == JsonToken.START_ARRAY ? " (an array)" : ""));
            }
            nested |= value.isStructStart();
            parser.skipChildren();
        }
    }

    private void checkRows() {
        if (missing.isEmpty() || !nested) {
            return;
        }
        String more =
                fieldCount > fields.size() ? " and " + CountFormat.format(fieldCount - fields.size()) + " more" : "";
        throw new UsageException("expected JSON objects with the field '"
                + missing.iterator().next() + "', found one object with the fields " + String.join(", ", fields)
                + more
                + hint);
    }
}
