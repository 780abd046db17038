package io.blockdb.proof;

import java.util.List;

/**
 * A server or cluster member that signs checkpoints, represented by its active key and its retired keys. A signer
 * counts once towards the signature threshold, however many of its keys have signed (LEDGER.md, section Ledger tree and
 * checkpoint).
 *
 * @param keys the signer's verifier keys, at least one
 */
public record Signer(List<VerifierKey> keys) {
    /** Creates a signer with an immutable copy of the list. */
    public Signer {
        keys = List.copyOf(keys);
    }

    /** Creates a signer that owns the given keys. */
    public static Signer of(VerifierKey... keys) {
        return new Signer(List.of(keys));
    }
}
