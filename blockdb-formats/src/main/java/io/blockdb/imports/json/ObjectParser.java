package io.blockdb.imports.json;

import com.fasterxml.jackson.core.JsonFactory;
import com.fasterxml.jackson.core.JsonParser;
import com.fasterxml.jackson.core.JsonProcessingException;
import com.fasterxml.jackson.core.JsonToken;
import com.fasterxml.jackson.core.StreamReadConstraints;
import com.fasterxml.jackson.core.StreamReadFeature;
import java.io.IOException;
import java.io.Reader;
import java.util.regex.Pattern;

/**
 * Parses input lines that each contain one JSON object, and rejects duplicate field names. It keeps no state between
 * lines, not even a cache of field names.
 */
public final class ObjectParser {
    /** A callback that consumes the fields of a JSON object. */
    public interface Fields {
        /** Reads the object's fields, from just after its opening brace up to and including its closing brace. */
        void read(JsonParser parser) throws IOException;
    }

    /**
     * Matches the parts of Jackson's error messages that do not help a user: positions within the line, and advice
     * about parser settings.
     */
    private static final Pattern PARSER_ADVICE = Pattern.compile(
            " ?\\(start marker at .*| ?\\(consider enabling .*|: enable `JsonReadFeature.*|, from `Stream[^`]*`",
            Pattern.DOTALL);

    /** The parser for files that the command line reads. It does not limit the number of tokens in an object. */
    public static final ObjectParser OF_FILES = new ObjectParser(-1);

    /**
     * The parser for input that a server receives. It limits a line to 100,000 tokens, which bounds the memory used to
     * detect duplicate fields.
     */
    public static final ObjectParser BOUNDED = new ObjectParser(100_000);

    private final JsonFactory json;

    private ObjectParser(long tokensMax) {
        this.json = JsonFactory.builder()
                .enable(StreamReadFeature.STRICT_DUPLICATE_DETECTION)
                .disable(StreamReadFeature.INCLUDE_SOURCE_IN_LOCATION)
                .disable(JsonFactory.Feature.CANONICALIZE_FIELD_NAMES)
                .streamReadConstraints(StreamReadConstraints.builder()
                        .maxStringLength(JsonInput.LINE_MAX)
                        .maxTokenCount(tokensMax)
                        .build())
                .build();
    }

    /**
     * Parses a line, and passes the parser to the callback to read the object's fields.
     *
     * @throws InputException if the line is not exactly one JSON object
     */
    public void parse(String line, Fields fields) throws IOException {
        try (JsonParser parser = json.createParser(line)) {
            if (parser.nextToken() != JsonToken.START_OBJECT) {
                throw new InputException("a JSON object is expected");
            }
            fields.read(parser);
            if (parser.nextToken() != null) {
                throw new InputException("there is more text after the JSON object");
            }
        } catch (JsonProcessingException e) {
            throw new InputException(problem(e));
        }
    }

    JsonParser parser(Reader text) throws IOException {
        return json.createParser(text);
    }

    /** Converts a Jackson parse error to a message for the user, with the column number if known. */
    public static String problem(JsonProcessingException e) {
        String location =
                e.getLocation() == null ? "" : " at column " + e.getLocation().getColumnNr();
        String what = String.valueOf(e.getOriginalMessage());
        return "not valid JSON" + location + ": " + PARSER_ADVICE.matcher(what).replaceAll("");
    }
}
