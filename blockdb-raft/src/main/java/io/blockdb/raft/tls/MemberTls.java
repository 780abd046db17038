package io.blockdb.raft.tls;

import static java.nio.charset.StandardCharsets.US_ASCII;

import io.blockdb.base.LedgerId;
import io.blockdb.proof.Origin;
import io.blockdb.proof.SigningKey;
import java.io.ByteArrayInputStream;
import java.net.Socket;
import java.security.GeneralSecurityException;
import java.security.KeyFactory;
import java.security.KeyPair;
import java.security.KeyPairGenerator;
import java.security.Principal;
import java.security.PrivateKey;
import java.security.PublicKey;
import java.security.SecureRandom;
import java.security.Signature;
import java.security.cert.CertificateException;
import java.security.cert.CertificateFactory;
import java.security.cert.X509Certificate;
import java.security.spec.ECGenParameterSpec;
import java.security.spec.PKCS8EncodedKeySpec;
import java.security.spec.X509EncodedKeySpec;
import javax.crypto.SecretKeyFactory;
import javax.crypto.spec.PBEKeySpec;
import javax.net.ssl.KeyManager;
import javax.net.ssl.SSLEngine;
import javax.net.ssl.TrustManager;
import javax.net.ssl.X509ExtendedKeyManager;
import javax.net.ssl.X509ExtendedTrustManager;
import org.apache.ratis.grpc.GrpcTlsConfig;
import org.jspecify.annotations.Nullable;

/**
 * Builds the mutual TLS configuration for connections between members.
 *
 * <p>With a shared secret, every member derives the same Ed25519 issuer key by PBKDF2. That key signs a certificate for
 * a key pair that this process generates. A member trusts every certificate that the issuer key has signed, whatever
 * its name, so any server that has the secret is a member.
 */
public final class MemberTls {
    private static final int PBKDF2_ITERATIONS = 100_000;
    private static final byte[] SALT = "blockdb cluster tls 1".getBytes(US_ASCII);
    private static final byte[] PRIVATE_KEY_HEADER = DerEncoder.hex("302e020100300506032b657004220420");
    private static final byte[] PUBLIC_KEY_HEADER = DerEncoder.hex("302a300506032b6570032100");
    private static final byte[] ED25519 = DerEncoder.hex("300506032b6570");
    private static final byte[] VERSION_3 = DerEncoder.hex("a003020102");

    private MemberTls() {}

    public static GrpcTlsConfig of(MemberCredentials credentials) {
        return credentials instanceof MemberCertificate certificate
                ? mutual(certificate.own, certificate.trust)
                : issue((ClusterSecret) credentials);
    }

    private static GrpcTlsConfig mutual(KeyManager own, TrustManager trust) {
        return GrpcTlsConfig.newBuilder()
                .setMutualTls(true)
                .setKeyManager(own)
                .setTrustManager(trust)
                .setProtocols("TLSv1.3")
                .build();
    }

    private static GrpcTlsConfig issue(ClusterSecret secret) {
        try {
            byte[] seed = SecretKeyFactory.getInstance("PBKDF2WithHmacSHA256")
                    .generateSecret(new PBEKeySpec(secret.characters(), SALT, PBKDF2_ITERATIONS, 256))
                    .getEncoded();
            KeyFactory keys = KeyFactory.getInstance("Ed25519");
            PrivateKey issuer = keys.generatePrivate(new PKCS8EncodedKeySpec(join(PRIVATE_KEY_HEADER, seed)));
            PublicKey trusted = keys.generatePublic(new X509EncodedKeySpec(join(PUBLIC_KEY_HEADER, publicKey(seed))));
            KeyPairGenerator generator = KeyPairGenerator.getInstance("EC");
            generator.initialize(new ECGenParameterSpec("secp256r1"));
            KeyPair own = generator.generateKeyPair();
            return mutual(
                    new SingleKeyManager(own.getPrivate(), certificate(own.getPublic(), issuer)),
                    new SingleIssuerTrustManager(trusted));
        } catch (GeneralSecurityException e) {
            throw new IllegalStateException(
                    "this Java cannot encrypt connections between members: " + e.getMessage(), e);
        }
    }

    /** Derives the Ed25519 public key from a private seed, for which the JDK has no API. */
    private static byte[] publicKey(byte[] seed) {
        Origin unused = new Origin("tls", LedgerId.of(new byte[LedgerId.LENGTH]));
        return SigningKey.of(seed).verifierKey(unused).publicKey();
    }

