package io.blockdb.server.security.tls;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertNull;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.blockdb.server.config.ClientAuth;
import io.blockdb.server.config.ServerConfig;
import io.blockdb.testing.Program;
import io.blockdb.tls.PemFile;
import io.blockdb.tls.TlsException;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.PosixFilePermissions;
import java.time.Duration;
import java.time.Instant;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

@Tag("gate")
class CertificatesTest {
    @TempDir
    private static Path shared;

    private static Identity rsa;
    private static Identity curve;

    @TempDir
    private Path temp;

    @BeforeAll
    static void makeIdentities() throws Exception {
        rsa = Identity.make(shared, "RSA", "rsa");
        curve = Identity.make(shared, "EC", "curve");
    }

    @Test
    void withoutACertificateThereIsNoTls() throws Exception {
        assertNull(Certificates.read(ServerConfig.defaults(), Instant.now()));
    }

    @Test
    void readsACertificateAndItsKey() throws Exception {
        Path chain = Files.writeString(
                temp.resolve("chain.pem"),
                "Some words before\n"
                        + Identity.pem("CERTIFICATE", rsa.certificate().getEncoded()));

        Certificates certificates = read(chain, rsa.writeKey(temp.resolve("key.pem")), Map.of());

        assertTrue(certificates.description().startsWith("CN=rsa, valid until "), certificates.description());
    }

    @Test
    void readsAnEncryptedKeyWithThePasswordOfTheEnvironmentOrAFile() throws Exception {
        Path certificate = curve.writeCertificate(temp.resolve("c.pem"));
        Path key = curve.writeEncryptedKey(temp.resolve("k.pem"), "open sesame");
        Path password = Files.writeString(temp.resolve("password"), "open sesame\n");

        read(certificate, key, Map.of("tls.key_password", "open sesame"));
        read(certificate, key, Map.of("tls.key_password_file", password.toString()));
        assertRefused("wrong password", certificate, key, Map.of("tls.key_password", "open barley"));
        assertRefused("set tls.key_password_file, or BLOCKDB_TLS_KEY_PASSWORD", certificate, key, Map.of());
    }

    @Test
    void reportsMistakesInAFile() throws Exception {
        Path certificate = rsa.writeCertificate(temp.resolve("c.pem"));
        Path key = rsa.writeKey(temp.resolve("k.pem"));
        Path old = Files.writeString(temp.resolve("old.pem"), Identity.pem("RSA PRIVATE KEY", new byte[] {1}));
        Path text = Files.writeString(temp.resolve("text.pem"), "no certificate");
        Path broken = Files.writeString(temp.resolve("broken.pem"), Identity.pem("CERTIFICATE", new byte[] {1, 2}));

        assertRefused(
                "contains no RSA key, which the certificate needs", certificate, curve.writeKey(temp.resolve("e.pem")));
        assertRefused("contains no RSA key", certificate, old);
        assertRefused("contains no certificate: expected", key, key);
        assertRefused("contains no private key: expected", certificate, certificate);
        assertRefused("expected a PEM file", text, key);
        assertRefused("certificate 1 cannot be read", broken, key);
        assertThrows(IOException.class, () -> read(temp.resolve("none.pem"), key, Map.of()));
    }

    @ParameterizedTest
    @CsvSource({
        "RSA, rsa_keygen_bits:2048",
        "EC, ec_paramgen_curve:P-256",
        "EC, ec_paramgen_curve:P-384",
        "EC, ec_paramgen_curve:P-521"
    })
    void readsKeysOfPkcs1AndSec1(String algorithm, String option) throws Exception {
        openssl("genpkey -algorithm " + algorithm + " -pkeyopt " + option + " -out pkcs8.pem");
        openssl("req -x509 -key pkcs8.pem -subj /CN=test -out c.pem");
        openssl("pkey -traditional -in pkcs8.pem -out k.pem");
        Path key = temp.resolve("k.pem");
        assertTrue(Files.readString(key).startsWith("-----BEGIN " + algorithm + " PRIVATE KEY"));

        read(temp.resolve("c.pem"), key, Map.of());
        assertRefused("k.pem", rsa.writeCertificate(temp.resolve("rsa.pem")), key);
        assertRefused("k.pem", curve.writeCertificate(temp.resolve("curve.pem")), key);
    }

    @Test
    void theAdviceForAnEncryptedKeyOfSec1Works() throws Exception {
        curve.writeKey(temp.resolve("plain.pem"));
        openssl("pkey -traditional -aes128 -in plain.pem -out old.pem -passout pass:secret");
        openssl("pkcs8 -topk8 -v2 aes-256-cbc -in old.pem -out new.pem -passin pass:secret -passout pass:secret");

        read(
                curve.writeCertificate(temp.resolve("c.pem")),
                temp.resolve("new.pem"),
                Map.of("tls.key_password", "secret"));
    }

