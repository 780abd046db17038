package io.blockdb.client.wire;

import java.io.EOFException;
import java.io.IOException;
import java.io.OutputStream;
import java.net.ConnectException;
import java.net.InetSocketAddress;
import java.net.Socket;
import java.net.SocketException;
import java.net.URI;
import java.nio.ByteBuffer;
import java.nio.channels.SocketChannel;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.util.Arrays;
import java.util.Objects;
import javax.net.ssl.SSLException;
import javax.net.ssl.SSLParameters;
import javax.net.ssl.SSLSocket;
import javax.net.ssl.SSLSocketFactory;
import org.jspecify.annotations.Nullable;

/**
 * A connection that carries requests of HTTP/1.1, one after the other, and blocks its thread. An interrupt closes it.
 *
 * <p>Threading: one thread at a time. Any thread may {@link #close} it.
 */
public final class HttpSocket {
    /** The JDK copies each write into a buffer outside the heap, and keeps that buffer for the thread. */
    private static final int WRITE_MAX = 64 << 10;

    /**
     * How sockets are opened and used.
     *
     * @param tls null for the JVM's default, which is then loaded only for a server with TLS
     * @param answerLengthMax the most bytes of a body that is not streamed
     * @param agent the value of the header {@code User-Agent}
     */
    public record Options(@Nullable SSLSocketFactory tls, Duration connectTimeout, int answerLengthMax, String agent) {}

    /** Receives the body of an answer as it arrives. The array is used again for the next piece. */
    public interface BodySink {
        void accept(byte[] bytes, int offset, int length) throws IOException;
    }

    private final URI server;
    private final String agent;
    private final Socket socket;
    private final SocketChannel channel;
    private final OutputStream out;
    private final HttpResponseReader answers;

    private HttpSocket(URI server, SocketChannel channel, Socket socket, Options options) throws IOException {
        this.agent = options.agent();
        this.socket = socket;
        this.server = URI.create(server.toASCIIString());
        this.channel = channel;
        this.out = socket.getOutputStream();
        this.answers = new HttpResponseReader(socket.getInputStream(), options.answerLengthMax());
    }

    /**
     * Connects a new channel. The caller closes the channel if that fails.
     *
     * @throws SSLException if the server's TLS is not accepted
     * @throws ConnectException for any other failure
     */
    static HttpSocket connect(SocketChannel channel, URI server, Options options) throws IOException {
        boolean secure = "https".equalsIgnoreCase(server.getScheme());
        int port = server.getPort() >= 0 ? server.getPort() : secure ? 443 : 80;
        int millis = (int)
                Math.max(1, Math.min(Integer.MAX_VALUE, options.connectTimeout().toMillis()));
        Socket socket = channel.socket();
        try {
            socket.setTcpNoDelay(true);
            socket.connect(new InetSocketAddress(server.getHost(), port), millis);
            if (secure) {
                socket = secured(socket, server.getHost(), options.tls(), millis);
            }
            return new HttpSocket(server, channel, socket, options);
        } catch (ConnectException e) {
            throw e;
        } catch (SSLException e) {
            // A balancer accepts connections and closes them while its member is down.
            throw e.getCause() instanceof EOFException || e.getCause() instanceof SocketException ? notConnected(e) : e;
        } catch (IOException e) {
            throw notConnected(e);
        }
    }

    /** The failure that tells that nothing was sent. */
    public static ConnectException notConnected(IOException cause) {
        ConnectException failure = new ConnectException(cause.toString());
        failure.initCause(cause);
        return failure;
    }

    private static Socket secured(Socket plain, String host, @Nullable SSLSocketFactory tls, int millis)
            throws IOException {
        String name = host.startsWith("[") ? host.substring(1, host.length() - 1) : host;
        SSLSocketFactory factory = tls != null ? tls : (SSLSocketFactory) SSLSocketFactory.getDefault();
        SSLSocket socket = (SSLSocket) factory.createSocket(plain, name, plain.getPort(), true);
        SSLParameters parameters = socket.getSSLParameters();
        // Without this, any trusted certificate would do, whatever host it names.
        parameters.setEndpointIdentificationAlgorithm("HTTPS");
        socket.setSSLParameters(parameters);
        socket.setSoTimeout(millis);
        socket.startHandshake();
        socket.setSoTimeout(0);
        return socket;
    }

