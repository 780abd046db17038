package io.blockdb.proof.evidence;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.blockdb.base.Hash;
import io.blockdb.base.TableName;
import io.blockdb.proof.Checkpoint;
import io.blockdb.proof.KeyHolder;
import io.blockdb.proof.Sha256;
import io.blockdb.proof.VerifierKey;
import java.io.IOException;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;

/**
 * A signed count of a table's entries in a range of blocks, carried as the extension line of a checkpoint (LEDGER.md,
 * section Count). By signing it, a signer states: "I counted this many entries of the table in these blocks of my own
 * ledger."
 *
 * @param table the {@link #hashOf hash} of the name of a client table
 * @param start the height of the first counted block
 * @param end the height after the last counted block
 * @param entries the number of the table's puts and deletes in those blocks
 */
public record EntryCount(Hash table, long start, long end, long entries) {
    private static final Pattern NOTE =
            Pattern.compile("(?:[^\\n]++\\n){3}count ([0-9a-f]{64})" + " (0|[1-9][0-9]{0,15})".repeat(3) + "\\n\\n");

    /**
     * Returns the SHA-256 of a table's name. The extension line contains this hash because the name may contain spaces.
     */
    public static Hash hashOf(TableName table) {
        return Hash.of(Sha256.create().digest(table.toString().getBytes(UTF_8)));
    }

    /**
     * Parses the count from a checkpoint, without verifying any signature. Returns null unless a count is the
     * checkpoint's only extension line.
     */
    public static @Nullable EntryCount in(Checkpoint checkpoint) {
        Matcher note = NOTE.matcher(checkpoint.note());
        return note.lookingAt()
                ? new EntryCount(
                        Hash.parse(note.group(1)),
                        Long.parseLong(note.group(2)),
                        Long.parseLong(note.group(3)),
                        Long.parseLong(note.group(4)))
                : null;
    }

    /**
     * Returns a checkpoint of the same tree as {@code tree}, with this count as its signed extension line. The
     * signature vouches for the count, so the caller must have counted the entries itself.
     */
    public Checkpoint sign(Checkpoint tree, VerifierKey key, KeyHolder holder) throws IOException {
        return tree.withExtension(line(), key, holder);
    }

    /** Returns the extension line, {@code count TABLE START END ENTRIES}, without a line feed. */
    public String line() {
        return "count " + table + " " + start + " " + end + " " + entries;
    }
}
