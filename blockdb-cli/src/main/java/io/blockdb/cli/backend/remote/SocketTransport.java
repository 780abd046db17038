package io.blockdb.cli.backend.remote;

import io.blockdb.client.wire.ApiConnection;
import io.blockdb.client.wire.ApiProblem;
import io.blockdb.client.wire.ApiRequest;
import io.blockdb.client.wire.ApiResponse;
import io.blockdb.client.wire.CallException;
import io.blockdb.client.wire.HttpSocket;
import io.blockdb.client.wire.SocketPool;
import io.blockdb.client.wire.Transport;
import java.io.IOException;
import java.io.InterruptedIOException;
import java.net.ConnectException;
import java.net.SocketTimeoutException;
import java.net.URI;
import java.net.URISyntaxException;
import java.net.UnknownHostException;
import java.security.cert.CertificateExpiredException;
import java.security.cert.CertificateNotYetValidException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import java.util.stream.Collectors;
import javax.net.ssl.SSLException;
import javax.net.ssl.SSLHandshakeException;
import org.jspecify.annotations.Nullable;

/**
 * Sends HTTP requests with BlockDB's own socket client, because {@code java.net.http} takes half a second to load. Each
 * request blocks the calling thread. Redirects are not followed, because a token is meant for one server, and no proxy
 * is used.
 *
 * <p>Threading: thread-safe.
 */
public final class SocketTransport implements Transport {
    private static final int TIMEOUT_MILLIS = 30_000;
    private static final int CONNECT_TIMEOUT_MILLIS = 10_000;

    /**
     * The maximum size of a response, in bytes. BlockDB's responses stay below it: a page of entries has about 8 MB at
     * most.
     */
    private static final int RESPONSE_BYTES_MAX = 256 << 20;

    private static final int ATTEMPTS = 5;
    private static final long FIRST_PAUSE_MILLIS = 100;
    static final long RETRY_AFTER_SECONDS_MAX = 10;

    /** Sleeps between retries, in a way that the user can cancel. */
    public interface Sleeper {
        /** Waits for a number of nanoseconds. Throws if the user has cancelled the command. */
        void nanos(long nanos);
    }

    private final List<URI> servers;
    private final ClientCredentials credentials;
    private final int timeoutMillis;
    private final SocketPool sockets;
    private final Sleeper pause;

    /**
     * Whether any server has responded yet. If so, a failed connection is retried, because the server may come back.
     */
    private volatile boolean everResponded;

    /**
     * Creates a transport. Nothing is sent yet.
     *
     * @param timeoutMillis how long to wait for a response; 0 means 30 seconds, or no limit for long-running requests
     * @param agent the value of the header {@code User-Agent}
     */
    public SocketTransport(
            List<URI> servers, ClientCredentials credentials, int timeoutMillis, String agent, Sleeper pause) {
        this.servers = servers;
        this.credentials = credentials;
        this.timeoutMillis = timeoutMillis;
        this.sockets = new SocketPool(new HttpSocket.Options(
                credentials.sockets(), Duration.ofMillis(CONNECT_TIMEOUT_MILLIS), RESPONSE_BYTES_MAX, agent));
        this.pause = pause;
    }

    /**
     * Parses the value of {@code --url}, a comma-separated list of server URLs.
     *
     * @throws IllegalArgumentException if a URL is not HTTP or HTTPS, or contains credentials, a query string or a
     *     fragment
     */
    public static List<URI> parse(String urls) {
        List<URI> servers = new ArrayList<>();
        for (String url : urls.split(",", -1)) {
            servers.add(server(url.strip()));
        }
        return List.copyOf(servers);
    }

    /**
     * Parses one server URL, and removes trailing slashes. To avoid revealing a password, error messages quote the URL
     * only if it parses and has no user information.
     */
    private static URI server(String text) {
        URI uri;
        try {
            uri = new URI(text);
        } catch (URISyntaxException e) {
            throw new IllegalArgumentException(
                    "--url is not a valid server URL: expected http://HOST:PORT or https://HOST:PORT");
        }
        if (uri.getRawUserInfo() != null) {
            throw new IllegalArgumentException(
                    "--url contains a user name or password: use a token with --token-file or BLOCKDB_TOKEN instead");
        }
        if ((!isSecure(uri) && !"http".equalsIgnoreCase(uri.getScheme())) || uri.getHost() == null) {
            throw new IllegalArgumentException(
                    "--url '" + text + "' is not a valid server URL: expected http://HOST:PORT or https://HOST:PORT");
        }
        if (uri.getRawQuery() != null || uri.getRawFragment() != null) {
            throw new IllegalArgumentException("--url '" + text + "': a query string or fragment is not allowed");
        }
        return text.endsWith("/") ? server(text.substring(0, text.length() - 1)) : uri;
    }