    /** Sends a request and reads its answer. */
    public ApiResponse exchange(ApiRequest request, @Nullable String token) throws IOException {
        try {
            write(request, token);
        } catch (IOException unsent) {
            // A server may refuse a large request, and close the connection without reading the rest.
            try {
                return answers.read();
            } catch (IOException e) {
                unsent.addSuppressed(e);
                throw unsent;
            } finally {
                close();
            }
        }
        return answers.read();
    }

    /**
     * Sends a request whose answer may never end, and waits until the answer begins.
     *
     * @return the whole answer if it is not the stream that the request accepts. Otherwise null, and
     *     {@link #readStream} reads the body
     */
    public @Nullable ApiResponse beginStream(ApiRequest request, @Nullable String token) throws IOException {
        write(request, token);
        return answers.readUnlessStream(request.accept());
    }

    /** Reads the body after {@link #beginStream}, until it ends. */
    public void readStream(BodySink sink) throws IOException {
        answers.copyBody(sink);
    }

    /** Makes a read fail after a silence of the server. With 0 it waits for ever. */
    public void setReadTimeout(int millis) throws IOException {
        socket.setSoTimeout(millis);
    }

    private void write(ApiRequest request, @Nullable String token) throws IOException {
        byte[] body = Objects.requireNonNullElse(request.body(), new byte[0]);
        byte[] head = head(request, token, body.length);
        // A small request goes in one packet.
        int sent = Math.min(body.length, WRITE_MAX);
        byte[] first = Arrays.copyOf(head, head.length + sent);
        System.arraycopy(body, 0, first, head.length, sent);
        out.write(first);
        for (; sent < body.length; sent += WRITE_MAX) {
            out.write(body, sent, Math.min(WRITE_MAX, body.length - sent));
        }
    }

    private byte[] head(ApiRequest request, @Nullable String token, int bodyLength) {
        StringBuilder head = new StringBuilder(256);
        head.append(request.method()).append(' ').append(server.getRawPath());
        head.append(checked("the path", request.path()))
                .append(" HTTP/1.1\r\nHost: ")
                .append(server.getHost());
        if (server.getPort() >= 0) {
            head.append(':').append(server.getPort());
        }
        head.append("\r\nUser-Agent: ").append(agent);
        if (bodyLength > 0 || !request.method().equals("GET")) {
            head.append("\r\nContent-Length: ").append(bodyLength);
        }
        request.headers(token)
                .forEach((name, value) ->
                        head.append("\r\n").append(name).append(": ").append(checked(name, value)));
        return head.append("\r\n\r\n").toString().getBytes(StandardCharsets.ISO_8859_1);
    }

    /** A line break would begin another header. The message leaves the text out, because it may be a token. */
    static String checked(String what, String text) {
        for (int i = 0; i < text.length(); i++) {
            char c = text.charAt(i);
            if ((c < ' ' && c != '\t') || c == 0x7f || c > 0xff) {
                throw new IllegalArgumentException(
                        "%s has the character U+%04X, which HTTP cannot carry".formatted(what, (int) c));
            }
        }
        return text;
    }

    /** Whether the last answer allows another request. */
    boolean isReusable() {
        return channel.isOpen() && answers.isReusable();
    }

    /** Whether the server has neither closed the idle connection nor sent anything. */
    boolean isQuiet() {
        try {
            channel.configureBlocking(false);
            boolean quiet = channel.read(ByteBuffer.allocate(1)) == 0;
            channel.configureBlocking(true);
            return quiet;
        } catch (IOException e) {
            return false;
        }
    }

    /** Ends a read or write of another thread at once. */
    public void close() {
        close(channel);
    }

    static void close(SocketChannel channel) {
        try {
            channel.close();
        } catch (IOException ignored) {
            // The descriptor is gone anyway, and no answer depends on it.
        }
    }
}
