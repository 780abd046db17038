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
 * Posts to one address, with a limit for the time and for the size of the answer. It follows no redirect. Its messages
 * name only the host, because the rest of an address may be a secret.
 *
 * <p>Threading: any thread.
 */
public final class HttpPostClient {
    private static final int ANSWER_MAX = 64 << 10;
    private static final int PATIENCE_SECONDS = 15;

    private final URI address;
    private final HttpClient client = HttpClient.newBuilder()
            .version(HttpClient.Version.HTTP_1_1)
            .proxy(ProxySelector.getDefault())
            .build();

    /** Prepares requests to an address of HTTP or HTTPS. */
    public HttpPostClient(URI address) {
        this.address = address;
    }

    /** Returns the answer, whatever its status is. */
    public Answer send(Map<String, String> headers, byte[] body) throws IOException {
        HttpRequest.Builder request =
                HttpRequest.newBuilder(address).POST(HttpRequest.BodyPublishers.ofByteArray(body));
        headers.forEach(request::header);
        CompletableFuture<HttpResponse<byte @Nullable []>> exchange =
                client.sendAsync(request.build(), head -> new LimitedBodySubscriber(ANSWER_MAX));
        try {
            HttpResponse<byte @Nullable []> response = exchange.get(PATIENCE_SECONDS, TimeUnit.SECONDS);
            byte[] answer = response.body();
            if (answer == null) {
                throw new IOException("the request to " + this + " has failed: its answer has more than 64 KB");
            }
            return new Answer(response.statusCode(), answer);
        } catch (TimeoutException e) {
            throw new IOException(this + " has not answered within " + PATIENCE_SECONDS + " s", e);
        } catch (ExecutionException e) {
            Throwable cause = e.getCause();
            String why = cause instanceof ConnectException || cause == null ? "no connection" : cause.getMessage();
            throw new IOException("the request to " + this + " has failed: " + why, e);
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
            throw new InterruptedIOException("the server is stopping");
        } finally {
            exchange.cancel(true);
        }
    }

    /**
     * An answer.
     *
     * @param status its status
     * @param body at most 64 KB
     */
    public record Answer(int status, byte[] body) {}

    @Override
    public String toString() {
        return address.getHost() + (address.getPort() < 0 ? "" : ":" + address.getPort());
    }
}
