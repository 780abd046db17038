package io.blockdb.db.backup;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.blockdb.base.CorruptionException;
import io.blockdb.db.BackupEncryption;
import io.blockdb.db.BackupRefusedException;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.security.GeneralSecurityException;
import java.security.SecureRandom;
import java.util.Arrays;
import java.util.HexFormat;
import java.util.Map;
import java.util.Objects;
import java.util.concurrent.ConcurrentSkipListMap;
import javax.crypto.AEADBadTagException;
import javax.crypto.Cipher;
import javax.crypto.spec.GCMParameterSpec;
import javax.crypto.spec.SecretKeySpec;

/**
 * Encrypts each object of a continuous backup, and each part of a pack file, with AES-256-GCM.
 * docs/internals/formats.md specifies the format.
 *
 * <p>A missing or wrong key causes a {@link BackupRefusedException}. It must not cause a {@link CorruptionException},
 * because a writer replaces corrupt objects. Only a salvage treats a missing key as corruption, by calling
 * {@link #skipUnopened}.
 *
 * <p>Thread-safe.
 */
final class BucketCipher {
    private static final int VERSION = 3;
    private static final int ID_AT = 2;
    private static final int SALT_AT = ID_AT + 8;
    private static final int HEAD_LENGTH = SALT_AT + 32;
    private static final int TAG_LENGTH = 16;
    private static final int LENGTH_MIN = HEAD_LENGTH + TAG_LENGTH + Integer.BYTES;

    /**
     * The number of plaintext bytes per authentication tag, and thus per cipher call. The segments are small because
     * the JVM uses the processor's AES instructions only after some thousand calls, and is 30 times slower until then.
     * With one call per object, a restore would never make that many calls.
     */
    private static final int SEGMENT_LENGTH = 4096;

    private final BackupEncryption keys;
    private final String url;
    private final SecureRandom random = new SecureRandom();

    /**
     * Whether the backup is known to be encrypted. Only then does a plaintext object indicate corruption, rather than a
     * key given by mistake.
     */
    private volatile boolean knownEncrypted;

    /** Maps the name of each object that could not be decrypted to the id of the missing key. */
    private final Map<String, String> missingKeyIds = new ConcurrentSkipListMap<>();

    private volatile boolean missingKeyIsCorruption;

    BucketCipher(BackupEncryption keys, String url) {
        this.keys = keys;
        this.url = url;
    }

    boolean isOn() {
        return !keys.ids().isEmpty();
    }

    /** Records that the backup is known to be encrypted, from its marker object or a successful decryption. */
    void confirm() {
        knownEncrypted = true;
    }

    /** From now on, treats an object whose key is missing as corrupt, so that a salvage continues past it. */
    void skipUnopened() {
        missingKeyIsCorruption = true;
    }

    Map<String, String> unopened() {
        return missingKeyIds;
    }

    static CorruptionException unopened(String name, String keyId) {
        return new CorruptionException(name, 0, 0, "the object needs the backup key " + keyId);
    }

    /**
     * Encrypts an object, or one part of a pack file. Returns {@code plain} unchanged if no key is configured.
     *
     * @param part the part's number within a pack file, or 0 for any other object
     */
    byte[] encrypt(String name, long part, byte[] plain) {
        if (!isOn()) {
            return plain;
        }
        String id = keys.ids().get(0);
        byte[] salt = new byte[HEAD_LENGTH - SALT_AT];
        random.nextBytes(salt);
        // The first byte, the object's kind, stays in plaintext. An older release then reports a newer format.
        // Otherwise that release would take the object for corrupt, and overwrite it.
        ByteBuffer out = ByteBuffer.allocate(plain.length + LENGTH_MIN + plain.length / SEGMENT_LENGTH * TAG_LENGTH)
                .put(plain.length == 0 ? 0 : plain[0]);
        byte[] object = out.put((byte) VERSION)
                .put(HexFormat.of().parseHex(id))
                .put(salt)
                .array();
        try {
            convert(Cipher.ENCRYPT_MODE, Objects.requireNonNull(keys.derive(id, salt)), name, part, plain, object);
        } catch (GeneralSecurityException e) {
            throw new IllegalStateException("this JDK cannot encrypt with AES-256-GCM", e);
        }
        int end = object.length - Integer.BYTES;
        return out.putInt(end, BucketFormat.crc(object, end)).array();
    }

