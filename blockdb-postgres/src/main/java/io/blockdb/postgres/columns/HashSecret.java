package io.blockdb.postgres.columns;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.blockdb.text.UsageException;
import java.io.IOException;
import java.io.InputStream;
import java.nio.file.AccessDeniedException;
import java.nio.file.Files;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.security.GeneralSecurityException;
import java.util.HexFormat;
import javax.crypto.Mac;
import javax.crypto.spec.SecretKeySpec;
import org.jspecify.annotations.Nullable;

/**
 * The HMAC-SHA256 key with which {@code --hash-key} hashes record keys. With an unkeyed hash, anybody could hash
 * guessed keys and look them up in the ledger.
 *
 * <p>Threading: not thread-safe.
 */
public final class HashSecret {

    /** Stands for the absence of a secret, when the command has no {@code --secret-file}. */
    public static final HashSecret NONE = new HashSecret(null);

    static final String HOW_TO_CREATE = "Create one with: (umask 077; openssl rand -hex 32 > FILE)";

    private static final String ALGORITHM = "HmacSHA256";
    private static final int BYTES_MIN = 32;
    private static final int BYTES_MAX = 4_096;

    private final @Nullable Mac mac;

    private HashSecret(@Nullable Mac mac) {
        this.mac = mac;
    }

    /**
     * Reads the secret from a file. Trailing line breaks are ignored, because editors and shells add and remove them.
     */
    public static HashSecret read(Path file) throws IOException {
        byte[] bytes;
        try (InputStream in = Files.newInputStream(file)) {
            bytes = in.readNBytes(BYTES_MAX + 1);
        } catch (NoSuchFileException | AccessDeniedException e) {
            throw new UsageException("--secret-file: " + file
                    + (e instanceof NoSuchFileException ? " does not exist" : " is not readable for this user"));
        }
        int length = bytes.length;
        while (length > 0 && (bytes[length - 1] == '\n' || bytes[length - 1] == '\r')) {
            length--;
        }
        if (length < BYTES_MIN || bytes.length > BYTES_MAX) {
            throw new UsageException("--secret-file: expected " + BYTES_MIN + " to " + BYTES_MAX + " bytes in " + file
                    + ", found " + (length < BYTES_MIN ? length : "more") + ". " + HOW_TO_CREATE);
        }
        try {
            Mac mac = Mac.getInstance(ALGORITHM);
            mac.init(new SecretKeySpec(bytes, 0, length, ALGORITHM));
            return new HashSecret(mac);
        } catch (GeneralSecurityException e) {
            throw new IllegalStateException("every JDK has " + ALGORITHM, e);
        }
    }

    /**
     * Returns the secret's fingerprint, which is stored in the ledger, or an empty string for {@link #NONE}. The
     * fingerprint is the HMAC of a string that contains a NUL. No PostgreSQL key can contain one, so the fingerprint
     * reveals no key's hash.
     */
    String id() {
        return mac == null ? "" : hash("\0id").substring(0, 16);
    }

    String hash(String key) {
        if (mac == null) {
            throw new IllegalStateException("no secret was given");
        }
        return HexFormat.of().formatHex(mac.doFinal(key.getBytes(UTF_8)));
    }
}
