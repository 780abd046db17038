package io.blockdb.proof;

import java.io.ByteArrayInputStream;
import java.math.BigInteger;
import java.nio.charset.StandardCharsets;
import java.security.GeneralSecurityException;
import java.security.MessageDigest;
import java.security.cert.CertificateException;
import java.security.cert.CertificateFactory;
import java.security.cert.X509Certificate;
import java.time.Instant;
import java.time.format.DateTimeParseException;
import java.util.ArrayList;
import java.util.Collection;
import java.util.HexFormat;
import java.util.List;
import java.util.Optional;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;

/**
 * A trusted time stamp of a checkpoint: the response of a time-stamping authority (RFC 3161). It proves that the
 * checkpoint's history existed at the stamped time. The stamp covers the SHA-256 of the checkpoint's text without the
 * signature lines, because those vary.
 *
 * <p>An instance is only well-formed; use {@link #verify} to check that it is valid. Immutable.
 */
public final class TimeStamp {
    private static final int LENGTH_MAX = 64 << 10;
    private static final String SIGNED_DATA = "2a864886f70d010702";
    /**
     * The OID of the extension that marks a qualified time stamp (ETSI EN 319 422). It imposes no restriction, so it is
     * accepted even if critical.
     */
    private static final String QC_STATEMENTS = "2b06010505070103";

    private static final Pattern TIME =
            Pattern.compile("(\\d{4})(\\d\\d)(\\d\\d)(\\d\\d)(\\d\\d)(\\d\\d)(?:(\\.\\d{1,9})\\d*)?Z");

    private final byte[] content;
    private final byte[] imprint;
    private final Instant time;
    private final @Nullable BigInteger nonce;
    private final List<X509Certificate> certificates = new ArrayList<>();
    private final TimeStampSignerInfo signer;

    private TimeStamp(BerValue signedData) throws MalformedException {
        signedData.next(BerValue.INTEGER);
        signedData.next(BerValue.SET);
        BerValue wrapped = signedData.next(BerValue.SEQUENCE);
        if (!wrapped.oid().equals(TimeStampSignerInfo.TST_INFO)) {
            throw new MalformedException("its content is not a time stamp");
        }
        content = wrapped.next(BerValue.FIELD).octets();
        if (signedData.at(BerValue.FIELD)) {
            readCertificates(signedData.next());
        }
        signedData.skip(BerValue.FIELD + 1);
        BerValue signers = signedData.next(BerValue.SET);
        signer = new TimeStampSignerInfo(signers.next(BerValue.SEQUENCE));
        signers.end();
        signedData.end();

        BerValue info = BerValue.sequence(content);
        if (!info.integer().equals(BigInteger.ONE)) {
            throw new MalformedException("its version is not 1");
        }
        info.next(BerValue.OID);
        BerValue hashed = info.next(BerValue.SEQUENCE);
        if (!hashed.next(BerValue.SEQUENCE).oid().equals(TimeStampSignerInfo.SHA_256)) {
            throw new MalformedException("what it stamps is not a hash of SHA-256");
        }
        imprint = hashed.octets();
        info.next(BerValue.INTEGER);
        time = parseTime(new String(info.next(BerValue.TIME).content(), StandardCharsets.US_ASCII));
        info.skip(BerValue.SEQUENCE);
        info.skip(BerValue.BOOLEAN);
        nonce = info.at(BerValue.INTEGER) ? info.integer() : null;
        info.skip(BerValue.FIELD);
        if (info.at(BerValue.FIELD + 1)) {
            rejectCriticalExtensions(info.next());
        }
        info.end();
    }

    /**
     * Encodes the RFC 3161 request to time-stamp a checkpoint. The request tells the authority to include its
     * certificate in the response.
     */
    public static byte[] request(Checkpoint checkpoint, long nonce) {
        byte[] algorithm = BerValue.encode(
                BerValue.SEQUENCE,
                BerValue.encode(BerValue.OID, HexFormat.of().parseHex(TimeStampSignerInfo.SHA_256)),
                BerValue.encode(BerValue.NULL));
        return BerValue.encode(
                BerValue.SEQUENCE,
                BerValue.encode(BerValue.INTEGER, new byte[] {1}),
                BerValue.encode(BerValue.SEQUENCE, algorithm, BerValue.encode(BerValue.OCTETS, imprint(checkpoint))),
                BerValue.encode(BerValue.INTEGER, BigInteger.valueOf(nonce).toByteArray()),
                BerValue.encode(BerValue.BOOLEAN, new byte[] {-1}));
    }

