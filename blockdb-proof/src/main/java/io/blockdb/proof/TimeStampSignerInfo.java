package io.blockdb.proof;

import java.io.IOException;
import java.security.AlgorithmParameters;
import java.security.GeneralSecurityException;
import java.security.MessageDigest;
import java.security.Signature;
import java.security.SignatureException;
import java.security.cert.CertPathBuilder;
import java.security.cert.CertPathBuilderException;
import java.security.cert.CertStore;
import java.security.cert.Certificate;
import java.security.cert.CertificateException;
import java.security.cert.CollectionCertStoreParameters;
import java.security.cert.PKIXBuilderParameters;
import java.security.cert.PKIXCertPathChecker;
import java.security.cert.TrustAnchor;
import java.security.cert.X509CertSelector;
import java.security.cert.X509Certificate;
import java.security.spec.PSSParameterSpec;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Collection;
import java.util.Date;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.stream.Collectors;

/**
 * Parses and verifies the single signature of a time stamp: a CMS SignerInfo (RFC 5652), with the signed attributes
 * that RFC 3161 and RFC 5816 require.
 */
final class TimeStampSignerInfo {
    static final String SHA_256 = "608648016503040201";
    static final String TST_INFO = "2a864886f70d0109100104";

    private static final String SHA_1 = "2b0e03021a";
    /**
     * Maps the OID of a digest algorithm, in hex, to its JCA name. It includes the RSA signature OIDs, which some
     * authorities put in the digest field.
     */
    private static final Map<String, String> DIGESTS = Map.of(
            SHA_256,
            "SHA-256",
            "608648016503040202",
            "SHA-384",
            "608648016503040203",
            "SHA-512",
            "608648016503040208",
            "SHA3-256",
            "608648016503040209",
            "SHA3-384",
            "60864801650304020a",
            "SHA3-512",
            "2a864886f70d01010b",
            "SHA-256",
            "2a864886f70d01010c",
            "SHA-384",
            "2a864886f70d01010d",
            "SHA-512");

    private static final String CONTENT_TYPE = "2a864886f70d010903";
    private static final String MESSAGE_DIGEST = "2a864886f70d010904";
    private static final String SIGNING_CERTIFICATE = "2a864886f70d010910020c";
    private static final String SIGNING_CERTIFICATE_V2 = "2a864886f70d010910022f";
    private static final String RSA_PSS = "2a864886f70d01010a";
    private static final String EXTENDED_KEY_USAGE = "2.5.29.37";
    private static final String QC_STATEMENTS = "1.3.6.1.5.5.7.1.3";
    private static final String TIME_STAMPING = "1.3.6.1.5.5.7.3.8";

    private final String digest;
    /**
     * The two encodings of the signed attributes that the signature may cover: as received, and in DER. The standard
     * requires DER, but some authorities sign the bytes that they send.
     */
    private final List<byte[]> signedEncodings;

    private final byte[] contentDigest;
    private final String certificateDigest;
    private final byte[] certificateHash;
    private final String algorithm;
    private final byte[] parameters;
    private final byte[] signature;

