package io.blockdb.db;

import static java.nio.charset.StandardCharsets.UTF_8;

import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.file.Files;
import java.nio.file.Path;
import java.security.GeneralSecurityException;
import java.util.Arrays;
import java.util.HexFormat;
import java.util.List;
import java.util.Random;
import java.util.stream.Stream;
import javax.crypto.Cipher;
import javax.crypto.Mac;
import javax.crypto.spec.GCMParameterSpec;
import javax.crypto.spec.SecretKeySpec;

/** The lines of a key file. It decrypts by docs/internals/formats.md, and shares no code with the product. */
record KeyFile(List<String> lines) {
    static final KeyFile NONE = new KeyFile(List.of());

    private static final HexFormat HEX = HexFormat.of();

    /** These keys after a new one. */
    KeyFile withNewKey(Random random) {
        byte[] key = new byte[32];
        random.nextBytes(key);
        String line = HEX.formatHex(hmac(key, "BlockDB backup key id", new byte[0]), 0, 8) + " " + HEX.formatHex(key);
        return new KeyFile(Stream.concat(Stream.of(line), lines.stream()).toList());
    }

    BackupEncryption read() throws IOException {
        if (lines.isEmpty()) {
            return BackupEncryption.NONE;
        }
        Path file = Files.write(Files.createTempFile("backup", ".key"), lines);
        try {
            return BackupEncryption.read(file);
        } finally {
            Files.delete(file);
        }
    }

    /** The object as a backup without a key would have it. */
    byte[] decrypt(String name, byte[] object) throws GeneralSecurityException {
        if (lines.isEmpty() || name.equals("CONTINUOUS")) {
            return object;
        } else if (!name.contains("packs/")) {
            return decrypt(name + " 0", object, object.length);
        }
        ByteArrayOutputStream all = new ByteArrayOutputStream();
        ByteBuffer parts = ByteBuffer.wrap(object);
        for (int number = 0; parts.hasRemaining(); number++) {
            byte[] part = new byte[parts.getInt()];
            parts.get(part);
            byte[] plain = decrypt(name + " " + number, part, part.length);
            all.writeBytes(ByteBuffer.allocate(4).putInt(plain.length).array());
            all.writeBytes(plain);
        }
        return all.toByteArray();
    }

    private byte[] decrypt(String place, byte[] part, int length) throws GeneralSecurityException {
        String line = lines.stream()
                .filter(each -> each.startsWith(HEX.formatHex(part, 2, 10)))
                .findAny()
                .orElseThrow(GeneralSecurityException::new);
        byte[] key = hmac(HEX.parseHex(line.substring(17)), "BlockDB backup object", Arrays.copyOfRange(part, 10, 42));
        ByteArrayOutputStream plain = new ByteArrayOutputStream();
        for (int at = 42, number = 0; at < length - 4; at += 4096 + 16, number++) {
            byte[] nonce = ByteBuffer.allocate(12).putInt(8, number).array();
            Cipher cipher = Cipher.getInstance("AES/GCM/NoPadding");
            cipher.init(Cipher.DECRYPT_MODE, new SecretKeySpec(key, "AES"), new GCMParameterSpec(128, nonce));
            cipher.updateAAD(part, 0, 42);
            cipher.updateAAD(place.getBytes(UTF_8));
            plain.writeBytes(cipher.doFinal(part, at, Math.min(4096 + 16, length - 4 - at)));
        }
        return plain.toByteArray();
    }

    private static byte[] hmac(byte[] key, String label, byte[] salt) {
        try {
            Mac mac = Mac.getInstance("HmacSHA256");
            mac.init(new SecretKeySpec(key, "HmacSHA256"));
            return mac.doFinal(ByteBuffer.allocate(label.length() + salt.length + 1)
                    .put(label.getBytes(UTF_8))
                    .put(salt)
                    .put((byte) 1)
                    .array());
        } catch (GeneralSecurityException e) {
            throw new AssertionError(e);
        }
    }
}
