package io.blockdb.server;

import static java.nio.charset.StandardCharsets.UTF_8;

import ch.qos.logback.classic.spi.ILoggingEvent;
import ch.qos.logback.core.util.CachingDateFormatter;
import io.blockdb.server.config.LogFormat;
import java.time.ZoneOffset;
import java.util.concurrent.atomic.AtomicLong;

/**
 * Formats security log events in the same layout as the server's log, but faster than Logback's encoders. Each line of
 * a multi-line message becomes a separate log record. Messages contain no other control characters, because
 * {@code SecurityLog} and {@code ReadLog} escape their input.
 *
 * <p>Threading: thread-safe.
 */
final class AuditEncoder {
    private static final int NUMBER_CHARS = 32;

    private final CachingDateFormatter time = new CachingDateFormatter(ServerLogging.TIME, ZoneOffset.UTC);
    private final boolean json;

    /**
     * The counter for each JSON line's {@code sequenceNumber}, which gives the line a unique key when the log is
     * imported into another database.
     */
    private final AtomicLong number = new AtomicLong();

    AuditEncoder(LogFormat format) {
        this.json = format == LogFormat.JSON;
    }

    byte[] encode(ILoggingEvent event) {
        String head = json ? jsonHead(event) : textHead(event);
        String tail = json ? "\",\"throwable\":null}\n" : System.lineSeparator();
        String message = json ? escape(event.getFormattedMessage()) : event.getFormattedMessage();
        String[] lines = message.split("\n", 0);
        StringBuilder text =
                new StringBuilder(message.length() + lines.length * (head.length() + tail.length() + NUMBER_CHARS));
        for (String line : lines) {
            if (json) {
                text.append("{\"sequenceNumber\":").append(number.incrementAndGet());
            }
            text.append(head).append(line).append(tail);
        }
        return text.toString().getBytes(UTF_8);
    }

    private String textHead(ILoggingEvent event) {
        return time.format(event.getTimeStamp()) + " " + event.getLevel() + "  [" + event.getThreadName() + "] "
                + event.getLoggerName() + " - ";
    }

    private static String jsonHead(ILoggingEvent event) {
        return ",\"timestamp\":" + event.getTimeStamp() + ",\"level\":\"" + event.getLevel() + "\",\"threadName\":\""
                + escape(event.getThreadName()) + "\",\"loggerName\":\"" + event.getLoggerName()
                + "\",\"mdc\": {},\"formattedMessage\":\"";
    }

    private static String escape(String text) {
        return text.replace("\\", "\\\\").replace("\"", "\\\"").replace("/", "\\/");
    }
}
