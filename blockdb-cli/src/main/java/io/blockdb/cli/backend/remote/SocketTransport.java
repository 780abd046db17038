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
 * Carries requests over the client's sockets, because {@code java.net.http} takes half a second to load. It waits in
 * the thread that calls it. It follows no redirect, because a token is for one server, and it uses no proxy.
 *
 * <p>Threading: any thread.
 */
public final class SocketTransport implements Transport {
    private static final int TIMEOUT_MILLIS = 30_000;
    private static final int CONNECT_TIMEOUT_MILLIS = 10_000;

    /** BlockDB's answers are never longer: a page of a listing has about 8 MB at most. */
    private static final int ANSWER_LENGTH_MAX = 256 << 20;

    private static final int ATTEMPTS = 5;
    private static final long FIRST_PAUSE_MILLIS = 100;
    static final long RETRY_AFTER_SECONDS_MAX = 10;

    /** Waits between two attempts. */
    public interface Sleeper {
        /** Waits for a number of nanoseconds. Throws if the user has cancelled the command. */
        void nanos(long nanos);
    }

    private final List<URI> servers;
    private final ClientCredentials credentials;
    private final int timeoutMillis;
    private final SocketPool sockets;
    private final Sleeper pause;

    /** Whether a server has answered before. Then it is worth waiting until it comes back. */
    private volatile boolean reached;

    /**
     * Prepares requests. Nothing is sent yet.
     *
     * @param timeoutMillis how long to wait for an answer; 0 means 30 seconds, or no limit for slow requests
     * @param agent the value of the header {@code User-Agent}
     */
    public SocketTransport(
            List<URI> servers, ClientCredentials credentials, int timeoutMillis, String agent, Sleeper pause) {
        this.servers = servers;
        this.credentials = credentials;
        this.timeoutMillis = timeoutMillis;
        this.sockets = new SocketPool(new HttpSocket.Options(
                credentials.sockets(), Duration.ofMillis(CONNECT_TIMEOUT_MILLIS), ANSWER_LENGTH_MAX, agent));
        this.pause = pause;
    }

    /**
     * Parses the value of {@code --url}: addresses that are separated by commas.
     *
     * @throws IllegalArgumentException if one is not the address of a server, or contains anything else
     */
    public static List<URI> parse(String urls) {
        List<URI> servers = new ArrayList<>();
        for (String url : urls.split(",", -1)) {
            servers.add(server(url.strip()));
        }
        return List.copyOf(servers);
    }

    /** A message repeats the address only if it cannot contain a password. */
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

    /** A person waits for a command. So it tries each server once, and then waits only if there is a reason to hope. */
    private final class InteractiveRetryPolicy implements RetryPolicy {
        private int attempts;
        private long millis = FIRST_PAUSE_MILLIS;

        @Override
        public @Nullable Duration pauseAfter(CallException failure) {
            boolean othersLeft = ++attempts < servers.size();
            if (attempts == ATTEMPTS + servers.size() - 1 || !isHopeful(failure, othersLeft)) {
                return null;
            }
            Duration asked = failure.retryAfter();
            millis = Math.max(millis, asked == null ? 0 : asked.toMillis());
            Duration wait = Duration.ofMillis(othersLeft ? 0 : millis);
            millis *= othersLeft ? 1 : 3;
            return wait;
        }

        private boolean isHopeful(CallException failure, boolean othersLeft) {
            ApiProblem problem = failure.problem();
            Throwable cause = failure.getCause();
            if (problem != null && problem.isGatewayFailure() && othersLeft && problem.retryAfter() == null) {
                return true;
            }
            if (problem != null) {
                Duration asked = problem.retryAfter();
                return asked == null
                        ? Boolean.TRUE.equals(problem.retrySafe()) || problem.isTransactionBusy()
                        : asked.toSeconds() <= RETRY_AFTER_SECONDS_MAX;
            }
            if (failure.kind() == CallException.Kind.MALFORMED
                    || (cause instanceof SSLException && failure.kind() != CallException.Kind.NOT_SENT)) {
                return false;
            }
            boolean useless = cause instanceof UnknownHostException || cause instanceof SocketTimeoutException;
            return othersLeft || (!useless && (reached || failure.kind() == CallException.Kind.UNANSWERED));
        }
    }

    @Override
    public CompletableFuture<ApiResponse> exchange(URI server, ApiRequest request, @Nullable String token) {
        Duration own = request.timeout();
        int usual = timeoutMillis > 0 ? timeoutMillis : request.isSlow() ? 0 : TIMEOUT_MILLIS;
        int longest = own == null ? usual : (int) own.toMillis();
        HttpSocket socket = sockets.take(server);
        try {
            socket = socket != null ? socket : connect(server, longest);
            socket.setReadTimeout(longest);
            ApiResponse response = socket.exchange(request, token);
            sockets.keep(server, socket);
            reached = true;
            return CompletableFuture.completedFuture(response);
        } catch (IOException e) {
            close(socket);
            return CompletableFuture.failedFuture(explained(e, server, request));
        }
    }

    /**
     * Sends a request whose answer never ends, and waits until the answer begins. The caller closes the result.
     *
     * @param silenceMillis how long the server may be silent after that
     */
    HttpSocket stream(URI server, ApiRequest request, int silenceMillis) throws CallException {
        HttpSocket socket = null;
        ApiResponse refusal;
        try {
            socket = connect(server, timeoutMillis);
            socket.setReadTimeout(timeoutMillis > 0 ? timeoutMillis : TIMEOUT_MILLIS);
            refusal = socket.beginStream(request, token());
            socket.setReadTimeout(silenceMillis);
        } catch (IOException e) {
            close(socket);
            throw explained(e, server, request);
        }
        if (refusal == null) {
            return socket;
        }
        socket.close();
        throw new CallException(request, server, ApiProblem.of(refusal));
    }

    private static void close(@Nullable HttpSocket socket) {
        if (socket != null) {
            socket.close();
        }
    }

    /** Opens a socket. With 0 milliseconds, only the usual limit for connecting applies. */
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

    /** Why a certificate is not valid at this time; null if a failure has another cause. */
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
        String places = servers.stream().map(ApiConnection::hostAndPort).collect(Collectors.joining(", "));
        return "cannot reach any of the servers at " + places + "; the last one: " + why;
    }
}
