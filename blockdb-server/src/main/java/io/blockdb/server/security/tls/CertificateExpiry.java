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
 * When the first of the certificates of a file expires.
 *
 * @param setting the setting that names the file
 * @param file where the certificates were read
 * @param end the last moment at which all are valid
 * @param warnFrom when that end is near
 */
public record CertificateExpiry(String setting, Path file, Instant end, Instant warnFrom) {
    /** The warning begins at most this long before the end. */
    private static final Duration NOTICE_MAX = Duration.ofDays(30);

    /** A file may have a renewed certificate beside the former one. Then the renewed one counts. */
    static CertificateExpiry of(String setting, Path file, List<X509Certificate> certificates) {
        Comparator<CertificateExpiry> byEnd = Comparator.comparing(CertificateExpiry::end);
        var newest = certificates.stream()
                .collect(Collectors.toMap(
                        X509Certificate::getPublicKey,
                        certificate -> of(setting, file, certificate),
                        BinaryOperator.maxBy(byEnd)));
        return Collections.min(newest.values(), byEnd);
    }

    /** Tools usually renew when a third of the lifetime is left. So in the last quarter, a renewal has failed. */
    private static CertificateExpiry of(String setting, Path file, X509Certificate certificate) {
        Instant end = certificate.getNotAfter().toInstant();
        Duration quarter =
                Duration.between(certificate.getNotBefore().toInstant(), end).dividedBy(4);
        return new CertificateExpiry(
                setting, file, end, end.minus(quarter.compareTo(NOTICE_MAX) < 0 ? quarter : NOTICE_MAX));
    }

    /** A sentence for each file whose end is near or past. */
    public static List<String> warnings(List<CertificateExpiry> files, Instant now) {
        return files.stream()
                .filter(each -> now.isAfter(each.warnFrom))
                .map(each -> each.file + ": the certificate " + (now.isAfter(each.end) ? "expired" : "expires") + " on "
                        + each.end)
                .toList();
    }
}
