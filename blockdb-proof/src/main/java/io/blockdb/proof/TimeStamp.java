package io.blockdb.proof;

import java.io.ByteArrayInputStream;
import java.math.BigInteger;
import java.nio.charset.StandardCharsets;
import java.security.GeneralSecurityException;
import java.security.MessageDigest;
import java.security.NoSuchAlgorithmException;
import java.security.cert.CertificateException;
import java.security.cert.CertificateFactory;
import java.security.cert.X509Certificate;
import java.time.Instant;
import java.time.format.DateTimeParseException;
import java.util.ArrayList;
import java.util.Collection;
import java.util.HexFormat;
import java.util.List;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;

/**
 * A time stamp of a checkpoint: the response of a time-stamping authority (RFC 3161). It proves that the history existed
 * at that time. What is stamped is the SHA-256 of the checkpoint's text without the signatures, because those vary.
 *
 * <p>An instance has the right form. {@link #verify} says whether it is true. Immutable.
 */
public final class TimeStamp {
    private static final int LENGTH_MAX = 64 << 10;
    private static final String SIGNED_DATA = "2a864886f70d010702";
    private static final Pattern TIME =
            Pattern.compile("(\\d{4})(\\d\\d)(\\d\\d)(\\d\\d)(\\d\\d)(\\d\\d)(?:(\\.\\d{1,9})\\d*)?Z");

    private final byte[] content;
    private final byte[] imprint;
    private final Instant time;
    private final @Nullable BigInteger nonce;
    private final List<X509Certificate> certificates = new ArrayList<>();
    private final TimeStampSignerInfo signer;

    private TimeStamp(DerValue signedData) throws MalformedException {
        signedData.next(DerValue.INTEGER);
        signedData.next(DerValue.SET);
        DerValue wrapped = signedData.next(DerValue.SEQUENCE);
        if (!wrapped.oid().equals(TimeStampSignerInfo.TST_INFO)) {
            throw new MalformedException("its content is not a time stamp");
        }
        content = wrapped.next(DerValue.FIELD).next(DerValue.OCTETS).content();
        if (signedData.at(DerValue.FIELD)) {
            readCertificates(signedData.next());
        }
        signedData.skip(DerValue.FIELD + 1);
        DerValue signers = signedData.next(DerValue.SET);
        signer = new TimeStampSignerInfo(signers.next(DerValue.SEQUENCE));
        signers.end();
        signedData.end();

        DerValue info = DerValue.sequence(content);
        if (!info.integer().equals(BigInteger.ONE)) {
            throw new MalformedException("its version is not 1");
        }
        info.next(DerValue.OID);
        DerValue hashed = info.next(DerValue.SEQUENCE);
        if (!hashed.next(DerValue.SEQUENCE).oid().equals(TimeStampSignerInfo.SHA_256)) {
            throw new MalformedException("what it stamps is not a hash of SHA-256");
        }
        imprint = hashed.next(DerValue.OCTETS).content();
        info.next(DerValue.INTEGER);
        time = parseTime(new String(info.next(DerValue.TIME).content(), StandardCharsets.US_ASCII));
        info.skip(DerValue.SEQUENCE);
        info.skip(DerValue.BOOLEAN);
        nonce = info.at(DerValue.INTEGER) ? info.integer() : null;
        info.skip(DerValue.FIELD);
        if (info.at(DerValue.FIELD + 1)) {
            refuseCritical(info.next());
        }
        info.end();
    }

    /** The request for a stamp of a checkpoint. It asks for the authority's certificate. */
    public static byte[] request(Checkpoint checkpoint, long nonce) {
        byte[] algorithm = DerValue.encode(
                DerValue.SEQUENCE,
                DerValue.encode(DerValue.OID, HexFormat.of().parseHex(TimeStampSignerInfo.SHA_256)),
                DerValue.encode(DerValue.NULL));
        return DerValue.encode(
                DerValue.SEQUENCE,
                DerValue.encode(DerValue.INTEGER, new byte[] {1}),
                DerValue.encode(DerValue.SEQUENCE, algorithm, DerValue.encode(DerValue.OCTETS, imprint(checkpoint))),
                DerValue.encode(DerValue.INTEGER, BigInteger.valueOf(nonce).toByteArray()),
                DerValue.encode(DerValue.BOOLEAN, new byte[] {-1}));
    }

    /**
     * Reads a response, as {@code openssl ts -reply} writes it.
     *
     * @throws MalformedException if it has another form, or is a refusal
     */
    public static TimeStamp parse(byte[] response) throws MalformedException {
        try {
            if (response.length > LENGTH_MAX) {
                throw new MalformedException("it has " + response.length + " bytes, at most 64 KB are allowed");
            }
            DerValue all = DerValue.sequence(response);
            BigInteger status = all.next(DerValue.SEQUENCE).integer();
            if (!status.equals(BigInteger.ZERO) && !status.equals(BigInteger.ONE)) {
                throw new MalformedException("the authority has refused, with status " + status.intValue());
            }
            DerValue token = all.next(DerValue.SEQUENCE);
            all.end();
            if (!token.oid().equals(SIGNED_DATA)) {
                throw new MalformedException("it is not signed data");
            }
            return new TimeStamp(token.next(DerValue.FIELD).next(DerValue.SEQUENCE));
        } catch (MalformedException e) {
            throw new MalformedException("time stamp: " + e.getMessage());
        }
    }

    private void readCertificates(DerValue list) throws MalformedException {
        while (list.hasNext()) {
            boolean usual = list.at(DerValue.SEQUENCE);
            byte[] encoded = list.next().encoded();
            try {
                if (usual) {
                    certificates.add((X509Certificate) CertificateFactory.getInstance("X.509")
                            .generateCertificate(new ByteArrayInputStream(encoded)));
                }
            } catch (CertificateException e) {
                throw new MalformedException("its certificate " + (certificates.size() + 1) + " cannot be read");
            }
        }
    }

    private static void refuseCritical(DerValue extensions) throws MalformedException {
        while (extensions.hasNext()) {
            DerValue extension = extensions.next(DerValue.SEQUENCE);
            extension.next(DerValue.OID);
            if (extension.at(DerValue.BOOLEAN)) {
                throw new MalformedException("it has a critical extension, and this program knows none");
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
        try {
            return MessageDigest.getInstance("SHA-256").digest(text.getBytes(StandardCharsets.UTF_8));
        } catch (NoSuchAlgorithmException e) {
            throw new AssertionError("every JDK has SHA-256", e);
        }
    }

    /** The time that the stamp claims. */
    public Instant time() {
        return time;
    }

    /** Whether this is the response to the {@link #request} with that nonce. */
    public boolean answers(long nonce) {
        return BigInteger.valueOf(nonce).equals(this.nonce);
    }

    /**
     * Checks that a trusted authority has stamped the checkpoint. Certificates must have been valid at the time of the
     * stamp. Nobody is asked whether they were revoked since.
     *
     * @param roots the certificates that are trusted, at least one
     * @return the name in the authority's certificate
     * @throws ProofException if the stamp is of something else, or not valid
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
