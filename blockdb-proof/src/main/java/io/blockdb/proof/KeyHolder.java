package io.blockdb.proof;

import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.util.List;

/**
 * Holds private Ed25519 keys and signs with them. {@link SigningKey} holds a key in this process. Other implementations
 * call a key management service or a hardware security module, so that the key never enters the process.
 *
 * <p>Every call must return or fail within a bounded time. {@code toString} names the holder in messages, and must not
 * reveal a secret.
 *
 * <p>Threading: implementations must be thread-safe.
 */
public interface KeyHolder {
    /**
     * Returns the public keys for which this holder can sign, 32 bytes each, oldest first. The list is never empty. A
     * new ledger and a key rotation use the last key.
     *
     * @throws IOException if the keys cannot be listed at present; the message gives the reason
     */
    List<byte[]> publicKeys() throws IOException;

    /**
     * Signs a message, and returns the 64-byte signature (RFC 8032, 5.1.6).
     *
     * @param publicKey selects the private key; one of {@link #publicKeys}
     * @throws IOException if the holder cannot sign at present; the message gives the reason
     */
    byte[] sign(byte[] publicKey, byte[] message) throws IOException;

    /**
     * Signs a message through {@link #sign}, and verifies the signature before returning it.
     *
     * @throws IOException if the holder cannot sign, or the public key or the signature is invalid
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
     * Tests that a holder can produce a valid signature for a key. The test message has only one line, so its signature
     * cannot be passed off as a checkpoint's.
     *
     * @throws IOException if the holder cannot sign, or the public key or the signature is invalid
     */
    static void test(KeyHolder holder, byte[] publicKey) throws IOException {
        signChecked(holder, publicKey, "BlockDB tests this key.\n".getBytes(StandardCharsets.US_ASCII));
    }
}
