package io.blockdb.server.security.tls;

import java.nio.file.Path;
import java.security.cert.X509Certificate;
import java.time.Duration;
import java.time.Instant;
import java.util.Collections;
import java.util.Comparator;
import java.util.List;
import java.util.function.BinaryOperator;
import java.util.stream.Collectors;

/**
 * The earliest expiry among the certificates in one file.
 *
 * @param setting the setting that names the file
 * @param file the file from which the certificates were read
 * @param end the last instant at which all of the certificates are valid
 * @param warnFrom the time after which the server warns of the expiry
 */
public record CertificateExpiry(String setting, Path file, Instant end, Instant warnFrom) {
    /** The longest time before a certificate's expiry at which warnings begin. */
    private static final Duration NOTICE_MAX = Duration.ofDays(30);

    /**
     * Returns the earliest expiry among a file's certificates. Of several certificates for the same public key, only
     * the one that expires last counts, because a file may hold a renewed certificate beside the old one.
     */
    static CertificateExpiry of(String setting, Path file, List<X509Certificate> certificates) {
        Comparator<CertificateExpiry> byEnd = Comparator.comparing(CertificateExpiry::end);
        var newest = certificates.stream()
                .collect(Collectors.toMap(
                        X509Certificate::getPublicKey,
                        certificate -> of(setting, file, certificate),
                        BinaryOperator.maxBy(byEnd)));
        return Collections.min(newest.values(), byEnd);
    }

    /**
     * Returns one certificate's expiry, with warnings in the last quarter of its lifetime, up to {@link #NOTICE_MAX}.
     * Tools usually renew when a third is left, so reaching the last quarter means that renewal has failed.
     */
    private static CertificateExpiry of(String setting, Path file, X509Certificate certificate) {
        Instant end = certificate.getNotAfter().toInstant();
        Duration quarter =
                Duration.between(certificate.getNotBefore().toInstant(), end).dividedBy(4);
        return new CertificateExpiry(
                setting, file, end, end.minus(quarter.compareTo(NOTICE_MAX) < 0 ? quarter : NOTICE_MAX));
    }

    /** Returns a warning for each file with a certificate that has expired or soon will. */
    public static List<String> warnings(List<CertificateExpiry> files, Instant now) {
        return files.stream()
                .filter(each -> now.isAfter(each.warnFrom))
                .map(each -> each.file + ": the certificate " + (now.isAfter(each.end) ? "expired" : "expires") + " on "
                        + each.end)
                .toList();
    }
}
