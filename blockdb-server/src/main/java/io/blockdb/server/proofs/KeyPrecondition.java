package io.blockdb.server.proofs;

import io.blockdb.db.BlockDb;
import io.blockdb.db.LedgerKey;
import io.blockdb.proof.Checkpoint;
import java.io.IOException;
import java.util.List;
import java.util.Set;

/**
 * The keys that the client of a verified write trusts. If they cannot reach its threshold, the client could never
 * verify the write, so the server refuses it. This only spares honest parties a write in doubt, and proves nothing.
 *
 * @param ids the key ids, of any ledgers
 * @param threshold how many members must sign with such a key
 */
public record KeyPrecondition(Set<String> ids, int threshold) {
    /** The keys that sign for a ledger now: one for each member. */
    static List<LedgerKey> signing(BlockDb db) throws IOException {
        List<LedgerKey> active = db.keys().stream().filter(LedgerKey::active).toList();
        if (active.stream().map(LedgerKey::node).distinct().count() == active.size()) {
            return active;
        }
        // A prepared key waits for as long as its predecessor signs.
        Checkpoint newest = db.newestCheckpoint();
        List<LedgerKey> signed = active.stream()
                .filter(key -> newest != null
                        && newest.signedNote().signatures().stream()
                                .anyMatch(line -> line.keyId().equals(key.key().keyId())))
                .toList();
        return active.stream()
                .filter(key -> signed.contains(key)
                        || signed.stream().noneMatch(other -> other.node().equals(key.node())))
                .toList();
    }

    /** Whether enough members sign with a trusted key. */
    boolean holdsFor(List<LedgerKey> signing) {
        return signing.stream()
                        .filter(key -> ids.contains(key.key().keyId()))
                        .map(LedgerKey::node)
                        .distinct()
                        .count()
                >= threshold;
    }

    /** Why a write to a ledger with these keys is refused. */
    String refusal(List<LedgerKey> signing) {
        List<String> others = signing.stream()
                .map(key -> key.key().keyId())
                .filter(id -> !ids.contains(id))
                .toList();
        String cause = others.isEmpty()
                ? "The ledger has too few signers: lower the threshold, or ask the owner"
                : "Signed by another key, " + String.join(", ", others)
                        + ". That is a rotation or a forgery: ask the owner";
        return "this request has written nothing, because the client's keys cannot reach its threshold of " + threshold
                + ". " + cause;
    }
}
