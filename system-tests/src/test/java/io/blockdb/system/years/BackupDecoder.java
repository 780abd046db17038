package io.blockdb.system.years;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.blockdb.db.BackupEncryption;
import java.io.ByteArrayOutputStream;
import java.nio.ByteBuffer;
import java.security.GeneralSecurityException;
import java.util.Arrays;
import java.util.HexFormat;
import javax.crypto.Cipher;
import javax.crypto.spec.GCMParameterSpec;
import javax.crypto.spec.SecretKeySpec;
import net.jpountz.lz4.LZ4Factory;

/** Decrypts and decompresses the objects of a continuous backup as docs/internals/formats.md says, so that they can be searched. */
record BackupDecoder(BackupEncryption keys) {
    private static final int ENCRYPTED_VERSION = 3;
    private static final int ID_AT = 2;
    private static final int SALT_AT = 10;
    private static final int SEGMENTS_AT = 42;
    private static final int SEGMENT_WITH_TAG = 4096 + 16;
    private static final int COMPRESSION_AT = 2;
    private static final int LENGTH_AT = 3;
    private static final int CONTENT_AT = 7;
    private static final int CHECKSUM_LENGTH = 4;

    byte[] decode(String name, byte[] object) {
        if (!name.contains("packs/")) {
            // The mark of the backup and the server's tests of the bucket are plain.
            return object.length > SEGMENTS_AT && object[1] == ENCRYPTED_VERSION
                    ? decompress(decrypt(name, 0, object))
                    : object;
        }
        ByteArrayOutputStream content = new ByteArrayOutputStream();
        ByteBuffer pack = ByteBuffer.wrap(object);
        for (int number = 0; pack.hasRemaining(); number++) {
            byte[] part = new byte[pack.getInt()];
            pack.get(part);
            content.writeBytes(decompress(decrypt(name, number, part)));
        }
        return content.toByteArray();
    }

    private byte[] decrypt(String name, int part, byte[] bytes) {
        byte[] key = keys.derive(
                HexFormat.of().formatHex(bytes, ID_AT, SALT_AT), Arrays.copyOfRange(bytes, SALT_AT, SEGMENTS_AT));
        ByteArrayOutputStream plain = new ByteArrayOutputStream();
        int end = bytes.length - CHECKSUM_LENGTH;
        try {
            Cipher cipher = Cipher.getInstance("AES/GCM/NoPadding");
            for (int at = SEGMENTS_AT; at < end; at += SEGMENT_WITH_TAG) {
                byte[] nonce =
                        ByteBuffer.allocate(12).putInt(8, at / SEGMENT_WITH_TAG).array();
                cipher.init(Cipher.DECRYPT_MODE, new SecretKeySpec(key, "AES"), new GCMParameterSpec(128, nonce));
                cipher.updateAAD(bytes, 0, SEGMENTS_AT);
                cipher.updateAAD((name + " " + part).getBytes(UTF_8));
                plain.writeBytes(cipher.doFinal(bytes, at, Math.min(SEGMENT_WITH_TAG, end - at)));
            }
        } catch (GeneralSecurityException e) {
            throw new AssertionError("cannot decrypt part " + part + " of " + name, e);
        }
        return plain.toByteArray();
    }

    private static byte[] decompress(byte[] plain) {
        if (plain[COMPRESSION_AT] != 1) {
            return plain;
        }
        return LZ4Factory.safeInstance()
                .safeDecompressor()
                .decompress(
                        plain,
                        CONTENT_AT,
                        plain.length - CONTENT_AT - CHECKSUM_LENGTH,
                        ByteBuffer.wrap(plain).getInt(LENGTH_AT));
    }
}
