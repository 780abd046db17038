package io.blockdb.server;

import static java.nio.charset.StandardCharsets.US_ASCII;

import java.io.BufferedInputStream;
import java.io.ByteArrayOutputStream;
import java.io.Closeable;
import java.io.DataInputStream;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.util.Locale;
import javax.net.ssl.SSLContext;
import javax.net.ssl.SSLParameters;
import javax.net.ssl.SSLSocket;

/**
 * A minimal client connection from {@link ClusterTraining} to a member, with TLS and a bearer token. It speaks just
 * enough HTTP/1.1 or gRPC for one call at a time. A real client library would slow down the server's start: its classes
 * would end up in the class data sharing archive, and Java 25 loads every class in an archive.
 *
 * <p>Threading: not thread-safe.
 */
final class TrainingConnection implements Closeable {
    private static final int TIMEOUT_MILLIS = 30_000;
    private static final String CONTENT_LENGTH = "content-length:";

    // HTTP/2 frame types and flags.
    private static final int DATA = 0;
    private static final int HEADERS = 1;
    private static final int RST_STREAM = 3;
    private static final int SETTINGS = 4;
    private static final int WINDOW_UPDATE = 8;
    private static final int END_STREAM = 1;
    private static final int ACK = 1;
    private static final int END_HEADERS = 4;
    private static final int FRAME_HEADER_BYTES = 9;

    private final SSLSocket socket;
    private final DataInputStream in;
    private final ByteArrayOutputStream pending = new ByteArrayOutputStream();
    private final String authorization;

    /** The id of the next HTTP/2 stream. Streams that a client opens have odd ids. */
    private int nextStream = 1;

    /**
     * Connects to a loopback port.
     *
     * @param protocol the ALPN protocol: {@code http/1.1} for {@link #http}, or {@code h2} for {@link #grpc}
     */
    TrainingConnection(SSLContext tls, int port, String protocol, String token) throws IOException {
        authorization = "Bearer " + token;
        socket = (SSLSocket) tls.getSocketFactory().createSocket(StartTraining.loopback(), port);
        socket.setSoTimeout(TIMEOUT_MILLIS);
        socket.setTcpNoDelay(true);
        SSLParameters parameters = socket.getSSLParameters();
        parameters.setApplicationProtocols(new String[] {protocol});
        socket.setSSLParameters(parameters);
        in = new DataInputStream(new BufferedInputStream(socket.getInputStream()));
    }

    /**
     * Sends an HTTP/1.1 request, such as {@code GET /health}, and returns whether the status was 2xx. The response must
     * not be chunked.
     */
    boolean http(String request, String json) throws IOException {
        write(request + " HTTP/1.1\r\nHost: localhost\r\nAuthorization: " + authorization
                + "\r\nContent-Type: application/json\r\nContent-Length: " + json.length() + "\r\n\r\n" + json);
        flush();
        String status = line();
        int length = 0;
        for (String header = line(); !header.isEmpty(); header = line()) {
            if (header.toLowerCase(Locale.ROOT).startsWith(CONTENT_LENGTH)) {
                length = Integer.parseInt(
                        header.substring(CONTENT_LENGTH.length()).strip());
            }
        }
        in.skipNBytes(length);
        return status.startsWith("HTTP/1.1 2");
    }

    private String line() throws IOException {
        StringBuilder line = new StringBuilder();
        for (int c = in.readUnsignedByte(); c != '\n'; c = in.readUnsignedByte()) {
            line.append((char) c);
        }
        return line.toString().strip();
    }

    /**
     * Calls a method of BlockDB's gRPC service, and returns whether it succeeded. Success is inferred from receiving a
     * response message.
     */
    boolean grpc(String method, byte[] message) throws IOException {
        if (nextStream == 1) {
            write("PRI * HTTP/2.0\r\n\r\nSM\r\n\r\n");
            frame(SETTINGS, 0, 0, new byte[0]);
            frame(
                    WINDOW_UPDATE,
                    0,
                    0,
                    ByteBuffer.allocate(4).putInt(1 << 30).array()); // One flow-control window for all responses.
        }
        int stream = nextStream;
        nextStream += 2;
        String headers = header(":method", "POST")
                + header(":scheme", "https")
                + header(":authority", "localhost")
                + header(":path", "/blockdb.v1.BlockDbService/" + method)
                + header("content-type", "application/grpc")
                + header("te", "trailers")
                + header("grpc-timeout", TIMEOUT_MILLIS + "m")
                + header("authorization", authorization);
        frame(HEADERS, END_HEADERS, stream, headers.getBytes(US_ASCII));
        ByteBuffer data = ByteBuffer.allocate(5 + message.length);
        data.put((byte) 0).putInt(message.length).put(message);
        frame(DATA, END_STREAM, stream, data.array());
        flush();
        return readResponse(stream);
    }

    private boolean readResponse(int stream) throws IOException {
        boolean hasMessage = false;
        while (true) {
            int lengthAndType = in.readInt();
            int type = lengthAndType & 0xff;
            int flags = in.readUnsignedByte();
            boolean ours = in.readInt() == stream;
            in.skipNBytes(lengthAndType >>> 8);
            if (type == SETTINGS && flags != ACK) {
                frame(SETTINGS, ACK, 0, new byte[0]);
                flush();
            }
            hasMessage |= ours && type == DATA;
            if (ours && (type == RST_STREAM || (flags & END_STREAM) != 0)) {
                return hasMessage;
            }
        }
    }

    /** Encodes a header as an HPACK literal. The name and the value must each be shorter than 127 characters. */
    private static String header(String name, String value) {
        return "\0" + (char) name.length() + name + (char) value.length() + value;
    }

    private void frame(int type, int flags, int id, byte[] payload) {
        ByteBuffer header = ByteBuffer.allocate(FRAME_HEADER_BYTES);
        header.putInt(payload.length << 8 | type).put((byte) flags).putInt(id);
        pending.writeBytes(header.array());
        pending.writeBytes(payload);
    }

    private void write(String text) {
        pending.writeBytes(text.getBytes(US_ASCII));
    }

    private void flush() throws IOException {
        pending.writeTo(socket.getOutputStream());
        pending.reset();
    }

    @Override
    public void close() throws IOException {
        socket.close();
    }
}
