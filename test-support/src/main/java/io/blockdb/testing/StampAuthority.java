package io.blockdb.testing;

import static java.nio.charset.StandardCharsets.UTF_8;

import com.sun.net.httpserver.HttpServer;
import java.io.IOException;
import java.io.InputStream;
import java.io.InterruptedIOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.nio.file.Files;
import java.nio.file.Path;
import java.security.cert.CertificateException;
import java.security.cert.CertificateFactory;
import java.security.cert.X509Certificate;
import java.util.List;
import java.util.concurrent.atomic.AtomicInteger;

/** A time-stamping authority on loopback. {@code openssl ts} makes its stamps, under a root and an intermediate certificate. */
public final class StampAuthority implements AutoCloseable {
    /** The arguments of {@code openssl req} for a key that is quick to make. */
    public static final String NEW_KEY = "-newkey ec -pkeyopt ec_paramgen_curve:P-256";

    /** The extension of a certificate that may stamp. */
    public static final String FOR_STAMPS = "extendedKeyUsage=critical,timeStamping";

    private final String program = Program.OPENSSL.require();
    private final Path directory;
    private final HttpServer server;
    private final AtomicInteger requests = new AtomicInteger();

    /** Makes the keys in a directory, and listens. */
    public StampAuthority(Path directory) throws IOException, InterruptedException {
        this.directory = Files.createDirectories(directory);
        Files.writeString(directory.resolve("serial"), "01\n");
        Files.writeString(directory.resolve("empty.cnf"), "[req]\ndistinguished_name=d\n[d]\n");
        Files.writeString(directory.resolve("tsa.cnf"), """
                [tsa]
                default_tsa=new
                [new]
                serial=serial
                signer_digest=sha256
                default_policy=1.2.3.4
                digests=sha256,sha512
                ess_cert_id_alg=sha256
                [old]
                serial=serial
                signer_digest=sha512
                default_policy=1.2.3.4
                digests=sha256
                ess_cert_id_alg=sha1
                accuracy=secs:1
                ordering=yes
                tsa_name=yes
                clock_precision_digits=6
                """);
        certify("root", "", NEW_KEY, "basicConstraints=critical,CA:true");
        certify("middle", "root", NEW_KEY, "basicConstraints=critical,CA:true");
        certify("tsa", "middle", NEW_KEY, FOR_STAMPS);
        server = HttpServer.create(new InetSocketAddress(InetAddress.getLoopbackAddress(), 0), 0);
        server.createContext("/", exchange -> {
            try (exchange) {
                requests.incrementAndGet();
                byte[] reply = reply(exchange.getRequestBody().readAllBytes(), "-signer tsa.pem -inkey tsa.key");
                exchange.sendResponseHeaders(200, reply.length);
                exchange.getResponseBody().write(reply);
            }
        });
        server.start();
    }

    /**
     * Makes NAME.key and NAME.pem.
     *
     * @param issuer the name of another certificate; empty: it signs itself
     */
    public void certify(String name, String issuer, String key, String extension) throws IOException {
        openssl("req -config empty.cnf -x509 -nodes -days 2 " + key + " -keyout " + name + ".key -out " + name
                + ".pem -subj /CN=" + name + " -addext " + extension
                + (issuer.isEmpty() ? "" : " -CA " + issuer + ".pem -CAkey " + issuer + ".key"));
    }

    /** Answers a request, with further arguments of {@code openssl ts -reply}. The answer is also in reply.tsr. */
    public synchronized byte[] reply(byte[] request, String arguments) throws IOException {
        Files.write(directory.resolve("request.tsq"), request);
        openssl("ts -reply -config tsa.cnf -queryfile request.tsq -out reply.tsr -chain middle.pem " + arguments);
        return Files.readAllBytes(directory.resolve("reply.tsr"));
    }

    /** Runs OpenSSL in the directory. Spaces separate the arguments. */
    public void openssl(String arguments) throws IOException {
        ProcessBuilder builder =
                new ProcessBuilder(program).directory(directory.toFile()).redirectErrorStream(true);
        builder.command().addAll(List.of(arguments.split(" ", -1)));
        Process process = builder.start();
        String output = new String(process.getInputStream().readAllBytes(), UTF_8);
        try {
            if (process.waitFor() != 0) {
                throw new IOException("openssl " + arguments + ": " + output);
            }
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
            throw new InterruptedIOException();
        }
    }

    /** Where it takes requests. */
    public String url() {
        return "http://127.0.0.1:" + server.getAddress().getPort() + "/";
    }

    /** How many requests it has received over HTTP. */
    public int requests() {
        return requests.get();
    }

    /** The PEM file of the root certificate. */
    public Path root() {
        return directory.resolve("root.pem");
    }

    /** The certificate in NAME.pem, as a list of trusted ones. */
    public List<X509Certificate> trusting(String name) throws IOException, CertificateException {
        try (InputStream in = Files.newInputStream(directory.resolve(name + ".pem"))) {
            return List.of(
                    (X509Certificate) CertificateFactory.getInstance("X.509").generateCertificate(in));
        }
    }

    @Override
    public void close() {
        server.stop(0);
    }
}
