package io.blockdb.server.http.routes;

import static java.nio.charset.StandardCharsets.UTF_8;

import com.fasterxml.jackson.core.JsonGenerator;
import io.blockdb.base.TableName;
import io.blockdb.db.Operation;
import io.blockdb.proof.Sha256;
import io.blockdb.server.config.LimitSettings;
import io.blockdb.server.config.ServerConfig;
import io.blockdb.server.http.json.HttpProblem;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.security.MessageDigest;
import java.util.ArrayList;
import java.util.HexFormat;
import java.util.List;
import java.util.Locale;
import org.jspecify.annotations.Nullable;

/**
 * Handles the invalid events of an ingest request. Either the first one fails the request, or all are stored in a
 * dead-letter table. The key of a dead-letter entry is derived from the event's text, author, destination table and
 * kind of error, so a retried request produces the same entries.
 *
 * <p>Threading: not thread-safe.
 */
final class RejectedEvents {
    private static final int SHOWN_MAX = 10;

    private static final String ADVICE =
            ". One bad event fails the request. To store the others, name a table for the bad ones in the parameter refused";

    /** The bytes of a batch that are reserved for a dead-letter entry's key. */
    private static final int KEY_BYTES_RESERVED = 512;

    private final @Nullable TableName table;
    private final TableName destination;
    private final String author;
    private final boolean suggestTable;
    private final int pieceMax;
    private final List<IngestEvent> entries = new ArrayList<>();
    private final List<RejectedEvent> shown = new ArrayList<>();
    private int count;

    private record RejectedEvent(IngestEvent.BodyPosition place, String message) {}

    /**
     * Creates a handler for the invalid events of one request.
     *
     * @param table the dead-letter table; null if the first invalid event fails the request
     * @param destination the table that receives the valid events
     * @param suggestTable whether the error message should suggest naming a dead-letter table
     */
    RejectedEvents(
            @Nullable TableName table,
            TableName destination,
            String author,
            boolean suggestTable,
            ServerConfig config) {
        this.suggestTable = suggestTable;
        this.table = table;
        this.destination = destination;
        this.author = author;
        this.pieceMax = Math.min(
                config.get(LimitSettings.VALUE_SIZE), config.get(LimitSettings.BATCH_SIZE) - KEY_BYTES_RESERVED);
    }

    /**
     * Records an invalid event. An event that is too large for one value is split into several entries.
     *
     * @throws HttpProblem with the event's position, if there is no dead-letter table
     */
    void add(IngestEvent.BodyPosition place, ByteBuffer text, HttpProblem problem) {
        if (table == null) {
            HttpProblem named =
                    new HttpProblem(problem.kind(), place + ": " + problem.text() + (suggestTable ? ADVICE : ""));
            problem.more().forEach(named::with);
            throw named.with("line", place.line()).with("event", place.number());
        }
        if (++count <= SHOWN_MAX) {
            shown.add(new RejectedEvent(place, problem.text()));
        }
        MessageDigest digest = Sha256.create();
        digest.update((author + "\n").getBytes(UTF_8));
        digest.update(text.duplicate());
        String key = destination + "/" + problem.kind().error() + "/"
                + HexFormat.of().formatHex(digest.digest());
        boolean whole = text.remaining() <= pieceMax;
        for (int piece = 1; text.hasRemaining(); piece++) {
            byte[] value = new byte[Math.min(pieceMax, text.remaining())];
            text.get(value);
            String ofPiece = whole ? key : String.format(Locale.ROOT, "%s/%05d", key, piece);
            entries.add(new IngestEvent(place, new Operation.Put(table, ofPiece.getBytes(UTF_8), value, 0), null));
            IngestEventReader.checkCount(entries.size());
        }
    }

    int count() {
        return count;
    }

    /** Returns the entries to write to the dead-letter table. */
    List<IngestEvent> entries() {
        return entries;
    }

    /** Writes the number of rejected events, and the position and error message of the first few. */
    void write(JsonGenerator json) throws IOException {
        json.writeNumberField("refused", count);
        json.writeArrayFieldStart("problems");
        for (RejectedEvent rejected : shown) {
            json.writeStartObject();
            json.writeNumberField("line", rejected.place().line());
            json.writeNumberField("event", rejected.place().number());
            json.writeStringField("message", rejected.message());
            json.writeEndObject();
        }
        json.writeEndArray();
    }
}
