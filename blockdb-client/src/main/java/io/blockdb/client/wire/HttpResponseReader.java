package io.blockdb.client.wire;

import java.io.ByteArrayOutputStream;
import java.io.EOFException;
import java.io.IOException;
import java.io.InputStream;
import java.net.ProtocolException;
import java.nio.charset.StandardCharsets;
import java.util.HashMap;
import java.util.Locale;
import java.util.Map;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;

/**
 * Parses the HTTP/1.1 responses on one connection (RFC 9112). It limits the size of everything that it buffers, so that
 * a server cannot exhaust the client's heap.
 *
 * <p>Not thread-safe.
 */
final class HttpResponseReader {
    /**
     * The maximum size in bytes of a response's status line and headers together, and of the lines between two chunks
     * of its body.
     */
    static final int LINES_MAX = 64 << 10;

    private static final Pattern STATUS = Pattern.compile("HTTP/1\\.([01]) ([1-5][0-9][0-9])(?: .*)?", Pattern.DOTALL);

    private final InputStream in;
    private final int lengthMax;
    private final byte[] buffer = new byte[16 << 10];
    private int position;
    private int end;
    private int lineBytesLeft;
    private long bodyBytesLeft;
    private boolean persistent;
    private Map<String, String> headers = Map.of();

    /**
     * Creates a reader for a connection's input stream.
     *
     * @param lengthMax the maximum size of a buffered response body, in bytes
     */
    HttpResponseReader(InputStream in, int lengthMax) {
        this.in = in;
        this.lengthMax = lengthMax;
    }

    /** Reads the next response, including its whole body. */
    ApiResponse read() throws IOException {
        return readBody(readHead());
    }

    /**
     * Reads the next response, unless it has status 200 and the given media type. In that case, reads only the headers
     * and returns null, so that {@link #copyBody} can stream the body.
     */
    @Nullable
    ApiResponse readUnlessStream(String type) throws IOException {
        int status = readHead();
        return status == 200
                        && ApiResponse.mediaType(headers.get("content-type")).equals(type)
                ? null
                : readBody(status);
    }

    /**
     * Reads the status line and headers of the next response, and returns its status. Skips interim (1xx) responses.
     */
    private int readHead() throws IOException {
        lineBytesLeft = LINES_MAX;
        for (; ; ) {
            Matcher first = STATUS.matcher(line());
            if (!first.matches()) {
                throw new ProtocolException("the answer does not begin with a status line of HTTP/1.1");
            }
            int status = Integer.parseInt(first.group(2));
            headers = headers();
            if (status >= 200) {
                persistent = first.group(1).equals("1")
                        && !headers.getOrDefault("connection", "")
                                .toLowerCase(Locale.ROOT)
                                .contains("close");
                return status;
            }
        }
    }

    private ApiResponse readBody(int status) throws IOException {
        ByteArrayOutputStream body = new ByteArrayOutputStream(256);
        if (status != 204 && status != 304) {
            copyBody(body::write, lengthMax);
        }
        Map<String, String> head = headers;
        return ApiResponse.of(status, name -> head.get(name.toLowerCase(Locale.ROOT)), body.toByteArray());
    }

    /**
     * Returns whether the connection can be reused: the last response allows keep-alive, and no unread bytes are
     * buffered.
     */
    boolean isReusable() {
        return persistent && position == end;
    }

    /**
     * Reads header lines up to the next blank line, and returns them by lower-case name. Different values of a repeated
     * header are joined with commas.
     */
    private Map<String, String> headers() throws IOException {
        Map<String, String> found = new HashMap<>();
        for (String line = line(); !line.isEmpty(); line = line()) {
            int colon = line.indexOf(':');
            if (colon <= 0) {
                throw new ProtocolException("a header of the answer has no name");
            }
            found.merge(
                    line.substring(0, colon).toLowerCase(Locale.ROOT),
                    line.substring(colon + 1).strip(),
                    (one, other) -> one.equals(other) ? one : one + ", " + other);
        }
        return found;
    }

    /** Streams the body of the response whose headers were read last to a sink, without a size limit. */
    void copyBody(HttpSocket.BodySink body) throws IOException {
        copyBody(body, Long.MAX_VALUE);
    }

    private void copyBody(HttpSocket.BodySink body, long bytesMax) throws IOException {
        bodyBytesLeft = bytesMax;
        String coding = headers.get("transfer-encoding");
        String length = headers.get("content-length");
        if (coding != null) {
            if (!coding.equalsIgnoreCase("chunked")) {
                throw new ProtocolException("the answer has another transfer coding than chunked");
            }
            copyChunks(body);
        } else if (length != null) {
            copy(number(length, 10), body);
        } else {
            persistent = false;
            while (hasMore()) {
                copy(end - position, body);
            }
        }
    }

    private void copyChunks(HttpSocket.BodySink body) throws IOException {
        for (; ; ) {
            lineBytesLeft = LINES_MAX;
            long length = number(line().split(";", 2)[0].strip(), 16);
            if (length == 0) {
                Map<String, String> unusedTrailers = headers();
                return;
            }
            copy(length, body);
            if (!line().isEmpty()) {
                throw new ProtocolException("a chunk of the answer is longer than it says");
            }
        }
    }

    private static long number(String digits, int radix) throws ProtocolException {
        if (digits.isEmpty() || digits.length() > 15 || digits.chars().anyMatch(c -> Character.digit(c, radix) < 0)) {
            throw new ProtocolException("a length in the answer is not a number");
        }
        return Long.parseLong(digits, radix);
    }

    private void copy(long length, HttpSocket.BodySink body) throws IOException {
        if (length > bodyBytesLeft) {
            throw new IOException("the answer has more than " + lengthMax + " bytes");
        }
        bodyBytesLeft -= length;
        for (long left = length; left > 0; ) {
            requireMore();
            int piece = (int) Math.min(left, end - position);
            body.accept(buffer, position, piece);
            position += piece;
            left -= piece;
        }
    }

    /** Reads the next line, and returns it without its terminator. */
    private String line() throws IOException {
        StringBuilder line = new StringBuilder();
        for (boolean ended = false; !ended; ) {
            requireMore();
            int from = position;
            while (position < end && !ended) {
                ended = buffer[position++] == '\n';
            }
            lineBytesLeft -= position - from;
            if (lineBytesLeft < 0) {
                throw new ProtocolException("the headers of the answer have more than " + LINES_MAX + " bytes");
            }
            line.append(new String(buffer, from, position - from, StandardCharsets.ISO_8859_1));
        }
        int length = line.length() - 1;
        return line.substring(0, length > 0 && line.charAt(length - 1) == '\r' ? length - 1 : length);
    }

    private void requireMore() throws IOException {
        if (!hasMore()) {
            throw new EOFException("the connection ended before the answer was complete");
        }
    }

    private boolean hasMore() throws IOException {
        if (position == end) {
            position = 0;
            end = Math.max(0, in.read(buffer));
        }
        return position < end;
    }
}
