package io.blockdb.server.http.routes;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.blockdb.db.Operation;
import java.util.Objects;
import org.jspecify.annotations.Nullable;

/**
 * One event of an ingest request.
 *
 * @param place the event's position in the request body
 * @param put the write that stores the event. Its value is the event's JSON text or, for Debezium, the row's
 * @param position the position in PostgreSQL's WAL; null unless the event is from Debezium
 */
record IngestEvent(BodyPosition place, Operation.Put put, DebeziumEvent.@Nullable LogPosition position) {
    /**
     * The position of an event in a request body.
     *
     * @param line the line on which the event begins, counted from 1
     * @param number the event's ordinal in the body, counted from 1. An array can have many events on one line
     */
    record BodyPosition(int line, int number) {
        @Override
        public String toString() {
            return "line " + line + (number == line ? "" : " (event " + number + ")");
        }
    }

    /** Returns the key of a Debezium event in the deduplication table: its table, record key, LSN and operation. */
    byte[] id() {
        DebeziumEvent.LogPosition at = Objects.requireNonNull(position);
        return (put.table() + "/" + new String(put.key(), UTF_8) + "/" + at.lsn() + "/" + at.operation())
                .getBytes(UTF_8);
    }

    /**
     * Returns the number of bytes that this event adds to a batch. For a Debezium event, this includes its id and two
     * conditions.
     */
    int size() {
        return put.key().length + put.value().length + (position == null ? 0 : 2 * id().length + put.key().length);
    }
}
