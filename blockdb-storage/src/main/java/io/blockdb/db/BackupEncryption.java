package io.blockdb.db;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.blockdb.base.Internal;
import io.blockdb.db.format.KeyFileText;
import io.blockdb.io.Environment;
import io.blockdb.io.FileSystem;
import io.blockdb.io.ReadableFile;
import io.blockdb.io.WritableFile;
import java.io.IOException;
import java.io.InputStream;
import java.nio.file.Path;
import java.security.GeneralSecurityException;
import java.security.SecureRandom;
import java.util.Arrays;
import java.util.HexFormat;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import javax.crypto.Mac;
import javax.crypto.spec.SecretKeySpec;
import org.jspecify.annotations.Nullable;

/**
 * The keys of an encrypted continuous backup. The first one encrypts, and the others only decrypt.
 * docs/internals/formats.md describes their file.
 *
 * <p>Threading: immutable.
 *
 * @hidden
 */
@Internal
public final class BackupEncryption {
    /** No key: the backup is not encrypted. */
    public static final BackupEncryption NONE = new BackupEncryption(Map.of());

    private static final String HMAC = "HmacSHA256";
    private static final int FILE_MAX = 1 << 20;
    private static final HexFormat HEX = HexFormat.of();

    /** The hex digits of an id, and those of an id and its key together. */
    private static final int ID_DIGITS = 16;

    private static final int DIGITS = ID_DIGITS + 64;

    private final Map<String, byte[]> keys;

    private BackupEncryption(Map<String, byte[]> keys) {
        this.keys = keys;
    }

    /** Reads a key file. No message repeats a line of it. */
    public static BackupEncryption read(Path file) throws IOException {
        return parse(file, text(file));
    }

    private static String text(Path file) throws IOException {
        try (ReadableFile in = Environment.system().fileSystem().openForReading(file)) {
            byte[] bytes = new byte[(int) Math.min(FILE_MAX, in.size())];
            return KeyFileText.decode(Arrays.copyOf(bytes, Math.max(0, in.read(0, bytes, 0, bytes.length))));
        }
    }

    /** As {@link #read(Path)}, for a pipe. */
    public static BackupEncryption read(Path name, InputStream pipe) throws IOException {
        return parse(name, KeyFileText.decode(pipe.readNBytes(FILE_MAX)));
    }

    /** Only the digits count, because a password manager may join lines, and an editor may wrap them. */
    private static BackupEncryption parse(Path file, String text) throws IOException {
        Map<String, byte[]> keys = new LinkedHashMap<>();
        List<String> lines = text.lines().map(String::strip).toList();
        StringBuilder digits = new StringBuilder();
        int firstLine = 0;
        for (int i = 0; i < lines.size(); i++) {
            String line = lines.get(i).startsWith("#") ? "" : lines.get(i).replaceAll("\\s", "");
            for (int at = 0; at < line.length(); at++) {
                firstLine = digits.isEmpty() ? i + 1 : firstLine;
                if (digits.append(line.charAt(at)).length() == DIGITS) {
                    byte[] key = keyOf(digits.toString(), file, firstLine);
                    keys.put(idOf(key), key);
                    digits.setLength(0);
                }
            }
        }
        if (!digits.isEmpty()) {
            throw damaged(file, firstLine);
        }
        if (keys.isEmpty()) {
            throw new IOException(
                    file + " has no backup key. Use the file that 'blockdb-cli backup new-key' has written");
        }
        return new BackupEncryption(keys);
    }

    private static byte[] keyOf(String digits, Path file, int line) throws IOException {
        byte[] key = digits.matches("[0-9a-f]+") ? HEX.parseHex(digits.substring(ID_DIGITS)) : null;
        if (key == null || !digits.startsWith(idOf(key))) {
            throw damaged(file, line);
        }
        return key;
    }

    private static IOException damaged(Path file, int line) {
        return new IOException("line " + line + " of " + file + " is not a backup key, or is damaged. Use the file that"
                + " 'blockdb-cli backup new-key' has written");
    }

    /**
     * Writes a key file with a new key, which only its owner can read.
     *
     * @param replace whether the file must exist, and keeps its keys, owner and mode. Otherwise it must not exist
     */
    public static BackupEncryption generate(Path file, boolean replace) throws IOException {
        String older = replace ? text(file) : "";
        if (replace) {
            parse(file, older);
        }
        byte[] key = new byte[32];
        new SecureRandom().nextBytes(key);
        String text = idOf(key) + " " + HEX.formatHex(key) + "\n" + older;
        byte[] bytes = text.getBytes(UTF_8);
        FileSystem files = Environment.system().fileSystem();
        Path target = replace ? file.toRealPath() : file.toAbsolutePath();
        Path written = replace ? target.resolveSibling(target.getFileName() + "." + idOf(key)) : target;
        try (WritableFile out = files.createPrivate(written)) {
            if (replace) {
                files.copyAccess(target, written);
            }
            out.write(0, bytes, 0, bytes.length);
            out.sync();
        }
        if (replace) {
            files.rename(written, target);
        }
        files.syncDirectory(Objects.requireNonNull(target.getParent()));
        return parse(file, text);
    }

    /** The ids of the keys, which are no secret. Empty for {@link #NONE}. */
    public List<String> ids() {
        return List.copyOf(keys.keySet());
    }

    /** Derives the 32 bytes that encrypt one object. Returns null if no key has the id. */
    public byte @Nullable [] derive(String id, byte[] salt) {
        byte[] key = keys.get(id);
        return key == null ? null : expand(key, "BlockDB backup object", salt);
    }

    private static String idOf(byte[] key) {
        return HEX.formatHex(expand(key, "BlockDB backup key id", new byte[0]), 0, 8);
    }

    /** The first block of HKDF-Expand (RFC 5869). A random key needs no extraction. */
    private static byte[] expand(byte[] key, String label, byte[] salt) {
        try {
            Mac mac = Mac.getInstance(HMAC);
            mac.init(new SecretKeySpec(key, HMAC));
            mac.update(label.getBytes(UTF_8));
            mac.update(salt);
            return mac.doFinal(new byte[] {1});
        } catch (GeneralSecurityException e) {
            throw new IllegalStateException("this JDK lacks " + HMAC, e);
        }
    }
}
