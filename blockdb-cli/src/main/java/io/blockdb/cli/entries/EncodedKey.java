package io.blockdb.cli.entries;

import io.blockdb.text.Encoding;
import io.blockdb.text.WriteLimits;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Option;

/** The base class of mixins for the argument KEY, with the option {@code --key-encoding}. */
abstract class EncodedKey {
    @Option(
            names = "--key-encoding",
            paramLabel = "ENCODING",
            description = "Encoding of KEY: text (default), base64 or hex.")
    private @Nullable Encoding encoding;

    /** Returns KEY as the user typed it, without decoding. */
    abstract String written();

    /** Returns whether the encoding is explicit, that is, {@code --key-encoding} is given. */
    boolean exact() {
        return encoding != null;
    }

    /** Returns the key's bytes, decoded according to {@code --key-encoding}. The default encoding is UTF-8 text. */
    byte[] bytes() {
        return WriteLimits.key((encoding == null ? Encoding.TEXT : encoding).decode("KEY", written()));
    }

    /**
     * Decodes KEY as base64. Returns null if it is not canonical base64, or the result is empty or too long for a key.
     */
    byte @Nullable [] canonicalBase64() {
        byte[] bytes = Encoding.canonicalBase64(written());
        return bytes == null || bytes.length == 0 || bytes.length > WriteLimits.KEY_BYTES ? null : bytes;
    }
}
