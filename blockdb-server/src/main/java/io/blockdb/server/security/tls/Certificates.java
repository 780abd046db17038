package io.blockdb.server.security.tls;

import io.blockdb.server.config.ClientAuth;
import io.blockdb.server.config.ClusterSettings;
import io.blockdb.server.config.ConfigTextDecoder;
import io.blockdb.server.config.FileErrorText;
import io.blockdb.server.config.ServerConfig;
import io.blockdb.server.config.TlsSettings;
import io.blockdb.settings.Setting;
import io.blockdb.tls.PemFile;
import io.blockdb.tls.PrivateKeyFile;
import io.blockdb.tls.TlsException;
import io.blockdb.tls.TlsStores;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.PosixFilePermission;
import java.security.GeneralSecurityException;
import java.security.PrivateKey;
import java.security.cert.X509Certificate;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.stream.Stream;
import javax.net.ssl.SSLContext;
import javax.net.ssl.X509TrustManager;
import org.jspecify.annotations.Nullable;

/**
 * The server's TLS certificate and private key, and the certificate authorities for client certificates, as loaded from
 * their PEM files.
 *
 * <p>Threading: immutable.
 */
public final class Certificates {
    /** The enabled TLS protocol versions. */
    public static final List<String> PROTOCOLS = List.of("TLSv1.3", "TLSv1.2");

    /** How often a server checks its certificate files for renewals. */
    public static final Duration RELOAD_INTERVAL = Duration.ofSeconds(2);

    private static final String PASSWORD_HINT =
            "set tls.key_password_file, or BLOCKDB_TLS_KEY_PASSWORD, to its password";

    private final SSLContext context;
    private final ServerConfig config;
    private final PublicFiles files;
    private final X509Certificate certificate;
    private final List<CertificateExpiry> expiries;
    private final List<String> warnings;

    private Certificates(
            SSLContext context,
            ServerConfig config,
            PublicFiles files,
            List<CertificateExpiry> expiries,
            List<String> warnings) {
        this.context = context;
        this.config = config;
        this.files = files;
        this.certificate = files.chain().get(0);
        this.expiries = List.copyOf(expiries);
        this.warnings = List.copyOf(warnings);
    }

    /**
     * The key and certificates for mutual TLS between cluster members.
     *
     * @param key this member's private key
     * @param chain this member's certificate, followed by those of intermediate authorities
     * @param authorities the certificate authorities that this member trusts
     * @param expiries the earliest expiry in the chain, and among the authorities
     */
    public record OfMember(
            PrivateKey key,
            List<X509Certificate> chain,
            List<X509Certificate> authorities,
            List<CertificateExpiry> expiries) {}

    /**
     * A certificate chain and the trusted authorities, with the PEM files that they came from. Comparing the
     * certificates is enough to detect every renewal, because a private key can change only together with its
     * certificate.
     */
    private record PublicFiles(List<X509Certificate> chain, List<X509Certificate> authorities, List<PemFile> sources) {
        static PublicFiles read(ServerConfig config, Setting<Optional<Path>> own, Setting<Optional<Path>> trusted)
                throws IOException {
            PemFile chain = named(own.path(), () -> PemFile.read(config.get(own).orElseThrow()));
            if (config.get(trusted).isEmpty()) {
                return new PublicFiles(chain.certificates(), List.of(), List.of(chain));
            }
            PemFile authorities =
                    named(trusted.path(), () -> PemFile.read(config.get(trusted).orElseThrow()));
            return new PublicFiles(chain.certificates(), authorities.certificates(), List.of(chain, authorities));
        }

        /**
         * Returns whether these certificates differ from those in use.
         *
         * @throws TlsException if they differ and a file is only partly written, so that it could lack an intermediate
         *     certificate
         */
        boolean differFrom(List<X509Certificate> chainInUse, List<X509Certificate> authoritiesInUse)
                throws TlsException {
            if (chain.equals(chainInUse) && authorities.equals(authoritiesInUse)) {
                return false;
            }
            for (PemFile source : sources) {
                source.requireComplete();
            }
            return true;
        }
    }

