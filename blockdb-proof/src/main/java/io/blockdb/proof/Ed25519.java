package io.blockdb.proof;

import io.blockdb.base.DaemonThreads;
import java.lang.reflect.Method;
import java.math.BigInteger;
import java.security.GeneralSecurityException;
import java.security.InvalidAlgorithmParameterException;
import java.security.KeyFactory;
import java.security.KeyPair;
import java.security.KeyPairGenerator;
import java.security.NoSuchAlgorithmException;
import java.security.Provider;
import java.security.SecureRandom;
import java.security.Signature;
import java.security.interfaces.EdECPrivateKey;
import java.security.spec.EdECPoint;
import java.security.spec.EdECPrivateKeySpec;
import java.security.spec.EdECPublicKeySpec;
import java.security.spec.NamedParameterSpec;
import java.util.Arrays;
import java.util.HexFormat;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.atomic.AtomicLong;
import org.jspecify.annotations.Nullable;

/**
 * Signs and verifies with Ed25519 (RFC 8032), and adds what the JDK lacks: deriving the public key from a private key,
 * and strict validation of untrusted public keys. The JDK's own checks differ between releases and accept points of
 * small order, for which one signature can be valid for any message.
 */
final class Ed25519 {
    /** Length in bytes of a private key (the seed of RFC 8032, 5.1.5) and of a public key. */
    static final int KEY_LENGTH = 32;

    private static final int SIGNATURE_LENGTH = 64;

    private static final BigInteger P = BigInteger.ONE.shiftLeft(255).subtract(BigInteger.valueOf(19));
    private static final BigInteger D = BigInteger.valueOf(-121665)
            .multiply(BigInteger.valueOf(121666).modInverse(P))
            .mod(P);
    /** L of RFC 8032, 5.1: the order of the base point. */
    private static final BigInteger ORDER =
            BigInteger.ONE.shiftLeft(252).add(new BigInteger("27742317777372353535851937790883648493"));

    /** The exponent (p - 1) / 2 of Euler's criterion: a number is a square modulo p if this power of it is 0 or 1. */
    private static final BigInteger EULER = P.shiftRight(1);

    /**
     * The number of verifications after which Bouncy Castle is loaded in the background. Loading it costs more than it
     * saves for a program that verifies fewer signatures.
     */
    private static final int CHECKS_BEFORE_FAST_PATH = 500;

    private static final AtomicLong CHECKS = new AtomicLong();
    private static volatile @Nullable BouncyCastleVerifier bouncyCastle;

    private Ed25519() {}

    /**
     * Derives the public key from a private key. The JDK computes a public key only when it generates a key pair, so
     * this method supplies the private key as the generator's random bytes.
     */
    static byte[] publicKey(byte[] seed) {
        KeyPair pair;
        try {
            KeyPairGenerator generator = KeyPairGenerator.getInstance("Ed25519");
            generator.initialize(NamedParameterSpec.ED25519, new GivenBytes(seed));
            pair = generator.generateKeyPair();
        } catch (NoSuchAlgorithmException | InvalidAlgorithmParameterException e) {
            throw new IllegalStateException("this Java platform has no Ed25519", e);
        }
        boolean ours = ((EdECPrivateKey) pair.getPrivate())
                .getBytes()
                .map(bytes -> Arrays.equals(bytes, seed))
                .orElse(false);
        if (!ours) {
            throw new IllegalStateException("this Java platform's Ed25519 does not accept a given private key");
        }
        // The X.509 encoding of the public key ends with the raw 32-byte key (RFC 8410).
        byte[] encoded = pair.getPublic().getEncoded();
        return Arrays.copyOfRange(encoded, encoded.length - KEY_LENGTH, encoded.length);
    }

    /** Returns the 64-byte signature of a message under the private key {@code seed}. */
    static byte[] sign(byte[] seed, byte[] message) {
        try {
            Signature signature = Signature.getInstance("Ed25519");
            signature.initSign(KeyFactory.getInstance("Ed25519")
                    .generatePrivate(new EdECPrivateKeySpec(NamedParameterSpec.ED25519, seed)));
            signature.update(message);
            return signature.sign();
        } catch (GeneralSecurityException e) {
            throw new IllegalStateException("this Java platform has no Ed25519", e);
        }
    }

