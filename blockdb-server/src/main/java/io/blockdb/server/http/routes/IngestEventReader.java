package io.blockdb.server.http.routes;

import static java.nio.charset.StandardCharsets.ISO_8859_1;
import static java.nio.charset.StandardCharsets.UTF_8;

import com.fasterxml.jackson.core.JsonFactory;
import com.fasterxml.jackson.core.JsonParser;
import com.fasterxml.jackson.core.JsonProcessingException;
import com.fasterxml.jackson.core.StreamReadConstraints;
import com.fasterxml.jackson.core.json.JsonReadFeature;
import io.blockdb.base.TableName;
import io.blockdb.db.Operation;
import io.blockdb.imports.json.EnvelopeInput;
import io.blockdb.imports.json.InputException;
import io.blockdb.imports.json.JsonInput;
import io.blockdb.imports.json.KeyFields;
import io.blockdb.imports.json.KeyTemplate;
import io.blockdb.imports.json.ObjectParser;
import io.blockdb.server.config.LimitSettings;
import io.blockdb.server.config.ServerConfig;
import io.blockdb.server.http.RequestMemory;
import io.blockdb.server.http.json.HttpProblem;
import io.blockdb.server.http.json.JsonByteEncoding;
import io.blockdb.server.http.json.NameValidator;
import io.blockdb.server.net.InputSanitizer;
import java.io.ByteArrayInputStream;
import java.io.IOException;
import java.io.InputStream;
import java.io.InputStreamReader;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.List;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;

/**
 * Parses the body of an ingest request into events. Valid JSON is split into objects as in an import. Anything else is
 * parsed line by line, so that a bad line never affects its neighbours. A malformed array or multi-line object has no
 * reliable line boundaries, and is rejected as a whole.
 *
 * <p>Threading: not thread-safe.
 */
final class IngestEventReader {
    /**
     * The maximum number of events in a request. It is independent of the batch limit, because a log shipper can send
     * more events at once than fit in one batch.
     */
    static final int EVENTS_MAX = 50_000;

    /**
     * The memory overhead of an event beyond its key and text. It is passed to {@link RequestMemory#countBodyAs} as
     * this many extra bytes of request body.
     */
    private static final int EVENT_BYTES = 64;

    /**
     * The factor from an event's length to the extra bytes of request body that are counted for its field names. The
     * parser keeps those names in memory to detect duplicates.
     */
    private static final int NAMES_FACTOR = 3;

    /**
     * The maximum number of extra bytes of request body that are counted for an event's field names. It covers as many
     * names as {@link ObjectParser#BOUNDED} accepts.
     */
    private static final int NAMES_BYTES_MAX = 1_250_000;

    private static final int HEAD_LENGTH = 256;

    /**
     * Creates parsers that only check syntax. They skip string values, so the string length limit bounds only names and
     * numbers.
     */
    private static final JsonFactory SYNTAX = JsonFactory.builder()
            .enable(JsonReadFeature.ALLOW_RS_CONTROL_CHAR)
            .disable(JsonFactory.Feature.CANONICALIZE_FIELD_NAMES)
            .streamReadConstraints(StreamReadConstraints.builder()
                    .maxStringLength(StreamReadConstraints.DEFAULT_MAX_NAME_LEN)
                    .build())
            .build();

    /**
     * Matches the start of a single JSON document, as opposed to JSON lines: an array of objects, or an object that
     * spans several lines.
     */
    private static final Pattern DOCUMENT = Pattern.compile("\\s*(\\[\\s*\\{|\\{\\s*\\n\\s*\")");

    /** Matches the tombstone that Debezium sends after a delete, with or without its envelope. */
    private static final Pattern TOMBSTONE =
            Pattern.compile("null|\\{\\s*\"schema\"\\s*:\\s*null\\s*,\\s*\"payload\"\\s*:\\s*null\\s*}");

    private final byte[] body;
    private final TableName table;
    private final KeyFields keys;
    private final @Nullable String array;
    private final boolean debezium;
    private final ServerConfig config;
    private final RequestMemory memory;
    private final RejectedEvents rejected;
    private final List<IngestEvent> events = new ArrayList<>();
    private int count;
    private int tombstones;
    private long retainedBytes;

    /**
     * Creates a reader for one request body.
     *
     * @param array the field of each top-level object that contains the events; null if those objects are themselves
     *     the events
     */
    IngestEventReader(
            byte[] body,
            TableName table,
            KeyTemplate key,
            @Nullable String array,
            boolean debezium,
            ServerConfig config,
            RequestMemory memory,
            RejectedEvents rejected) {
        this.body = body;
        this.table = table;
        this.keys = new KeyFields(ObjectParser.BOUNDED, key, null);
        this.array = array;
        this.debezium = debezium;
        this.config = config;
        this.memory = memory;
        this.rejected = rejected;
    }

