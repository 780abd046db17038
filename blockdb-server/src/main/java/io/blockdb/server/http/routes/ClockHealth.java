package io.blockdb.server.http.routes;

import com.fasterxml.jackson.core.JsonGenerator;
import io.blockdb.db.Clocks;
import java.io.IOException;

/** Reports the time of the server, of its machine and of the ledger. They differ if a clock was set wrong. */
final class ClockHealth {
    private ClockHealth() {}

    /** Writes the three times, in microseconds since the Unix epoch. */
    static void write(JsonGenerator json, Clocks clocks) throws IOException {
        json.writeObjectFieldStart("clock");
        json.writeNumberField("time", clocks.time());
        json.writeNumberField("machine", clocks.machine());
        json.writeNumberField("newest_block", clocks.newestBlock());
        json.writeEndObject();
    }
}
