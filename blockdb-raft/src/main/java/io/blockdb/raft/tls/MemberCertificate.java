package io.blockdb.raft.tls;

import java.io.IOException;
import java.security.GeneralSecurityException;
import java.security.PrivateKey;
import java.security.cert.CertificateException;
import java.security.cert.X509Certificate;
import java.util.List;
import org.apache.ratis.thirdparty.io.grpc.util.AdvancedTlsX509KeyManager;
import org.apache.ratis.thirdparty.io.grpc.util.AdvancedTlsX509TrustManager;

/**
 * A member's TLS certificate from the operator's own certificate authority, which can be replaced at run time. It must
 * name the host at which the other members reach this member.
 *
 * <p>Threading: thread-safe.
 */
public final class MemberCertificate implements MemberCredentials {
    final AdvancedTlsX509KeyManager own = new AdvancedTlsX509KeyManager();
    final AdvancedTlsX509TrustManager trust;

    /** Creates credentials that have no certificate and trust no peer until {@link #replace} is called. */
    public MemberCertificate() {
        try {
            trust = AdvancedTlsX509TrustManager.newBuilder()
                    .setVerification(AdvancedTlsX509TrustManager.Verification.CERTIFICATE_AND_HOST_NAME_VERIFICATION)
                    .build();
        } catch (CertificateException e) {
            throw new IllegalStateException("this Java cannot check certificates: " + e.getMessage(), e);
        }
    }

    /**
     * Sets the key, certificate chain and trusted authorities for new connections. Open connections are unaffected.
     *
     * @param authorities the CA certificates. Any server with a certificate from one of them is trusted as a member
     */
    public void replace(PrivateKey key, List<X509Certificate> chain, List<X509Certificate> authorities)
            throws IOException {
        try {
            trust.updateTrustCredentials(authorities.toArray(X509Certificate[]::new));
        } catch (GeneralSecurityException e) {
            throw new IOException("the authorities of the cluster cannot be used: " + e.getMessage(), e);
        }
        own.updateIdentityCredentials(chain.toArray(X509Certificate[]::new), key);
    }
}