    /** Returns the valid events in order, and passes the invalid ones to {@link RejectedEvents}. */
    List<IngestEvent> read() throws IOException {
        int from = skipByteOrderMark(0);
        try {
            readValid(from, body.length, 1);
        } catch (JsonProcessingException e) {
            if (DOCUMENT.matcher(new String(body, from, Math.min(HEAD_LENGTH, body.length - from), ISO_8859_1))
                            .lookingAt()
                    && !hasEventLine(from)) {
                count++;
                int line = e.getLocation() == null ? 1 : e.getLocation().getLineNr();
                reject(new IngestEvent.BodyPosition(line, line), from, body.length, invalid(ObjectParser.problem(e)));
            } else {
                readLines();
            }
        }
        return events;
    }

    /**
     * Returns whether some line after the first looks like a whole JSON object, rather than a continuation of the
     * preceding text. If so, the body is treated as JSON lines.
     */
    private boolean hasEventLine(int from) {
        int last = ',';
        boolean begun = false;
        for (int i = from; i < body.length && !(begun && last == '}' && body[i] == '\n'); i++) {
            if (i > from && body[i - 1] == '\n') {
                begun = body[i] == '{' && ",[:".indexOf(last) < 0;
            }
            last = Character.isWhitespace(body[i]) ? last : body[i];
        }
        return begun && last == '}';
    }

    /** Returns the number of events read, including invalid ones and tombstones. */
    int count() {
        return count;
    }

    /** Returns the number of ignored events: nulls (tombstones), and Debezium's heartbeats and messages. */
    int tombstones() {
        return tombstones;
    }

    private void readLines() throws IOException {
        for (int from = 0, line = 1, nonEmptyLines = 0; from < body.length; line++) {
            from = skipByteOrderMark(from);
            int end = from;
            while (end < body.length && body[end] != '\n') {
                end++;
            }
            int to = trimEnd(from, end);
            if (to > from) {
                checkCount(++nonEmptyLines);
                try {
                    readValid(from, to, line);
                } catch (JsonProcessingException e) {
                    reject(next(line), from, to, invalid(ObjectParser.problem(e)));
                }
            }
            from = end + 1;
        }
    }

    /** Returns the exclusive end of a range of the body, after trimming trailing spaces, tabs and carriage returns. */
    private int trimEnd(int from, int end) {
        int to = end;
        while (to > from && (body[to - 1] == '\r' || body[to - 1] == ' ' || body[to - 1] == '\t')) {
            to--;
        }
        return to;
    }

    /** Returns the offset after a UTF-8 byte-order mark at {@code at}, or {@code at} if there is none. */
    private int skipByteOrderMark(int at) {
        boolean marked = at + 2 < body.length
                && body[at] == (byte) 0xef
                && body[at + 1] == (byte) 0xbb
                && body[at + 2] == (byte) 0xbf;
        return marked ? at + 3 : at;
    }

    /**
     * Reads the events in a range of the body, after checking the syntax of the whole range.
     *
     * @throws JsonProcessingException if the range is not valid JSON; none of its events has then been read
     */
    private void readValid(int from, int to, int firstLine) throws IOException {
        try (JsonParser parser =
                SYNTAX.createParser(new InputStreamReader(new ByteArrayInputStream(body, from, to - from), UTF_8))) {
            while (parser.nextToken() != null) {
                parser.skipChildren();
            }
        }
        try (JsonInput objects = new JsonInput(body, from, to)) {
            while (objects.next()) {
                int line = firstLine - 1 + (int) objects.line();
                if (array == null) {
                    readEvent(objects, 0, next(line));
                } else {
                    readEnvelope(array, (int) objects.start(), objects.length(), line);
                }
            }
        }
    }

    private void readEnvelope(String field, int from, int length, int line) throws IOException {
        byte[] inside = new byte[length];
        try (InputStream envelope = new EnvelopeInput(new ByteArrayInputStream(body, from, length), field)) {
            envelope.readNBytes(inside, 0, length);
        } catch (EnvelopeInput.MissingArrayException e) {
            reject(next(line), from, from + length, invalid(e.reason() + hint(from, from + length)));
            return;
        }
        try (JsonInput objects = new JsonInput(inside, 0, length)) {
            while (objects.next()) {
                readEvent(objects, from, next(line - 1 + (int) objects.line()));
            }
        }
    }

