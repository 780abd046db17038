package io.blockdb.cli.input;

import com.fasterxml.jackson.core.JsonFactory;
import com.fasterxml.jackson.core.JsonParser;
import com.fasterxml.jackson.core.JsonProcessingException;
import com.fasterxml.jackson.core.JsonToken;
import com.fasterxml.jackson.core.StreamReadConstraints;
import com.fasterxml.jackson.core.StreamReadFeature;
import io.blockdb.cli.output.UsageException;
import java.io.IOException;
import java.util.regex.Pattern;

/** Parses lines with one JSON object each. Duplicate fields are refused. */
final class ObjectParser {
    /** Reads the fields of an object, up to its end. */
    interface Fields {
        void read(JsonParser parser) throws IOException;
    }

    /** Parts of Jackson's messages that do not help a user: positions within the line, and settings of the parser. */
    private static final Pattern PARSER_ADVICE = Pattern.compile(
            " ?\\(start marker at .*| ?\\(consider enabling .*|: enable `JsonReadFeature.*", Pattern.DOTALL);

    private static final JsonFactory JSON = JsonFactory.builder()
            .enable(StreamReadFeature.STRICT_DUPLICATE_DETECTION)
            .disable(StreamReadFeature.INCLUDE_SOURCE_IN_LOCATION)
            .streamReadConstraints(StreamReadConstraints.builder()
                    .maxStringLength(LineInput.LINE_MAX)
                    .build())
            .build();

    private ObjectParser() {}

    /** @throws UsageException if the line is not exactly one JSON object */
    static void parse(String line, Fields fields) throws IOException {
        try (JsonParser parser = JSON.createParser(line)) {
            if (parser.nextToken() != JsonToken.START_OBJECT) {
                throw new UsageException("a JSON object is expected");
            }
            fields.read(parser);
            if (parser.nextToken() != null) {
                throw new UsageException("there is more text after the JSON object");
            }
        } catch (JsonProcessingException e) {
            throw new UsageException(problem(e));
        }
    }

    /** The message for text that is not valid JSON. */
    static String problem(JsonProcessingException e) {
        String place =
                e.getLocation() == null ? "" : " at column " + e.getLocation().getColumnNr();
        String what = String.valueOf(e.getOriginalMessage());
        return "not valid JSON" + place + ": " + PARSER_ADVICE.matcher(what).replaceAll("");
    }
}
