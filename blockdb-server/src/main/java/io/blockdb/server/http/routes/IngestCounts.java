package io.blockdb.server.http.routes;

import com.fasterxml.jackson.core.JsonGenerator;
import java.io.IOException;
import java.util.concurrent.atomic.AtomicInteger;

/**
 * Counts the outcomes of an ingest request's accepted events.
 *
 * <p>Threading: thread-safe.
 *
 * @param written the events that were written
 * @param existing the events that changed nothing, such as duplicates
 * @param erased the events that were skipped because their stored value has been erased
 */
record IngestCounts(AtomicInteger written, AtomicInteger existing, AtomicInteger erased) {
    IngestCounts() {
        this(new AtomicInteger(), new AtomicInteger(), new AtomicInteger());
    }

    int total() {
        return written.get() + existing.get() + erased.get();
    }

    void write(JsonGenerator json) throws IOException {
        json.writeNumberField("written", written.get());
        json.writeNumberField("existing", existing.get());
        json.writeNumberField("erased", erased.get());
    }
}
