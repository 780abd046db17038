package io.blockdb.bucket;

import static java.nio.charset.StandardCharsets.ISO_8859_1;

import java.io.ByteArrayInputStream;
import java.io.IOException;
import java.io.InputStream;
import java.io.InterruptedIOException;
import java.io.UncheckedIOException;
import java.net.ConnectException;
import java.net.http.HttpTimeoutException;
import java.security.cert.CertificateException;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.Executors;
import java.util.concurrent.ScheduledExecutorService;
import java.util.function.Function;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import software.amazon.awssdk.auth.credentials.AwsCredentialsProvider;
import software.amazon.awssdk.awscore.retry.AwsRetryStrategy;
import software.amazon.awssdk.core.checksums.RequestChecksumCalculation;
import software.amazon.awssdk.core.checksums.ResponseChecksumValidation;
import software.amazon.awssdk.core.exception.ApiCallAttemptTimeoutException;
import software.amazon.awssdk.core.exception.SdkClientException;
import software.amazon.awssdk.core.interceptor.Context;
import software.amazon.awssdk.core.interceptor.ExecutionAttributes;
import software.amazon.awssdk.core.interceptor.ExecutionInterceptor;
import software.amazon.awssdk.services.s3.LegacyMd5Plugin;
import software.amazon.awssdk.services.s3.S3Client;
import software.amazon.awssdk.services.s3.S3ClientBuilder;
import software.amazon.awssdk.services.s3.endpoints.S3EndpointProvider;
import software.amazon.awssdk.services.s3.model.DeleteObjectsRequest;
import software.amazon.awssdk.services.s3.model.GetObjectRequest;
import software.amazon.awssdk.services.s3.model.ListObjectVersionsRequest;
import software.amazon.awssdk.services.s3.model.ListObjectsV2Request;
import software.amazon.awssdk.services.s3.model.S3Exception;
import software.amazon.awssdk.utils.ThreadFactoryBuilder;

/**
 * Calls the AWS SDK, with limits on the duration and size of each response. Translates the SDK's exceptions into those
 * of {@link Bucket}.
 */
final class S3Connection {
    private static final int ATTEMPTS = 3;
    private static final int DOCUMENT_BYTES_MAX = 8 << 20;

    /** Runs the SDK's request timeouts. It is shared, so that an S3 client owns nothing that must be closed. */
    private static final ScheduledExecutorService TIMEOUTS =
            Executors.newSingleThreadScheduledExecutor(new ThreadFactoryBuilder()
                    .threadNamePrefix("s3-timeouts")
                    .daemonThreads(true)
                    .build());

    private final S3Url url;
    private final Map<String, String> variables;
    private @Nullable Configured configured;

    /**
     * An S3 client, and the settings from which it was built.
     *
     * @param endpoint describes the endpoint, for messages
     */
    record Configured(AwsSettings settings, AwsCredentialsProvider credentials, S3Client client, String endpoint) {}

    S3Connection(S3Url url, Map<String, String> variables) {
        this.url = url;
        this.variables = Map.copyOf(variables);
    }

    /**
     * Returns a client for the current settings. Rereads the AWS profile files on each call, so that they can be
     * replaced while a server runs. Sends no request.
     */
    synchronized Configured configure() throws IOException {
        try {
            AwsSettings settings = AwsSettings.read(url.options(), variables);
            if (configured == null || !configured.settings().equals(settings)) {
                AwsCredentialsProvider credentials = settings.credentials();
                S3Client client = build(settings, credentials);
                String endpoint = client.serviceClientConfiguration()
                        .endpointOverride()
                        .map(uri -> S3Url.endpoint(uri.toString()).toString())
                        .orElse("Amazon's region " + settings.region());
                configured = new Configured(settings, credentials, client, endpoint);
            }
            return configured;
        } catch (RuntimeException e) {
            throw new IOException("the AWS settings for " + url + " are wrong: " + e.getMessage(), e);
        }
    }

