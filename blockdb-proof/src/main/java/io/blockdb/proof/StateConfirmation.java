package io.blockdb.proof;

import java.util.regex.Matcher;
import java.util.regex.Pattern;

/**
 * The extension line of a checkpoint in a proof of state. With it a signer says: "I computed this root myself, and the
 * table has no further entry in this many blocks."
 *
 * @param sequence of the root's entry in {@code _state}
 * @param blocks the root is the table's state after this many blocks
 */
public record StateConfirmation(long sequence, long blocks) {
    private static final Pattern NOTE =
            Pattern.compile("(?:[^\\n]++\\n){3}state " + StateRoot.NUMBER + " " + StateRoot.NUMBER + "\\n\\n");

    /**
     * The confirmation in a checkpoint. This does not check the signatures.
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

    /** The line, without its line feed. */
    public String line() {
        return "state " + sequence + " " + blocks;
    }
}
