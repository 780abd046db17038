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
 * The extension line of a count (LEDGER.md, section Count). With it a signer says: "I counted this many entries of the
 * table in these blocks of my own ledger."
 *
 * @param table the {@link #hashOf hash} of the name of a client's table
 * @param start the first block
 * @param end the block after the last one
 * @param entries the number of puts and deletes
 */
public record EntryCount(Hash table, long start, long end, long entries) {
    private static final Pattern NOTE =
            Pattern.compile("(?:[^\\n]++\\n){3}count ([0-9a-f]{64})" + " (0|[1-9][0-9]{0,15})".repeat(3) + "\\n\\n");

    /** The SHA-256 of a table's name. The line has it in place of the name, which may contain spaces. */
    public static Hash hashOf(TableName table) {
        return Hash.of(Sha256.create().digest(table.toString().getBytes(UTF_8)));
    }

    /** The count in a checkpoint, or null unless that is its only extension line. This checks no signature. */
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

    /** Signs this count with the tree of a checkpoint. The caller must have counted. */
    public Checkpoint sign(Checkpoint tree, VerifierKey key, KeyHolder holder) throws IOException {
        return tree.withExtension(line(), key, holder);
    }

    /** The line, without its line feed. */
    public String line() {
        return "count " + table + " " + start + " " + end + " " + entries;
    }
}
