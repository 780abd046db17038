package io.blockdb.server.grpc;

import com.google.protobuf.ByteString;
import com.google.protobuf.CodedOutputStream;
import com.google.protobuf.Message;
import io.blockdb.db.ConflictException;
import io.blockdb.db.ErasedException;
import io.blockdb.db.RefusedException;
import io.blockdb.server.net.InputSanitizer;
import io.blockdb.service.ErrorCode;
import io.blockdb.service.Task;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.charset.StandardCharsets;
import java.util.Base64;
import org.eclipse.jetty.http.HttpField;
import org.eclipse.jetty.http.HttpFields;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The final status of a gRPC call, which is sent in its trailers.
 *
 * @param code the gRPC status code
 * @param http the equivalent HTTP status, for metrics and logs
 * @param error the details of the failure, or null if the call succeeded
 */
record GrpcStatus(Code code, int http, io.blockdb.v1.@Nullable Error error) {
    static final GrpcStatus OK = new GrpcStatus(Code.OK, 200, null);

    private static final Logger LOG = LoggerFactory.getLogger(GrpcStatus.class);

    /**
     * The maximum number of rejected operations that an error lists. The error's key and message are limited too,
     * because clients accept only 8 KiB of trailers.
     */
    private static final int OPERATIONS_MAX = 100;

    private static final int KEY_BYTES_MAX = 512;
    private static final int MESSAGE_BYTES_MAX = 2_000;
    private static final HttpField SUCCESS = new HttpField("grpc-status", "0");

    /** The status codes of gRPC that this server uses. */
    enum Code {
        OK(0),
        CANCELLED(1),
        INVALID_ARGUMENT(3),
        DEADLINE_EXCEEDED(4),
        NOT_FOUND(5),
        ALREADY_EXISTS(6),
        PERMISSION_DENIED(7),
        RESOURCE_EXHAUSTED(8),
        FAILED_PRECONDITION(9),
        ABORTED(10),
        UNIMPLEMENTED(12),
        INTERNAL(13),
        UNAVAILABLE(14),
        DATA_LOSS(15),
        UNAUTHENTICATED(16);

        private final int number;

        Code(int number) {
            this.number = number;
        }

        int number() {
            return number;
        }
    }

    /**
     * A failure that has no {@link ErrorCode} because it is specific to gRPC, such as a cancelled call or an unknown
     * method.
     */
    static final class Failure extends RuntimeException {
        private static final long serialVersionUID = 1L;

        private final transient GrpcStatus status;

        Failure(Code code, int http, String message) {
            super(message, null, false, false);
            this.status = new GrpcStatus(
                    code,
                    http,
                    io.blockdb.v1.Error.newBuilder()
                            .setCode(code.name())
                            .setMessage(message)
                            .build());
        }

        static Failure cancelled() {
            return new Failure(Code.CANCELLED, 499, "the client has cancelled the call");
        }

        static Failure unimplemented(String message) {
            return new Failure(Code.UNIMPLEMENTED, 404, message);
        }
    }

    /**
     * Converts a failure to a status. An internal error is logged, and its message is withheld from the client.
     *
     * @param repeatable whether the request is idempotent, so that it is safe to retry after an unknown outcome
     * @param requestId the request's ID, for the server's log
     */
    static GrpcStatus of(Throwable thrown, boolean repeatable, String requestId) {
        Throwable failure = Task.cause(thrown);
        if (failure instanceof Failure own) {
            return own.status;
        }
        ErrorCode code = ErrorCode.of(failure);
        io.blockdb.v1.Error.Builder error = io.blockdb.v1.Error.newBuilder()
                .setCode(code.name())
                .setMessage(message(code, failure, requestId))
                .setRetrySafe(code.retrySafe() || (code == ErrorCode.OUTCOME_UNKNOWN && repeatable));
        describe(failure, error);
        io.blockdb.v1.Error built = error.build();
        return switch (code) {
            case INVALID -> new GrpcStatus(Code.INVALID_ARGUMENT, 400, built);
            case UNAUTHORIZED -> new GrpcStatus(Code.UNAUTHENTICATED, 401, built);
            case FORBIDDEN -> new GrpcStatus(Code.PERMISSION_DENIED, 403, built);
            case NOT_FOUND -> new GrpcStatus(Code.NOT_FOUND, 404, built);
            case DUPLICATE_KEY -> new GrpcStatus(Code.ALREADY_EXISTS, 409, built);
            case CONFLICT ->
                new GrpcStatus(
                        failure instanceof ConflictException ? Code.ABORTED : Code.FAILED_PRECONDITION, 409, built);
            case DEADLOCK -> new GrpcStatus(Code.ABORTED, 409, built);
            case LOCKED -> new GrpcStatus(Code.ABORTED, 423, built);
            case ERASED -> new GrpcStatus(Code.FAILED_PRECONDITION, 410, built);
            case TOO_LARGE -> new GrpcStatus(Code.RESOURCE_EXHAUSTED, 413, built);
            case BUSY -> new GrpcStatus(Code.RESOURCE_EXHAUSTED, 429, built);
            case DISK_FULL -> new GrpcStatus(Code.RESOURCE_EXHAUSTED, 507, built);
            case READ_ONLY, UNAVAILABLE, NO_LEADER -> new GrpcStatus(Code.UNAVAILABLE, 503, built);
            // Not UNAVAILABLE, which clients and proxies retry automatically: a write could then be applied twice.
            case DEADLINE, OUTCOME_UNKNOWN -> new GrpcStatus(Code.DEADLINE_EXCEEDED, 504, built);
            case DAMAGED -> new GrpcStatus(Code.DATA_LOSS, 500, built);
            case INTERNAL -> new GrpcStatus(Code.INTERNAL, 500, built);
        };
    }