    TimeStampSignerInfo(BerValue info) throws MalformedException {
        info.next(BerValue.INTEGER);
        // Skip the signer identifier, which is not signed. The certificate is found by its hash in the signed
        // attributes.
        info.next();
        digest = digest(info.next(BerValue.SEQUENCE).oid());
        BerValue list = info.next(BerValue.FIELD);
        byte[] asSent = list.encoded();
        asSent[0] = BerValue.SET;
        signedEncodings = List.of(asSent, list.distinguished(BerValue.SET));
        Map<String, BerValue> attributes = new HashMap<>();
        while (list.hasNext()) {
            BerValue attribute = list.next(BerValue.SEQUENCE);
            if (attributes.put(attribute.oid(), attribute.next(BerValue.SET)) != null) {
                throw new MalformedException("it has a signed attribute twice");
            }
        }
        BerValue type = attribute(attributes, CONTENT_TYPE, "content type");
        if (!type.oid().equals(TST_INFO)) {
            throw new MalformedException("what is signed is not a time stamp");
        }
        type.end();
        BerValue hash = attribute(attributes, MESSAGE_DIGEST, "message digest");
        contentDigest = hash.octets();
        hash.end();

        boolean isV2 = attributes.containsKey(SIGNING_CERTIFICATE_V2);
        BerValue id = attribute(attributes, isV2 ? SIGNING_CERTIFICATE_V2 : SIGNING_CERTIFICATE, "signing certificate")
                .next(BerValue.SEQUENCE)
                .next(BerValue.SEQUENCE)
                .next(BerValue.SEQUENCE);
        String byDefault = isV2 ? SHA_256 : SHA_1;
        String idHash = id.at(BerValue.SEQUENCE) ? id.next().oid() : byDefault;
        certificateDigest = idHash.equals(SHA_1) ? "SHA-1" : digest(idHash);
        certificateHash = id.octets();

        BerValue named = info.next(BerValue.SEQUENCE);
        algorithm = algorithm(named.oid(), digest.replace("SHA-", "SHA"));
        parameters = named.at(BerValue.SEQUENCE) ? named.next().distinguished(BerValue.SEQUENCE) : new byte[0];
        signature = info.octets();
        info.skip(BerValue.FIELD + 1);
        info.end();
    }

    private static BerValue attribute(Map<String, BerValue> attributes, String oid, String name)
            throws MalformedException {
        BerValue values = attributes.get(oid);
        if (values == null) {
            throw new MalformedException("it lacks the signed attribute '" + name + "'");
        }
        return values;
    }

    private static String digest(String oid) throws MalformedException {
        String name = DIGESTS.get(oid);
        if (name == null) {
            throw new MalformedException("it is signed with a hash other than SHA-2 or SHA-3 of 256 to 512 bits");
        }
        return name;
    }

    private static String algorithm(String oid, String hash) throws MalformedException {
        return switch (oid) {
            case "2a864886f70d010101" -> hash + "withRSA";
            case "2a864886f70d01010b" -> "SHA256withRSA";
            case "2a864886f70d01010c" -> "SHA384withRSA";
            case "2a864886f70d01010d" -> "SHA512withRSA";
            case RSA_PSS -> "RSASSA-PSS";
            case "2a8648ce3d0201" -> hash + "withECDSA";
            case "2a8648ce3d040302" -> "SHA256withECDSA";
            case "2a8648ce3d040303" -> "SHA384withECDSA";
            case "2a8648ce3d040304" -> "SHA512withECDSA";
            case "60864801650304030a" -> "SHA3-256withECDSA";
            case "60864801650304030b" -> "SHA3-384withECDSA";
            case "60864801650304030c" -> "SHA3-512withECDSA";
            case "60864801650304030e" -> "SHA3-256withRSA";
            case "60864801650304030f" -> "SHA3-384withRSA";
            case "608648016503040310" -> "SHA3-512withRSA";
            case "2b6570" -> "Ed25519";
            default ->
                throw new MalformedException("its signature is not RSA or ECDSA with SHA-2 or SHA-3, or Ed25519");
        };
    }

    /**
     * Verifies the signature over {@code content}, and checks that the signing certificate is dedicated to time
     * stamping and chained to a trusted root at the given time.
     *
     * @return the signing certificate
     */
    X509Certificate verify(
            byte[] content, Instant time, List<X509Certificate> included, Collection<X509Certificate> roots)
            throws GeneralSecurityException {
        if (!MessageDigest.isEqual(MessageDigest.getInstance(digest).digest(content), contentDigest)) {
            throw new SignatureException("its content is not what was signed");
        }
        List<X509Certificate> known = new ArrayList<>(included);
        known.addAll(roots);
        X509Certificate signer = signerAmong(known);
        if (!isSignedBy(signer, signedEncodings.get(0)) && !isSignedBy(signer, signedEncodings.get(1))) {
            throw new SignatureException("its signature is invalid");
        }
        // The key usage must include digitalSignature (bit 0) or nonRepudiation (bit 1); see RFC 5280, 4.2.1.12.
        boolean[] usage = signer.getKeyUsage();
        if (usage != null && !usage[0] && !usage[1]) {
            throw new CertificateException("the key of its certificate is not meant for signatures");
        }
        Set<String> critical = signer.getCriticalExtensionOIDs();
        if (critical == null
                || !critical.contains(EXTENDED_KEY_USAGE)
                || !List.of(TIME_STAMPING).equals(signer.getExtendedKeyUsage())) {
            throw new CertificateException("its certificate is not meant for time stamps alone");
        }
        checkChain(signer, time, known, roots);
        return signer;
    }

