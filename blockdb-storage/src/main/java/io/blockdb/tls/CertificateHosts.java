package io.blockdb.tls;

import java.io.IOException;
import java.net.InetAddress;
import java.security.cert.CertificateParsingException;
import java.security.cert.X509Certificate;
import java.util.Collection;
import java.util.List;

/**
 * Checks host names against a certificate, to detect a certificate for the wrong host before it is used. This is only a
 * diagnostic: trust is decided by the TLS handshake.
 */
public final class CertificateHosts {
    private static final Integer DNS_NAME = 2;
    private static final Integer IP_ADDRESS = 7;

    private CertificateHosts() {}

    /**
     * Returns whether one of a certificate's subject alternative names matches a host. The host is written as in a URL,
     * with an IPv6 address in brackets.
     */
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