    /**
     * Loads the certificate, key and client authorities that the configuration names.
     *
     * @param now the current time, for checking the certificate's validity
     * @return null if TLS is disabled
     * @throws TlsException if a file cannot be used
     * @throws IOException if a file cannot be read
     */
    public static @Nullable Certificates read(ServerConfig config, Instant now) throws IOException {
        if (config.get(TlsSettings.CERTIFICATE).isEmpty()
                || config.get(TlsSettings.KEY).isEmpty()) {
            return null;
        }
        return withKey(config, PublicFiles.read(config, TlsSettings.CERTIFICATE, TlsSettings.CLIENT_CA), now);
    }

    /**
     * Reloads the files, and returns the new certificates if they have changed. The files' contents are compared,
     * because a renewal that swaps symbolic links need not change a modification time or a size.
     *
     * @return null if no certificate has changed
     * @throws TlsException if the new files are incomplete, do not match each other, or are not currently valid
     */
    public @Nullable Certificates renewed(Instant now) throws IOException {
        PublicFiles found = PublicFiles.read(config, TlsSettings.CERTIFICATE, TlsSettings.CLIENT_CA);
        if (!found.differFrom(files.chain(), files.authorities())) {
            return null;
        }
        X509Certificate next = found.chain().get(0);
        Instant from = next.getNotBefore().toInstant();
        Instant until = next.getNotAfter().toInstant();
        if (!next.equals(certificate) && (now.isBefore(from) || now.isAfter(until))) {
            throw new TlsException(
                    config.get(TlsSettings.CERTIFICATE).orElseThrow(),
                    "is valid only from " + from + " to " + until + ": replace the file, or correct the clock");
        }
        return withKey(config, found, now);
    }

    private static Certificates withKey(ServerConfig config, PublicFiles files, Instant now) throws IOException {
        Path certificateFile = config.get(TlsSettings.CERTIFICATE).orElseThrow();
        Path keyFile = config.get(TlsSettings.KEY).orElseThrow();
        List<X509Certificate> chain = files.chain();
        String password = password(config);
        PrivateKey key = named(
                "tls.key",
                () -> PrivateKeyFile.read(
                        keyFile, password, PASSWORD_HINT, chain.get(0).getPublicKey()));
        List<String> warnings = new ArrayList<>();
        List<CertificateExpiry> expiries =
                new ArrayList<>(List.of(CertificateExpiry.of("tls.certificate", certificateFile, chain)));
        Path authorityFile = config.get(TlsSettings.CLIENT_CA).orElse(null);
        List<X509Certificate> authorities = files.authorities();
        if (authorityFile != null) {
            expiries.add(CertificateExpiry.of("tls.client_ca", authorityFile, authorities));
        }
        if (authorityFile != null && config.get(TlsSettings.CLIENT_AUTH) == ClientAuth.NONE) {
            warnings.add(
                    "tls.client_ca is set, but tls.client_auth is \"none\": clients are not asked for a certificate");
        }
        if (now.isBefore(chain.get(0).getNotBefore().toInstant())) {
            warnings.add(certificateFile + ": the certificate is not valid before "
                    + chain.get(0).getNotBefore().toInstant());
        }
        if (readableByAll(keyFile)) {
            warnings.add(keyFile + ": every user of this machine can read the private key; 'chmod 640' prevents that");
        }
        try {
            SSLContext context = SSLContext.getInstance("TLS");
            context.init(TlsStores.keyManagers(key, chain), TlsStores.trustManagers(authorities), null);
            return new Certificates(context, config, files, expiries, warnings);
        } catch (GeneralSecurityException e) {
            throw new TlsException(certificateFile, "cannot be used: " + e.getMessage(), e);
        }
    }

