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
 * A blocking HTTP/1.1 connection, which sends one request at a time. Interrupting the thread that uses it closes it.
 *
 * <p>Not thread-safe, except that any thread may call {@link #close}.
 */
public final class HttpSocket {
    /**
     * The maximum number of body bytes per socket write. The JDK copies each write into an off-heap buffer, which it
     * then caches for the thread.
     */
    private static final int WRITE_MAX = 64 << 10;

    /**
     * The settings for opening and using connections.
     *
     * @param tls the factory for TLS sockets; null for the JVM's default, which is then loaded only for an HTTPS server
     * @param answerLengthMax the maximum size in bytes of a response body that is not streamed
     * @param agent the value of the {@code User-Agent} header
     */
    public record Options(@Nullable SSLSocketFactory tls, Duration connectTimeout, int answerLengthMax, String agent) {}

    /** Receives a response body in chunks as it arrives. The array is reused for the next chunk. */
    public interface BodySink {
        void accept(byte[] bytes, int offset, int length) throws IOException;
    }

    private final URI server;
    private final String agent;
    private final Socket socket;
    private final SocketChannel channel;
    private final OutputStream out;
    private final HttpResponseReader responses;

    private HttpSocket(URI server, SocketChannel channel, Socket socket, Options options) throws IOException {
        this.agent = options.agent();
        this.socket = socket;
        this.server = URI.create(server.toASCIIString());
        this.channel = channel;
        this.out = socket.getOutputStream();
        this.responses = new HttpResponseReader(socket.getInputStream(), options.answerLengthMax());
    }

    /**
     * Connects an unconnected channel to a server, with a TLS handshake for HTTPS. The caller must close the channel if
     * this fails.
     *
     * @throws SSLException if the TLS handshake fails, for example because the certificate is not trusted
     * @throws ConnectException for any other failure, including a connection that is closed during the handshake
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
                socket = startTls(socket, server.getHost(), options.tls(), millis);
            }
            return new HttpSocket(server, channel, socket, options);
        } catch (ConnectException e) {
            throw e;
        } catch (SSLException e) {
            // A load balancer whose backend is down accepts and then closes connections. That is not a TLS error.
            throw e.getCause() instanceof EOFException || e.getCause() instanceof SocketException ? notConnected(e) : e;
        } catch (IOException e) {
            throw notConnected(e);
        }
    }

    /** Wraps an I/O failure in a {@link ConnectException}, which tells the retry logic that no request was sent. */
    public static ConnectException notConnected(IOException cause) {
        ConnectException failure = new ConnectException(cause.toString());
        failure.initCause(cause);
        return failure;
    }

    private static Socket startTls(Socket plain, String host, @Nullable SSLSocketFactory tls, int millis)
            throws IOException {
        String name = host.startsWith("[") ? host.substring(1, host.length() - 1) : host;
        SSLSocketFactory factory = tls != null ? tls : (SSLSocketFactory) SSLSocketFactory.getDefault();
        SSLSocket socket = (SSLSocket) factory.createSocket(plain, name, plain.getPort(), true);
        SSLParameters parameters = socket.getSSLParameters();
        // Enable host name verification. Without it, any trusted certificate would be accepted for any host.
        parameters.setEndpointIdentificationAlgorithm("HTTPS");
        socket.setSSLParameters(parameters);
        socket.setSoTimeout(millis);
        socket.startHandshake();
        socket.setSoTimeout(0);
        return socket;
    }

    /** Sends a request, and blocks until its whole response has been read. */
    public ApiResponse exchange(ApiRequest request, @Nullable String token) throws IOException {
        try {
            write(request, token);
        } catch (IOException unsent) {
            // A server may reject a large request and close the connection early, so try to read its response.
            try {
                return responses.read();
            } catch (IOException e) {
                unsent.addSuppressed(e);
                throw unsent;
            } finally {
                close();
            }
        }
        return responses.read();
    }

    /**
     * Sends a request for a possibly endless stream, and waits for the response's headers.
     *
     * @return null if the response is the requested stream, whose body {@link #readStream} then reads. Otherwise the
     *     whole response, such as an error
     */
    public @Nullable ApiResponse beginStream(ApiRequest request, @Nullable String token) throws IOException {
        write(request, token);
        return responses.readUnlessStream(request.accept());
    }

    /** Passes the body of the stream that {@link #beginStream} has opened to a sink, and blocks until it ends. */
    public void readStream(BodySink sink) throws IOException {
        responses.copyBody(sink);
    }

    /** Sets how long a read may wait for data from the server before it fails; 0 means no limit. */
    public void setReadTimeout(int millis) throws IOException {
        socket.setSoTimeout(millis);
    }

    private void write(ApiRequest request, @Nullable String token) throws IOException {
        byte[] body = Objects.requireNonNullElse(request.body(), new byte[0]);
        byte[] head = head(request, token, body.length);
        // Send the headers and the start of the body in one write, so that a small request takes one packet.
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

    /**
     * Checks that a string is safe in a request line or header, where a line break would inject another header, and
     * returns it. The error message omits the string, which may be a token.
     */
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

    /** Returns whether the connection is open, and its last response allows keep-alive. */
    boolean isReusable() {
        return channel.isOpen() && responses.isReusable();
    }

    /**
     * Returns whether an idle connection is still usable: the server has neither closed it nor sent unexpected data.
     * Does not block.
     */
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

    /** Closes the connection, which immediately aborts another thread's read or write. */
    public void close() {
        close(channel);
    }

    static void close(SocketChannel channel) {
        try {
            channel.close();
        } catch (IOException ignored) {
            // The file descriptor is released anyway, and no response depends on the close.
        }
    }
}
