package io.blockdb.bucket;

import io.blockdb.tls.TlsStores;
import java.io.IOException;
import java.io.InputStream;
import java.io.InterruptedIOException;
import java.io.UncheckedIOException;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpRequest.BodyPublishers;
import java.net.http.HttpResponse;
import java.nio.file.Path;
import java.time.Duration;
import java.util.HashMap;
import java.util.Locale;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import software.amazon.awssdk.http.AbortableInputStream;
import software.amazon.awssdk.http.ExecutableHttpRequest;
import software.amazon.awssdk.http.HttpExecuteRequest;
import software.amazon.awssdk.http.HttpExecuteResponse;
import software.amazon.awssdk.http.SdkHttpClient;
import software.amazon.awssdk.http.SdkHttpRequest;
import software.amazon.awssdk.http.SdkHttpResponse;
import software.amazon.awssdk.http.SdkHttpService;
import software.amazon.awssdk.utils.AttributeMap;
import software.amazon.awssdk.utils.IoUtils;

/**
 * Adapts the JDK's HTTP client to the AWS SDK. The server and the command line register this service, so that the SDK
 * also uses it for its own requests, such as those that assume a role.
 */
public final class AwsHttpService implements SdkHttpService {
    /**
     * The timeout of the SDK's own requests, which fetch credentials. Requests to a bucket have the timeout of its URL.
     */
    private static final Duration TIMEOUT = Duration.ofSeconds(30);

    private static final Set<String> SET_BY_THE_JDK = Set.of("host", "content-length", "expect", "connection");

    /**
     * The HTTP clients, by the path of their CA bundle. They are shared because a client cannot be closed in Java 17.
     */
    private static final Map<String, HttpClient> CLIENTS = new HashMap<>();

    @Override
    public SdkHttpClient.Builder<?> createHttpClientBuilder() {
        return new ClientBuilder();
    }

    private static final class ClientBuilder implements SdkHttpClient.Builder<ClientBuilder> {
        @Override
        public SdkHttpClient buildWithDefaults(AttributeMap defaults) {
            try {
                return client(AwsSettings.read(Map.of(), System.getenv()).authorities(), TIMEOUT);
            } catch (IOException e) {
                throw new UncheckedIOException(e);
            }
        }
    }

    /**
     * Returns an HTTP client for the AWS SDK.
     *
     * @param caBundle the path of a PEM file with the trusted certificate authorities, or empty for the JDK's default
     *     ones
     */
    static synchronized SdkHttpClient client(String caBundle, Duration timeout) throws IOException {
        HttpClient http = CLIENTS.get(caBundle);
        if (http == null) {
            HttpClient.Builder builder = HttpClient.newBuilder().version(HttpClient.Version.HTTP_1_1);
            if (!caBundle.isEmpty()) {
                builder.sslContext(TlsStores.trusting(Path.of(caBundle)));
            }
            http = builder.build();
            CLIENTS.put(caBundle, http);
        }
        return new Sender(http, timeout);
    }

    private record Sender(HttpClient http, Duration timeout) implements SdkHttpClient {
        @Override
        public ExecutableHttpRequest prepareRequest(HttpExecuteRequest request) {
            return new ExecutableHttpRequest() {
                private final CompletableFuture<Void> aborted = new CompletableFuture<>();

                @Override
                public HttpExecuteResponse call() throws IOException {
                    HttpResponse<InputStream> response = send(request);
                    var unused = aborted.thenRun(() -> IoUtils.closeQuietlyV2(response.body(), null));
                    return HttpExecuteResponse.builder()
                            .response(SdkHttpResponse.builder()
                                    .statusCode(response.statusCode())
                                    .headers(response.headers().map())
                                    .build())
                            .responseBody(AbortableInputStream.create(response.body()))
                            .build();
                }

                @Override
                public void abort() {
                    aborted.complete(null);
                }
            };
        }

        private HttpResponse<InputStream> send(HttpExecuteRequest request) throws IOException {
            SdkHttpRequest head = request.httpRequest();
            long length =
                    Long.parseLong(head.firstMatchingHeader("Content-Length").orElse("0"));
            HttpRequest.BodyPublisher body = request.contentStreamProvider()
                    .filter(content -> length > 0)
                    .map(content ->
                            BodyPublishers.fromPublisher(BodyPublishers.ofInputStream(content::newStream), length))
                    .orElse(BodyPublishers.noBody());
            HttpRequest.Builder builder = HttpRequest.newBuilder(head.getUri())
                    .timeout(timeout)
                    .method(head.method().name(), body);
            head.forEachHeader((name, values) -> {
                String value = String.join(",", values);
                // Check the header here, because the JDK's own error message would include the value, which may be a
                // secret.
                if (value.chars().anyMatch(c -> c < ' ' || c > '~')) {
                    throw new IllegalArgumentException("the header " + name + " has a character that is not allowed");
                } else if (!SET_BY_THE_JDK.contains(name.toLowerCase(Locale.ROOT))) {
                    builder.header(name, value);
                }
            });
            try {
                return http.send(builder.build(), HttpResponse.BodyHandlers.ofInputStream());
            } catch (InterruptedException e) {
                Thread.currentThread().interrupt();
                throw new InterruptedIOException("the request was interrupted");
            }
        }

        @Override
        public void close() {}
    }
}