    private boolean isSignedBy(X509Certificate signer, byte[] attributes) throws GeneralSecurityException {
        Signature check = Signature.getInstance(algorithm);
        if (algorithm.equals("RSASSA-PSS")) {
            check.setParameter(pss());
        }
        check.initVerify(signer.getPublicKey());
        check.update(attributes);
        return check.verify(signature);
    }

    private X509Certificate signerAmong(List<X509Certificate> known) throws GeneralSecurityException {
        MessageDigest hash = MessageDigest.getInstance(certificateDigest);
        for (X509Certificate each : known) {
            if (MessageDigest.isEqual(hash.digest(each.getEncoded()), certificateHash)) {
                return each;
            }
        }
        throw new CertificateException("it does not include the certificate that signed it, in a form that Java reads");
    }

    private PSSParameterSpec pss() throws GeneralSecurityException {
        AlgorithmParameters decoded = AlgorithmParameters.getInstance(algorithm);
        try {
            decoded.init(parameters);
        } catch (IOException e) {
            throw new SignatureException("the parameters of its signature cannot be read", e);
        }
        PSSParameterSpec spec = decoded.getParameterSpec(PSSParameterSpec.class);
        if (!spec.getDigestAlgorithm().equals(digest)) {
            throw new SignatureException("its signature uses another hash than " + digest);
        }
        return spec;
    }

    // The JDK's certificate API takes a Date, not an Instant.
    @SuppressWarnings("JavaUtilDate")
    private static void checkChain(
            X509Certificate signer, Instant time, List<X509Certificate> known, Collection<X509Certificate> roots)
            throws GeneralSecurityException {
        if (time.isBefore(signer.getNotBefore().toInstant())
                || time.isAfter(signer.getNotAfter().toInstant())) {
            throw new CertificateException("its certificate was not valid at " + time);
        }
        X509CertSelector target = new X509CertSelector();
        target.setCertificate(signer);
        PKIXBuilderParameters rules = new PKIXBuilderParameters(
                roots.stream().map(root -> new TrustAnchor(root, null)).collect(Collectors.toSet()), target);
        rules.setDate(Date.from(time));
        rules.setRevocationEnabled(false);
        // Accept policy qualifiers, which are only human-readable notices or their URLs.
        rules.setPolicyQualifiersRejected(false);
        rules.addCertPathChecker(new QualifiedStatements());
        rules.addCertStore(CertStore.getInstance("Collection", new CollectionCertStoreParameters(known)));
        try {
            CertPathBuilder.getInstance("PKIX").build(rules);
        } catch (CertPathBuilderException e) {
            throw new CertificateException(
                    "no valid chain leads from its certificate '" + signer.getSubjectX500Principal()
                            + "' to a trusted one",
                    e);
        }
    }

    /**
     * Accepts the qcStatements extension of a qualified certificate (RFC 3739). It may be marked critical, but does not
     * restrict time stamps.
     */
    private static final class QualifiedStatements extends PKIXCertPathChecker {
        @Override
        public void init(boolean forward) {}

        @Override
        public boolean isForwardCheckingSupported() {
            return true;
        }

        @Override
        public Set<String> getSupportedExtensions() {
            return Set.of(QC_STATEMENTS);
        }

        @Override
        public void check(Certificate certificate, Collection<String> unresolvedCritical) {
            unresolvedCritical.remove(QC_STATEMENTS);
        }
    }
}
