package io.blockdb.cli.entries;

import io.blockdb.base.Utf8;
import io.blockdb.cli.options.CliSession;
import io.blockdb.text.Encoding;
import io.blockdb.text.Sizes;
import io.blockdb.text.UsageException;
import io.blockdb.text.WriteLimits;
import java.io.BufferedInputStream;
import java.io.FileInputStream;
import java.io.IOException;
import java.io.InputStream;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Option;

/** The mixin that reads the value for {@code put}: from the argument VALUE, standard input or a file. */
final class ValueArgument {
    /**
     * The maximum size of a hex or base64 input, in bytes. It is three times the value limit, because hex doubles a
     * value's size, and the input may also contain whitespace.
     */
    private static final int ENCODED_MAX = 3 * WriteLimits.VALUE_BYTES;

    @Option(names = "--file", paramLabel = "FILE", description = "Read the value from a file, byte for byte.")
    private @Nullable Path file;

    @Option(
            names = "--value-encoding",
            paramLabel = "ENCODING",
            description = "Encoding of the value: text, base64 or hex. By default, standard input and files are read"
                    + " as raw bytes.")
    private @Nullable Encoding encoding;

    boolean given() {
        return file != null || encoding != null;
    }

    /**
     * Reads and decodes the value.
     *
     * @param written the argument VALUE, or null if it is not given
     * @param base64 whether {@code --base64} was given
     */
    byte[] bytes(CliSession session, @Nullable String written, boolean base64) throws IOException {
        if (base64 && encoding != null && encoding != Encoding.BASE64) {
            throw new UsageException("--base64 and --value-encoding " + encoding + " contradict each other");
        }
        if (written != null && file != null) {
            throw new UsageException("VALUE and --file are both given; give one of them");
        }
        Encoding chosen = base64 ? Encoding.BASE64 : encoding;
        if (file != null) {
            // Use a buffered stream, because on JDK 17 a plain FileInputStream queries a pipe's length and fails.
            try (InputStream in = new BufferedInputStream(new FileInputStream(file.toString()))) {
                return decode("the content of " + file, in, chosen);
            }
        }
        if (written == null) {
            throw new UsageException("VALUE is missing; - reads it from standard input, --file from a file");
        }
        if (written.equals("-")) {
            if (session.shared() != null) {
                throw new UsageException("in a session VALUE cannot be read from standard input; use --file");
            }
            return decode("standard input", session.streams().in(), chosen);
        }
        return WriteLimits.value((chosen == null ? Encoding.TEXT : chosen).decode("VALUE", written));
    }

    private static byte[] decode(String what, InputStream in, @Nullable Encoding encoding) throws IOException {
        boolean digits = encoding == Encoding.BASE64 || encoding == Encoding.HEX;
        int max = digits ? ENCODED_MAX : WriteLimits.VALUE_BYTES;
        byte[] bytes = in.readNBytes(max + 1);
        if (bytes.length > max) {
            throw new UsageException("the value is too large: at most " + Sizes.format(WriteLimits.VALUE_BYTES)
                    + " are allowed, and " + what + " has more");
        }
        if (encoding == Encoding.TEXT && Utf8.decode(bytes) == null) {
            throw new UsageException(what + " is not valid UTF-8");
        }
        if (encoding == null || !digits) {
            return bytes;
        }
        // Strip whitespace, because programs that output base64 or hex may wrap their lines.
        String written = new String(bytes, StandardCharsets.ISO_8859_1).replaceAll("[ \\t\\r\\n]", "");
        return WriteLimits.value(encoding.decode(what, written));
    }
}
