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
 * Reads the answers of one connection, as RFC 9112 frames them. It limits every length, so a server cannot make this
 * program run out of memory.
 *
 * <p>Threading: one thread at a time.
 */
final class HttpResponseReader {
    /** The most bytes of the lines before a body, or between two of its chunks. */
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

    /** @param lengthMax the most bytes of a body */
    HttpResponseReader(InputStream in, int lengthMax) {
        this.in = in;
        this.lengthMax = lengthMax;
    }

    /** Reads the next answer. */
    ApiResponse read() throws IOException {
        return whole(readHead());
    }

    /** Reads the next answer, or only its head if it is a success of a media type. Returns null then. */
    @Nullable
    ApiResponse readUnlessStream(String type) throws IOException {
        int status = readHead();
        return status == 200
                        && ApiResponse.mediaType(headers.get("content-type")).equals(type)
                ? null
                : whole(status);
    }

    /** Reads the headers of the next answer, and returns its status. It skips interim answers. */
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

    private ApiResponse whole(int status) throws IOException {
        ByteArrayOutputStream body = new ByteArrayOutputStream(256);
        if (status != 204 && status != 304) {
            copyBody(body::write, lengthMax);
        }
        Map<String, String> head = headers;
        return ApiResponse.of(status, name -> head.get(name.toLowerCase(Locale.ROOT)), body.toByteArray());
    }

    /** Whether the connection can carry another request after the last answer. */
    boolean isReusable() {
        return persistent && position == end;
    }

    /** The headers by their names in lower case. The values of a repeated header are joined with commas. */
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

    /** Passes on the body of the answer whose head was read last, however long it is. */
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

    /** The next line, without its end. */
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
