package io.blockdb.hashing;

import io.blockdb.base.Hash;
import io.blockdb.proof.Sha256;
import java.security.DigestException;
import java.security.MessageDigest;

/** A {@link HashBatch} that hashes each message immediately, with the JDK's {@link MessageDigest}. */
final class JdkHashBatch implements HashBatch {
    private final MessageDigest digest = Sha256.create();

    @Override
    public HashBatch update(byte oneByte) {
        digest.update(oneByte);
        return this;
    }

    @Override
    public HashBatch update(byte[] bytes, int offset, int length) {
        digest.update(bytes, offset, length);
        return this;
    }

    @Override
    public void digestTo(byte[] target, int offset) {
        try {
            digest.digest(target, offset, Hash.LENGTH);
        } catch (DigestException e) {
            throw new AssertionError("no room for a hash at " + offset + " of " + target.length, e);
        }
    }

    @Override
    public void flush() {}

    @Override
    public void close() {}
}
