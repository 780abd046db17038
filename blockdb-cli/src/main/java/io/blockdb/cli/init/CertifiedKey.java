package io.blockdb.cli.init;

import io.blockdb.tls.PemFile;
import io.blockdb.tls.PrivateKeyFile;
import java.io.IOException;
import java.io.StringWriter;
import java.nio.file.Path;
import java.security.GeneralSecurityException;
import java.security.PrivateKey;
import java.security.cert.X509Certificate;
import java.time.Instant;
import org.bouncycastle.util.io.pem.PemObject;
import org.bouncycastle.util.io.pem.PemWriter;
import org.jspecify.annotations.Nullable;

/** A certificate with its private key. */
record CertifiedKey(X509Certificate certificate, PrivateKey key) {
    /** The environment variable with the password of an encrypted private key. The server reads the same variable. */
    static final String PASSWORD_VARIABLE = "BLOCKDB_TLS_KEY_PASSWORD";

    /** Reads a certificate and its private key from PEM files, as the server does, and checks that they match. */
    static CertifiedKey read(Path certificateFile, Path keyFile, @Nullable String password) throws IOException {
        X509Certificate first = PemFile.read(certificateFile).certificates().get(0);
        String unlock = "set " + PASSWORD_VARIABLE + " to its password";
        return new CertifiedKey(first, PrivateKeyFile.read(keyFile, password, unlock, first.getPublicKey()));
    }

    Instant end() {
        return certificate.getNotAfter().toInstant();
    }

    String certificatePem() throws IOException, GeneralSecurityException {
        return pem("CERTIFICATE", certificate.getEncoded());
    }

    String keyPem() throws IOException {
        return pem("PRIVATE KEY", key.getEncoded());
    }

    private static String pem(String label, byte[] content) throws IOException {
        StringWriter text = new StringWriter();
        try (PemWriter writer = new PemWriter(text)) {
            writer.writeObject(new PemObject(label, content));
        }
        return text.toString();
    }
}
