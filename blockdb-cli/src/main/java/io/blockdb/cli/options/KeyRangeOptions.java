package io.blockdb.cli.options;

import io.blockdb.base.TableName;
import io.blockdb.db.KeyRange;
import io.blockdb.proof.StateQuestion;
import io.blockdb.text.Encoding;
import io.blockdb.text.UsageException;
import io.blockdb.text.WriteLimits;
import java.util.Arrays;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Option;

/** The options that select a range of keys. */
public final class KeyRangeOptions {
    @Option(names = "--prefix", paramLabel = "TEXT", description = "Only keys with this prefix.")
    private @Nullable String prefix;

    @Option(names = "--from", paramLabel = "KEY", description = "Start of the key range (inclusive).")
    private @Nullable String from;

    @Option(names = "--to", paramLabel = "KEY", description = "End of the key range (exclusive).")
    private @Nullable String to;

    @Option(
            names = "--key-encoding",
            paramLabel = "ENCODING",
            description = "Encoding of the keys given in options: text (default), base64 or hex.")
    private @Nullable Encoding encoding;

    /** Returns the selected key range, which covers all keys if none of the options is given. */
    public KeyRange range() {
        if (prefix != null && (from != null || to != null)) {
            throw new UsageException("--prefix cannot be combined with --from or --to");
        }
        byte[] start = bytes("--from", from);
        byte[] end = bytes("--to", to);
        byte[] prefixBytes = bytes("--prefix", prefix);
        return prefixBytes != null ? KeyRange.prefix(prefixBytes) : KeyRange.between(start, end);
    }

    /** Returns whether {@code --prefix}, {@code --from} or {@code --to} is given. */
    public boolean given() {
        return prefix != null || from != null || to != null;
    }

    /** Returns the query for a state proof of the selected keys in a table. */
    public StateQuestion question(TableName table) {
        KeyRange unused = range();
        byte[] prefixBytes = bytes("--prefix", prefix);
        byte[] start = bytes("--from", from);
        byte[] end = bytes("--to", to);
        if (start != null && end != null && Arrays.compareUnsigned(start, end) > 0) {
            throw new UsageException("nothing was verified: --from is after --to, so no key can be in the range");
        }
        try {
            return prefixBytes != null
                    ? StateQuestion.prefix(table, prefixBytes)
                    : StateQuestion.range(table, start == null ? new byte[0] : start, end);
        } catch (IllegalArgumentException e) {
            throw new UsageException(String.valueOf(e.getMessage()));
        }
    }

    /**
     * Decodes a key according to {@code --key-encoding}, and checks its length.
     *
     * @param option the option that supplied the key, for error messages
     */
    public byte[] key(String option, String encoded) {
        return WriteLimits.key((encoding == null ? Encoding.TEXT : encoding).decode(option, encoded));
    }

    private byte @Nullable [] bytes(String option, @Nullable String encoded) {
        if (encoded == null) {
            return null;
        }
        byte[] bytes = (encoding == null ? Encoding.TEXT : encoding).decode(option, encoded);
        if (bytes.length > WriteLimits.KEY_BYTES) {
            throw new UsageException(option + " is longer than any key");
        }
        return bytes;
    }
}
