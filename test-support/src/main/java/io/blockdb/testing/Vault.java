package io.blockdb.testing;

import java.io.IOException;
import java.io.InputStream;
import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.security.GeneralSecurityException;
import java.security.KeyStore;
import java.security.cert.CertificateFactory;
import java.util.concurrent.TimeUnit;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import javax.net.ssl.SSLContext;
import javax.net.ssl.TrustManagerFactory;

/** A real Vault on loopback, with TLS and the transit engine. It keeps its data in memory. */
public final class Vault implements AutoCloseable {
    /** The token that may do everything. */
    public static final String ROOT_TOKEN = "root-token-of-the-test";

    private static final Pattern UNSEAL_KEY = Pattern.compile("Unseal Key: (\\S+)\\s+Root Token");

    private final Path directory;
    private final String url;
    private final Process process;
    private final String unsealKey;
    private final HttpClient http;

    /** Starts it, with its files in a new directory. */
    public Vault(Path directory) throws IOException, InterruptedException, GeneralSecurityException {
        String address = "127.0.0.1:" + Ports.reserve();
        this.directory = Files.createDirectories(directory);
        this.url = "https://" + address + "/v1/";
        ProcessBuilder builder = new ProcessBuilder(
                        Program.VAULT.require(),
                        "server",
                        "-dev-tls",
                        "-dev-tls-cert-dir=" + directory,
                        "-dev-no-store-token",
                        "-dev-root-token-id=" + ROOT_TOKEN,
                        "-dev-listen-address=" + address)
                .redirectErrorStream(true)
                .redirectOutput(directory.resolve("log").toFile());
        builder.environment().clear();
        builder.environment().put("AWS_EC2_METADATA_DISABLED", "true");
        builder.environment().put("HOME", directory.toString());
        builder.environment().put("DBUS_SESSION_BUS_ADDRESS", "disabled:"); // A library in it looks for a keyring.
        this.process = builder.start();
        try {
            this.unsealKey = awaitUnsealKey();
            this.http = HttpClient.newBuilder().sslContext(trusting()).build();
            post("sys/mounts/transit", "{'type':'transit'}");
        } catch (IOException | InterruptedException | GeneralSecurityException | AssertionError e) {
            process.destroyForcibly();
            throw e;
        }
    }

    private String awaitUnsealKey() throws IOException, InterruptedException {
        for (; ; ) {
            String log = Files.readString(directory.resolve("log"), StandardCharsets.ISO_8859_1);
            Matcher key = UNSEAL_KEY.matcher(log);
            if (key.find()) {
                return key.group(1);
            }
            if (process.waitFor(20, TimeUnit.MILLISECONDS)) {
                throw new AssertionError("Vault has ended:\n" + log);
            }
        }
    }

    private SSLContext trusting() throws IOException, GeneralSecurityException {
        KeyStore store = KeyStore.getInstance("PKCS12");
        store.load(null, null);
        try (InputStream in = Files.newInputStream(authority())) {
            store.setCertificateEntry(
                    "vault", CertificateFactory.getInstance("X.509").generateCertificate(in));
        }
        TrustManagerFactory trust = TrustManagerFactory.getInstance(TrustManagerFactory.getDefaultAlgorithm());
        trust.init(store);
        SSLContext context = SSLContext.getInstance("TLS");
        context.init(null, trust.getTrustManagers(), null);
        return context;
    }

    /** The PEM file of the authority that issued its certificate. */
    public Path authority() {
        return directory.resolve("vault-ca.pem");
    }

    /** Creates an Ed25519 key, and returns its address as a signer. */
    public String createKey(String name) throws IOException, InterruptedException {
        post("transit/keys/" + name, "{'type':'ed25519'}");
        return signer(name);
    }

    /** The address of a key as a signer. */
    public String signer(String name) {
        return "vault:" + url + "transit/keys/" + name;
    }

    /** Makes it refuse every request until {@link #unseal}. */
    public void seal() throws IOException, InterruptedException {
        post("sys/seal", "{}");
    }

    /** Ends {@link #seal}. */
    public void unseal() throws IOException, InterruptedException {
        post("sys/unseal", "{'key':'" + unsealKey + "'}");
    }

    /** Posts JSON with apostrophes for quotes, and returns the answer, which must be a success. */
    public String post(String path, String body) throws IOException, InterruptedException {
        HttpResponse<String> answer = http.send(
                HttpRequest.newBuilder(URI.create(url + path))
                        .header("X-Vault-Token", ROOT_TOKEN)
                        .POST(HttpRequest.BodyPublishers.ofString(body.replace('\'', '"')))
                        .build(),
                HttpResponse.BodyHandlers.ofString());
        if (answer.statusCode() / 100 != 2) {
            throw new AssertionError(path + ": " + answer.statusCode() + " " + answer.body());
        }
        return answer.body();
    }

    @Override
    public void close() {
        process.destroyForcibly().onExit().join();
    }
}
