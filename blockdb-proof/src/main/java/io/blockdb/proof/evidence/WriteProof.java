package io.blockdb.proof.evidence;

import io.blockdb.base.Hash;
import io.blockdb.proof.Bundle;
import io.blockdb.proof.JsonReader;
import io.blockdb.proof.Keyring;
import io.blockdb.proof.MalformedException;
import io.blockdb.proof.ProofException;
import io.blockdb.proof.Receipt;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Optional;
import java.util.function.UnaryOperator;
import org.jspecify.annotations.Nullable;

/**
 * The proof that a client receives for its own batch or transaction (LEDGER.md, section Evidence of a write). An
 * instance is only well-formed; use {@link #verify} to check that it is valid.
 *
 * @param parts for a write to one ledger, the batch with the receipt of its last entry; for a cross-shard write, the
 *     parts of its bundle
 * @param request for a cross-shard batch, the receipt of its entry in {@code _requests}; otherwise null
 * @param salts one salt for each entry of all parts, in their order: empty if the entry has no salt, and null if its
 *     value is erased
 */
public record WriteProof(List<Bundle.Part> parts, @Nullable Receipt request, List<byte @Nullable []> salts) {

    /** Creates a proof with immutable copies of the lists. */
    public WriteProof {
        parts = List.copyOf(parts);
        salts = Collections.<byte @Nullable []>unmodifiableList(new ArrayList<byte @Nullable []>(salts));
    }

    /**
     * Parses the proof from the field {@code written} of a server's response. Unknown fields are ignored, except in
     * parts and receipts.
     *
     * @param json the JSON text in UTF-8
     * @return null if the response has no proof, as when the server has no such write
     */
    public static @Nullable WriteProof parse(byte[] json) throws MalformedException {
        return AttachedEvidence.parse(json).written();
    }

    static WriteProof read(JsonReader reader) throws MalformedException {
        List<Bundle.Part> parts = null;
        Receipt request = null;
        List<byte @Nullable []> salts = null;
        UnaryOperator<Bundle.Part> start = null;
        for (String name = reader.firstName(); name != null; name = reader.nextName()) {
            switch (name) {
                case "parts" -> parts = reader.list(JsonReader::part);
                case "request" -> request = reader.acceptNull() ? null : reader.receipt();
                case "start" -> start = reader.acceptNull() ? null : readStart(reader);
                case "salts" -> salts = readSalts(reader);
                default -> reader.skipValue();
            }
        }
        parts = new ArrayList<>(JsonReader.required(parts, "parts"));
        if (start != null && !parts.isEmpty()) {
            parts.set(0, start.apply(parts.get(0)));
        }
        return new WriteProof(parts, request, JsonReader.required(salts, "salts"));
    }

    /**
     * Reads the JSON field {@code start}, which proves where the write's batch begins. The field holds the ledger entry
     * just before the batch ({@code previous}) and a Merkle range proof ({@code path}). Returns a function that copies
     * a {@link Bundle.Part} with these two values filled in.
     *
     * <p>The values belong to the first of the proof's {@link #parts}. The server sends them in a separate field
     * because older clients reject a part that contains {@code previous}.
     */
    private static UnaryOperator<Bundle.Part> readStart(JsonReader reader) throws MalformedException {
        byte[] previous = reader.field('{', "previous").bytes();
        List<Hash> path = reader.field(',', "path").hashes();
        reader.expect('}');
        return part -> new Bundle.Part(part.outcome(), previous, part.entries(), path);
    }

    /**
     * Returns whether the proof shows where the write's batch begins, so that the server cannot have added earlier
     * entries to that batch. Meaningful only for a valid proof.
     */
    public boolean showsStart() {
        Bundle.Part home = parts.get(0);
        return home.previous() != null
                || home.outcome().entryIndex() == home.entries().size()
                || WriteVerifier.isDecision(home.outcome());
    }

    private static List<byte @Nullable []> readSalts(JsonReader reader) throws MalformedException {
        List<byte @Nullable []> salts = new ArrayList<>();
        reader.<Optional<byte[]>>list(item -> item.acceptNull() ? Optional.empty() : Optional.of(item.bytes()))
                .forEach(salt -> salts.add(salt.orElse(null)));
        return salts;
    }

    /**
     * Checks the proof, compares it with the writes that were sent, and returns their ledger positions.
     *
     * @throws ProofException if the proof is not valid, belongs to another request, or has other writes
     */
    public ProvedWrite verify(Keyring keys, SentWrites sent) throws ProofException {
        return WriteVerifier.verify(this, keys, sent);
    }
}
