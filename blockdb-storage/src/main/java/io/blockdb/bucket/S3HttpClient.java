package io.blockdb.bucket;

import io.blockdb.io.LimitedBodySubscriber;
import java.io.IOException;
import java.io.InterruptedIOException;
import java.net.ConnectException;
import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpHeaders;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse;
import java.time.Instant;
import java.util.Map;
import java.util.Objects;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import org.jspecify.annotations.Nullable;

/** Sends signed requests. Limits the time and size of each answer, and repeats what may succeed the next time. */
final class S3HttpClient {
    private static final int ATTEMPTS = 3;
    private static final int FIRST_PAUSE_MILLIS = 100;
    private static final int ERROR_BYTES_MAX = 64 * 1024;

    /** One for the process, because a client of Java 17 cannot be closed. It follows no redirect. */
    private static final HttpClient HTTP =
            HttpClient.newBuilder().version(HttpClient.Version.HTTP_1_1).build();

    private final S3Url url;
    private final Map<String, String> variables;

    S3HttpClient(S3Url url, Map<String, String> variables) {
        this.url = url;
        this.variables = Map.copyOf(variables);
    }

    /** @param body null if it was longer than the limit */
    record Response(String what, int status, HttpHeaders headers, byte @Nullable [] body) {
        /** Returns the body of a success. */
        byte[] require() throws IOException {
            if (status / 100 != 2) {
                String message = what + " failed with status " + status + error("Code") + error("Message");
                throw status / 100 == 4 && !isTransient()
                        ? new Bucket.RefusedException(message)
                        : new IOException(message);
            }
            if (body == null) {
                throw new IOException(what + " failed: the answer is longer than expected");
            }
            return body;
        }

        boolean is(String code) {
            return error("Code").equals(": " + code);
        }

        /** S3 answers 409 while another conditional write of the name is under way. */
        boolean isTransient() {
            return status / 100 == 5 || status == 408 || status == 429 || is("ConditionalRequestConflict");
        }

        private String error(String field) {
            if (status / 100 == 2 || body == null) {
                return "";
            }
            try {
                String text = XmlElement.parse(body, "Error").text(field).replaceAll("\\p{Cntrl}", " ");
                return text.isEmpty() ? "" : ": " + text.substring(0, Math.min(text.length(), 200));
            } catch (IOException notFromS3) {
                return "";
            }
        }
    }

    /** @param name of an object, or empty for the bucket itself */
    Response send(
            String method, String name, Map<String, String> query, Map<String, String> headers, byte[] body, int limit)
            throws IOException {
        AwsSettings settings = AwsSettings.read(url, variables);
        String what = (name.isEmpty() ? "listing " + url : method + " " + url + "/" + name) + " at " + settings.base();
        String key = name.isEmpty() ? "" : url.prefix() + name;
        String path = settings.bucketPath() + "/" + RequestSignature.escape(key).replace("%2F", "/");
        String parameters = RequestSignature.query(query);
        URI uri = URI.create(settings.base() + path + (parameters.isEmpty() ? "" : "?" + parameters));
        try {
            for (int attempt = 1; ; attempt++) {
                HttpRequest.Builder request =
                        HttpRequest.newBuilder(uri).method(method, HttpRequest.BodyPublishers.ofByteArray(body));
                RequestSignature.sign(settings, Instant.now(), method, path, parameters, headers, body)
                        .forEach(request::header);
                try {
                    Response answer = exchange(what, request.build(), limit);
                    if (!answer.isTransient() || attempt == ATTEMPTS) {
                        return answer;
                    }
                } catch (IOException failed) {
                    if (attempt == ATTEMPTS) {
                        throw failed;
                    }
                }
                Thread.sleep((long) FIRST_PAUSE_MILLIS * attempt * attempt);
            }
        } catch (InterruptedException interrupted) {
            Thread.currentThread().interrupt();
            throw new InterruptedIOException(what + " was interrupted");
        }
    }

    private Response exchange(String what, HttpRequest request, int limit) throws IOException, InterruptedException {
        CompletableFuture<HttpResponse<byte @Nullable []>> future = HTTP.sendAsync(
                request, head -> new LimitedBodySubscriber(head.statusCode() == 200 ? limit : ERROR_BYTES_MAX));
        try {
            HttpResponse<byte @Nullable []> response = future.get(url.timeout().toSeconds(), TimeUnit.SECONDS);
            return new Response(what, response.statusCode(), response.headers(), response.body());
        } catch (TimeoutException late) {
            throw new IOException(what + " took more than " + url.timeout().toSeconds() + " s", late);
        } catch (ExecutionException failed) {
            Throwable cause = Objects.requireNonNullElse(failed.getCause(), failed);
            String reason = cause instanceof ConnectException ? "no connection" : cause.toString();
            throw new IOException(what + " failed: " + reason, cause);
        } finally {
            future.cancel(true);
        }
    }
}
