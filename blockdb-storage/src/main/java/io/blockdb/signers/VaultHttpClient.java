package io.blockdb.signers;

import com.fasterxml.jackson.core.JsonFactory;
import com.fasterxml.jackson.core.JsonParser;
import com.fasterxml.jackson.core.JsonToken;
import com.fasterxml.jackson.core.StreamReadConstraints;
import io.blockdb.io.LimitedBodySubscriber;
import io.blockdb.tls.TlsStores;
import java.io.IOException;
import java.io.InputStream;
import java.net.ConnectException;
import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse;
import java.net.http.HttpTimeoutException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Collections;
import java.util.HashMap;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import javax.net.ssl.SSLException;
import org.jspecify.annotations.Nullable;

/**
 * Sends HTTP requests to Vault, with a timeout and a limit on the response size. Redirects are not followed, so the
 * token is sent only to the configured address.
 *
 * <p>Threading: thread-safe.
 */
final class VaultHttpClient {
    /** The maximum size of a response, in bytes. Each version of a key adds about 200 bytes to Vault's listing. */
    private static final int RESPONSE_BYTES_MAX = 1 << 20;

    private static final int TOKEN_MAX = 8 << 10;
    private static final int QUOTED_MAX = 200;

    private final Duration timeout;
    private final String token;
    private final @Nullable Path tokenFile;
    private final @Nullable Path authorities;

    /** The HTTP client, created on first use. Guarded by {@code this}. */
    private @Nullable HttpClient client;

    VaultHttpClient(Duration timeout, String token, @Nullable Path tokenFile, @Nullable Path authorities) {
        this.timeout = timeout;
        this.token = token;
        this.tokenFile = tokenFile;
        this.authorities = authorities;
    }

    /**
     * Sends a request, and returns the scalar values of the JSON response, keyed by JSON pointer, such as
     * {@code /data/type}.
     *
     * @param body the JSON to send in a POST request, or null for a GET request
     */
    Map<String, String> call(URI uri, @Nullable String body) throws IOException {
        String secret = token();
        HttpRequest.Builder request = HttpRequest.newBuilder(uri).header("X-Vault-Request", "true");
        if (!secret.isEmpty()) {
            request.header("X-Vault-Token", secret);
        }
        if (body != null) {
            request.header("Content-Type", "application/json").POST(HttpRequest.BodyPublishers.ofString(body));
        }
        HttpResponse<byte @Nullable []> response = send(request.build());
        byte[] responseBody = response.body();
        if (responseBody == null) {
            throw new IOException("the answer is larger than 1 MB");
        }
        int status = response.statusCode();
        Map<String, String> values = flatten(responseBody);
        if (status != 200) {
            throw new IOException("Vault answered " + status + quoted(values.getOrDefault("/errors/0", ""), secret)
                    + advice(status, secret));
        }
        if (values.isEmpty()) {
            throw new IOException("the answer is not Vault's JSON; check the address");
        }
        return values;
    }

    /**
     * Sends a request, and waits for the response or the timeout. The wait is uninterruptible, because an interrupted
     * thread must still be able to obtain its proof.
     */
    private HttpResponse<byte @Nullable []> send(HttpRequest request) throws IOException {
        CompletableFuture<HttpResponse<byte @Nullable []>> sent =
                client().sendAsync(request, head -> new LimitedBodySubscriber(RESPONSE_BYTES_MAX));
        try {
            return sent.copy()
                    .orTimeout(timeout.toMillis(), TimeUnit.MILLISECONDS)
                    .join();
        } catch (CompletionException e) {
            sent.cancel(true);
            Throwable cause = e.getCause() == null ? e : e.getCause();
            throw new IOException(describeFailure(cause), cause);
        }
    }

    private String describeFailure(Throwable failure) {
        if (failure instanceof TimeoutException || failure instanceof HttpTimeoutException) {
            return "Vault did not answer within " + timeout.toMillis() + " ms";
        }
        if (failure instanceof ConnectException) {
            return "no connection to Vault; check that it runs at this address";
        }
        return failure instanceof SSLException
                ? "TLS failed: " + failure.getMessage() + ". vault_ca or VAULT_CACERT names the authority of Vault's"
                        + " certificate"
                : "the request failed: " + (failure.getMessage() == null ? failure : failure.getMessage());
    }

    private static String quoted(String error, String secret) {
        String text = (secret.isEmpty() ? error : error.replace(secret, "TOKEN"))
                .replaceAll("[^!-~]+", " ")
                .strip();
        return text.isEmpty() ? "" : " (" + text.substring(0, Math.min(text.length(), QUOTED_MAX)) + ")";
    }

    private static String advice(int status, String secret) {
        return switch (status) {
            case 307 -> "; use the address of the active Vault, because the token is sent to no other address";
            case 403 ->
                secret.isEmpty()
                        ? "; no token is set: use vault_token_file or VAULT_TOKEN"
                        : "; the token must be valid, and allowed to read the key and to sign with it";
            case 404 -> "; check that the transit engine and the key exist";
            default -> "";
        };
    }

    /**
     * Flattens JSON to a map from JSON pointer to scalar value. Returns an empty map if the input is not JSON, or
     * exceeds the parsing limits.
     */
    private static Map<String, String> flatten(byte[] json) {
        JsonFactory factory = JsonFactory.builder()
                .streamReadConstraints(
                        StreamReadConstraints.builder().maxNestingDepth(8).build())
                .build();
        Map<String, String> values = new HashMap<>();
        try (JsonParser parser = factory.createParser(json)) {
            int tokens = 0;
            for (JsonToken next = parser.nextToken(); next != null; next = parser.nextToken()) {
                if (++tokens > 100_000 || (next == JsonToken.FIELD_NAME && parser.getTextLength() > 100)) {
                    return Map.of();
                }
                if (next.isScalarValue()) {
                    values.put(parser.getParsingContext().pathAsPointer().toString(), parser.getText());
                }
            }
            return Collections.unmodifiableMap(values);
        } catch (IOException e) {
            return Map.of();
        }
    }

    /** Returns the Vault token. The token file is reread for each call, because Vault Agent rotates the token. */
    private String token() throws IOException {
        String text = token;
        if (tokenFile != null) {
            try (InputStream in = Files.newInputStream(tokenFile)) {
                text = new String(in.readNBytes(TOKEN_MAX + 1), StandardCharsets.ISO_8859_1);
            } catch (IOException e) {
                throw new IOException("the token file " + tokenFile + " is missing or cannot be read", e);
            }
        }
        String stripped = text.strip();
        if (text.length() > TOKEN_MAX || !stripped.chars().allMatch(c -> c > ' ' && c <= '~')) {
            throw new IOException((tokenFile == null ? "VAULT_TOKEN" : tokenFile.toString())
                    + " must contain one token and nothing else");
        }
        return stripped;
    }

    private synchronized HttpClient client() throws IOException {
        if (client == null) {
            HttpClient.Builder builder =
                    HttpClient.newBuilder().version(HttpClient.Version.HTTP_1_1).connectTimeout(timeout);
            if (authorities != null) {
                builder.sslContext(TlsStores.trusting(authorities));
            }
            client = builder.build();
        }
        return client;
    }
}