    /**
     * Returns whether a signature is valid (RFC 8032, 5.1.7, without the cofactor). S must be below the group's order,
     * and R must be the canonical encoding of its point; the JDK compares points, and would accept other encodings of
     * R. Any exception from the JDK counts as an invalid signature.
     *
     * @param publicKey a key that {@link #problem} accepts
     */
    static boolean verifies(byte[] publicKey, byte[] message, byte[] signed) {
        if ("false".equals(System.getProperty("blockdb.bouncycastle"))) {
            return verifies(publicKey, message, signed, null);
        }
        if (CHECKS.incrementAndGet() == CHECKS_BEFORE_FAST_PATH) {
            DaemonThreads.start(
                    "blockdb-load-ed25519",
                    () -> bouncyCastle = BouncyCastleVerifier.load(Ed25519.class.getClassLoader()));
        }
        return verifies(publicKey, message, signed, bouncyCastle);
    }

    /**
     * Verifies a signature, trying Bouncy Castle first unless {@code fast} is null. The result is the same either way.
     */
    static boolean verifies(byte[] publicKey, byte[] message, byte[] signed, @Nullable BouncyCastleVerifier fast) {
        if (signed.length != SIGNATURE_LENGTH
                || number(signed, KEY_LENGTH).compareTo(ORDER) >= 0
                || !isCanonicalPoint(signed)) {
            return false;
        }
        if (fast != null && fast.accepts(publicKey, message, signed)) {
            return true;
        }
        try {
            boolean xOdd = (publicKey[KEY_LENGTH - 1] & 0x80) != 0;
            Signature signature = Signature.getInstance("Ed25519");
            signature.initVerify(KeyFactory.getInstance("Ed25519")
                    .generatePublic(new EdECPublicKeySpec(
                            NamedParameterSpec.ED25519, new EdECPoint(xOdd, coordinate(publicKey)))));
            signature.update(message);
            return signature.verify(signed);
        } catch (GeneralSecurityException | RuntimeException e) {
            return false;
        }
    }

    /**
     * Returns whether the first 32 bytes encode a point canonically: y is below p, and the sign bit is clear if x = 0.
     */
    private static boolean isCanonicalPoint(byte[] encoded) {
        BigInteger y = coordinate(encoded);
        boolean signed = (encoded[KEY_LENGTH - 1] & 0x80) != 0;
        boolean xIsZero = y.equals(BigInteger.ONE) || y.equals(P.subtract(BigInteger.ONE));
        return y.compareTo(P) < 0 && !(signed && xIsZero);
    }

    /** Returns the y coordinate of an encoded point: its first 32 bytes, little-endian, without the sign bit of x. */
    private static BigInteger coordinate(byte[] encoded) {
        return number(encoded, 0).clearBit(255);
    }

    /** Reads 32 bytes as an unsigned little-endian integer. */
    private static BigInteger number(byte[] bytes, int offset) {
        byte[] bigEndian = new byte[KEY_LENGTH];
        for (int i = 0; i < KEY_LENGTH; i++) {
            bigEndian[i] = bytes[offset + KEY_LENGTH - 1 - i];
        }
        return new BigInteger(1, bigEndian);
    }

    /**
     * Returns why a 32-byte public key is invalid, or null if it is valid. The key must decode to a point of the curve
     * (RFC 8032, 5.1.3) whose order does not divide 8.
     */
    static @Nullable String problem(byte[] publicKey) {
        BigInteger y = coordinate(publicKey);
        if (y.compareTo(P) >= 0) {
            return "public key is not encoded canonically";
        }
        // The curve is -x² + y² = 1 + d x² y², so x² = u / v, where v is never 0. That quotient is a square if and only
        // if the product u v is a square.
        BigInteger y2 = y.multiply(y).mod(P);
        BigInteger u = y2.subtract(BigInteger.ONE).mod(P);
        BigInteger v = D.multiply(y2).add(BigInteger.ONE).mod(P);
        if (u.multiply(v).modPow(EULER, P).compareTo(BigInteger.ONE) > 0) {
            return "public key is not a point of the curve";
        }
        // Doubling gives x' = 2xy / (1 + d x² y²) and y' = (y² + x²) / (1 - d x² y²). The order of a point divides 8 if
        // and only if the order of its double divides 4. Those doubles have x' = 0 or y' = 0, that is x = 0, y = 0 or
        // x² + y² = 0.
        boolean smallOrder = u.signum() == 0
                || y.signum() == 0
                || y2.multiply(v).add(u).mod(P).signum() == 0;
        return smallOrder ? "public key has small order" : null;
    }

