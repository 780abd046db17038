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
 * Reads the events of one body. Valid JSON is split as an import splits it. Other text is read line by line, so that a
 * bad line never affects its neighbours. A damaged array has no lines that can be trusted, and is refused as a whole.
 *
 * <p>Threading: one thread at a time.
 */
final class IngestEventReader {
    /** The most events of a request. A chunk of a shipper can have more than fit into one batch. */
    static final int EVENTS_MAX = 50_000;

    /** What an event takes beside its key and its text, as a length of a body. */
    private static final int EVENT_BYTES = 64;

    /**
     * The parser keeps an event's names to find duplicates. As a length of a body, they take this multiple of its text.
     */
    private static final int NAMES_FACTOR = 3;

    /** The same for the most names that {@link ObjectParser#BOUNDED} accepts. */
    private static final int NAMES_BYTES_MAX = 1_250_000;

    private static final int HEAD_LENGTH = 256;

    /** Skips strings, so the limit on their length only keeps names and numbers short. */
    private static final JsonFactory SYNTAX = JsonFactory.builder()
            .enable(JsonReadFeature.ALLOW_RS_CONTROL_CHAR)
            .disable(JsonFactory.Feature.CANONICALIZE_FIELD_NAMES)
            .streamReadConstraints(StreamReadConstraints.builder()
                    .maxStringLength(StreamReadConstraints.DEFAULT_MAX_NAME_LEN)
                    .build())
            .build();

    /** The beginning of an array of objects, or of an object over several lines. */
    private static final Pattern DOCUMENT = Pattern.compile("\\s*(\\[\\s*\\{|\\{\\s*\\n\\s*\")");

    /** What Debezium sends after a delete, without and with its envelope. */
    private static final Pattern TOMBSTONE =
            Pattern.compile("null|\\{\\s*\"schema\"\\s*:\\s*null\\s*,\\s*\"payload\"\\s*:\\s*null\\s*}");

    private final byte[] body;
    private final TableName table;
    private final KeyFields keys;
    private final @Nullable String array;
    private final boolean debezium;
    private final ServerConfig config;
    private final RequestMemory memory;
    private final RejectedEvents refusals;
    private final List<IngestEvent> events = new ArrayList<>();
    private int count;
    private int tombstones;
    private long bytes;

    /** @param array the field of each object that has the events; null if the objects are the events */
    IngestEventReader(
            byte[] body,
            TableName table,
            KeyTemplate key,
            @Nullable String array,
            boolean debezium,
            ServerConfig config,
            RequestMemory memory,
            RejectedEvents refusals) {
        this.body = body;
        this.table = table;
        this.keys = new KeyFields(ObjectParser.BOUNDED, key, null);
        this.array = array;
        this.debezium = debezium;
        this.config = config;
        this.memory = memory;
        this.refusals = refusals;
    }

    /** The good events in their order. The others go to the refusals. */
    List<IngestEvent> read() throws IOException {
        int from = afterMark(0);
        try {
            readValid(from, body.length, 1);
        } catch (JsonProcessingException e) {
            if (DOCUMENT.matcher(new String(body, from, Math.min(HEAD_LENGTH, body.length - from), ISO_8859_1))
                            .lookingAt()
                    && !hasEventLine(from)) {
                count++;
                int line = e.getLocation() == null ? 1 : e.getLocation().getLineNr();
                refuse(new IngestEvent.BodyPosition(line, line), from, body.length, invalid(ObjectParser.problem(e)));
            } else {
                readLines();
            }
        }
        return events;
    }

    /** Whether a later line is an object that does not continue the text before it. Then the body has JSON lines. */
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

    /** How many events the body has, good or bad. */
    int count() {
        return count;
    }

    /** How many events were null, or heartbeats and messages of Debezium. */
    int tombstones() {
        return tombstones;
    }

    private void readLines() throws IOException {
        for (int from = 0, line = 1, filled = 0; from < body.length; line++) {
            from = afterMark(from);
            int end = from;
            while (end < body.length && body[end] != '\n') {
                end++;
            }
            int to = beforeBlanks(from, end);
            if (to > from) {
                checkCount(++filled);
                try {
                    readValid(from, to, line);
                } catch (JsonProcessingException e) {
                    refuse(next(line), from, to, invalid(ObjectParser.problem(e)));
                }
            }
            from = end + 1;
        }
    }

