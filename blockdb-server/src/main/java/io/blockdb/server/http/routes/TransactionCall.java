package io.blockdb.server.http.routes;

import io.blockdb.server.http.json.Json;
import io.blockdb.server.security.Caller;
import java.io.ByteArrayInputStream;
import java.io.ByteArrayOutputStream;
import java.io.DataInputStream;
import java.io.DataOutputStream;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * What a client asks of a transaction. A member of a cluster sends it to the member that has the transaction.
 *
 * @param action what to do
 * @param id the transaction; empty if it is to be begun
 * @param body the body of the request
 * @param request id of the request, for the log
 */
record TransactionCall(Action action, String id, byte[] body, String request) {
    /** Begins the form that tells more of the client. No principal has this id. */
    private static final String WITH_CLIENT = "client";

    /** What a client can do with transactions. */
    enum Action {
        BEGIN,
        STATE,
        GET,
        SCAN,
        PUT,
        DELETE,
        COMMIT,
        ROLLBACK,
        LOCKS
    }

    /**
     * The answer.
     *
     * @param status its HTTP status
     * @param retryAfterSeconds when to repeat the request; 0: not at all
     */
    record Answer(int status, int retryAfterSeconds, byte[] body) {
        static Answer of(Json.Fields fields) {
            return new Answer(200, 0, Json.success(fields));
        }

        byte[] encode() {
            return bytes(out -> {
                out.writeInt(status);
                out.writeInt(retryAfterSeconds);
                out.write(body);
            });
        }

        static Answer decode(byte[] bytes) throws IOException {
            DataInputStream in = new DataInputStream(new ByteArrayInputStream(bytes));
            return new Answer(in.readInt(), in.readInt(), in.readAllBytes());
        }
    }

    /**
     * A call with the id of the principal that makes it. The members have the same principals.
     *
     * @param source the client's address; {@code member} if an older release has passed the call on
     */
    record ForwardedCall(String principal, List<String> groups, String source, TransactionCall call) {}

    /** @param source the client's address; null for the form that an older release can read */
    byte[] encode(Caller caller, @Nullable String source) {
        return bytes(out -> {
            if (source != null) {
                out.writeUTF(WITH_CLIENT);
                out.writeUTF(source);
                out.writeUTF(String.join(",", caller.groups()));
            }
            out.writeUTF(caller.id());
            out.writeUTF(action.name());
            out.writeUTF(id);
            out.writeUTF(request);
            out.write(body);
        });
    }

    static ForwardedCall decode(byte[] bytes) throws IOException {
        DataInputStream in = new DataInputStream(new ByteArrayInputStream(bytes));
        String principal = in.readUTF();
        String source = "member";
        String groups = "";
        if (principal.equals(WITH_CLIENT)) {
            source = in.readUTF();
            groups = in.readUTF();
            principal = in.readUTF();
        }
        String action = in.readUTF();
        try {
            Action known = Action.valueOf(action);
            String id = in.readUTF();
            String request = in.readUTF();
            return new ForwardedCall(
                    principal,
                    groups.isEmpty() ? List.of() : List.of(groups.split(",", -1)),
                    source,
                    new TransactionCall(known, id, in.readAllBytes(), request));
        } catch (IllegalArgumentException e) {
            throw new IOException("this member does not know the request " + action + ": update it", e);
        }
    }

    private interface CallEncoder {
        void to(DataOutputStream out) throws IOException;
    }

    private static byte[] bytes(CallEncoder encoder) {
        ByteArrayOutputStream bytes = new ByteArrayOutputStream();
        try (DataOutputStream out = new DataOutputStream(bytes)) {
            encoder.to(out);
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
        return bytes.toByteArray();
    }
}
