package io.blockdb.proof;

import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.util.List;

/**
 * Holds private Ed25519 keys and signs with them. {@link SigningKey} holds one in this process. Other holders ask a key
 * service or a hardware module, so that the key never enters the process.
 *
 * <p>Every call must end within a time limit. {@code toString} names the holder in messages and must show no secret.
 *
 * <p>Threading: any thread, also several at once.
 */
public interface KeyHolder {
    /**
     * The public keys that this holder can sign for, 32 bytes each, oldest first. There is at least one. A new ledger
     * and a rotation take the last one.
     *
     * @throws IOException if the holder cannot tell now; the message says why
     */
    List<byte[]> publicKeys() throws IOException;

    /**
     * Signs a message, and returns 64 bytes (RFC 8032, 5.1.6).
     *
     * @param publicKey one of {@link #publicKeys}
     * @throws IOException if the holder cannot sign now; the message says why
     */
    byte[] sign(byte[] publicKey, byte[] message) throws IOException;

    /**
     * As {@link #sign}, and checks the signature as every verifier will.
     *
     * @throws IOException also if the public key or the signature is invalid
     */
    static byte[] signChecked(KeyHolder holder, byte[] publicKey, byte[] message) throws IOException {
        if (holder instanceof SigningKey own) {
            byte[] signature = own.sign(publicKey, message);
            if (!own.verifies(message, signature)) {
                throw new IOException("a signature that was just made is invalid: check this machine's memory");
            }
            return signature;
        }
        String problem = publicKey.length == Ed25519.KEY_LENGTH
                ? Ed25519.problem(publicKey)
                : "public key has " + publicKey.length + " bytes, not " + Ed25519.KEY_LENGTH;
        if (problem != null) {
            throw new IOException("its " + problem);
        }
        byte[] signature = holder.sign(publicKey.clone(), message.clone());
        if (!Ed25519.verifies(publicKey, message, signature)) {
            throw new IOException("its signature does not fit its public key. It must sign the text itself, not a hash"
                    + " of it, with the same Ed25519 key");
        }
        return signature;
    }

    /**
     * Tests that a holder can sign with a key. The signed text has one line, so it is no checkpoint.
     *
     * @throws IOException as {@link #signChecked}
     */
    static void test(KeyHolder holder, byte[] publicKey) throws IOException {
        signChecked(holder, publicKey, "BlockDB tests this key.\n".getBytes(StandardCharsets.US_ASCII));
    }
}
