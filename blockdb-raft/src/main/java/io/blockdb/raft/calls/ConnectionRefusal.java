package io.blockdb.raft.calls;

import io.blockdb.base.CorruptionException;
import java.io.IOException;
import java.security.cert.CertificateException;
import java.util.Locale;
import javax.net.ssl.SSLException;
import org.apache.ratis.thirdparty.io.grpc.Status;
import org.apache.ratis.thirdparty.io.netty.handler.ssl.NotSslRecordException;
import org.jspecify.annotations.Nullable;

/**
 * Diagnoses failed connections, to distinguish a server with a different secret, certificate or protocol from one that
 * is down.
 */
final class ConnectionRefusal {
    private static final String ADVICE =
            ". Give all members the same secret, or valid certificates of the same authority";

    private ConnectionRefusal() {}

    /**
     * Explains a failed call, with advice, if it points to mismatched TLS settings or releases. Otherwise returns an
     * empty string.
     *
     * @param tls whether this server has a secret or a certificate
     */
    static String explain(IOException failure, boolean tls) {
        if (failure instanceof CorruptionException) {
            return "its answer cannot be read (" + failure.getMessage() + "). Install the same release on all members";
        }
        if (find(failure, NotSslRecordException.class) != null) {
            return "it does not speak TLS, so it has no secret and no certificate" + ADVICE;
        }
        Throwable certificate = find(failure, CertificateException.class);
        if (certificate != null) {
            return "it is refused in the TLS handshake: " + certificate.getMessage() + ADVICE;
        }
        Throwable handshake = find(failure, SSLException.class);
        if (handshake != null
                && String.valueOf(handshake.getMessage())
                        .toLowerCase(Locale.ROOT)
                        .contains("alert")) {
            return "it refuses the TLS handshake: " + handshake.getMessage() + ADVICE;
        }
        String description = Status.fromThrowable(failure).getDescription();
        return !tls && description != null && description.startsWith("Network closed")
                ? "it does not answer, and closes the connection. Check its network. If it has a secret or a certificate, all members need one"
                : "";
    }

    private static @Nullable Throwable find(Throwable failure, Class<? extends Throwable> type) {
        Throwable cause = failure;
        while (cause != null && !type.isInstance(cause)) {
            cause = cause.getCause();
        }
        return cause;
    }
}
