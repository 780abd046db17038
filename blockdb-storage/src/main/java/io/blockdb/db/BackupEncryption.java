package io.blockdb.db;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.blockdb.base.Internal;
import io.blockdb.io.Environment;
import io.blockdb.io.FileSystem;
import io.blockdb.io.ReadableFile;
import io.blockdb.io.WritableFile;
import java.io.IOException;
import java.io.InputStream;
import java.nio.file.Path;
import java.security.GeneralSecurityException;
import java.security.SecureRandom;
import java.util.HexFormat;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import javax.crypto.Mac;
import javax.crypto.spec.SecretKeySpec;
import org.jspecify.annotations.Nullable;

/**
 * The keys of an encrypted continuous backup. The first one encrypts, and the others only decrypt. docs/formats.md
 * describes their file.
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
            return new String(bytes, 0, Math.max(0, in.read(0, bytes, 0, bytes.length)), UTF_8);
        }
    }

    /** As {@link #read(Path)}, for a pipe. */
    public static BackupEncryption read(Path name, InputStream pipe) throws IOException {
        return parse(name, new String(pipe.readNBytes(FILE_MAX), UTF_8));
    }

    private static BackupEncryption parse(Path file, String text) throws IOException {
        Map<String, byte[]> keys = new LinkedHashMap<>();
        List<String> lines = text.lines().map(String::strip).toList();
        for (int i = 0; i < lines.size(); i++) {
            String line = lines.get(i);
            if (line.isEmpty() || line.startsWith("#")) {
                continue;
            }
            byte[] key = line.matches("[0-9a-f]{16} [0-9a-f]{64}") ? HEX.parseHex(line.substring(17)) : null;
            if (key == null || !line.startsWith(idOf(key))) {
                throw new IOException("line " + (i + 1) + " of " + file + " is not a backup key, or is damaged. Use the"
                        + " file that 'blockdb-cli backup new-key' has written");
            }
            keys.put(idOf(key), key);
        }
        if (keys.isEmpty()) {
            throw new IOException(
                    file + " has no backup key. Use the file that 'blockdb-cli backup new-key' has written");
        }
        return new BackupEncryption(keys);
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
