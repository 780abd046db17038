package io.blockdb.client.wire;

import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.util.function.Consumer;

/**
 * An incremental parser of server-sent events (WHATWG HTML, 9.2.6), which accepts the stream in chunks of any size.
 * Lines end with CR, LF or CRLF. An event is emitted only once its terminating blank line has arrived.
 *
 * <p>Not thread-safe.
 */
public final class EventParser {
    private static final int BYTE_ORDER_MARK = 0xfeff;

    private final int lengthMax;
    private final Consumer<ServerEvent> events;
    private final ByteArrayOutputStream line = new ByteArrayOutputStream();
    private final StringBuilder data = new StringBuilder();
    private String type = "";
    private String id = "";
    private boolean hasData;
    private boolean hasId;
    private boolean afterCarriageReturn;
    private boolean atStreamStart = true;

    /**
     * Creates a parser that passes each complete event to a consumer.
     *
     * @param lengthMax the maximum length of a line in bytes, and of an event's data in characters
     */
    public EventParser(int lengthMax, Consumer<ServerEvent> events) {
        this.lengthMax = lengthMax;
        this.events = events;
    }

    /** Consumes the next chunk of the stream, and emits the events that it completes. */
    public void accept(ByteBuffer piece) throws IOException {
        while (piece.hasRemaining()) {
            byte next = piece.get();
            if (next == '\n' && afterCarriageReturn) {
                afterCarriageReturn = false;
                continue;
            }
            afterCarriageReturn = next == '\r';
            if (next == '\n' || next == '\r') {
                endOfLine();
            } else {
                line.write(next);
                checkLength(line.size());
            }
        }
    }

    private void checkLength(int length) throws IOException {
        if (length > lengthMax) {
            throw new IOException("an event has more than " + lengthMax + " bytes");
        }
    }

    private void endOfLine() throws IOException {
        String text = line.toString(StandardCharsets.UTF_8);
        line.reset();
        if (atStreamStart && !text.isEmpty() && text.charAt(0) == BYTE_ORDER_MARK) {
            text = text.substring(1);
        }
        atStreamStart = false;
        if (text.isEmpty()) {
            endOfEvent();
            return;
        }
        int colon = text.indexOf(':');
        String name = colon < 0 ? text : text.substring(0, colon);
        String value = colon < 0 ? "" : text.substring(text.startsWith(" ", colon + 1) ? colon + 2 : colon + 1);
        switch (name) {
            case "data" -> {
                checkLength(data.length() + value.length());
                data.append(hasData ? "\n" : "").append(value);
                hasData = true;
            }
            case "event" -> type = value;
            case "id" -> {
                if (value.indexOf('\0') < 0) {
                    id = value;
                    hasId = true;
                }
            }
            default -> {
                // Ignore comments (which start with a colon), the retry field, and fields of later releases.
            }
        }
    }

    private void endOfEvent() {
        if (hasData) {
            events.accept(new ServerEvent(id, type.isEmpty() ? "message" : type, data.toString()));
        } else if (hasId) {
            events.accept(new ServerEvent(id, ServerEvent.PLACE, ""));
        }
        data.setLength(0);
        type = "";
        hasData = false;
        hasId = false;
    }
}
