package io.blockdb.server.proofs;

import io.blockdb.db.BlockDb;
import io.blockdb.db.LedgerKey;
import io.blockdb.proof.Checkpoint;
import java.io.IOException;
import java.util.List;
import java.util.Set;

/**
 * The signing keys that the client of a verified write trusts. If too few members sign with those keys, the client
 * could never verify the write, so the server rejects it beforehand. This only spares honest parties an unverifiable
 * write, and is not a security check.
 *
 * @param ids the ids of the trusted keys, which may belong to any ledgers
 * @param threshold the number of members that must sign with a trusted key
 */
public record KeyPrecondition(Set<String> ids, int threshold) {
    /** Returns the keys with which a ledger's members currently sign. */
    static List<LedgerKey> signing(BlockDb db) throws IOException {
        List<LedgerKey> active = db.keys().stream().filter(LedgerKey::active).toList();
        if (active.stream().map(LedgerKey::node).distinct().count() == active.size()) {
            return active;
        }
        // During a rotation, a member has two active keys: the old key, which still signs, and the prepared key, which
        // does not sign yet. So prefer the keys that signed the newest checkpoint.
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

    /** Returns whether at least {@code threshold} members sign with a trusted key. */
    boolean holdsFor(List<LedgerKey> signing) {
        return signing.stream()
                        .filter(key -> ids.contains(key.key().keyId()))
                        .map(LedgerKey::node)
                        .distinct()
                        .count()
                >= threshold;
    }

    /** Returns the error message for a write to a ledger whose signing keys fail this precondition. */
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
