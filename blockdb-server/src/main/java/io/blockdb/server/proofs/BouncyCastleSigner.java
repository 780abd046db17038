package io.blockdb.server.proofs;

import io.blockdb.proof.SigningKey;
import org.bouncycastle.math.ec.rfc8032.Ed25519;

/**
 * Creates and verifies Ed25519 signatures with Bouncy Castle, which signs ten times as fast as the JDK. Both produce
 * identical signatures.
 */
public final class BouncyCastleSigner implements SigningKey.Accelerator {
    @Override
    public byte[] sign(byte[] seed, byte[] publicKey, byte[] message) {
        byte[] signature = new byte[Ed25519.SIGNATURE_SIZE];
        Ed25519.sign(seed, 0, publicKey, 0, message, 0, message.length, signature, 0);
        return signature;
    }

    @Override
    public boolean verifies(byte[] publicKey, byte[] message, byte[] signature) {
        return Ed25519.verify(signature, 0, publicKey, 0, message, 0, message.length);
    }
}
