package io.blockdb.server.http.json;

import com.fasterxml.jackson.core.JsonFactory;
import com.fasterxml.jackson.core.JsonGenerator;
import com.fasterxml.jackson.core.JsonParser;
import com.fasterxml.jackson.core.JsonProcessingException;
import com.fasterxml.jackson.core.StreamReadConstraints;
import com.fasterxml.jackson.core.StreamReadFeature;
import com.fasterxml.jackson.core.util.BufferRecycler;
import com.fasterxml.jackson.core.util.ByteArrayBuilder;
import com.fasterxml.jackson.core.util.JsonRecyclerPools;
import io.blockdb.server.net.ByteProducer;
import io.blockdb.server.net.InputSanitizer;
import io.blockdb.service.ReadNotes;
import java.io.IOException;
import java.io.OutputStream;
import java.io.UncheckedIOException;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.regex.Pattern;

/**
 * Helpers for reading and writing JSON with Jackson's streaming API. Parsers reject duplicate fields, and limit nesting
 * and lengths.
 *
 * <p>Threading: thread-safe.
 */
public final class Json {
    /**
     * The maximum length in characters of a string in a request body. It allows for a value in base64, and for escapes.
     */
    private static final int STRING_LENGTH_MAX = 64 << 20;

    private static final int DEPTH_MAX = 8;
    private static final int NAME_LENGTH_MAX = 256;
    private static final int NUMBER_LENGTH_MAX = 32;

    private static final Pattern PARSER_INTERNALS =
            Pattern.compile(" ?\\((start marker at|not recognized as one since) .*\\)");

    /**
     * By default, Jackson reuses its buffers within a thread. Each request runs on a new virtual thread, and would
     * allocate 16 KB of them. So the threads share a pool.
     */
    private static final JsonFactory FACTORY = JsonFactory.builder()
            .recyclerPool(
                    JsonRecyclerPools.newBoundedPool(2 * Runtime.getRuntime().availableProcessors()))
            .enable(StreamReadFeature.STRICT_DUPLICATE_DETECTION)
            .streamReadConstraints(StreamReadConstraints.builder()
                    .maxStringLength(STRING_LENGTH_MAX)
                    .maxNestingDepth(DEPTH_MAX)
                    .maxNameLength(NAME_LENGTH_MAX)
                    .maxNumberLength(NUMBER_LENGTH_MAX)
                    .build())
            .build();

    private Json() {}

    /** A callback that writes fields into an open JSON object. */
    @FunctionalInterface
    public interface Fields {
        void write(JsonGenerator json) throws IOException;
    }

    /** Returns a JSON object with the given fields, encoded in UTF-8. */
    public static byte[] object(Fields fields) {
        BufferRecycler buffers = FACTORY._getBufferRecycler();
        try (ByteArrayBuilder bytes = new ByteArrayBuilder(buffers)) {
            write(bytes, fields);
            return bytes.getClearAndRelease();
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        } finally {
            buffers.releaseToPool();
        }
    }

    /** Writes a JSON object with the given fields to a stream, and closes the stream. */
    public static void write(OutputStream out, Fields fields) throws IOException {
        try (JsonGenerator json = FACTORY.createGenerator(out)) {
            json.writeStartObject();
            fields.write(json);
            json.writeEndObject();
        }
    }

    /** Returns the body of a successful response: a JSON object with {@code "success":true} and the given fields. */
    public static byte[] success(Fields fields) {
        return object(successful(fields));
    }

    /** Returns the given fields, preceded by {@code "success":true}. */
    public static Fields successful(Fields fields) {
        return json -> {
            json.writeBooleanField("success", true);
            fields.write(json);
        };
    }

    /** Creates a generator that writes to a stream. Closing the generator does not close the stream. */
    public static JsonGenerator generator(OutputStream out) throws IOException {
        return FACTORY.createGenerator(out).disable(JsonGenerator.Feature.AUTO_CLOSE_TARGET);
    }

    /**
     * Writes already serialised JSON as a generator's next value, directly to the underlying stream. The generator must
     * have been created by this class, and {@code document} must not close the stream.
     */
    public static void embed(JsonGenerator json, ByteProducer document) throws IOException {
        json.writeRawValue(""); // Writes the colon or the comma.
        json.flush();
        document.writeTo((OutputStream) json.getOutputTarget());
    }

    /** Creates a parser for a UTF-8 document. */
    static JsonParser parser(byte[] document) throws IOException {
        return FACTORY.createParser(document);
    }

    /**
     * Returns Jackson's description of a syntax error, without its references to parser internals, and sanitised for an
     * error response.
     */
    static String syntaxErrorMessage(JsonProcessingException e) {
        return InputSanitizer.text(
                PARSER_INTERNALS.matcher(e.getOriginalMessage()).replaceAll(""));
    }

    /** Writes fields whose values are strings, numbers, booleans and lists of them. */
    public static void fields(JsonGenerator json, Map<String, Object> values) throws IOException {
        for (Map.Entry<String, Object> field : values.entrySet()) {
            json.writeFieldName(field.getKey());
            value(json, field.getValue());
        }
    }

    /**
     * Writes the warnings of a historical read as the fields {@code breaks} and {@code warnings}. Empty lists are
     * omitted.
     */
    public static void notes(JsonGenerator json, ReadNotes notes) throws IOException {
        fields(json, fieldsOf(notes));
    }

    /**
     * Converts the warnings of a historical read to JSON fields. Recording gaps go in a separate field, {@code breaks}.
     * They cannot go in {@code warnings}, because released clients treat an empty search result with that field as a
     * failure.
     */
    static Map<String, Object> fieldsOf(ReadNotes notes) {
        if (notes.isEmpty()) {
            return Map.of();
        }
        Map<String, Object> fields = new TreeMap<>(Map.of("breaks", notes.breaks(), "warnings", notes.expiry()));
        fields.values().remove(List.of());
        return Collections.unmodifiableMap(fields);
    }

    private static void value(JsonGenerator json, Object value) throws IOException {
        if (value instanceof String text) {
            json.writeString(text);
        } else if (value instanceof Boolean flag) {
            json.writeBoolean(flag);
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
