package io.blockdb.tls;

import java.io.IOException;
import java.math.BigInteger;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.security.AlgorithmParameters;
import java.security.GeneralSecurityException;
import java.security.KeyFactory;
import java.security.NoSuchAlgorithmException;
import java.security.PrivateKey;
import java.security.PublicKey;
import java.security.Signature;
import java.security.interfaces.RSAKey;
import java.security.spec.AlgorithmParameterSpec;
import java.security.spec.InvalidKeySpecException;
import java.security.spec.MGF1ParameterSpec;
import java.security.spec.PKCS8EncodedKeySpec;
import java.security.spec.PSSParameterSpec;
import java.util.Arrays;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import javax.crypto.Cipher;
import javax.crypto.EncryptedPrivateKeyInfo;
import javax.crypto.SecretKeyFactory;
import javax.crypto.spec.PBEKeySpec;
import javax.crypto.spec.PBEParameterSpec;
import javax.crypto.spec.SecretKeySpec;
import org.jspecify.annotations.Nullable;

/**
 * Reads an RSA, RSASSA-PSS, EC, Ed25519 or Ed448 private key from a PEM file. The key may be encoded as PKCS #8, PKCS
 * #1 or SEC 1, but only a PKCS #8 key may be encrypted.
 */
public final class PrivateKeyFile {
    private static final byte[] PROBE = "blockdb".getBytes(StandardCharsets.US_ASCII);

    /** The signature parameters for testing an RSASSA-PSS key that does not restrict them. */
    private static final PSSParameterSpec ANY_PSS =
            new PSSParameterSpec("SHA-256", "MGF1", MGF1ParameterSpec.SHA256, 32, PSSParameterSpec.TRAILER_FIELD_BC);

    /** Matches the JDK's names for PBES2 ciphers, and captures the HMAC algorithm and the AES key size in bits. */
    private static final Pattern PBES2 = Pattern.compile("PBEWith(HmacSHA[0-9]+(?:/[0-9]+)?)AndAES_([0-9]+)");

    private static final byte DER_INTEGER = 0x02;
    private static final byte DER_OCTET_STRING = 0x04;
    private static final byte DER_SEQUENCE = 0x30;

    private PrivateKeyFile() {}

    /**
     * Reads a private key, and checks that it matches a certificate's public key.
     *
     * @param password the password of an encrypted key; null if none was given
     * @param passwordHint advice for the error message if the key is encrypted and {@code password} is null
     * @param certified the certificate's public key
     * @throws TlsException if the file contains no key, cannot be read, or contains the key of another certificate
     */
    public static PrivateKey read(Path file, @Nullable String password, String passwordHint, PublicKey certified)
            throws IOException {
        PemFile pem = PemFile.read(file);
        byte[] encoded = null;
        for (PemFile.Part part : pem.parts()) {
            switch (part.label()) {
                case "PRIVATE KEY" -> encoded = part.content();
                case "ENCRYPTED PRIVATE KEY" -> encoded = decrypt(file, part.content(), password, passwordHint);
                case "RSA PRIVATE KEY", "EC PRIVATE KEY" -> encoded = toPkcs8(file, part, certified);
                case "OPENSSH PRIVATE KEY" ->
                    throw new TlsException(
                            file,
                            "contains an SSH key, but a TLS key is expected: create one with 'openssl genpkey -algorithm EC"
                                    + " -pkeyopt ec_paramgen_curve:P-256 -out NEW', and a certificate for it");
                default -> {} // Skip other sections, such as curve parameters or a certificate.
            }
        }
        if (encoded == null) {
            throw new TlsException(
                    file, "contains no private key: expected '-----BEGIN PRIVATE KEY-----', found " + pem.labels());
        }
        return parse(file, encoded, certified);
    }

    /**
     * Wraps a PKCS #1 or SEC 1 key in PKCS #8 (RFC 5208), the only format that Java reads. PKCS #8 is a sequence of a
     * version, the algorithm and the wrapped key. The algorithm, with its curve, is taken from the certificate, and
     * {@link #belongs} checks the result.
     */
    private static byte[] toPkcs8(Path file, PemFile.Part part, PublicKey certified) throws TlsException {
        if (part.encrypted()) {
            throw new TlsException(
                    file,
                    "contains an encrypted '" + part.label()
                            + "', but only PKCS #8 can have a password: convert it with"
                            + " 'openssl pkcs8 -topk8 -v2 aes-256-cbc -in " + file + " -out NEW'");
        }
        // An encoded public key is a DER sequence whose first element is the algorithm (RFC 5280, 4.1).
        byte[] algorithm = readContent(readContent(certified.getEncoded()));
        byte[] key = element(DER_OCTET_STRING, part.content());
        byte[] wrapped =
                element(DER_SEQUENCE, element(DER_INTEGER, new byte[] {0}), element(DER_SEQUENCE, algorithm), key);
        Arrays.fill(part.content(), (byte) 0);
        Arrays.fill(key, (byte) 0);
        return wrapped;
    }

    /**
     * Returns the content of the first DER element, without its tag and length. A length of 128 or more has the long
     * form: one byte gives the number of length bytes that follow.
     */
    private static byte[] readContent(byte[] der) {
        int lengthBytes = der[1] < 0 ? der[1] & 0x7f : 0;
        int length = lengthBytes == 0 ? der[1] : new BigInteger(1, der, 2, lengthBytes).intValueExact();
        return Arrays.copyOfRange(der, 2 + lengthBytes, 2 + lengthBytes + length);
    }