    static boolean isSecure(URI server) {
        return "https".equalsIgnoreCase(server.getScheme());
    }

    List<URI> servers() {
        return servers;
    }

    @Override
    public @Nullable String token() {
        return credentials.token();
    }

    @Override
    public String newIdempotencyKey() {
        return UUID.randomUUID().toString();
    }

    @Override
    public void after(Duration wait, Runnable attempt) {
        pause.nanos(wait.toNanos());
        attempt.run();
    }

    @Override
    public RetryPolicy retryPolicy() {
        return new InteractiveRetryPolicy();
    }

    /**
     * The retry policy for commands that a person is waiting for. It tries each server once without delay. It then
     * retries up to four times with exponential backoff, but only if the failure is likely to be transient.
     */
    private final class InteractiveRetryPolicy implements RetryPolicy {
        private int attempts;
        private long millis = FIRST_PAUSE_MILLIS;

        @Override
        public @Nullable Duration pauseAfter(CallException failure) {
            boolean othersLeft = ++attempts < servers.size();
            if (attempts == ATTEMPTS + servers.size() - 1 || !isWorthRetrying(failure, othersLeft)) {
                return null;
            }
            Duration retryAfter = failure.retryAfter();
            millis = Math.max(millis, retryAfter == null ? 0 : retryAfter.toMillis());
            Duration wait = Duration.ofMillis(othersLeft ? 0 : millis);
            millis *= othersLeft ? 1 : 3;
            return wait;
        }

        private boolean isWorthRetrying(CallException failure, boolean othersLeft) {
            ApiProblem problem = failure.problem();
            Throwable cause = failure.getCause();
            if (problem != null && problem.isGatewayFailure() && othersLeft && problem.retryAfter() == null) {
                return true;
            }
            if (problem != null) {
                Duration retryAfter = problem.retryAfter();
                return retryAfter == null
                        ? Boolean.TRUE.equals(problem.retrySafe()) || problem.isTransactionBusy()
                        : retryAfter.toSeconds() <= RETRY_AFTER_SECONDS_MAX;
            }
            if (failure.kind() == CallException.Kind.MALFORMED
                    || (cause instanceof SSLException && failure.kind() != CallException.Kind.NOT_SENT)) {
                return false;
            }
            boolean permanent = cause instanceof UnknownHostException || cause instanceof SocketTimeoutException;
            return othersLeft || (!permanent && (everResponded || failure.kind() == CallException.Kind.UNANSWERED));
        }
    }

    @Override
    public CompletableFuture<ApiResponse> exchange(URI server, ApiRequest request, @Nullable String token) {
        Duration requestTimeout = request.timeout();
        int defaultMillis = timeoutMillis > 0 ? timeoutMillis : request.isSlow() ? 0 : TIMEOUT_MILLIS;
        int readTimeoutMillis = requestTimeout == null ? defaultMillis : (int) requestTimeout.toMillis();
        HttpSocket socket = sockets.take(server);
        try {
            socket = socket != null ? socket : connect(server, readTimeoutMillis);
            socket.setReadTimeout(readTimeoutMillis);
            ApiResponse response = socket.exchange(request, token);
            sockets.keep(server, socket);
            everResponded = true;
            return CompletableFuture.completedFuture(response);
        } catch (IOException e) {
            close(socket);
            return CompletableFuture.failedFuture(explained(e, server, request));
        }
    }

    /**
     * Sends a request with a streaming response, and waits until that response begins. The caller closes the returned
     * socket.
     *
     * @param silenceMillis the read timeout once the stream has begun
     */
    HttpSocket stream(URI server, ApiRequest request, int silenceMillis) throws CallException {
        HttpSocket socket = null;
        ApiResponse errorResponse;
        try {
            socket = connect(server, timeoutMillis);
            socket.setReadTimeout(timeoutMillis > 0 ? timeoutMillis : TIMEOUT_MILLIS);
            errorResponse = socket.beginStream(request, token());
            socket.setReadTimeout(silenceMillis);
        } catch (IOException e) {
            close(socket);
            throw explained(e, server, request);
        }
        if (errorResponse == null) {
            return socket;
        }
        socket.close();
        throw new CallException(request, server, ApiProblem.of(errorResponse));
    }

