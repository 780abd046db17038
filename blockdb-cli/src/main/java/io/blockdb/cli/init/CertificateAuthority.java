package io.blockdb.cli.init;

import java.io.ByteArrayInputStream;
import java.io.IOException;
import java.math.BigInteger;
import java.security.GeneralSecurityException;
import java.security.KeyPair;
import java.security.KeyPairGenerator;
import java.security.MessageDigest;
import java.security.PrivateKey;
import java.security.PublicKey;
import java.security.SecureRandom;
import java.security.Signature;
import java.security.cert.CertificateFactory;
import java.security.cert.X509Certificate;
import java.security.spec.ECGenParameterSpec;
import java.time.Duration;
import java.time.Instant;
import java.util.Arrays;
import java.util.Date;
import java.util.HexFormat;
import java.util.List;
import java.util.Locale;
import java.util.stream.Stream;
import org.bouncycastle.asn1.ASN1Encoding;
import org.bouncycastle.asn1.ASN1Integer;
import org.bouncycastle.asn1.DERBitString;
import org.bouncycastle.asn1.x500.X500Name;
import org.bouncycastle.asn1.x509.AlgorithmIdentifier;
import org.bouncycastle.asn1.x509.AuthorityKeyIdentifier;
import org.bouncycastle.asn1.x509.BasicConstraints;
import org.bouncycastle.asn1.x509.Certificate;
import org.bouncycastle.asn1.x509.ExtendedKeyUsage;
import org.bouncycastle.asn1.x509.Extension;
import org.bouncycastle.asn1.x509.ExtensionsGenerator;
import org.bouncycastle.asn1.x509.GeneralName;
import org.bouncycastle.asn1.x509.GeneralNames;
import org.bouncycastle.asn1.x509.KeyPurposeId;
import org.bouncycastle.asn1.x509.KeyUsage;
import org.bouncycastle.asn1.x509.SubjectKeyIdentifier;
import org.bouncycastle.asn1.x509.SubjectPublicKeyInfo;
import org.bouncycastle.asn1.x509.TBSCertificate;
import org.bouncycastle.asn1.x509.Time;
import org.bouncycastle.asn1.x509.V3TBSCertificateGenerator;
import org.bouncycastle.asn1.x9.X9ObjectIdentifiers;

/**
 * A private certificate authority (CA) that issues the TLS certificates for one database's servers. Clients trust the
 * CA, so they need no change when a certificate is renewed or a member is added.
 */
record CertificateAuthority(CertifiedKey root) {
    /**
     * The validity period of a server certificate. Apple's systems reject a certificate that is valid for more than 825
     * days, even from a private CA.
     */
    static final Duration SERVER_LIFETIME = Duration.ofDays(2 * 365);

    private static final Duration CA_LIFETIME = Duration.ofDays(30 * 365);

    /** How far a certificate's validity is backdated, to allow for clients whose clocks are behind. */
    private static final Duration BACKDATING = Duration.ofDays(1);

    private static final AlgorithmIdentifier SIGNATURE = new AlgorithmIdentifier(X9ObjectIdentifiers.ecdsa_with_SHA256);
    private static final int SERIAL_BITS = 128;
    private static final int KEY_ID_BYTES = 20;

    /** Creates a CA with a new key pair and a self-signed root certificate. */
    static CertificateAuthority create(Instant now) throws IOException, GeneralSecurityException {
        KeyPair keys = newKeys();
        ExtensionsGenerator extensions = new ExtensionsGenerator();
        extensions.addExtension(Extension.basicConstraints, true, new BasicConstraints(0));
        extensions.addExtension(Extension.keyUsage, true, new KeyUsage(KeyUsage.keyCertSign | KeyUsage.cRLSign));
        TBSCertificate content =
                content(name(keys.getPublic()), keys.getPublic(), keys.getPublic(), extensions, now, CA_LIFETIME);
        return new CertificateAuthority(new CertifiedKey(sign(content, keys.getPrivate()), keys.getPrivate()));
    }

    /**
     * Returns whether the root certificate has the subject name that {@link #create} derives from its key. For any
     * other root, {@link #issue} would name the wrong issuer.
     */
    boolean isOurs() throws GeneralSecurityException {
        X500Name subject =
                Certificate.getInstance(root.certificate().getEncoded()).getSubject();
        return subject.equals(name(root.certificate().getPublicKey()));
    }

