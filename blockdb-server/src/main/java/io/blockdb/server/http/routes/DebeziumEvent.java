package io.blockdb.server.http.routes;

import com.fasterxml.jackson.core.JsonParser;
import com.fasterxml.jackson.core.JsonToken;
import io.blockdb.imports.json.ObjectParser;
import io.blockdb.server.http.json.HttpProblem;
import io.blockdb.server.net.InputSanitizer;
import java.io.IOException;
import java.util.HashMap;
import java.util.Map;
import java.util.Set;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;

/**
 * A change event from Debezium's PostgreSQL connector.
 *
 * @param row the row's original JSON text, so that numbers keep all their digits. For a delete, this is the row before
 *     the change
 * @param keyFields the row's JSON with the extra field {@code source.table}, from which the record's key is built
 */
record DebeziumEvent(LogPosition position, String row, String keyFields) {
    private static final Pattern LSN = Pattern.compile("\\d{1,20}");
    private static final Pattern OPERATION = Pattern.compile("\"[cudr]\"");

    /**
     * Identifies a change event among the events of one row.
     *
     * @param lsn the event's log sequence number in PostgreSQL's WAL
     * @param operation c for an insert, u for an update, d for a delete, r for a row read by a snapshot
     */
    record LogPosition(String lsn, char operation) {}

    /**
     * Parses a change event, with or without its schema envelope. Returns null for a heartbeat or a logical decoding
     * message.
     */
    static @Nullable DebeziumEvent parse(String text) throws IOException {
        Map<String, String> event = fields(text);
        if (event.containsKey("payload")) {
            event = fields(object(event, "payload"));
        }
        if (event.keySet().equals(Set.of("ts_ms")) || "\"m\"".equals(event.get("op"))) {
            return null;
        }
        if ("\"t\"".equals(event.get("op"))) {
            throw HttpProblem.invalid(
                    "field 'op': PostgreSQL has truncated a table, and the event does not name its rows."
                            + " Delete their records, and then start the sender once with skipped.operations=t");
        }
        char operation = matching(event, "op", OPERATION, "c, u, d or r").charAt(1);
        Map<String, String> source = fields(object(event, "source"));
        String lsn = matching(source, "lsn", LSN, "a position in PostgreSQL's log");
        String row = object(event, operation == 'd' ? "before" : "after");
        String columns = row.substring(1).strip();
        String keyFields = "{\"source.table\":" + source.get("table") + (columns.equals("}") ? "" : ",") + columns;
        return new DebeziumEvent(new LogPosition(lsn, operation), row, keyFields);
    }

    /** Splits a JSON object into the unparsed JSON text of each field, keyed by field name. */
    private static Map<String, String> fields(String object) throws IOException {
        Map<String, String> fields = new HashMap<>();
        ObjectParser.BOUNDED.parse(object, parser -> {
            while (parser.nextToken() != JsonToken.END_OBJECT) {
                fields.put(parser.currentName(), nextValue(parser, object));
            }
        });
        return fields;
    }

    private static String nextValue(JsonParser parser, String text) throws IOException {
        JsonToken token = parser.nextToken();
        if (token != JsonToken.VALUE_STRING && !token.isStructStart()) {
            return parser.getText();
        }
        int from = (int) parser.currentTokenLocation().getCharOffset();
        parser.skipChildren().finishToken();
        return text.substring(from, (int) parser.currentLocation().getCharOffset());
    }

    private static String object(Map<String, String> fields, String name) {
        String value = fields.get(name);
        if (value == null || !value.startsWith("{")) {
            throw unexpected(name, "an object", value);
        }
        return value;
    }

    private static String matching(Map<String, String> fields, String name, Pattern pattern, String expected) {
        String value = fields.get(name);
        if (value == null || !pattern.matcher(value).matches()) {
            throw unexpected(name, expected, value);
        }
        return value;
    }

    private static HttpProblem unexpected(String name, String expected, @Nullable String value) {
        String found = value == null ? "nothing" : value.length() > 30 ? "a long value" : InputSanitizer.message(value);
        return HttpProblem.invalid("field '" + name + "': expected " + expected + ", found " + found
                + "; set Debezium up as in docs/data/debezium.md");
    }
}