    private static void close(@Nullable HttpSocket socket) {
        if (socket != null) {
            socket.close();
        }
    }

    /**
     * Opens a socket, waiting at most {@code millis}. With 0, only the default connect timeout of 10 seconds applies.
     */
    private HttpSocket connect(URI server, int millis) throws IOException {
        CompletableFuture<HttpSocket> opening = sockets.open(server);
        try {
            return millis > 0 ? opening.get(millis, TimeUnit.MILLISECONDS) : opening.get();
        } catch (ExecutionException e) {
            throw e.getCause() instanceof IOException cause ? cause : new IOException(e.getCause());
        } catch (TimeoutException e) {
            throw HttpSocket.notConnected(new SocketTimeoutException());
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
            throw HttpSocket.notConnected(new InterruptedIOException("interrupted"));
        } finally {
            opening.cancel(true);
        }
    }

    private CallException explained(IOException failure, URI server, ApiRequest request) {
        boolean neverSent = failure instanceof ConnectException;
        Throwable e = neverSent ? Objects.requireNonNullElse(failure.getCause(), failure) : failure;
        String cause = String.valueOf(e.getMessage());
        boolean plain = e instanceof SSLException && cause.contains("nrecognized SSL message");
        String at = "the server at " + ApiConnection.hostAndPort(server);
        String unknown = request.method().equals("GET") ? "" : "; it is not known whether the request was carried out";
        String outdated = validityProblem(e);
        String message;
        if (e instanceof UnknownHostException) {
            message = "cannot reach " + at + ": there is no such host; check --url";
        } else if (plain) {
            message = at + " does not use TLS: use http:// instead of https://";
        } else if (outdated != null) {
            message = "cannot set up TLS with " + at + ": its certificate " + outdated
                    + ". Check this machine's clock, or renew the server's certificate";
        } else if (e instanceof SSLException && !neverSent) {
            boolean untrusted = cause.contains("PKIX path building failed");
            message = "cannot set up TLS with " + at + ": "
                    + (untrusted ? "its certificate is not signed by a trusted CA" : cause)
                    + "; --tls-ca sets the trusted CA, --tls-cert and --tls-key the client certificate"
                    + " if the server requires one; http:// does not use TLS";
        } else if (neverSent) {
            message = unreached(at, e instanceof SocketTimeoutException ? "no answer" : cause);
        } else if (e instanceof SocketTimeoutException) {
            message = at + " did not answer in time" + unknown
                    + "; use --timeout to wait longer, or 'doctor' to check the server";
        } else {
            message = "the connection to " + at + " broke: " + cause + unknown;
        }
        CallException.Kind kind = neverSent
                ? CallException.Kind.NOT_SENT
                : plain || e instanceof SSLHandshakeException
                        ? CallException.Kind.UNUSABLE
                        : CallException.Kind.UNANSWERED;
        return new CallException(kind, request, message, e);
    }

    /**
     * Describes the certificate error if a failure was caused by an expired or not yet valid certificate. Returns null
     * for any other cause.
     */
    private static @Nullable String validityProblem(Throwable failure) {
        for (Throwable cause = failure; cause != null; cause = cause.getCause()) {
            if (cause instanceof CertificateExpiredException) {
                return "has expired (" + cause.getMessage() + ")";
            }
            if (cause instanceof CertificateNotYetValidException) {
                return "is not valid yet (" + cause.getMessage() + ")";
            }
        }
        return null;
    }

    private String unreached(String at, String cause) {
        String why = cause.startsWith("Connection refused") ? "connection refused" : cause;
        if (servers.size() == 1) {
            return "cannot reach " + at + ": " + why + "; start it with 'blockdb-server', or check --url";
        }
        String addresses = servers.stream().map(ApiConnection::hostAndPort).collect(Collectors.joining(", "));
        return "cannot reach any of the servers at " + addresses + "; the last one: " + why;
    }
}
