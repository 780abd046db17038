package io.blockdb.proof;

import io.blockdb.base.Hash;
import io.blockdb.base.JsonWriter;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/**
 * A consistency proof as it is exchanged in JSON: {@code
 * {"old_size":m,"new_size":n,"proof":["base64",…],"checkpoint":"the newer note"}}. The checkpoint may be omitted if the
 * recipient gets it separately. Parsing is as strict as for a {@link Receipt}.
 *
 * @param proof the two tree sizes and the Merkle path between them
 * @param checkpoint the signed note of the newer checkpoint, or null if it is omitted
 */
public record GrowthProof(ConsistencyProof proof, @Nullable String checkpoint) {
    /**
     * Parses a consistency proof from JSON.
     *
     * @param json the JSON text in UTF-8
     * @throws MalformedException if the JSON is not a well-formed consistency proof
     */
    public static GrowthProof parse(byte[] json) throws MalformedException {
        JsonReader reader = JsonReader.of(json);
        GrowthProof proof = read(reader);
        reader.end();
        return proof;
    }

    static GrowthProof read(JsonReader reader) throws MalformedException {
        Set<String> seen = new HashSet<>();
        long oldSize = 0;
        long newSize = 0;
        List<Hash> path = List.of();
        String checkpoint = null;
        reader.expect('{');
        if (!reader.accept('}')) {
            do {
                String name = reader.string();
                reader.expect(':');
                if (!seen.add(name)) {
                    throw new MalformedException("consistency proof has the field '" + name + "' twice");
                }
                switch (name) {
                    case "old_size" -> oldSize = reader.number();
                    case "new_size" -> newSize = reader.number();
                    case "proof" -> path = reader.hashes(name);
                    case "checkpoint" -> checkpoint = reader.string();
                    default -> throw new MalformedException("consistency proof has the unknown field '" + name + "'");
                }
            } while (reader.accept(','));
            reader.expect('}');
        }
        List<String> missing = new ArrayList<>(List.of("old_size", "new_size", "proof"));
        missing.removeAll(seen);
        if (!missing.isEmpty()) {
            throw new MalformedException("consistency proof lacks " + String.join(", ", missing));
        }
        return new GrowthProof(new ConsistencyProof(oldSize, newSize, path), checkpoint);
    }

    /** Returns the proof as one JSON object without white space. */
    public String toJson() {
        return JsonWriter.toText(json -> {
            json.raw("{\"old_size\":" + proof.oldSize());
            json.number("new_size", proof.newSize());
            json.hashes("proof", proof.path());
            if (checkpoint != null) {
                json.string("checkpoint", checkpoint);
            }
            json.raw("}");
        });
    }

    /**
     * Checks that the history of the older checkpoint is a prefix of the newer one's. Does not check their signatures;
     * use {@link CheckpointVerifier} for that.
     *
     * @throws ProofException if the proof is invalid, or the checkpoints have other sizes or belong to different
     *     ledgers
     */
    public void verify(Checkpoint older, Checkpoint newer) throws ProofException {
        String problem = null;
        if (!older.origin().equals(newer.origin())) {
            problem = "the checkpoints belong to two ledgers, '" + older.origin() + "' and '" + newer.origin() + "'";
        } else if (older.treeSize() != proof.oldSize() || newer.treeSize() != proof.newSize()) {
            problem = "the proof is from " + proof.oldSize() + " to " + proof.newSize()
                    + " blocks, the checkpoints have " + older.treeSize() + " and " + newer.treeSize();
        } else if (!proof.proves(older.root(), newer.root())) {
            problem = "the proof does not lead from the older root to the newer one";
        }
        if (problem != null) {
            throw new ProofException(ProofException.Step.CONSISTENCY, problem);
        }
    }
}
