package io.blockdb.cli.backend.remote;

import io.blockdb.service.Task;
import io.blockdb.tls.PemFile;
import io.blockdb.tls.PrivateKeyFile;
import io.blockdb.tls.TlsException;
import io.blockdb.tls.TlsStores;
import java.io.IOException;
import java.net.URI;
import java.nio.charset.CharacterCodingException;
import java.nio.file.Files;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.security.GeneralSecurityException;
import java.security.PrivateKey;
import java.security.cert.X509Certificate;
import java.util.List;
import javax.net.ssl.KeyManager;
import javax.net.ssl.SSLContext;
import javax.net.ssl.SSLSocketFactory;
import org.jspecify.annotations.Nullable;

/**
 * The credentials for connecting to a server: an API token and the TLS configuration.
 *
 * @param token the user's API token; null for none
 * @param sockets creates TLS connections with the user's CA or client certificate; null if the user gave neither
 */
public record ClientCredentials(
        @Nullable String token, @Nullable SSLSocketFactory sockets) {
    private static final int TOKEN_LENGTH_MAX = 8192;

    /**
     * Returns the API token from a file or, if {@code file} is null, from {@code BLOCKDB_TOKEN}. Returns null if
     * neither is given.
     *
     * @param variable the value of {@code BLOCKDB_TOKEN}; empty if it is not set
     * @throws IllegalArgumentException if the file is missing or empty, or the token is malformed
     */
    public static @Nullable String token(@Nullable Path file, String variable) throws IOException {
        String origin = file == null ? "BLOCKDB_TOKEN" : "--token-file " + file;
        String token = (file == null ? variable : read(file, origin)).strip();
        if (file != null && token.isEmpty()) {
            throw new IllegalArgumentException(origin + " is empty");
        }
        if (token.length() > TOKEN_LENGTH_MAX || !token.chars().allMatch(c -> c > ' ' && c < 127)) {
            throw new IllegalArgumentException(
                    origin + " does not contain a token: a token is a single line without spaces");
        }
        return token.isEmpty() ? null : token;
    }

    private static String read(Path file, String origin) throws IOException {
        try {
            if (Files.size(file) > TOKEN_LENGTH_MAX) {
                throw new IllegalArgumentException(
                        origin + " does not contain a token: it has " + Files.size(file) + " bytes");
            }
            return Files.readString(file);
        } catch (NoSuchFileException e) {
            throw new IllegalArgumentException(origin + ": there is no such file", e);
        } catch (CharacterCodingException e) {
            throw new IllegalArgumentException(origin + " does not contain a token: it is not text", e);
        }
    }

    /**
     * Builds a TLS socket factory from the files of {@code --tls-ca}, {@code --tls-cert} and {@code --tls-key}. Returns
     * null if none is given, or no server uses HTTPS.
     *
     * @throws IllegalArgumentException if a file is missing or invalid, or only one of the certificate and the key is
     *     given
     */
    public static @Nullable SSLSocketFactory sockets(
            List<URI> servers, @Nullable Path authority, @Nullable Path certificate, @Nullable Path key)
            throws IOException {
        if ((certificate == null) != (key == null)) {
            throw new IllegalArgumentException("--tls-cert and --tls-key must be given together");
        }
        if ((authority == null && key == null) || servers.stream().noneMatch(SocketTransport::isSecure)) {
            return null;
        }
        try {
            KeyManager[] keyManagers = null;
            if (certificate != null && key != null) {
                List<X509Certificate> chain = certificates("--tls-cert", certificate);
                String unlock = "decrypt it with 'openssl pkey -in " + key + " -out NEW'";
                Task<PrivateKey> readKey = () ->
                        PrivateKeyFile.read(key, null, unlock, chain.get(0).getPublicKey());
                keyManagers = TlsStores.keyManagers(pem("--tls-key", key, "a private key", readKey), chain);
            }
            SSLContext context = SSLContext.getInstance("TLS");
            context.init(
                    keyManagers,
                    authority == null ? null : TlsStores.trustManagers(certificates("--tls-ca", authority)),
                    null);
            return context.getSocketFactory();
        } catch (GeneralSecurityException e) {
            throw new IOException("cannot set up TLS: " + e.getMessage(), e);
        }
    }

    private static List<X509Certificate> certificates(String option, Path file) throws IOException {
        return pem(option, file, "a certificate", () -> PemFile.read(file).certificates());
    }

    private static <T> T pem(String option, Path file, String expected, Task<T> reading) throws IOException {
        try {
            return reading.run();
        } catch (NoSuchFileException e) {
            throw new IllegalArgumentException(option + " " + file + ": there is no such file", e);
        } catch (TlsException e) {
            throw new IllegalArgumentException(
                    option + " does not hold " + expected + " in PEM that can be used: " + e.getMessage(), e);
        }
    }

    /** Returns a fixed string, so that the token is never printed. */
    @Override
    public String toString() {
        return "Credentials";
    }
}