    /**
     * Returns the normalised endpoint ({@link AwsSettings#storeEndpoint}) without building a client, or null if the
     * settings are invalid.
     */
    @Nullable
    String storeEndpoint() {
        try {
            return AwsSettings.read(url.options(), variables).storeEndpoint();
        } catch (RuntimeException reportedByTheFirstRequest) {
            return null;
        }
    }

    /**
     * Builds the S3 client. It avoids features that many stores other than Amazon's lack: the newer checksums, chunked
     * bodies and, with a custom endpoint, a host name per bucket.
     */
    private S3Client build(AwsSettings settings, AwsCredentialsProvider credentials) throws IOException {
        S3EndpointProvider endpoints = S3EndpointProvider.defaultProvider();
        S3ClientBuilder builder = S3Client.builder()
                .httpClient(AwsHttpService.client(settings.authorities(), url.timeout()))
                .credentialsProvider(credentials)
                .region(settings.region())
                .endpointProvider(parameters -> endpoints.resolveEndpoint(parameters.toBuilder()
                        .forcePathStyle(parameters.endpoint() != null)
                        .build()))
                .requestChecksumCalculation(RequestChecksumCalculation.WHEN_REQUIRED)
                .responseChecksumValidation(ResponseChecksumValidation.WHEN_REQUIRED)
                .addPlugin(LegacyMd5Plugin.create())
                .serviceConfiguration(s3 -> s3.chunkedEncodingEnabled(false))
                .overrideConfiguration(all -> all.defaultProfileFile(settings.files())
                        .defaultProfileName(settings.profile())
                        .scheduledExecutorService(TIMEOUTS)
                        .apiCallAttemptTimeout(url.timeout())
                        .addExecutionInterceptor(new DocumentCheck())
                        .retryStrategy(AwsRetryStrategy.standardRetryStrategy().toBuilder()
                                .maxAttempts(ATTEMPTS)
                                .retryOnException(e -> e instanceof S3Exception response && isTransient(response))
                                .build()));
        settings.endpoint().ifPresent(builder::endpointOverride);
        return builder.build();
    }

    /**
     * Limits the size of XML responses, and checks their root element. The SDK itself would read a document of any
     * size, and would treat a document with another root element as an empty listing.
     */
    private static final class DocumentCheck implements ExecutionInterceptor {
        private static final Map<Class<?>, String> ROOTS = Map.of(
                ListObjectsV2Request.class, "ListBucketResult",
                ListObjectVersionsRequest.class, "ListVersionsResult",
                DeleteObjectsRequest.class, "DeleteResult");

        @Override
        public Optional<InputStream> modifyHttpResponseContent(
                Context.ModifyHttpResponse call, ExecutionAttributes all) {
            boolean success = call.httpResponse().isSuccessful();
            if (success && call.request() instanceof GetObjectRequest) {
                return call.responseBody();
            }
            try (InputStream in = call.responseBody().orElseGet(InputStream::nullInputStream)) {
                byte[] document = in.readNBytes(DOCUMENT_BYTES_MAX);
                String root = success ? ROOTS.get(call.request().getClass()) : null;
                if (document.length == DOCUMENT_BYTES_MAX) {
                    throw SdkClientException.create("the answer is longer than expected");
                } else if (root != null && !new String(document, ISO_8859_1).contains(root)) {
                    throw new UnsupportedOperationException(
                            "expected the element " + root + " of S3. Check the endpoint");
                }
                return Optional.of(new ByteArrayInputStream(document));
            } catch (IOException e) {
                throw new UncheckedIOException(e);
            }
        }
    }

