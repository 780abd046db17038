package io.blockdb.server.security.tls;

import java.nio.file.Files;
import java.nio.file.Path;
import java.security.GeneralSecurityException;
import java.security.KeyPair;
import java.security.KeyPairGenerator;
import java.security.PublicKey;
import java.security.Signature;
import java.time.Duration;
import java.time.Instant;
import java.util.Date;
import java.util.Map;
import java.util.stream.Stream;
import org.bouncycastle.asn1.ASN1Encodable;
import org.bouncycastle.asn1.ASN1Integer;
import org.bouncycastle.asn1.DERBitString;
import org.bouncycastle.asn1.DERSequence;
import org.bouncycastle.asn1.x500.X500Name;
import org.bouncycastle.asn1.x509.AlgorithmIdentifier;
import org.bouncycastle.asn1.x509.BasicConstraints;
import org.bouncycastle.asn1.x509.Extension;
import org.bouncycastle.asn1.x509.Extensions;
import org.bouncycastle.asn1.x509.GeneralName;
import org.bouncycastle.asn1.x509.GeneralNames;
import org.bouncycastle.asn1.x509.SubjectPublicKeyInfo;
import org.bouncycastle.asn1.x509.TBSCertificate;
import org.bouncycastle.asn1.x509.Time;
import org.bouncycastle.asn1.x509.V3TBSCertificateGenerator;
import org.bouncycastle.asn1.x9.X9ObjectIdentifiers;

/** Issues certificates for members, which may be valid for only seconds. */
public final class TestAuthority {
    private static final AlgorithmIdentifier ECDSA = new AlgorithmIdentifier(X9ObjectIdentifiers.ecdsa_with_SHA256);

    private final Path directory;
    private final KeyPair keys = newKeys();
    private long serial;

    /** Writes its own certificate to {@code ca.pem} in a directory. */
    public TestAuthority(Path directory, Duration validFor) throws Exception {
        this.directory = Files.createDirectories(directory);
        write(
                "ca",
                keys.getPublic(),
                validFor,
                Extension.create(Extension.basicConstraints, true, new BasicConstraints(true)));
    }

    private static KeyPair newKeys() throws GeneralSecurityException {
        KeyPairGenerator generator = KeyPairGenerator.getInstance("EC");
        generator.initialize(256);
        return generator.generateKeyPair();
    }

    /** Writes or replaces a member's key and certificate, and returns the settings that name the files. */
    public Map<String, String> issue(String member, Duration validFor, String... addresses) throws Exception {
        KeyPair own = newKeys();
        GeneralNames hosts = new GeneralNames(Stream.of(addresses)
                .map(address -> new GeneralName(GeneralName.iPAddress, address))
                .toArray(GeneralName[]::new));
        Path certificate = write(
                member, own.getPublic(), validFor, Extension.create(Extension.subjectAlternativeName, false, hosts));
        Path key = Files.writeString(
                directory.resolve(member + ".key"),
                Identity.pem("PRIVATE KEY", own.getPrivate().getEncoded()));
        return Map.of(
                "cluster.certificate",
                certificate.toString(),
                "cluster.key",
                key.toString(),
                "cluster.ca",
                directory.resolve("ca.pem").toString());
    }

    private Path write(String name, PublicKey key, Duration validFor, Extension extension) throws Exception {
        V3TBSCertificateGenerator fields = new V3TBSCertificateGenerator();
        fields.setSerialNumber(new ASN1Integer(++serial));
        fields.setSignature(ECDSA);
        fields.setIssuer(new X500Name("CN=ca"));
        fields.setSubject(new X500Name("CN=" + name));
        fields.setStartDate(new Time(Date.from(Instant.now().minus(Duration.ofDays(1)))));
        fields.setEndDate(new Time(Date.from(Instant.now().plus(validFor))));
        fields.setSubjectPublicKeyInfo(SubjectPublicKeyInfo.getInstance(key.getEncoded()));
        fields.setExtensions(new Extensions(extension));
        TBSCertificate content = fields.generateTBSCertificate();
        Signature signer = Signature.getInstance("SHA256withECDSA");
        signer.initSign(keys.getPrivate());
        signer.update(content.getEncoded());
        byte[] certificate =
                new DERSequence(new ASN1Encodable[] {content, ECDSA, new DERBitString(signer.sign())}).getEncoded();
        return Files.writeString(directory.resolve(name + ".pem"), Identity.pem("CERTIFICATE", certificate));
    }
}