    /**
     * Authenticates and decrypts the result of {@link #encrypt}. Returns a plaintext object unchanged if no key is
     * configured.
     */
    byte[] decrypt(String name, long part, byte[] object) throws IOException {
        boolean encrypted = object.length >= LENGTH_MIN && object[1] == VERSION;
        if (!encrypted && !isOn()) {
            return object;
        }
        BucketFormat.checkSum(name, object);
        if (!encrypted) {
            BucketFormat.checkVersion(name, object[1] & 0xff);
            throw knownEncrypted
                    ? new CorruptionException(name, 0, 0, "expected an encrypted object, found a plain one")
                    : new BackupRefusedException(
                            url + " is not encrypted, but a backup key is given: " + name + " is"
                                    + " plain. To begin an encrypted backup, choose a new URL. To use this one, leave the key out");
        }
        String id = HexFormat.of().formatHex(object, ID_AT, SALT_AT);
        byte[] key = keys.derive(id, Arrays.copyOfRange(object, SALT_AT, HEAD_LENGTH));
        if (key == null) {
            missingKeyIds.put(name, id);
            throw missingKeyIsCorruption ? unopened(name, id) : lacksKey(name + " needs the key " + id);
        }
        int body = object.length - LENGTH_MIN;
        if (body % (SEGMENT_LENGTH + TAG_LENGTH) >= SEGMENT_LENGTH) {
            throw new CorruptionException(
                    name, 0, 0, "the object was changed: it ends within a tag, or after a full segment");
        }
        byte[] plain = new byte[body - body / (SEGMENT_LENGTH + TAG_LENGTH) * TAG_LENGTH];
        try {
            convert(Cipher.DECRYPT_MODE, key, name, part, plain, object);
            confirm();
            return plain;
        } catch (AEADBadTagException e) {
            throw new CorruptionException(name, 0, 0, "the object was changed, or was encrypted for another name");
        } catch (GeneralSecurityException e) {
            throw new IllegalStateException("this JDK cannot decrypt with AES-256-GCM", e);
        }
    }

    BackupRefusedException lacksKey(String evidence) {
        return new BackupRefusedException(url + " is encrypted, and "
                + (isOn() ? "the key file has only " + String.join(", ", keys.ids()) : "no backup key is given") + ": "
                + evidence + ". Name the right key file with --backup-key, or in the server's setting backup.key_file");
    }

    /**
     * Encrypts {@code plain} into {@code object}, or decrypts in the other direction, segment by segment. Each object
     * has its own derived key, so the segment number is a safe nonce. The last segment is always shorter than a full
     * one, so truncation at a segment boundary is detected.
     */
    private static void convert(int mode, byte[] key, String name, long part, byte[] plain, byte[] object)
            throws GeneralSecurityException {
        Cipher cipher = Cipher.getInstance("AES/GCM/NoPadding");
        SecretKeySpec secret = new SecretKeySpec(key, "AES");
        byte[] context = (name + " " + part).getBytes(UTF_8);
        byte[] associated = ByteBuffer.allocate(HEAD_LENGTH + context.length)
                .put(object, 0, HEAD_LENGTH)
                .put(context)
                .array();
        ByteBuffer nonce = ByteBuffer.allocate(12);
        for (int number = 0; number <= plain.length / SEGMENT_LENGTH; number++) {
            int plainAt = number * SEGMENT_LENGTH;
            int objectAt = HEAD_LENGTH + plainAt + number * TAG_LENGTH;
            int length = Math.min(SEGMENT_LENGTH, plain.length - plainAt);
            cipher.init(
                    mode,
                    secret,
                    new GCMParameterSpec(8 * TAG_LENGTH, nonce.putInt(8, number).array()));
            cipher.updateAAD(associated);
            if (mode == Cipher.ENCRYPT_MODE) {
                cipher.doFinal(plain, plainAt, length, object, objectAt);
            } else {
                cipher.doFinal(object, objectAt, length + TAG_LENGTH, plain, plainAt);
            }
        }
    }
}
