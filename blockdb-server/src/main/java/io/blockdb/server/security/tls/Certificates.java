package io.blockdb.server.security.tls;

import io.blockdb.server.config.ClientAuth;
import io.blockdb.server.config.ClusterSettings;
import io.blockdb.server.config.ConfigTextDecoder;
import io.blockdb.server.config.FileErrorText;
import io.blockdb.server.config.ServerConfig;
import io.blockdb.server.config.TlsSettings;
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
import java.util.function.BiFunction;
import javax.net.ssl.KeyManager;
import javax.net.ssl.SSLContext;
import javax.net.ssl.TrustManager;
import javax.net.ssl.X509TrustManager;
import org.jspecify.annotations.Nullable;

/**
 * The server's certificate and key, and the authorities that issue client certificates, as read from their files. To
 * use changed files, read them again.
 *
 * <p>Threading: immutable.
 */
public final class Certificates {
    /** The enabled protocol versions. */
    public static final List<String> PROTOCOLS = List.of("TLSv1.3", "TLSv1.2");

    /** Warn this long before a certificate expires. */
    private static final Duration SOON = Duration.ofDays(14);

    private static final String UNLOCK = "set tls.key_password_file, or BLOCKDB_TLS_KEY_PASSWORD, to its password";

    private final SSLContext context;
    private final ClientAuth clientAuth;
    private final X509Certificate certificate;
    private final List<String> warnings;

    private Certificates(
            SSLContext context, ClientAuth clientAuth, X509Certificate certificate, List<String> warnings) {
        this.context = context;
        this.clientAuth = clientAuth;
        this.certificate = certificate;
        this.warnings = List.copyOf(warnings);
    }

    /**
     * Reads the files.
     *
     * @param now the current time, to check the validity of certificates
     * @return null if TLS is off
     * @throws TlsException if a file cannot be used
     * @throws IOException if a file cannot be read
     */
    public static @Nullable Certificates read(ServerConfig config, Instant now) throws IOException {
        Path certificateFile = config.get(TlsSettings.CERTIFICATE).orElse(null);
        Path keyFile = config.get(TlsSettings.KEY).orElse(null);
        if (certificateFile == null || keyFile == null) {
            return null;
        }
        List<X509Certificate> chain =
                named("tls.certificate", () -> PemFile.read(certificateFile).certificates());
        String password = password(config);
        PrivateKey key = named(
                "tls.key",
                () -> PrivateKeyFile.read(
                        keyFile, password, UNLOCK, chain.get(0).getPublicKey()));
        List<String> warnings = new ArrayList<>();
        if (now.isAfter(chain.get(0).getNotAfter().toInstant())) {
            warnings.add(certificateFile + ": the certificate expired on "
                    + chain.get(0).getNotAfter().toInstant());
        }
        Instant end = chain.get(0).getNotAfter().toInstant();
        if (now.isBefore(end) && now.plus(SOON).isAfter(end)) {
            warnings.add(certificateFile + ": the certificate expires on " + end);
        }
        if (config.get(TlsSettings.CLIENT_CA).isPresent() && config.get(TlsSettings.CLIENT_AUTH) == ClientAuth.NONE) {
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
            context.init(
                    TlsStores.keyManagers(key, chain),
                    trust("tls.client_ca", config.get(TlsSettings.CLIENT_CA).orElse(null)),
                    null);
            return new Certificates(context, config.get(TlsSettings.CLIENT_AUTH), chain.get(0), warnings);
        } catch (GeneralSecurityException e) {
            throw new TlsException(certificateFile, "cannot be used: " + e.getMessage(), e);
        }
    }

    /**
     * Reads the files for the connections between the members of a cluster.
     *
     * @param result puts this member's key and the trusted authorities together
     * @throws TlsException if a file cannot be used, or if the other members would refuse the certificate
     */
    public static <T> T readMember(ServerConfig config, BiFunction<KeyManager, TrustManager, T> result)
            throws IOException {
        Path certificateFile = config.get(ClusterSettings.CERTIFICATE).orElseThrow();
        Path keyFile = config.get(ClusterSettings.KEY).orElseThrow();
        Path authorityFile = config.get(ClusterSettings.CA).orElseThrow();
        List<X509Certificate> chain =
                named("cluster.certificate", () -> PemFile.read(certificateFile).certificates());
        String password = password(config);
        PrivateKey key = named(
                "cluster.key",
                () -> PrivateKeyFile.read(
                        keyFile, password, UNLOCK, chain.get(0).getPublicKey()));
        try {
            X509TrustManager authorities = (X509TrustManager) trust("cluster.ca", authorityFile)[0];
            X509Certificate[] own = chain.toArray(new X509Certificate[0]);
            // TLS 1.3 has no name for the key exchange.
            authorities.checkClientTrusted(own, "UNKNOWN");
            authorities.checkServerTrusted(own, "UNKNOWN");
            return result.apply(TlsStores.keyManagers(key, chain)[0], authorities);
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

    /** Reads a file. An error message names the setting that the file comes from. */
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

    /** Reads the password from a file, without the line end. */
    private static String password(Path file) throws IOException {
        String password = ConfigTextDecoder.decode(Files.readAllBytes(file)).replaceFirst("\\R\\z", "");
        if (password.isEmpty() || password.lines().count() > 1) {
            throw new TlsException(file, "expected one line with a password");
        }
        return password;
    }

    /** The authorities in the file of a setting; none without a file. */
    private static TrustManager[] trust(String setting, @Nullable Path file)
            throws GeneralSecurityException, IOException {
        return TlsStores.trustManagers(
                file == null
                        ? List.of()
                        : named(setting, () -> PemFile.read(file).certificates()));
    }

    private static boolean readableByAll(Path file) throws IOException {
        return file.getFileSystem().supportedFileAttributeViews().contains("posix")
                && Files.getPosixFilePermissions(file).contains(PosixFilePermission.OTHERS_READ);
    }

    /** The context for creating connections. */
    public SSLContext context() {
        return context;
    }

    /** Whether clients present a certificate. */
    public ClientAuth clientAuth() {
        return clientAuth;
    }

    /** The certificate's subject and expiry time. */
    public String description() {
        return certificate.getSubjectX500Principal().getName() + ", valid until "
                + certificate.getNotAfter().toInstant();
    }

    /** When the certificate expires. */
    public Instant expiresAt() {
        return certificate.getNotAfter().toInstant();
    }

    /** Warnings for the operator, one sentence each. */
    public List<String> warnings() {
        return warnings;
    }
}
