package io.blockdb.witness;

import io.blockdb.base.Hash;
import io.blockdb.proof.MalformedException;
import io.blockdb.proof.SignedNote;
import java.util.ArrayList;
import java.util.Base64;
import java.util.List;

/**
 * The body of a C2SP tlog-witness {@code add-checkpoint} request. {@link #toString} returns its wire format.
 *
 * @param oldSize the tree size of the checkpoint that the witness last cosigned, as far as the submitting log knows
 * @param proof the consistency proof from that size to the new checkpoint
 * @param note the checkpoint to cosign
 */
public record AddCheckpointRequest(long oldSize, List<Hash> proof, SignedNote note) {
    /** The maximum length of a request body, in bytes. */
    public static final int LENGTH_MAX = 16 << 10;

    private static final String OLD = "old ";
    private static final int PROOF_MAX = 63;

    /** Makes an unmodifiable copy of the proof. */
    public AddCheckpointRequest {
        proof = List.copyOf(proof);
    }

    /**
     * Parses a request body. It verifies neither the signatures nor the proof.
     *
     * @throws MalformedException if the body is malformed
     */
    public static AddCheckpointRequest parse(byte[] body) throws MalformedException {
        String[] parts = SignedNote.decode(body).split("\n\n", 2);
        List<String> lines = List.of(parts[0].split("\n", -1));
        if (parts.length < 2 || !lines.get(0).matches(OLD + "(0|[1-9][0-9]{0,17})") || lines.size() > 1 + PROOF_MAX) {
            throw new MalformedException(
                    "expected the line 'old SIZE', at most 63 lines of a proof, an empty line and a checkpoint");
        }
        List<Hash> proof = new ArrayList<>();
        for (String line : lines.subList(1, lines.size())) {
            if (!line.matches("[A-Za-z0-9+/]{43}=")) {
                throw new MalformedException("line " + (proof.size() + 2) + " is not a hash in base64");
            }
            proof.add(Hash.of(Base64.getDecoder().decode(line)));
        }
        return new AddCheckpointRequest(
                Long.parseLong(lines.get(0).substring(OLD.length())), proof, SignedNote.parse(parts[1]));
    }

    @Override
    public String toString() {
        StringBuilder text = new StringBuilder(OLD).append(oldSize).append('\n');
        proof.forEach(hash ->
                text.append(Base64.getEncoder().encodeToString(hash.toBytes())).append('\n'));
        return text.append('\n').append(note).toString();
    }
}