    private static byte[] join(byte[] header, byte[] key) {
        byte[] joined = java.util.Arrays.copyOf(header, header.length + key.length);
        System.arraycopy(key, 0, joined, header.length, key.length);
        return joined;
    }

    private static X509Certificate certificate(PublicKey subject, PrivateKey issuer) throws GeneralSecurityException {
        byte[] serial = new byte[16];
        new SecureRandom().nextBytes(serial);
        // DER requires a positive serial number without a leading zero byte.
        serial[0] = (byte) ((serial[0] & 0x7f) | 0x40);
        byte[] content = DerEncoder.value(
                DerEncoder.SEQUENCE,
                VERSION_3,
                DerEncoder.value(DerEncoder.INTEGER, serial),
                ED25519,
                DerEncoder.name("blockdb cluster"),
                DerEncoder.value(
                        DerEncoder.SEQUENCE,
                        DerEncoder.value(DerEncoder.GENERALIZED_TIME, "20200101000000Z".getBytes(US_ASCII)),
                        DerEncoder.value(DerEncoder.GENERALIZED_TIME, "99991231235959Z".getBytes(US_ASCII))),
                DerEncoder.name("member"),
                subject.getEncoded());
        Signature signature = Signature.getInstance("Ed25519");
        signature.initSign(issuer);
        signature.update(content);
        byte[] certificate = DerEncoder.value(
                DerEncoder.SEQUENCE,
                content,
                ED25519,
                DerEncoder.value(DerEncoder.BIT_STRING, new byte[1], signature.sign()));
        return (X509Certificate)
                CertificateFactory.getInstance("X.509").generateCertificate(new ByteArrayInputStream(certificate));
    }

    /** Trusts any certificate that one issuer key has signed, without checking its name or validity period. */
    private static final class SingleIssuerTrustManager extends X509ExtendedTrustManager {
        private final PublicKey issuer;

        SingleIssuerTrustManager(PublicKey issuer) {
            this.issuer = issuer;
        }

        private void check(X509Certificate[] chain) throws CertificateException {
            try {
                chain[0].verify(issuer);
            } catch (GeneralSecurityException e) {
                throw new CertificateException("the other side does not know the secret of this cluster", e);
            }
        }

        @Override
        public void checkClientTrusted(X509Certificate[] chain, String type) throws CertificateException {
            check(chain);
        }

        @Override
        public void checkClientTrusted(X509Certificate[] chain, String type, Socket socket)
                throws CertificateException {
            check(chain);
        }

        @Override
        public void checkClientTrusted(X509Certificate[] chain, String type, SSLEngine engine)
                throws CertificateException {
            check(chain);
        }

        @Override
        public void checkServerTrusted(X509Certificate[] chain, String type) throws CertificateException {
            check(chain);
        }

        @Override
        public void checkServerTrusted(X509Certificate[] chain, String type, Socket socket)
                throws CertificateException {
            check(chain);
        }

        @Override
        public void checkServerTrusted(X509Certificate[] chain, String type, SSLEngine engine)
                throws CertificateException {
            check(chain);
        }

        @Override
        public X509Certificate[] getAcceptedIssuers() {
            return new X509Certificate[0];
        }
    }

    /** Presents the same certificate to every peer. */
    private static final class SingleKeyManager extends X509ExtendedKeyManager {
        private static final String ALIAS = "member";

        private final PrivateKey key;
        private final X509Certificate certificate;

        SingleKeyManager(PrivateKey key, X509Certificate certificate) {
            this.key = key;
            this.certificate = certificate;
        }

        @Override
        public String[] getClientAliases(String type, Principal[] issuers) {
            return new String[] {ALIAS};
        }

        @Override
        public String[] getServerAliases(String type, Principal[] issuers) {
            return new String[] {ALIAS};
        }

        @Override
        public String chooseClientAlias(String[] types, Principal[] issuers, Socket socket) {
            return ALIAS;
        }

        @Override
        public String chooseEngineClientAlias(String[] types, Principal[] issuers, SSLEngine engine) {
            return ALIAS;
        }

        @Override
        public String chooseServerAlias(String type, Principal[] issuers, Socket socket) {
            return ALIAS;
        }

        /**
         * Returns the alias only for the key type EC, which this key has. The JDK calls this method once for each key
         * type.
         */
        @Override
        public @Nullable String chooseEngineServerAlias(String type, Principal[] issuers, SSLEngine engine) {
            return type.contains("EC") ? ALIAS : null;
        }

        @Override
        public X509Certificate[] getCertificateChain(String alias) {
            return new X509Certificate[] {certificate};
        }

        @Override
        public PrivateKey getPrivateKey(String alias) {
            return key;
        }
    }
}
