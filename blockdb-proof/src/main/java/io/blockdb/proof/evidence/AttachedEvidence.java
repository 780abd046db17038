package io.blockdb.proof.evidence;

import io.blockdb.proof.GrowthProof;
import io.blockdb.proof.JsonReader;
import io.blockdb.proof.MalformedException;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * The evidence in an answer of a server (LEDGER.md, section Evidence of a write). Nothing of it is checked yet.
 *
 * @param written null if the answer has none
 * @param consistency proofs from earlier checkpoints to that of {@code written}
 */
public record AttachedEvidence(@Nullable WriteProof written, List<GrowthProof> consistency) {
    /** That of an answer without evidence. */
    public static final AttachedEvidence NONE = new AttachedEvidence(null, List.of());

    /** Parses an answer in UTF-8, and ignores its other fields. */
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