    /**
     * Parses an RFC 3161 response, such as {@code openssl ts -reply} writes, without verifying it.
     *
     * @throws MalformedException if the response is not well-formed, or the authority rejected the request
     */
    public static TimeStamp parse(byte[] response) throws MalformedException {
        try {
            if (response.length > LENGTH_MAX) {
                throw new MalformedException("it has " + response.length + " bytes, at most 64 KB are allowed");
            }
            BerValue all = BerValue.sequence(response);
            BigInteger status = all.next(BerValue.SEQUENCE).integer();
            if (!status.equals(BigInteger.ZERO) && !status.equals(BigInteger.ONE)) {
                throw new MalformedException("the authority has refused, with status " + status.intValue());
            }
            BerValue token = all.next(BerValue.SEQUENCE);
            all.end();
            if (!token.oid().equals(SIGNED_DATA)) {
                throw new MalformedException("it is not signed data");
            }
            return new TimeStamp(token.next(BerValue.FIELD).next(BerValue.SEQUENCE));
        } catch (MalformedException e) {
            throw new MalformedException("time stamp: " + e.getMessage());
        }
    }

    /**
     * Collects the X.509 certificates of the response. Some authorities also include attribute certificates, or
     * certificates that the JDK cannot parse, and these are skipped. If a skipped certificate is needed, verification
     * fails later.
     */
    private void readCertificates(BerValue list) throws MalformedException {
        while (list.hasNext()) {
            if (list.at(BerValue.SEQUENCE)) {
                certificate(list.next().encoded()).ifPresent(certificates::add);
            } else {
                list.next();
            }
        }
    }

    private static Optional<X509Certificate> certificate(byte[] encoded) {
        try {
            return Optional.of((X509Certificate)
                    CertificateFactory.getInstance("X.509").generateCertificate(new ByteArrayInputStream(encoded)));
        } catch (CertificateException unreadable) {
            return Optional.empty();
        }
    }

    private static void rejectCriticalExtensions(BerValue extensions) throws MalformedException {
        while (extensions.hasNext()) {
            BerValue extension = extensions.next(BerValue.SEQUENCE);
            if (!extension.oid().equals(QC_STATEMENTS) && extension.flag()) {
                throw new MalformedException("it has a critical extension that this program does not know");
            }
        }
    }

    private static Instant parseTime(String text) throws MalformedException {
        Matcher parts = TIME.matcher(text);
        try {
            return Instant.parse(parts.matches() ? parts.replaceFirst("$1-$2-$3T$4:$5:$6$7Z") : "");
        } catch (DateTimeParseException e) {
            throw new MalformedException("its time does not have the form YYYYMMDDhhmmssZ");
        }
    }

    private static byte[] imprint(Checkpoint checkpoint) {
        String note = checkpoint.note();
        String text = note.substring(0, note.lastIndexOf("\n\n") + 1);
        return Sha256.create().digest(text.getBytes(StandardCharsets.UTF_8));
    }

    /** Returns the stamped time, which can be trusted only after {@link #verify} has succeeded. */
    public Instant time() {
        return time;
    }

    /**
     * Returns whether this time stamp echoes the nonce of a {@link #request}, and so is the response to that request.
     */
    public boolean answers(long nonce) {
        return BigInteger.valueOf(nonce).equals(this.nonce);
    }

    /**
     * Checks that a trusted authority has stamped the checkpoint. The certificates must have been valid at the stamped
     * time. Revocation is not checked.
     *
     * @param roots the trusted root certificates, at least one
     * @return the subject name in the authority's certificate
     * @throws ProofException if the stamp covers another checkpoint, or is not valid
     */
    public String verify(Checkpoint checkpoint, Collection<X509Certificate> roots) throws ProofException {
        if (!MessageDigest.isEqual(imprint, imprint(checkpoint))) {
            throw new ProofException(ProofException.Step.CHECKPOINT, "the time stamp is of another checkpoint");
        }
        try {
            return signer.verify(content, time, certificates, roots)
                    .getSubjectX500Principal()
                    .toString();
        } catch (GeneralSecurityException e) {
            throw new ProofException(ProofException.Step.CHECKPOINT, "the time stamp is not valid: " + e.getMessage());
        }
    }
}
