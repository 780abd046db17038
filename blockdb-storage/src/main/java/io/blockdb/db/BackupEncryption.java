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
 * The keys of an encrypted continuous backup. The first key encrypts new objects, and the others only decrypt older
 * ones. docs/internals/formats.md describes the key file.
 *
 * <p>Threading: immutable.
 *
 * @hidden
 */
@Internal
public final class BackupEncryption {
    /** The empty key set, for a backup that is not encrypted. */
    public static final BackupEncryption NONE = new BackupEncryption(Map.of());

    private static final String HMAC = "HmacSHA256";
    private static final int FILE_BYTES_MAX = 1 << 20;
    private static final HexFormat HEX = HexFormat.of();

    /** The number of hex digits in a key id. In the key file, each id is followed by the 64 hex digits of its key. */
    private static final int ID_DIGITS = 16;

    private static final int ID_AND_KEY_DIGITS = ID_DIGITS + 64;

    private final Map<String, byte[]> keys;

    private BackupEncryption(Map<String, byte[]> keys) {
        this.keys = keys;
    }

    /** Reads a key file. Error messages never quote its contents. */
    public static BackupEncryption read(Path file) throws IOException {
        return parse(file, readText(file));
    }

    private static String readText(Path file) throws IOException {
        try (ReadableFile in = Environment.system().fileSystem().openForReading(file)) {
            byte[] bytes = new byte[(int) Math.min(FILE_BYTES_MAX, in.size())];
            return KeyFileText.decode(Arrays.copyOf(bytes, Math.max(0, in.read(0, bytes, 0, bytes.length))));
        }
    }

    /** Reads a key file from a stream, such as a pipe. {@code name} is used only in error messages. */
    public static BackupEncryption read(Path name, InputStream pipe) throws IOException {
        return parse(name, KeyFileText.decode(pipe.readNBytes(FILE_BYTES_MAX)));
    }

    /**
     * Parses the contents of a key file. Comment lines, white space and line breaks are ignored, because a password
     * manager may join lines, and an editor may wrap them.
     */
    private static BackupEncryption parse(Path file, String text) throws IOException {
        Map<String, byte[]> keys = new LinkedHashMap<>();
        List<String> lines = text.lines().map(String::strip).toList();
        StringBuilder digits = new StringBuilder();
        int firstLine = 0;
        for (int i = 0; i < lines.size(); i++) {
            String line = lines.get(i).startsWith("#") ? "" : lines.get(i).replaceAll("\\s", "");
            for (int at = 0; at < line.length(); at++) {
                firstLine = digits.isEmpty() ? i + 1 : firstLine;
                if (digits.append(line.charAt(at)).length() == ID_AND_KEY_DIGITS) {
                    byte[] key = keyOf(digits.toString(), file, firstLine);
                    keys.put(idOf(key), key);
                    digits.setLength(0);
                }
            }
        }
        if (!digits.isEmpty()) {
            throw invalidKeyLine(file, firstLine);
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
            throw invalidKeyLine(file, line);
        }
        return key;
    }

    private static IOException invalidKeyLine(Path file, int line) {
        return new IOException("line " + line + " of " + file + " is not a backup key, or is damaged. Use the file that"
                + " 'blockdb-cli backup new-key' has written");
    }

    /**
     * Generates a key, and writes it durably as the first key of a key file.
     *
     * @param replace true to add the key to an existing file, which keeps its older keys, owner and mode; false to
     *     create a new file that only its owner can read
     */
    public static BackupEncryption generate(Path file, boolean replace) throws IOException {
        String older = replace ? readText(file) : "";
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

    /** Returns the ids of the keys, with the encrypting key first; empty for {@link #NONE}. The ids are not secret. */
    public List<String> ids() {
        return List.copyOf(keys.keySet());
    }

    /**
     * Derives the 32-byte key for one backup object from the key with the given id. Returns null if no key has that id.
     */
    public byte @Nullable [] derive(String id, byte[] salt) {
        byte[] key = keys.get(id);
        return key == null ? null : expand(key, "BlockDB backup object", salt);
    }

    private static String idOf(byte[] key) {
        return HEX.formatHex(expand(key, "BlockDB backup key id", new byte[0]), 0, 8);
    }

    /**
     * Computes the first output block of HKDF-Expand (RFC 5869). HKDF-Extract is skipped, because the key is already
     * uniformly random.
     */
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
