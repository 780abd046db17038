package io.blockdb.tls;

import java.io.IOException;
import java.net.InetAddress;
import java.security.cert.CertificateParsingException;
import java.security.cert.X509Certificate;
import java.util.Collection;
import java.util.List;

/** Finds a certificate for the wrong host before it is used. Only the TLS handshake decides whom to trust. */
public final class CertificateHosts {
    private static final Integer DNS_NAME = 2;
    private static final Integer IP_ADDRESS = 7;

    private CertificateHosts() {}

    /** Whether a subject alternative name matches a host, which is written as in a URL. */
    public static boolean names(X509Certificate certificate, String host) throws IOException {
        Collection<List<?>> names;
        try {
            names = certificate.getSubjectAlternativeNames();
        } catch (CertificateParsingException e) {
            throw new IOException("the names of the certificate cannot be read: " + e.getMessage(), e);
        }
        return names != null && matches(names, host);
    }

    static boolean matches(Collection<List<?>> names, String host) throws IOException {
        if (host.startsWith("[") || host.matches("[0-9.]+")) {
            return names.contains(
                    List.of(IP_ADDRESS, InetAddress.getByName(host).getHostAddress()));
        }
        String wildcard = host.replaceFirst("^[^.]+", "*");
        return names.stream()
                .filter(name -> DNS_NAME.equals(name.get(0)))
                .map(name -> String.valueOf(name.get(1)))
                .anyMatch(name -> name.equalsIgnoreCase(host) || name.equalsIgnoreCase(wildcard));
    }
}