    /** Encodes a DER element from a tag and the concatenation of {@code content}. */
    private static byte[] element(byte tag, byte[]... content) {
        int length = Arrays.stream(content).mapToInt(part -> part.length).sum();
        int lengthBytes = length < 0x80 ? 0 : Integer.BYTES - Integer.numberOfLeadingZeros(length) / Byte.SIZE;
        ByteBuffer der = ByteBuffer.allocate(2 + lengthBytes + length);
        der.put(tag).put((byte) (lengthBytes == 0 ? length : 0x80 | lengthBytes));
        for (int i = lengthBytes - 1; i >= 0; i--) {
            der.put((byte) (length >> (i * Byte.SIZE)));
        }
        Arrays.stream(content).forEach(der::put);
        return der.array();
    }

    private static PrivateKey parse(Path file, byte[] encoded, PublicKey certified) throws TlsException {
        String algorithm = certified.getAlgorithm();
        try {
            PrivateKey key = KeyFactory.getInstance(algorithm).generatePrivate(new PKCS8EncodedKeySpec(encoded));
            if (!belongs(key, certified)) {
                throw new TlsException(file, "is not the key of the certificate, but another " + algorithm + " key");
            }
            return key;
        } catch (InvalidKeySpecException e) {
            throw new TlsException(file, "contains no " + algorithm + " key, which the certificate needs", e);
        } catch (GeneralSecurityException e) {
            throw new TlsException(
                    file,
                    "cannot be used for TLS: " + e.getMessage()
                            + ". Create another key with 'openssl genpkey -algorithm EC"
                            + " -pkeyopt ec_paramgen_curve:P-256 -out NEW', and a certificate for it",
                    e);
        } finally {
            Arrays.fill(encoded, (byte) 0);
        }
    }

    private static boolean belongs(PrivateKey key, PublicKey certified) throws GeneralSecurityException {
        Signature signature = Signature.getInstance(
                switch (certified.getAlgorithm()) {
                    case "RSA" -> "SHA256withRSA";
                    case "EC" -> "SHA256withECDSA";
                    case "DSA" -> throw new GeneralSecurityException("clients no longer accept DSA keys");
                    default -> certified.getAlgorithm();
                });
        if (certified.getAlgorithm().equals("RSASSA-PSS")) {
            AlgorithmParameterSpec only = ((RSAKey) certified).getParams();
            signature.setParameter(only == null ? ANY_PSS : only);
        }
        signature.initSign(key);
        signature.update(PROBE);
        byte[] signed = signature.sign();
        signature.initVerify(certified);
        signature.update(PROBE);
        return signature.verify(signed);
    }

    private static byte[] decrypt(Path file, byte[] content, @Nullable String password, String passwordHint)
            throws IOException {
        if (password == null) {
            throw new TlsException(file, "is encrypted: " + passwordHint);
        }
        EncryptedPrivateKeyInfo info;
        try {
            info = new EncryptedPrivateKeyInfo(content);
        } catch (IOException e) {
            throw unknownCipher(file, e);
        }
        PBEKeySpec spec = new PBEKeySpec(password.toCharArray());
        try {
            AlgorithmParameters parameters = info.getAlgParameters();
            // For PBES2, getAlgName() gives only the scheme. The cipher's name is the string form of the parameters.
            String algorithm =
                    info.getAlgName().equals("PBES2") || info.getAlgName().equals("1.2.840.113549.1.5.13")
                            ? String.valueOf(parameters)
                            : info.getAlgName();
            Matcher scheme = PBES2.matcher(algorithm);
            return scheme.matches()
                    ? decrypt(info, password, parameters.getParameterSpec(PBEParameterSpec.class), scheme)
                    : info.getKeySpec(SecretKeyFactory.getInstance(algorithm).generateSecret(spec))
                            .getEncoded();
        } catch (NoSuchAlgorithmException e) {
            throw unknownCipher(file, e);
        } catch (GeneralSecurityException e) {
            throw new TlsException(
                    file,
                    "cannot be decrypted: wrong password. 'openssl pkey -noout -in " + file
                            + "' asks for a password and tries it",
                    e);
        } finally {
            spec.clearPassword();
        }
    }

    private static TlsException unknownCipher(Path file, Exception cause) {
        return new TlsException(
                file,
                "is encrypted with an algorithm that Java does not support: encrypt it again with 'openssl pkcs8 -topk8 -v2"
                        + " aes-256-cbc -in " + file + " -out NEW'",
                cause);
    }

    /** Decrypts the key without the JDK's own PBES2 support, which only accepts ASCII passwords. */
    private static byte[] decrypt(
            EncryptedPrivateKeyInfo info, String password, PBEParameterSpec parameters, Matcher scheme)
            throws GeneralSecurityException {
        PBEKeySpec spec = new PBEKeySpec(
                password.toCharArray(),
                parameters.getSalt(),
                parameters.getIterationCount(),
                Integer.parseInt(scheme.group(2)));
        try {
            byte[] key = SecretKeyFactory.getInstance("PBKDF2With" + scheme.group(1))
                    .generateSecret(spec)
                    .getEncoded();
            Cipher cipher = Cipher.getInstance("AES/CBC/PKCS5Padding");
            cipher.init(Cipher.DECRYPT_MODE, new SecretKeySpec(key, "AES"), parameters.getParameterSpec());
            return info.getKeySpec(cipher).getEncoded();
        } finally {
            spec.clearPassword();
        }
    }
}