    /**
     * Sends a request. If it fails, the cause of the thrown exception is the SDK's exception.
     *
     * @param what describes the request, for messages
     * @param permissions the IAM actions that the request needs, for the message after {@code AccessDenied}
     */
    <T> T call(String what, String permissions, Function<S3Client, T> request) throws IOException {
        Configured now = configure();
        try {
            now.credentials().resolveCredentials();
        } catch (RuntimeException e) {
            // Strip the start of the message, in which the SDK's provider chain lists all its providers twice before
            // their errors.
            String reasons = String.valueOf(e.getMessage()).replaceFirst("(?s).*?\\]\\) : ", "");
            throw new IOException(
                    "there are no credentials for " + url + ". Set AWS_ACCESS_KEY_ID and"
                            + " AWS_SECRET_ACCESS_KEY, give the profile \""
                            + now.settings().profile() + "\" keys in ~/.aws/credentials,"
                            + " or give the machine a role. The AWS SDK says: " + reasons,
                    e);
        }
        try {
            return request.apply(now.client());
        } catch (RuntimeException e) {
            IOException failure = failure(what + " at " + now.endpoint(), permissions, e);
            failure.initCause(e);
            throw failure;
        }
    }

    private IOException failure(String what, String permissions, RuntimeException e) {
        if (e instanceof S3Exception response) {
            String message = what + " failed with status " + response.statusCode() + detail(code(response))
                    + detail(response.awsErrorDetails().errorMessage());
            if (isTransient(response)) {
                return new Bucket.UnavailableException(message);
            } else if (code(response).equals("InvalidObjectState")) {
                return Bucket.RefusedException.archived(message);
            } else if (code(response).equals("AccessDenied")) {
                return new Bucket.RefusedException(message + ". This request needs " + permissions, true);
            }
            return response.statusCode() / 100 == 4 || response.statusCode() == 501
                    ? new Bucket.RefusedException(message, false)
                    : new IOException(message);
        } else if (e instanceof ApiCallAttemptTimeoutException || e.getCause() instanceof HttpTimeoutException) {
            return new Bucket.UnavailableException(
                    what + " took more than " + url.timeout().toSeconds() + " s");
        } else if (e instanceof UnsupportedOperationException) {
            return new Bucket.RefusedException(what + " failed: " + e.getMessage(), false);
        } else if (Thread.currentThread().isInterrupted()) {
            return new InterruptedIOException(what + " was interrupted");
        }
        String message =
                what + " failed" + detail(hasCause(e, ConnectException.class) ? "no connection" : e.getMessage());
        if (hasCause(e, CertificateException.class)) {
            return new IOException(message + ". If the store has an authority of its own, name it in AWS_CA_BUNDLE");
        }
        return hasCause(e, IOException.class) ? new Bucket.UnavailableException(message) : new IOException(message);
    }

    static boolean hasCause(Throwable failure, Class<? extends Throwable> type) {
        return Stream.iterate(failure, Objects::nonNull, Throwable::getCause).anyMatch(type::isInstance);
    }

    private static String detail(@Nullable String text) {
        return text == null || text.isEmpty()
                ? ""
                : ": " + text.substring(0, Math.min(text.length(), 400)).replaceAll("\\p{Cntrl}", " ");
    }

    /**
     * Returns whether a failed request is worth retrying. That includes the 409 with which S3 responds while another
     * conditional write of the same name is in progress.
     */
    private static boolean isTransient(S3Exception response) {
        return Set.of(408, 429, 500, 502, 503, 504).contains(response.statusCode())
                || Set.of("ConditionalRequestConflict", "RequestTimeout").contains(code(response));
    }

    private static String code(S3Exception response) {
        return Objects.requireNonNullElse(response.awsErrorDetails().errorCode(), "");
    }

    /** Returns the HTTP status with which a call failed, or 0 if there was no error response. */
    static int status(IOException failure) {
        return failure.getCause() instanceof S3Exception response ? response.statusCode() : 0;
    }

    /** Returns the S3 error code with which a call failed, or an empty string if there is none. */
    static String code(IOException failure) {
        return failure.getCause() instanceof S3Exception response ? code(response) : "";
    }
}
