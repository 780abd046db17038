package io.blockdb.proof.evidence;

import io.blockdb.proof.GrowthProof;
import io.blockdb.proof.JsonReader;
import io.blockdb.proof.MalformedException;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * The proofs that a server attaches to the response to a write (LEDGER.md, section Evidence of a write). They are
 * parsed, but not yet verified.
 *
 * @param written the proof of the write; null if the response has none
 * @param consistency consistency proofs from earlier checkpoints to the checkpoint of {@code written}
 */
public record AttachedEvidence(@Nullable WriteProof written, List<GrowthProof> consistency) {
    /** Represents a response without any proofs. */
    public static final AttachedEvidence NONE = new AttachedEvidence(null, List.of());

    /** Parses the proofs from a JSON response in UTF-8, and ignores the response's other fields. */
    public static AttachedEvidence parse(byte[] json) throws MalformedException {
        JsonReader reader = JsonReader.of(json);
        WriteProof written = null;
        List<GrowthProof> consistency = List.of();
        for (String name = reader.firstName(); name != null; name = reader.nextName()) {
            switch (name) {
                case "written" -> written = reader.acceptNull() ? null : WriteProof.read(reader);
                case "consistency" -> consistency = reader.list(JsonReader::growth);
                default -> reader.skipValue();
            }
        }
        reader.end();
        return new AttachedEvidence(written, consistency);
    }
}
