package io.blockdb.server.http.routes;

import com.fasterxml.jackson.core.JsonGenerator;
import io.blockdb.db.Clocks;
import java.io.IOException;

/**
 * Writes the field {@code clock} of the health report: the time that the server uses, the system clock's time, and the
 * newest block's timestamp. Differences between them help to diagnose a wrong clock.
 */
final class ClockHealth {
    private ClockHealth() {}

    /** Writes the JSON object, whose times are in microseconds since the Unix epoch. */
    static void write(JsonGenerator json, Clocks clocks) throws IOException {
        json.writeObjectFieldStart("clock");
        json.writeNumberField("time", clocks.time());
        json.writeNumberField("machine", clocks.machine());
        json.writeNumberField("newest_block", clocks.newestBlock());
        json.writeEndObject();
    }
}
