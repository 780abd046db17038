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
 * Keeps a member's certificate as its files have it. Files that cannot be used change nothing.
 *
 * <p>Threading: any thread.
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

    /** Sets the host under which the other members reach this one. A renewed certificate must still name it. */
    void expectHost(String advertised) {
        host = advertised;
    }

    /** Reads the files. The result is always the same object. */
    synchronized MemberCertificate load() throws IOException {
        Certificates.OfMember before = inUse;
        Certificates.OfMember read = Certificates.readMember(config, before);
        if (!read.equals(before)) {
            // Open connections would hide the mistake until another member restarts.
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

    /** A new duty that reads the files again and again. */
    public Duty duty() {
        return new Duty("certificate", "reading the member's certificate", this::reload)
                .every(Certificates.RELOAD_INTERVAL)
                .retryAfter(Certificates.RELOAD_INTERVAL, Certificates.RELOAD_INTERVAL);
    }

    private StepResult reload() throws IOException {
        MemberCertificate unused = load();
        return StepResult.DONE;
    }

    /** Of the certificates in use. */
    public List<CertificateExpiry> expiries() {
        Certificates.OfMember current = inUse;
        return current == null ? List.of() : current.expiries();
    }

    /** Says so if the member's own certificate has expired; else empty. Java accepts an authority that has. */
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