    /**
     * Loads the key and certificates for mutual TLS between cluster members.
     *
     * @param inUse the result of the previous call, which is returned again if no certificate has changed; null for the
     *     first call
     * @throws TlsException if a file cannot be used, or if the other members would reject the certificate
     */
    public static OfMember readMember(ServerConfig config, @Nullable OfMember inUse) throws IOException {
        Path certificateFile = config.get(ClusterSettings.CERTIFICATE).orElseThrow();
        Path keyFile = config.get(ClusterSettings.KEY).orElseThrow();
        Path authorityFile = config.get(ClusterSettings.CA).orElseThrow();
        PublicFiles files = PublicFiles.read(config, ClusterSettings.CERTIFICATE, ClusterSettings.CA);
        List<X509Certificate> chain = files.chain();
        List<X509Certificate> authorities = files.authorities();
        if (inUse != null && !files.differFrom(inUse.chain(), inUse.authorities())) {
            return inUse;
        }
        String password = password(config);
        PrivateKey key = named(
                "cluster.key",
                () -> PrivateKeyFile.read(
                        keyFile, password, PASSWORD_HINT, chain.get(0).getPublicKey()));
        try {
            X509TrustManager trust = (X509TrustManager) TlsStores.trustManagers(authorities)[0];
            X509Certificate[] own = chain.toArray(new X509Certificate[0]);
            // The authType argument names the key exchange, which has no name in TLS 1.3.
            trust.checkClientTrusted(own, "UNKNOWN");
            trust.checkServerTrusted(own, "UNKNOWN");
            return new OfMember(
                    key,
                    chain,
                    authorities,
                    List.of(
                            CertificateExpiry.of("cluster.certificate", certificateFile, chain),
                            CertificateExpiry.of("cluster.ca", authorityFile, authorities)));
        } catch (GeneralSecurityException e) {
            throw new TlsException(
                    certificateFile,
                    "expected a valid certificate for servers and clients from an authority in " + authorityFile + ": "
                            + e.getMessage(),
                    e);
        }
    }

    private interface Loader<T> {
        T read() throws IOException;
    }

    /** Runs a loader, and prefixes any plain I/O error with the name of the setting that specifies the file. */
    private static <T> T named(String setting, Loader<T> loader) throws IOException {
        try {
            return loader.read();
        } catch (TlsException e) {
            throw e;
        } catch (IOException e) {
            throw new TlsException(setting + ": " + FileErrorText.text(e), e);
        }
    }

    private static @Nullable String password(ServerConfig config) throws IOException {
        Path file = config.get(TlsSettings.KEY_PASSWORD_FILE).orElse(null);
        String given = config.get(TlsSettings.KEY_PASSWORD).orElse(null);
        return given != null || file == null ? given : named("tls.key_password_file", () -> password(file));
    }

    /** Reads a one-line password from a file, without the trailing line break. */
    private static String password(Path file) throws IOException {
        String password = ConfigTextDecoder.decode(Files.readAllBytes(file)).replaceFirst("\\R\\z", "");
        if (password.isEmpty() || password.lines().count() > 1) {
            throw new TlsException(file, "expected one line with a password");
        }
        return password;
    }

    private static boolean readableByAll(Path file) throws IOException {
        return file.getFileSystem().supportedFileAttributeViews().contains("posix")
                && Files.getPosixFilePermissions(file).contains(PosixFilePermission.OTHERS_READ);
    }

    /** Returns the TLS context for accepting client connections. */
    public SSLContext context() {
        return context;
    }

    /** Returns the configured requirement for client certificates. */
    public ClientAuth clientAuth() {
        return config.get(TlsSettings.CLIENT_AUTH);
    }

    /** Returns the server certificate's subject and expiry time, for display. */
    public String description() {
        return certificate.getSubjectX500Principal().getName() + ", valid until "
                + certificate.getNotAfter().toInstant();
    }

    /** Returns when the server's own certificate expires. */
    public Instant expiresAt() {
        return certificate.getNotAfter().toInstant();
    }

    /**
     * Returns the earliest expiry in the server's certificate chain and, if configured, among the authorities for
     * client certificates.
     */
    public List<CertificateExpiry> expiries() {
        return expiries;
    }

    /**
     * Returns warnings for the operator about expiring certificates and questionable TLS settings, one sentence each.
     */
    public List<String> warnings(Instant now) {
        return Stream.concat(CertificateExpiry.warnings(expiries, now).stream(), warnings.stream())
                .toList();
    }
}