    /**
     * Creates a server's key and certificate. Besides the given hosts, the certificate is valid for localhost and
     * 127.0.0.1, for programs on the server's machine.
     */
    CertifiedKey issue(List<Host> hosts, Instant now) throws IOException, GeneralSecurityException {
        GeneralName[] names = Stream.concat(hosts.stream(), Stream.of(Host.LOCALHOST, Host.LOOPBACK))
                .map(Host::inCertificate)
                .distinct()
                .toArray(GeneralName[]::new);
        ExtensionsGenerator extensions = new ExtensionsGenerator();
        extensions.addExtension(Extension.basicConstraints, true, new BasicConstraints(false));
        extensions.addExtension(Extension.keyUsage, true, new KeyUsage(KeyUsage.digitalSignature));
        extensions.addExtension(Extension.extendedKeyUsage, false, new ExtendedKeyUsage(KeyPurposeId.id_kp_serverAuth));
        extensions.addExtension(Extension.subjectAlternativeName, false, new GeneralNames(names));
        KeyPair keys = newKeys();
        PublicKey issuer = root.certificate().getPublicKey();
        TBSCertificate content =
                content(new X500Name("CN=BlockDB server"), keys.getPublic(), issuer, extensions, now, SERVER_LIFETIME);
        return new CertifiedKey(sign(content, root.key()), keys.getPrivate());
    }

    private static TBSCertificate content(
            X500Name subject,
            PublicKey key,
            PublicKey issuer,
            ExtensionsGenerator extensions,
            Instant now,
            Duration lifetime)
            throws IOException, GeneralSecurityException {
        // Strict clients, such as Python 3.13, require both key identifiers.
        extensions.addExtension(Extension.subjectKeyIdentifier, false, new SubjectKeyIdentifier(keyId(key)));
        extensions.addExtension(Extension.authorityKeyIdentifier, false, new AuthorityKeyIdentifier(keyId(issuer)));
        V3TBSCertificateGenerator content = new V3TBSCertificateGenerator();
        content.setSerialNumber(new ASN1Integer(new BigInteger(SERIAL_BITS, new SecureRandom())));
        content.setSignature(SIGNATURE);
        content.setIssuer(name(issuer));
        content.setSubject(subject);
        content.setSubjectPublicKeyInfo(SubjectPublicKeyInfo.getInstance(key.getEncoded()));
        content.setStartDate(new Time(Date.from(now.minus(BACKDATING)), Locale.ROOT));
        content.setEndDate(new Time(Date.from(now.plus(lifetime)), Locale.ROOT));
        content.setExtensions(extensions.generate());
        return content.generateTBSCertificate();
    }

    private static X509Certificate sign(TBSCertificate content, PrivateKey key)
            throws IOException, GeneralSecurityException {
        Signature signature = Signature.getInstance("SHA256withECDSA");
        signature.initSign(key);
        signature.update(content.getEncoded(ASN1Encoding.DER));
        Certificate signed = new Certificate(content, SIGNATURE, new DERBitString(signature.sign()));
        return (X509Certificate) CertificateFactory.getInstance("X.509")
                .generateCertificate(new ByteArrayInputStream(signed.getEncoded(ASN1Encoding.DER)));
    }

    /**
     * Derives a CA's name from its public key. The name is thus unique, so that a client can trust the CAs of several
     * databases.
     */
    private static X500Name name(PublicKey authority) throws GeneralSecurityException {
        return new X500Name("CN=BlockDB authority " + HexFormat.of().formatHex(keyId(authority), 0, Long.BYTES));
    }

    private static byte[] keyId(PublicKey key) throws GeneralSecurityException {
        return Arrays.copyOf(MessageDigest.getInstance("SHA-256").digest(key.getEncoded()), KEY_ID_BYTES);
    }

    /** Generates a P-256 key pair. Ed25519 is not used, because browsers do not accept it in certificates. */
    private static KeyPair newKeys() throws GeneralSecurityException {
        KeyPairGenerator generator = KeyPairGenerator.getInstance("EC");
        generator.initialize(new ECGenParameterSpec("secp256r1"));
        return generator.generateKeyPair();
    }
}