    private void openssl(String arguments) throws Exception {
        ProcessBuilder builder = new ProcessBuilder(Program.OPENSSL.require())
                .directory(temp.toFile())
                .redirectErrorStream(true);
        builder.command().addAll(List.of(arguments.split(" ", -1)));
        Process process = builder.start();
        String said = new String(process.getInputStream().readAllBytes(), StandardCharsets.UTF_8);
        assertEquals(0, process.waitFor(), said);
    }

    @Test
    void aRenewalNeedsWholeFilesThatAreValidNow() throws Exception {
        Path certificate = rsa.writeCertificate(temp.resolve("c.pem"));
        Path key = rsa.writeKey(temp.resolve("k.pem"));
        Certificates inUse = read(certificate, key, Map.of());
        Instant now = Instant.now();
        assertNull(inUse.renewed(now));
        curve.writeKey(key);
        assertNull(inUse.renewed(now), "the key has come first");

        String whole = Identity.pem("CERTIFICATE", curve.certificate().getEncoded());
        for (int length : List.of(3, 20, 200, whole.length() - 2)) {
            for (String before : List.of("", whole)) {
                Files.writeString(certificate, before + whole.substring(0, length));
                assertThrows(TlsException.class, () -> inUse.renewed(now));
            }
        }
        Files.writeString(certificate, whole);
        assertThrows(TlsException.class, () -> inUse.renewed(now.minus(Duration.ofDays(1))));
        assertThrows(TlsException.class, () -> inUse.renewed(now.plus(Duration.ofDays(60))));
        assertTrue(inUse.renewed(now).description().startsWith("CN=curve"));
    }

    @Test
    void otherAuthoritiesForClientsAreARenewalToo() throws Exception {
        Path authority = rsa.writeCertificate(temp.resolve("ca.pem"));
        Certificates inUse = read(
                rsa.writeCertificate(temp.resolve("c.pem")),
                rsa.writeKey(temp.resolve("k.pem")),
                Map.of("tls.client_ca", authority.toString(), "tls.client_auth", "required"));

        curve.writeCertificate(authority);

        assertEquals(ClientAuth.REQUIRED, inUse.renewed(Instant.now()).clientAuth());
    }

    /** The files were created with OpenSSL 3.0. */
    @Test
    void aPasswordNeedNotBeAscii() throws Exception {
        read(fixture("certificate.pem"), fixture("password-not-ascii.pem"), Map.of("tls.key_password", "schlüssel"));
        assertRefused(
                "wrong password",
                fixture("certificate.pem"),
                fixture("password-not-ascii.pem"),
                Map.of("tls.key_password", "schlussel"));
    }

    @ParameterizedTest
    @CsvSource(
            quoteCharacter = '"',
            value = {
                "certificate.pem, scrypt.pem, is encrypted with an algorithm that Java does not support, openssl pkcs8 -topk8 -v2",
                "certificate.pem, des3.pem, is encrypted with an algorithm that Java does not support, openssl pkcs8 -topk8 -v2",
                "certificate.pem, sec1-encrypted.pem, contains an encrypted 'EC PRIVATE KEY', openssl pkcs8 -topk8 -v2",
                "certificate.pem, both.p12, is binary (DER or PKCS #12), openssl pkcs12 -nodes -in",
                "secp256k1-certificate.pem, secp256k1-key.pem, cannot be used for TLS: Curve not, openssl genpkey"
            })
    void namesTheCauseAndACommandThatHelps(String certificate, String key, String cause, String command)
            throws Exception {
        Map<String, String> password = Map.of("tls.key_password", "secret");

        assertRefused(cause, fixture(certificate), fixture(key), password);
        assertRefused(command, fixture(certificate), fixture(key), password);
    }

    private static Path fixture(String name) throws Exception {
        return Path.of(CertificatesTest.class.getResource(name).toURI());
    }

    @Test
    void aChainWhoseLinksDoNotFitIsRefused() throws Exception {
        Path chain = Files.writeString(
                temp.resolve("chain.pem"),
                Identity.pem("CERTIFICATE", rsa.certificate().getEncoded())
                        + Identity.pem("CERTIFICATE", curve.certificate().getEncoded()));

        assertRefused("Certificate chain is not valid", chain, rsa.writeKey(temp.resolve("k.pem")));
    }

