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
 */
public record CertificateExpiry(String setting, Path file, Instant end) {
    /** Warn this long before a certificate expires. */
    private static final Duration SOON = Duration.ofDays(30);

    /** A file may have a renewed certificate beside the former one. Then the renewed one counts. */
    static CertificateExpiry of(String setting, Path file, List<X509Certificate> certificates) {
        var ends = certificates.stream()
                .collect(Collectors.toMap(
                        X509Certificate::getPublicKey,
                        certificate -> certificate.getNotAfter().toInstant(),
                        BinaryOperator.maxBy(Comparator.<Instant>naturalOrder())));
        return new CertificateExpiry(setting, file, Collections.min(ends.values()));
    }

    /** A sentence for each file whose end is near or past. */
    public static List<String> warnings(List<CertificateExpiry> files, Instant now) {
        return files.stream()
                .filter(each -> now.plus(SOON).isAfter(each.end))
                .map(each -> each.file + ": the certificate " + (now.isAfter(each.end) ? "expired" : "expires") + " on "
                        + each.end)
                .toList();
    }
}
