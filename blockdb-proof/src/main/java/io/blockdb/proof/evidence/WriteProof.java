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
 * The evidence that an author gets of its own batch or transaction (LEDGER.md, section Evidence of a write). An
 * instance has the right form, but {@link #verify} checks whether it is valid.
 *
 * @param parts the batch with the receipt of its last entry; over shards, the parts of its bundle
 * @param request for a batch over shards, the receipt of its entry in {@code _requests}; otherwise null
 * @param salts one for each entry of all parts, in their order: empty if it has none, and null if its value is erased
 */
public record WriteProof(List<Bundle.Part> parts, @Nullable Receipt request, List<byte @Nullable []> salts) {

    /** Copies the lists. */
    public WriteProof {
        parts = List.copyOf(parts);
        salts = Collections.<byte @Nullable []>unmodifiableList(new ArrayList<byte @Nullable []>(salts));
    }

    /**
     * Parses the answer of a server. Fields that it does not know are ignored, except in parts and receipts.
     *
     * @param json UTF-8
     * @return null if the server says that it has no such write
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

    /** Released clients refuse a part with {@code previous}. So that has a field of its own, with its path. */
    private static UnaryOperator<Bundle.Part> readStart(JsonReader reader) throws MalformedException {
        byte[] previous = reader.field('{', "previous").bytes();
        List<Hash> path = reader.field(',', "path").hashes();
        reader.expect('}');
        return part -> new Bundle.Part(part.outcome(), previous, part.entries(), path);
    }

    /** Whether a valid proof shows that the write has no entries before these. */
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
     * Checks the evidence, and compares it with what was sent.
     *
     * @throws ProofException if it is not valid, is that of another request, or has other writes
     */
    public ProvedWrite verify(Keyring keys, SentWrites sent) throws ProofException {
        return WriteVerifier.verify(this, keys, sent);
    }
}
