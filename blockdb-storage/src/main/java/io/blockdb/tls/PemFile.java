package io.blockdb.tls;

import io.blockdb.proof.SavedText;
import java.io.ByteArrayInputStream;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.security.cert.CertificateException;
import java.security.cert.CertificateFactory;
import java.security.cert.X509Certificate;
import java.util.ArrayList;
import java.util.Base64;
import java.util.List;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/** A parsed PEM file (RFC 7468). Text between its sections is ignored. */
public final class PemFile {
    private static final long SIZE_MAX = 1 << 20;
    private static final byte DER_SEQUENCE = 0x30;
    private static final String BEGIN = "-----BEGIN";
    /**
     * Matches one PEM section, and captures its label, headers and Base64 content. Headers occur in keys that are
     * encrypted in formats older than PKCS #8.
     */
    private static final Pattern PART = Pattern.compile(
            "-----BEGIN ([A-Z0-9 ]+)-----\\s+((?:[A-Za-z-]+:[^\\n]*\\n)*)(.*?)-----END \\1-----", Pattern.DOTALL);

    /**
     * One section of a PEM file.
     *
     * @param label the section's label, such as {@code CERTIFICATE}
     * @param content the decoded bytes, which the caller may modify
     * @param encrypted whether a header says that the content is encrypted
     */
    record Part(String label, byte[] content, boolean encrypted) {}

    private final Path file;
    private final List<Part> parts;
    private final boolean truncated;

    private PemFile(Path file, List<Part> parts, boolean truncated) {
        this.file = file;
        this.parts = parts;
        this.truncated = truncated;
    }

    /** Reads and parses a PEM file of at most 1 MiB, which must contain at least one section. */
    public static PemFile read(Path file) throws IOException {
        if (Files.isDirectory(file)) {
            throw new TlsException(file, "is a directory; expected a PEM file");
        }
        if (Files.size(file) > SIZE_MAX) {
            throw new TlsException(file, "larger than 1 MB: not a PEM file of certificates or keys");
        }
        byte[] bytes = Files.readAllBytes(file);
        String text = SavedText.decode(bytes);
        Matcher matcher = PART.matcher(text);
        int end = 0;
        List<Part> parts = new ArrayList<>();
        while (matcher.find()) {
            end = matcher.end();
            try {
                parts.add(new Part(
                        matcher.group(1),
                        Base64.getMimeDecoder().decode(matcher.group(3)),
                        matcher.group(2).contains("ENCRYPTED")));
            } catch (IllegalArgumentException e) {
                throw new TlsException(file, "section " + (parts.size() + 1) + " is not base64: " + e.getMessage(), e);
            }
        }
        if (parts.isEmpty() && bytes.length > 0 && bytes[0] == DER_SEQUENCE) {
            throw new TlsException(
                    file,
                    "is binary (DER or PKCS #12), but a PEM file is expected: convert it with 'openssl x509 -inform DER -in "
                            + file + " -out NEW' (a certificate), 'openssl pkey -inform DER -in " + file
                            + " -out NEW' (a key), or 'openssl pkcs12 -nodes -in " + file + " -out NEW' (both)");
        }
        if (parts.isEmpty()) {
            throw new TlsException(file, "contains no '-----BEGIN …-----': expected a PEM file");
        }
        String rest = text.substring(end).strip();
        return new PemFile(file, parts, rest.contains(BEGIN) || (!rest.isEmpty() && BEGIN.startsWith(rest)));
    }

    /** Throws if the file ends in the middle of a section, as it may while another program is writing it. */
    public void requireComplete() throws TlsException {
        if (truncated) {
            throw new TlsException(
                    file, "section " + (parts.size() + 1) + " has no '-----END …-----': write the whole file again");
        }
    }

    List<Part> parts() {
        return parts;
    }

    /** Returns the file's certificates in order, and throws if there are none. */
    public List<X509Certificate> certificates() throws TlsException {
        List<X509Certificate> certificates = new ArrayList<>();
        for (Part part : parts) {
            if (part.label().equals("CERTIFICATE")) {
                try {
                    certificates.add((X509Certificate) CertificateFactory.getInstance("X.509")
                            .generateCertificate(new ByteArrayInputStream(part.content())));
                } catch (CertificateException e) {
                    throw new TlsException(
                            file,
                            "certificate " + (certificates.size() + 1) + " cannot be read: " + e.getMessage()
                                    + ". 'openssl x509 -noout -text -in " + file + "' shows its contents",
                            e);
                }
            }
        }
        if (certificates.isEmpty()) {
            throw new TlsException(
                    file, "contains no certificate: expected '-----BEGIN CERTIFICATE-----', found " + labels());
        }
        return certificates;
    }

    /** Returns the quoted labels of all sections, for error messages. */
    String labels() {
        return String.join(
                ", ", parts.stream().map(part -> "'" + part.label() + "'").toList());
    }
}