    private static String message(ErrorCode code, Throwable failure, String requestId) {
        if (code == ErrorCode.INTERNAL) {
            LOG.error("Request {} failed", requestId, failure);
            return "an internal error, described in the server's log";
        }
        if (code == ErrorCode.DAMAGED) {
            LOG.error("Request {} found damage: {}", requestId, failure.getMessage());
        }
        String message = InputSanitizer.message(String.valueOf(failure.getMessage()));
        while (escaped(message).length() > MESSAGE_BYTES_MAX) {
            message =
                    message.substring(0, message.offsetByCodePoints(0, message.codePointCount(0, message.length()) / 2))
                            + "…";
        }
        return message;
    }

    private static void describe(Throwable failure, io.blockdb.v1.Error.Builder error) {
        if (failure instanceof ErasedException erased) {
            error.setErasureSequence(erased.erasureSequence());
        }
        if (failure instanceof RefusedException refused) {
            error.setReason(refused.reason().name());
            refused.operations().stream().limit(OPERATIONS_MAX).forEach(error::addOperations);
        }
        if (failure instanceof ConflictException conflict && conflict.key().length <= KEY_BYTES_MAX) {
            io.blockdb.v1.Condition.Builder now = io.blockdb.v1.Condition.newBuilder()
                    .setTable(conflict.condition().table().toString())
                    .setKey(ByteString.copyFrom(conflict.key()));
            error.setCurrent(conflict.sequence() < 0 ? now.setIfAbsent(true) : now.setIfSequence(conflict.sequence()));
        }
    }

    /**
     * Adds the status to the trailers. The error code and {@code retry_safe} are also sent as separate fields, for
     * clients that cannot decode the binary details.
     */
    HttpFields.Mutable addTo(HttpFields.Mutable fields) {
        if (error == null) {
            return fields.add(SUCCESS);
        }
        return fields.add("grpc-status", Integer.toString(code.number()))
                .add("grpc-message", escaped(error.getMessage()))
                .add(
                        "grpc-status-details-bin",
                        Base64.getEncoder().withoutPadding().encodeToString(details(error)))
                .add("blockdb-error-code", error.getCode())
                .add("blockdb-retry-safe", Boolean.toString(error.getRetrySafe()));
    }

    /** Encodes a {@code google.rpc.Status} message, whose three fields are the code, the message and the details. */
    private byte[] details(Message detail) {
        ByteString.Output bytes = ByteString.newOutput();
        CodedOutputStream out = CodedOutputStream.newInstance(bytes);
        try {
            out.writeInt32(1, code.number());
            out.writeString(2, text());
            out.writeMessage(3, com.google.protobuf.Any.pack(detail));
            out.flush();
        } catch (IOException e) {
            throw new UncheckedIOException("writing to memory", e);
        }
        return bytes.toByteString().toByteArray();
    }

    /** Returns the human-readable error message, or an empty string if the call succeeded. */
    String text() {
        return error == null ? "" : error.getMessage();
    }

    private static String escaped(String text) {
        StringBuilder escaped = new StringBuilder();
        byte[] bytes = text.getBytes(StandardCharsets.UTF_8);
        for (int i = 0; i < bytes.length; i++) {
            byte next = bytes[i];
            // Percent-encode a leading or trailing space too, because HTTP/2 forbids it in a field value.
            boolean plain = next == ' ' ? i > 0 && i < bytes.length - 1 : next > ' ' && next <= '~' && next != '%';
            escaped.append(plain ? String.valueOf((char) next) : "%%%02X".formatted(next));
        }
        return escaped.toString();
    }
}
