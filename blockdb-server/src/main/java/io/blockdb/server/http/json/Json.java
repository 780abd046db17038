package io.blockdb.server.http.json;

import com.fasterxml.jackson.core.JsonFactory;
import com.fasterxml.jackson.core.JsonGenerator;
import com.fasterxml.jackson.core.JsonParser;
import com.fasterxml.jackson.core.JsonProcessingException;
import com.fasterxml.jackson.core.StreamReadConstraints;
import com.fasterxml.jackson.core.StreamReadFeature;
import com.fasterxml.jackson.core.util.ByteArrayBuilder;
import io.blockdb.server.net.ByteProducer;
import io.blockdb.server.net.InputSanitizer;
import io.blockdb.service.ReadNotes;
import java.io.IOException;
import java.io.OutputStream;
import java.io.UncheckedIOException;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.regex.Pattern;

/**
 * Reads and writes JSON as a stream.
 *
 * <p>Threading: any thread.
 */
public final class Json {
    /** The longest string in a body: a value in base64, with room for escapes. */
    private static final int STRING_LENGTH_MAX = 64 << 20;

    private static final int DEPTH_MAX = 8;
    private static final int NAME_LENGTH_MAX = 256;
    private static final int NUMBER_LENGTH_MAX = 32;

    private static final Pattern OWN_MATTERS =
            Pattern.compile(" ?\\((start marker at|not recognized as one since) .*\\)");

    private static final JsonFactory FACTORY = JsonFactory.builder()
            .enable(StreamReadFeature.STRICT_DUPLICATE_DETECTION)
            .streamReadConstraints(StreamReadConstraints.builder()
                    .maxStringLength(STRING_LENGTH_MAX)
                    .maxNestingDepth(DEPTH_MAX)
                    .maxNameLength(NAME_LENGTH_MAX)
                    .maxNumberLength(NUMBER_LENGTH_MAX)
                    .build())
            .build();

    private Json() {}

    /** Writes the fields of an object. */
    @FunctionalInterface
    public interface Fields {
        /** Writes the fields. */
        void write(JsonGenerator json) throws IOException;
    }

    /** A JSON object in UTF-8. */
    public static byte[] object(Fields fields) {
        try (ByteArrayBuilder bytes = new ByteArrayBuilder(FACTORY._getBufferRecycler())) {
            write(bytes, fields);
            return bytes.getClearAndRelease();
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }

    /** As {@link #object}, into a stream. */
    public static void write(OutputStream out, Fields fields) throws IOException {
        try (JsonGenerator json = FACTORY.createGenerator(out)) {
            json.writeStartObject();
            fields.write(json);
            json.writeEndObject();
        }
    }

    /** A successful response: {@code "success":true} and some fields. */
    public static byte[] success(Fields fields) {
        return object(successful(fields));
    }

    /** The fields after {@code "success":true}. */
    public static Fields successful(Fields fields) {
        return json -> {
            json.writeBooleanField("success", true);
            fields.write(json);
        };
    }

    /** Writes to a stream directly. Closing the generator does not close the stream. */
    public static JsonGenerator generator(OutputStream out) throws IOException {
        return FACTORY.createGenerator(out).disable(JsonGenerator.Feature.AUTO_CLOSE_TARGET);
    }

    /** Writes a document as the next value of a generator from this class. The document must leave its stream open. */
    public static void embed(JsonGenerator json, ByteProducer document) throws IOException {
        json.writeRawValue(""); // Writes the colon or the comma.
        json.flush();
        document.writeTo((OutputStream) json.getOutputTarget());
    }

    /** Parses a document in UTF-8. */
    static JsonParser parser(byte[] document) throws IOException {
        return FACTORY.createParser(document);
    }

    /** The parser's description of a syntax error, without the parts about its own configuration. */
    static String syntaxErrorMessage(JsonProcessingException e) {
        return InputSanitizer.text(OWN_MATTERS.matcher(e.getOriginalMessage()).replaceAll(""));
    }

    /** Writes fields whose values are strings, numbers, booleans and lists of them. */
    public static void fields(JsonGenerator json, Map<String, Object> values) throws IOException {
        for (Map.Entry<String, Object> field : values.entrySet()) {
            json.writeFieldName(field.getKey());
            value(json, field.getValue());
        }
    }

    /** Writes the notes of a read. */
    public static void notes(JsonGenerator json, ReadNotes notes) throws IOException {
        fields(json, fieldsOf(notes));
    }

    /** Breaks have a field of their own, because released clients fail an empty search that has warnings. */
    static Map<String, Object> fieldsOf(ReadNotes notes) {
        if (notes.isEmpty()) {
            return Map.of();
        }
        Map<String, Object> fields = new TreeMap<>(Map.of("breaks", notes.breaks(), "warnings", notes.expiry()));
        fields.values().remove(List.of());
        return fields;
    }

    private static void value(JsonGenerator json, Object value) throws IOException {
        if (value instanceof String text) {
            json.writeString(text);
        } else if (value instanceof Boolean truth) {
            json.writeBoolean(truth);
        } else if (value instanceof Number number) {
            json.writeNumber(number.longValue());
        } else if (value instanceof Iterable<?> list) {
            json.writeStartArray();
            for (Object item : list) {
                value(json, item);
            }
            json.writeEndArray();
        } else {
            throw new IllegalArgumentException("no JSON for the value: " + value);
        }
    }
}
