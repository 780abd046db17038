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
 * One client request on an interactive transaction. It is serialisable, so that a cluster member can forward it to the
 * member that owns the transaction.
 *
 * @param action the operation
 * @param id the transaction's id; empty for {@code BEGIN} and {@code LOCKS}
 * @param body the HTTP request body
 * @param request the id of the HTTP request, for the log
 */
record TransactionCall(Action action, String id, byte[] body, String request) {
    /**
     * The string that begins the newer encoding of a forwarded call, which includes the client's address and groups.
     * The older encoding begins with a principal's id, which is never this string.
     */
    private static final String WITH_CLIENT = "client";

    /** The operations of the interactive transaction API. */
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
     * The HTTP response to a call, in a form that members can send to each other.
     *
     * @param status the HTTP status
     * @param retryAfterSeconds the {@code Retry-After} delay; 0 for none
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
     * A call that another member has forwarded, with the caller's identity. Principal ids are the same on all members.
     *
     * @param source the client's address; {@code member} if an older release has forwarded the call
     */
    record ForwardedCall(String principal, List<String> groups, String source, TransactionCall call) {}

    /**
     * Serialises this call and its caller, for forwarding to another member.
     *
     * @param source the client's address; null selects the encoding that older releases can read
     */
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