    /**
     * Returns an error message suffix that suggests the parameter {@code array}, if an object appears to wrap an array
     * of events. Otherwise returns an empty string.
     */
    private String hint(int from, int to) throws IOException {
        String field = EnvelopeInput.likelyArray(
                new InputStreamReader(new ByteArrayInputStream(body, from, to - from), UTF_8));
        return field == null
                ? ""
                : InputSanitizer.message("; if the events are in '" + field + "', add array=" + field + " to the URL");
    }

    /**
     * Parses the current object as an event, and either accepts it, rejects it or counts it as a tombstone.
     *
     * @param offset the offset in the body to which the positions of {@code objects} are relative
     */
    private void readEvent(JsonInput objects, int offset, IngestEvent.BodyPosition position) throws IOException {
        int from = offset + (int) objects.start();
        int to = trimEnd(from, from + objects.length());
        memory.countBodyAs(body.length + Math.min((long) NAMES_FACTOR * (to - from), NAMES_BYTES_MAX));
        IngestEvent event;
        try {
            checkSize("the event", to - from, config.get(LimitSettings.VALUE_SIZE), "value_size");
            String text = objects.text().strip();
            event = TOMBSTONE.matcher(text).matches() ? null : parse(position, text);
            if (event == null) {
                tombstones++;
                return;
            }
            checkSize("the event with its key", event.size(), config.get(LimitSettings.BATCH_SIZE), "batch_size");
        } catch (InputException | HttpProblem e) {
            HttpProblem problem = e instanceof HttpProblem known ? known : invalid(String.valueOf(e.getMessage()));
            reject(
                    position,
                    from,
                    to,
                    array == null && !debezium
                            ? new HttpProblem(problem.kind(), problem.text() + hint(from, to))
                            : problem);
            return;
        }
        countRetained(event.size());
        events.add(event);
    }

    /** Converts an event's JSON text to the write that stores it. Returns null for a Debezium heartbeat or message. */
    private @Nullable IngestEvent parse(IngestEvent.BodyPosition position, String text) throws IOException {
        if (!debezium) {
            return new IngestEvent(position, put(keys.key(position.line(), text), text), null);
        }
        DebeziumEvent parsed = DebeziumEvent.parse(text);
        if (parsed == null) {
            return null;
        }
        IngestEvent event = new IngestEvent(
                position, put(keys.key(position.line(), parsed.keyFields()), parsed.row()), parsed.position());
        checkSize(
                "the key with its table and position",
                event.id().length,
                config.get(LimitSettings.KEY_SIZE),
                "key_size");
        return event;
    }

    private Operation.Put put(String keyText, String value) {
        byte[] key = JsonByteEncoding.TEXT.decode("the key", keyText);
        return new Operation.Put(
                table,
                NameValidator.checkedKey(key, "the key", config.get(LimitSettings.KEY_SIZE)),
                value.getBytes(UTF_8),
                0);
    }

    private void reject(IngestEvent.BodyPosition position, int from, int to, HttpProblem problem) {
        rejected.add(position, ByteBuffer.wrap(body, from, to - from), problem);
        countRetained(to - from);
    }

    private IngestEvent.BodyPosition next(int line) {
        checkCount(++count);
        return new IngestEvent.BodyPosition(line, count);
    }

    /**
     * Counts the bytes retained for an event against the body size limit and the memory budget. With a key template,
     * the total can far exceed the body's length.
     */
    private void countRetained(int more) {
        retainedBytes += more;
        if (retainedBytes > config.get(LimitSettings.BODY_SIZE)) {
            throw tooMuch("the events and their keys have more than " + config.get(LimitSettings.BODY_SIZE) + " bytes");
        }
        memory.countBodyAs(retainedBytes + (long) EVENT_BYTES * count);
    }

    static void checkCount(int events) {
        if (events > EVENTS_MAX) {
            throw tooMuch("the request has more than " + EVENTS_MAX + " events");
        }
    }

    private static HttpProblem tooMuch(String what) {
        return new HttpProblem(HttpProblem.Kind.TOO_LARGE, what + ": send fewer events at once");
    }

    private static void checkSize(String what, int size, int max, String setting) {
        if (size > max) {
            throw new HttpProblem(
                    HttpProblem.Kind.TOO_LARGE, what + " has " + size + " bytes: limits." + setting + " allows " + max);
        }
    }

    private static HttpProblem invalid(String message) {
        return HttpProblem.invalid(InputSanitizer.message(message));
    }
}
