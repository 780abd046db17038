package io.blockdb.client;

import io.blockdb.proof.Checkpoint;
import io.blockdb.proof.GrowthProof;
import io.blockdb.proof.VerifierKey;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * Thrown if two signed checkpoints of one ledger contradict each other: the history that the client trusted earlier is
 * not a prefix of the one that the server presents now. The exception contains both checkpoints, and the failed
 * consistency proof if there is one. Keep them as evidence. The client does not store the received checkpoint.
 *
 * <p>{@link Kind#TWO_ROOTS} with {@link #convicted} keys is evidence that anybody can check, because each such key has
 * signed two different histories. The other kinds alone do not prove malice: to a client, a database restored from an
 * old backup looks the same as one that was tampered with.
 */
public final class LedgerConflictException extends BlockDbClientException {
    private static final long serialVersionUID = 1L;

    /** The ways in which two checkpoints can conflict. */
    public enum Kind {
        /** Two checkpoints of the same size have different roots. */
        TWO_ROOTS,
        /** The server's consistency proof from the smaller checkpoint to the larger one is invalid. */
        PROOF_FAILS,
        /** The server provides no consistency proof between the two checkpoints. */
        NO_PROOF
    }

    private final Kind kind;
    private final transient Checkpoint remembered;
    private final transient Checkpoint received;
    private final transient @Nullable GrowthProof proof;
    private final transient List<VerifierKey> convicted;

    LedgerConflictException(
            Kind kind,
            Checkpoint remembered,
            Checkpoint received,
            @Nullable GrowthProof proof,
            List<VerifierKey> convicted,
            @Nullable Throwable cause) {
        super(message(kind, remembered, received, convicted, cause), cause);
        this.kind = kind;
        this.remembered = remembered;
        this.received = received;
        this.proof = proof;
        this.convicted = List.copyOf(convicted);
    }

    private static String message(
            Kind kind,
            Checkpoint remembered,
            Checkpoint received,
            List<VerifierKey> convicted,
            @Nullable Throwable cause) {
        String ledger = "ledger " + remembered.origin() + ": ";
        String keep = ". Keep both checkpoints (remembered() and received()): they are the evidence. If the owner"
                + " confirms that a restore has lost blocks, delete the remembered checkpoint from its store";
        return switch (kind) {
            case TWO_ROOTS ->
                ledger + "two histories of " + received.treeSize() + " blocks: the remembered root differs from the "
                        + "received one"
                        + (convicted.isEmpty()
                                ? ""
                                : "; both are signed with key "
                                        + String.join(
                                                ", ",
                                                convicted.stream()
                                                        .map(VerifierKey::keyId)
                                                        .toList()))
                        + keep;
            case PROOF_FAILS ->
                ledger + "the history of " + Math.min(remembered.treeSize(), received.treeSize())
                        + " blocks is not the beginning of that of "
                        + Math.max(remembered.treeSize(), received.treeSize())
                        + (cause == null ? "" : " (" + cause.getMessage() + ")") + keep;
            case NO_PROOF ->
                ledger + "a checkpoint of " + remembered.treeSize() + " blocks is remembered; the server has one of "
                        + received.treeSize() + " blocks and no proof that connects them"
                        + (cause == null ? "" : " (" + cause.getMessage() + ")") + keep;
        };
    }

    /** Returns how the two checkpoints conflict. */
    public Kind kind() {
        return kind;
    }

    /** Returns the checkpoint that the client trusted before the call, and still trusts. */
    public Checkpoint remembered() {
        return remembered;
    }

    /** Returns the conflicting checkpoint that the server has just sent. */
    public Checkpoint received() {
        return received;
    }

    /** Returns the invalid consistency proof for {@link Kind#PROOF_FAILS}, and otherwise null. */
    public @Nullable GrowthProof proof() {
        return proof;
    }

    /**
     * Returns the keys that are proved to have equivocated: they signed both checkpoints, which have the same size but
     * different roots. Empty if there are none.
     */
    public List<VerifierKey> convicted() {
        return convicted;
    }
}