    @Test
    void aKeyOfAnotherCertificateIsRefused() throws Exception {
        Identity other = Identity.make(temp, "RSA", "other");

        assertRefused(
                "is not the key of the certificate",
                rsa.writeCertificate(temp.resolve("c.pem")),
                other.writeKey(temp.resolve("k.pem")));
    }

    @Test
    void warnsAboutExpiryAndPermissions() throws Exception {
        Path certificate = rsa.writeCertificate(temp.resolve("c.pem"));
        Path key = rsa.writeKey(temp.resolve("k.pem"));
        Files.setPosixFilePermissions(key, PosixFilePermissions.fromString("rw-r--r--"));

        String late = warnings(certificate, key, Instant.now().plus(Duration.ofDays(60)));
        String early = warnings(certificate, key, Instant.now().minus(Duration.ofDays(60)));

        assertTrue(late.contains("the certificate expired on"), late);
        assertTrue(late.contains("every user of this machine can read the private key"), late);
        assertTrue(early.contains("is not valid before"), early);
        Files.setPosixFilePermissions(key, PosixFilePermissions.fromString("rw-r-----"));
        assertEquals("", warnings(certificate, key, Instant.now()));
    }

    @Test
    void warnsBeforeACertificateExpires() throws Exception {
        Path certificate = rsa.writeCertificate(temp.resolve("c.pem"));
        Path key = rsa.writeKey(temp.resolve("k.pem"));
        Files.setPosixFilePermissions(key, PosixFilePermissions.fromString("rw-------"));
        Instant end = rsa.certificate().getNotAfter().toInstant();

        assertEquals("", warnings(certificate, key, end.minus(Duration.ofDays(12))));
        assertEquals(
                certificate + ": the certificate expires on " + end,
                warnings(certificate, key, end.minus(Duration.ofDays(11))));
    }

    @ParameterizedTest
    @CsvSource({"7, 42", "90, 540", "730, 720"})
    void theWarningTakesAQuarterOfTheLifetimeAndAtMostThirtyDays(int days, int hours) throws Exception {
        // The authority dates its certificates back by one day.
        new TestAuthority(temp, Duration.ofDays(days)).issue("a", Duration.ofDays(days - 1L), "127.0.0.1");
        Path file = temp.resolve("a.pem");
        CertificateExpiry expiry =
                CertificateExpiry.of("tls.certificate", file, PemFile.read(file).certificates());

        assertEquals(hours, Duration.between(expiry.warnFrom(), expiry.end()).toHours());
        assertEquals(List.of(), CertificateExpiry.warnings(List.of(expiry), Instant.now()));
    }

    @Test
    void warnsIfClientCertificatesAreNotRequired() throws Exception {
        Path certificate = rsa.writeCertificate(temp.resolve("c.pem"));
        Certificates certificates =
                read(certificate, rsa.writeKey(temp.resolve("k.pem")), Map.of("tls.client_ca", certificate.toString()));

        assertTrue(
                certificates.warnings(Instant.now()).get(0).contains("clients are not asked for a certificate"),
                "warned");
    }

    @Test
    void messagesContainNoPassword() throws Exception {
        Path key = curve.writeEncryptedKey(temp.resolve("k.pem"), "open sesame");
        TlsException e = assertThrows(
                TlsException.class,
                () -> read(curve.writeCertificate(temp.resolve("c.pem")), key, Map.of("tls.key_password", "secret")));

        assertFalse(e.toString().contains("secret"), e.toString());
    }

    private static String warnings(Path certificate, Path key, Instant now) throws IOException {
        Certificates certificates = Certificates.read(tls(certificate, key, Map.of()), now);
        return certificates == null ? "none" : String.join("\n", certificates.warnings(now));
    }

    private static void assertRefused(String why, Path certificate, Path key) {
        assertRefused(why, certificate, key, Map.of());
    }

    private static void assertRefused(String why, Path certificate, Path key, Map<String, String> more) {
        TlsException e = assertThrows(TlsException.class, () -> read(certificate, key, more));
        assertTrue(e.getMessage().contains(why), e.getMessage());
    }

    private static Certificates read(Path certificate, Path key, Map<String, String> more) throws IOException {
        Certificates read = Certificates.read(tls(certificate, key, more), Instant.now());
        assertTrue(read != null, "TLS is on");
        return read;
    }

    private static ServerConfig tls(Path certificate, Path key, Map<String, String> more) {
        Map<String, String> settings = new HashMap<>(more);
        settings.put("tls.certificate", certificate.toString());
        settings.put("tls.key", key.toString());
        return ServerConfig.of(settings);
    }
}