    /** The end of a text without the blanks after it. */
    private int beforeBlanks(int from, int end) {
        int to = end;
        while (to > from && (body[to - 1] == '\r' || body[to - 1] == ' ' || body[to - 1] == '\t')) {
            to--;
        }
        return to;
    }

    /** Skips a byte-order mark. */
    private int afterMark(int at) {
        boolean marked = at + 2 < body.length
                && body[at] == (byte) 0xef
                && body[at + 1] == (byte) 0xbb
                && body[at + 2] == (byte) 0xbf;
        return marked ? at + 3 : at;
    }

    /** @throws JsonProcessingException if this part of the body is not valid JSON. Then nothing of it was read */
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
            refuse(next(line), from, from + length, invalid(e.reason() + hint(from, from + length)));
            return;
        }
        try (JsonInput objects = new JsonInput(inside, 0, length)) {
            while (objects.next()) {
                readEvent(objects, from, next(line - 1 + (int) objects.line()));
            }
        }
    }

    /** Suggests the parameter for an object that may be an envelope. */
    private String hint(int from, int to) throws IOException {
        String field = EnvelopeInput.likelyArray(
                new InputStreamReader(new ByteArrayInputStream(body, from, to - from), UTF_8));
        return field == null
                ? ""
                : InputSanitizer.message("; if the events are in '" + field + "', add array=" + field + " to the URL");
    }

    /** @param offset where the input begins in the body */
    private void readEvent(JsonInput objects, int offset, IngestEvent.BodyPosition place) throws IOException {
        int from = offset + (int) objects.start();
        int to = beforeBlanks(from, from + objects.length());
        memory.countBodyAs(body.length + Math.min((long) NAMES_FACTOR * (to - from), NAMES_BYTES_MAX));
        IngestEvent event;
        try {
            checkSize("the event", to - from, config.get(LimitSettings.VALUE_SIZE), "value_size");
            String text = objects.text().strip();
            event = TOMBSTONE.matcher(text).matches() ? null : parse(place, text);
            if (event == null) {
                tombstones++;
                return;
            }
            checkSize("the event with its key", event.size(), config.get(LimitSettings.BATCH_SIZE), "batch_size");
        } catch (InputException | HttpProblem e) {
            HttpProblem problem = e instanceof HttpProblem known ? known : invalid(String.valueOf(e.getMessage()));
            refuse(
                    place,
                    from,
                    to,
                    array == null && !debezium
                            ? new HttpProblem(problem.kind(), problem.text() + hint(from, to))
                            : problem);
            return;
        }
        take(event.size());
        events.add(event);
    }

    /** Returns null for a heartbeat or a message. */
    private @Nullable IngestEvent parse(IngestEvent.BodyPosition place, String text) throws IOException {
        if (!debezium) {
            return new IngestEvent(place, put(keys.key(place.line(), text), text), null);
        }
        DebeziumEvent parsed = DebeziumEvent.parse(text);
        if (parsed == null) {
            return null;
        }
        IngestEvent event = new IngestEvent(
                place, put(keys.key(place.line(), parsed.keyFields()), parsed.row()), parsed.position());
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

    private void refuse(IngestEvent.BodyPosition place, int from, int to, HttpProblem problem) {
        refusals.add(place, ByteBuffer.wrap(body, from, to - from), problem);
        take(to - from);
    }

    private IngestEvent.BodyPosition next(int line) {
        checkCount(++count);
        return new IngestEvent.BodyPosition(line, count);
    }

    /** Counts what is kept of an event. A template can make that much more than the body has. */
    private void take(int more) {
        bytes += more;
        if (bytes > config.get(LimitSettings.BODY_SIZE)) {
            throw tooMuch("the events and their keys have more than " + config.get(LimitSettings.BODY_SIZE) + " bytes");
        }
        memory.countBodyAs(bytes + (long) EVENT_BYTES * count);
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