    /**
     * A fast path that accepts the signatures of honest signers through Bouncy Castle, if that is on the class path.
     * The library is called by reflection, because this module depends only on the JDK.
     *
     * <p>Bouncy Castle multiplies the verification equation by the cofactor, so it accepts signatures that LEDGER.md
     * rejects. The two equations agree if the key and R have prime order. This class accepts only such signatures, and
     * leaves all others to the JDK.
     *
     * <p>Threading: thread-safe.
     */
    static final class BouncyCastleVerifier {
        private static final int KEYS_MAX = 1024;

        private final Method verify;
        private final Method hasPrimeOrder;
        private final Set<String> primeOrderKeys = ConcurrentHashMap.newKeySet();

        private BouncyCastleVerifier(Class<?> ed25519) throws NoSuchMethodException {
            this.verify = ed25519.getMethod(
                    "verify", byte[].class, int.class, byte[].class, int.class, byte[].class, int.class, int.class);
            this.hasPrimeOrder = ed25519.getMethod("validatePublicKeyFull", byte[].class, int.class);
        }

        /** Loads Bouncy Castle. Returns null if the library is missing, unusable or too old. */
        static @Nullable BouncyCastleVerifier load(@Nullable ClassLoader loader) {
            try {
                Provider provider = Class.forName("org.bouncycastle.jce.provider.BouncyCastleProvider", true, loader)
                        .asSubclass(Provider.class)
                        .getConstructor()
                        .newInstance();
                return isSafe(provider.getVersionStr())
                        ? new BouncyCastleVerifier(
                                Class.forName("org.bouncycastle.math.ec.rfc8032.Ed25519", true, loader))
                        : null;
            } catch (ReflectiveOperationException | LinkageError | RuntimeException e) {
                return null;
            }
        }

        /**
         * Returns whether the Bouncy Castle version is at least 1.78. Before that, a crafted signature causes an
         * endless loop (CVE-2024-30172). The version is compared as a decimal number, because the provider reports 1.80
         * as "1.8".
         */
        static boolean isSafe(String version) {
            return Double.parseDouble(version) >= 1.78;
        }

        /**
         * Returns true if a 64-byte signature is certainly valid. False means undecided, and the JDK must verify the
         * signature.
         */
        boolean accepts(byte[] publicKey, byte[] message, byte[] signature) {
            try {
                return isPrimeOrderKey(publicKey)
                        && (boolean) hasPrimeOrder.invoke(null, signature, 0)
                        && (boolean) verify.invoke(null, signature, 0, publicKey, 0, message, 0, message.length);
            } catch (ReflectiveOperationException e) {
                return false;
            }
        }

        private boolean isPrimeOrderKey(byte[] publicKey) throws ReflectiveOperationException {
            String key = HexFormat.of().formatHex(publicKey);
            if (primeOrderKeys.contains(key)) {
                return true;
            }
            boolean prime = (boolean) hasPrimeOrder.invoke(null, publicKey, 0);
            if (prime && primeOrderKeys.size() < KEYS_MAX) {
                primeOrderKeys.add(key);
            }
            return prime;
        }
    }

    /**
     * A {@link SecureRandom} that returns fixed bytes, which makes the JDK's key generator produce a given private key.
     */
    private static final class GivenBytes extends SecureRandom {
        private static final long serialVersionUID = 1L;

        private final byte[] bytes;

        GivenBytes(byte[] bytes) {
            this.bytes = bytes;
        }

        @Override
        public void nextBytes(byte[] target) {
            if (target.length != bytes.length) {
                throw new IllegalStateException(
                        "Ed25519 requests " + target.length + " random bytes, not " + bytes.length);
            }
            System.arraycopy(bytes, 0, target, 0, target.length);
        }
    }
}
