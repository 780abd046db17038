package io.blockdb.proof;

import java.util.regex.Matcher;
import java.util.regex.Pattern;

/**
 * The extension line of the checkpoint in a state proof, which confirms a table's root. By signing it, a signer states:
 * "I computed this root myself, and the table has no further entry within this many blocks."
 *
 * @param sequence the sequence of the root's entry in {@code _state}
 * @param blocks a block count: the root is still the table's state after this many blocks
 */
public record StateConfirmation(long sequence, long blocks) {
    private static final Pattern NOTE =
            Pattern.compile("(?:[^\\n]++\\n){3}state " + StateRoot.NUMBER + " " + StateRoot.NUMBER + "\\n\\n");

    /**
     * Parses the confirmation from a checkpoint's extension line. Does not verify the signatures.
     *
     * @throws MalformedException unless the checkpoint has this extension line and no other
     */
    public static StateConfirmation of(Checkpoint checkpoint) throws MalformedException {
        Matcher note = NOTE.matcher(checkpoint.note());
        if (!note.lookingAt()) {
            throw new MalformedException(
                    "the signers have not confirmed the root: the checkpoint needs one extension line 'state N N'");
        }
        return new StateConfirmation(Long.parseLong(note.group(1)), Long.parseLong(note.group(2)));
    }

    /** Returns the extension line, {@code state SEQUENCE BLOCKS}, without a line feed. */
    public String line() {
        return "state " + sequence + " " + blocks;
    }
}
