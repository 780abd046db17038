package io.blockdb.server.anchors;

import io.blockdb.io.LimitedBodySubscriber;
import java.io.IOException;
import java.io.InterruptedIOException;
import java.net.ConnectException;
import java.net.ProxySelector;
import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import org.jspecify.annotations.Nullable;

/**
 * Sends HTTP POST requests to one URL, with a timeout and a limit on the response size. It does not follow redirects.
 * Error messages name only the host and port, because the rest of the URL may contain a secret.
 *
 * <p>Threading: thread-safe.
 */
public final class HttpPostClient {
    private static final int RESPONSE_BYTES_MAX = 64 << 10;
    private static final int TIMEOUT_SECONDS = 15;

    private final URI address;
    private final HttpClient client = HttpClient.newBuilder()
            .version(HttpClient.Version.HTTP_1_1)
            .proxy(ProxySelector.getDefault())
            .build();

    /** Creates a client for an HTTP or HTTPS URL. */
    public HttpPostClient(URI address) {
        this.address = address;
    }

    /**
     * Posts {@code body}, and returns the response whatever its status. Throws on a connection failure, a timeout or an
     * oversized response.
     */
    public Answer send(Map<String, String> headers, byte[] body) throws IOException {
        HttpRequest.Builder request =
                HttpRequest.newBuilder(address).POST(HttpRequest.BodyPublishers.ofByteArray(body));
        headers.forEach(request::header);
        CompletableFuture<HttpResponse<byte @Nullable []>> exchange =
                client.sendAsync(request.build(), head -> new LimitedBodySubscriber(RESPONSE_BYTES_MAX));
        try {
            HttpResponse<byte @Nullable []> response = exchange.get(TIMEOUT_SECONDS, TimeUnit.SECONDS);
            byte[] responseBody = response.body();
            if (responseBody == null) {
                throw new IOException("the request to " + this + " has failed: its answer has more than 64 KB");
            }
            return new Answer(response.statusCode(), responseBody);
        } catch (TimeoutException e) {
            throw new IOException(this + " has not answered within " + TIMEOUT_SECONDS + " s", e);
        } catch (ExecutionException e) {
            Throwable cause = e.getCause();
            String reason = cause instanceof ConnectException || cause == null ? "no connection" : cause.getMessage();
            throw new IOException("the request to " + this + " has failed: " + reason, e);
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
            throw new InterruptedIOException("the server is stopping");
        } finally {
            exchange.cancel(true);
        }
    }

    /**
     * An HTTP response.
     *
     * @param status the HTTP status code
     * @param body the response body, of at most 64 KiB
     */
    public record Answer(int status, byte[] body) {}

    @Override
    public String toString() {
        return address.getHost() + (address.getPort() < 0 ? "" : ":" + address.getPort());
    }
}
