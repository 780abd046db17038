package io.blockdb.proof;

import io.blockdb.base.Internal;
import java.util.Arrays;
import java.util.Base64;
import java.util.HexFormat;
import java.util.List;
import java.util.ServiceLoader;
import java.util.concurrent.atomic.AtomicLong;
import org.jspecify.annotations.Nullable;

/**
 * An Ed25519 private key that signs a ledger's checkpoints: a 32-byte seed, from which the public key is derived (RFC
 * 8032, 5.1.5). It is stored as a separate PEM file (RFC 8410, PKCS #8), which other programs can also read.
 *
 * <p>Immutable. Neither exception messages nor {@link #toString} reveal any private bytes.
 */
public final class SigningKey implements KeyHolder {
    /** Length in bytes of the seed that is the private key. */
    public static final int SEED_LENGTH = Ed25519.KEY_LENGTH;

    /**
     * The DER encoding of a PKCS #8 PrivateKeyInfo up to the seed: version 0, the Ed25519 OID 1.3.101.112, and the
     * headers of two nested octet strings.
     */
    private static final byte[] PKCS8_HEAD = HexFormat.of().parseHex("302e020100300506032b657004220420");

    private static final String PEM_BEGIN = "-----BEGIN PRIVATE KEY-----";
    private static final String PEM_END = "-----END PRIVATE KEY-----";

    /**
     * The number of signatures that the JDK makes before an {@link Accelerator} is loaded. Loading the accelerator
     * takes about as long as making that many signatures.
     */
    private static final int SIGNATURES_BEFORE_ACCELERATOR = 200;

    private static final AtomicLong SIGNATURES = new AtomicLong();

    private final byte[] seed;
    private final byte[] publicKey;

    /**
     * An Ed25519 implementation that signs faster than the JDK's. The server provides one through
     * {@link ServiceLoader}. It verifies only signatures that this process has just made, never untrusted ones.
     *
     * @hidden
     */
    @Internal
    public interface Accelerator {
        /** Signs a message with the private key {@code seed}, and returns the 64-byte signature (RFC 8032, 5.1.6). */
        byte[] sign(byte[] seed, byte[] publicKey, byte[] message);

        /** Returns whether the signature of a message is valid for the public key. */
        boolean verifies(byte[] publicKey, byte[] message, byte[] signature);
    }

    /** A lazy holder for the {@link Accelerator} service, which is null if none is installed. */
    private static final class Offered {
        static final @Nullable Accelerator ACCELERATOR = ServiceLoader.load(
                        Accelerator.class, SigningKey.class.getClassLoader())
                .findFirst()
                .orElse(null);
    }

    private SigningKey(byte[] ownedSeed) {
        this.seed = ownedSeed;
        this.publicKey = Ed25519.publicKey(ownedSeed);
    }

    /**
     * Creates a private key from a copy of {@code seed}.
     *
     * @param seed 32 bytes, random for a new key
     */
    public static SigningKey of(byte[] seed) {
        if (seed.length != SEED_LENGTH) {
            throw new IllegalArgumentException("a private key has " + SEED_LENGTH + " bytes, not " + seed.length);
        }
        return new SigningKey(seed.clone());
    }

    /**
     * Parses the output of {@link #toPem}, or the PEM that other programs write for the same key. Line breaks may be
     * anywhere and may be CR LF, and white space may surround the text.
     *
     * @throws MalformedException if the text is not the PEM form of a private key, or the key is not a plain Ed25519
     *     key
     */
    public static SigningKey parsePem(String pem) throws MalformedException {
        String text = pem.strip();
        // In a shorter text, the two markers could share their dashes.
        if (text.length() < PEM_BEGIN.length() + PEM_END.length()
                || !text.startsWith(PEM_BEGIN)
                || !text.endsWith(PEM_END)) {
            throw new MalformedException("private key is not between '" + PEM_BEGIN + "' and '" + PEM_END + "'");
        }
        byte[] der;
        try {
            String body = text.substring(PEM_BEGIN.length(), text.length() - PEM_END.length());
            der = Base64.getDecoder().decode(body.replaceAll("[ \t\r\n]", ""));
        } catch (IllegalArgumentException e) {
            // The decoder's exception may quote a character of the private key, so it is not kept as the cause.
            throw new MalformedException("private key is not base64");
        }
        boolean plainEd25519 = der.length == PKCS8_HEAD.length + SEED_LENGTH
                && Arrays.equals(der, 0, PKCS8_HEAD.length, PKCS8_HEAD, 0, PKCS8_HEAD.length);
        if (!plainEd25519) {
            throw new MalformedException(
                    "private key is not an Ed25519 key in the form of RFC 8410 (PKCS #8, version 0)");
        }
        return new SigningKey(Arrays.copyOfRange(der, PKCS8_HEAD.length, der.length));
    }

    /** Returns the private key as unencrypted PEM text of three lines, each followed by a line feed. */
    public String toPem() {
        byte[] der = Arrays.copyOf(PKCS8_HEAD, PKCS8_HEAD.length + SEED_LENGTH);
        System.arraycopy(seed, 0, der, PKCS8_HEAD.length, SEED_LENGTH);
        return PEM_BEGIN + "\n" + Base64.getEncoder().encodeToString(der) + "\n" + PEM_END + "\n";
    }

    /** Returns the public key, as a verifier key of the ledger {@code origin}. */
    public VerifierKey verifierKey(Origin origin) {
        return VerifierKey.of(origin, publicKey);
    }

    @Override
    public List<byte[]> publicKeys() {
        return List.of(publicKey.clone());
    }

    @Override
    public byte[] sign(byte[] ofKey, byte[] message) {
        if (!Arrays.equals(ofKey, publicKey)) {
            throw new IllegalArgumentException("the public key does not belong to this private key");
        }
        return sign(message);
    }

    /** Signs a message, and returns the 64-byte signature (RFC 8032, 5.1.6). */
    byte[] sign(byte[] message) {
        SIGNATURES.incrementAndGet();
        Accelerator fast = accelerator();
        return fast == null ? Ed25519.sign(seed, message) : fast.sign(seed, publicKey, message);
    }

    private static @Nullable Accelerator accelerator() {
        return SIGNATURES.get() > SIGNATURES_BEFORE_ACCELERATOR ? Offered.ACCELERATOR : null;
    }

    /** Returns whether a signature that this key has just made is valid. This detects a bit flip during signing. */
    boolean verifies(byte[] message, byte[] signature) {
        Accelerator fast = accelerator();
        return fast == null
                ? Ed25519.verifies(publicKey, message, signature)
                : fast.verifies(publicKey, message, signature);
    }

    @Override
    public String toString() {
        return "SigningKey[not shown]";
    }
}
