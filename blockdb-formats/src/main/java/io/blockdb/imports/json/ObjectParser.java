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

/** Parses lines with one JSON object each. Duplicate fields are refused. It keeps nothing of a line. */
public final class ObjectParser {
    /** Reads the fields of an object, up to its end. */
    public interface Fields {
        /** Reads the fields. */
        void read(JsonParser parser) throws IOException;
    }

    /** Parts of Jackson's messages that do not help a user: positions within the line, and settings of the parser. */
    private static final Pattern PARSER_ADVICE = Pattern.compile(
            " ?\\(start marker at .*| ?\\(consider enabling .*|: enable `JsonReadFeature.*|, from `Stream[^`]*`",
            Pattern.DOTALL);

    /** For a file of the user, with objects of any size. */
    public static final ObjectParser OF_FILES = new ObjectParser(-1);

    /**
     * For a server. It limits the names, values and brackets of a line, and so the memory that finds duplicate fields.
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

    /** @throws InputException if the line is not exactly one JSON object */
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

    /** The message for text that is not valid JSON. */
    public static String problem(JsonProcessingException e) {
        String place =
                e.getLocation() == null ? "" : " at column " + e.getLocation().getColumnNr();
        String what = String.valueOf(e.getOriginalMessage());
        return "not valid JSON" + place + ": " + PARSER_ADVICE.matcher(what).replaceAll("");
    }
}
