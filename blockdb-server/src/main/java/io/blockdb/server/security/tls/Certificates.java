package io.blockdb.server.security.tls;

import io.blockdb.server.config.ClientAuth;
import io.blockdb.server.config.FileFailure;
import io.blockdb.server.config.ServerConfig;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.PosixFilePermission;
import java.security.GeneralSecurityException;
import java.security.KeyStore;
import java.security.PrivateKey;
import java.security.cert.X509Certificate;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.function.BiFunction;
import javax.net.ssl.KeyManager;
import javax.net.ssl.KeyManagerFactory;
import javax.net.ssl.SSLContext;
import javax.net.ssl.TrustManager;
import javax.net.ssl.TrustManagerFactory;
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
    public static @Nullable Certificates read(ServerConfig.Tls tls, Instant now) throws IOException {
        Path certificateFile = tls.certificate();
        Path keyFile = tls.key();
        if (certificateFile == null || keyFile == null) {
            return null;
        }
        List<X509Certificate> chain =
                named("tls.certificate", () -> PemFile.read(certificateFile).certificates());
        String password = password(tls);
        PrivateKey key = named(
                "tls.key",
                () -> PrivateKeyFile.read(keyFile, password, chain.get(0).getPublicKey()));
        List<String> warnings = new ArrayList<>();
        if (now.isAfter(chain.get(0).getNotAfter().toInstant())) {
            warnings.add(certificateFile + ": the certificate expired on "
                    + chain.get(0).getNotAfter().toInstant());
        }
        Instant end = chain.get(0).getNotAfter().toInstant();
        if (now.isBefore(end) && now.plus(SOON).isAfter(end)) {
            warnings.add(certificateFile + ": the certificate expires on " + end);
        }
        if (tls.clientCa() != null && tls.clientAuth() == ClientAuth.NONE) {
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
                    keys(key, chain).getKeyManagers(),
                    trust("tls.client_ca", tls.clientCa()).getTrustManagers(),
                    null);
            return new Certificates(context, tls.clientAuth(), chain.get(0), warnings);
        } catch (GeneralSecurityException e) {
            throw new TlsException(certificateFile, "cannot be used: " + e.getMessage(), e);
        }
    }

    /**
     * Reads the files for the connections between the members of a cluster.
     *
     * @param tls has the password of an encrypted key
     * @param result puts this member's key and the trusted authorities together
     * @throws TlsException if a file cannot be used, or if the other members would refuse the certificate
     */
    public static <T> T readMember(
            ServerConfig.MemberFiles files, ServerConfig.Tls tls, BiFunction<KeyManager, TrustManager, T> result)
            throws IOException {
        List<X509Certificate> chain = named(
                "cluster.certificate", () -> PemFile.read(files.certificate()).certificates());
        String password = password(tls);
        PrivateKey key = named(
                "cluster.key",
                () -> PrivateKeyFile.read(files.key(), password, chain.get(0).getPublicKey()));
        try {
            X509TrustManager authorities =
                    (X509TrustManager) trust("cluster.ca", files.ca()).getTrustManagers()[0];
            X509Certificate[] own = chain.toArray(new X509Certificate[0]);
            // TLS 1.3 has no name for the key exchange.
            authorities.checkClientTrusted(own, "UNKNOWN");
            authorities.checkServerTrusted(own, "UNKNOWN");
            return result.apply(keys(key, chain).getKeyManagers()[0], authorities);
        } catch (GeneralSecurityException e) {
            throw new TlsException(
                    files.certificate(),
                    "expected a valid certificate for servers and clients from an authority in " + files.ca() + ": "
                            + e.getMessage(),
                    e);
        }
    }

    private static KeyManagerFactory keys(PrivateKey key, List<X509Certificate> chain)
            throws GeneralSecurityException, IOException {
        KeyManagerFactory keys = KeyManagerFactory.getInstance(KeyManagerFactory.getDefaultAlgorithm());
        KeyStore store = emptyStore();
        char[] none = new char[0];
        store.setKeyEntry("server", key, none, chain.toArray(new X509Certificate[0]));
        keys.init(store, none);
        return keys;
    }

    private interface Reading<T> {
        T read() throws IOException;
    }

    /** Reads a file. An error message names the setting that the file comes from. */
    private static <T> T named(String setting, Reading<T> reading) throws IOException {
        try {
            return reading.read();
        } catch (TlsException e) {
            throw e;
        } catch (IOException e) {
            throw new TlsException(setting + ": " + FileFailure.text(e), e);
        }
    }

    private static @Nullable String password(ServerConfig.Tls tls) throws IOException {
        Path file = tls.keyPasswordFile();
        return tls.keyPassword() != null || file == null
                ? tls.keyPassword()
                : named("tls.key_password_file", () -> PrivateKeyFile.password(file));
    }

    /** The authorities in the file of a setting; none without a file. */
    private static TrustManagerFactory trust(String setting, @Nullable Path file)
            throws GeneralSecurityException, IOException {
        KeyStore store = emptyStore();

        if (file != null) {
            int number = 0;
            for (X509Certificate authority :
                    named(setting, () -> PemFile.read(file).certificates())) {
                store.setCertificateEntry("authority-" + number++, authority);
            }
        }
        TrustManagerFactory trust = TrustManagerFactory.getInstance(TrustManagerFactory.getDefaultAlgorithm());
        trust.init(store);
        return trust;
    }

    private static KeyStore emptyStore() throws GeneralSecurityException, IOException {
        KeyStore store = KeyStore.getInstance("PKCS12");
        store.load(null, null);
        return store;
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
