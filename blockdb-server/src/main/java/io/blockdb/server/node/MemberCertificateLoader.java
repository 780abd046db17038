package io.blockdb.server.node;

import io.blockdb.db.duty.Duty;
import io.blockdb.db.duty.StepResult;
import io.blockdb.raft.tls.MemberCertificate;
import io.blockdb.server.config.ClusterSettings;
import io.blockdb.server.config.ServerConfig;
import io.blockdb.server.security.tls.CertificateExpiry;
import io.blockdb.server.security.tls.Certificates;
import io.blockdb.tls.CertificateHosts;
import io.blockdb.tls.TlsException;
import java.io.IOException;
import java.time.Instant;
import java.util.List;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Loads a member's TLS certificate from its files, and reloads it when they change. If the files are unusable, the
 * previous certificate stays in use.
 *
 * <p>Threading: thread-safe.
 */
public final class MemberCertificateLoader {
    private static final Logger LOG = LoggerFactory.getLogger(MemberCertificateLoader.class);

    private final ServerConfig config;
    private final MemberCertificate certificate = new MemberCertificate();
    private volatile Certificates.@Nullable OfMember inUse;
    private volatile String host = "";

    MemberCertificateLoader(ServerConfig config) {
        this.config = config;
    }

    /** Sets the host at which the other members reach this member. A renewed certificate must still name that host. */
    void expectHost(String advertised) {
        host = advertised;
    }

    /**
     * Reads the certificate files, and applies any change. Always returns the same object, which is updated in place.
     */
    synchronized MemberCertificate load() throws IOException {
        Certificates.OfMember before = inUse;
        Certificates.OfMember read = Certificates.readMember(config, before);
        if (!read.equals(before)) {
            // Reject a renewal that drops this member's host. Open connections would hide the mistake until another
            // member restarts.
            if (before != null
                    && CertificateHosts.names(before.chain().get(0), host)
                    && !CertificateHosts.names(read.chain().get(0), host)) {
                throw new TlsException(
                        config.get(ClusterSettings.CERTIFICATE).orElseThrow(),
                        "expected " + host
                                + " among its subject alternative names, because the other members use that host."
                                + " The former certificate stays in use. Replace the file");
            }
            certificate.replace(read.key(), read.chain(), read.authorities());
            inUse = read;
            LOG.info(
                    "The member's certificate is valid until {}",
                    read.expiries().get(0).end());
            CertificateExpiry.warnings(read.expiries(), Instant.now()).forEach(LOG::warn);
        }
        return certificate;
    }

    /** Returns a new background task that periodically reloads the certificate files. */
    public Duty duty() {
        return new Duty("certificate", "reading the member's certificate", this::reload)
                .every(Certificates.RELOAD_INTERVAL)
                .retryAfter(Certificates.RELOAD_INTERVAL, Certificates.RELOAD_INTERVAL);
    }

    private StepResult reload() throws IOException {
        MemberCertificate unused = load();
        return StepResult.DONE;
    }

    /** Returns the expiry times of the certificates in use, or an empty list before they are first loaded. */
    public List<CertificateExpiry> expiries() {
        Certificates.OfMember current = inUse;
        return current == null ? List.of() : current.expiries();
    }

    /**
     * Returns a message if the member's own certificate has expired, and otherwise an empty string. CA certificates are
     * not checked, because Java accepts an expired one.
     */
    String fault(Instant now) {
        return expiries().stream()
                .limit(1)
                .filter(file -> now.isAfter(file.end()))
                .map(file -> "its " + file.setting() + " expired on " + file.end()
                        + ", so it cannot open new connections. Replace the file")
                .findFirst()
                .orElse("");
    }
}
