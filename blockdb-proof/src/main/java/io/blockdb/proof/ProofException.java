package io.blockdb.proof;

/**
 * Thrown when a receipt, a checkpoint or another proof is not valid. The message says which check failed and what was
 * found, and is meant for the person who relies on the proof.
 */
public final class ProofException extends Exception {
    private static final long serialVersionUID = 1L;

    private final Step step;
    private final String reason;

    /** The checks that a proof can fail. The numbered steps are those of LEDGER.md, section Receipt. */
    public enum Step {
        /** Checks that the proof is well-formed, before any other step. */
        FORM("form"),
        /** Step 1: checks the checkpoint's origin and signatures. */
        CHECKPOINT("checkpoint"),
        /** Step 2: checks the block header, and that it matches the receipt and the checkpoint. */
        HEADER("header"),
        /** Step 3: checks the entry's leaf data, and that it has the receipt's table and key. */
        ENTRY("entry"),
        /** Step 4: checks the value and its salt against the digest in the entry. */
        VALUE("value"),
        /** Step 5: checks the inclusion proof of the entry in its block. */
        ENTRY_PATH("entry_path"),
        /** Step 6: checks the inclusion proof of the block in the checkpoint's tree. */
        BLOCK_PATH("block_path"),
        /** Checks the consistency proof between two checkpoints: the older tree must be a prefix of the newer one. */
        CONSISTENCY("consistency"),
        /** Checks that a bundle contains exactly the parts and entries of one committed transaction. */
        TRANSACTION("transaction"),
        /** Checks that enough witnesses have cosigned the checkpoint, if the verifier requires cosignatures. */
        WITNESSES("witnesses"),
        /** Checks that a trusted authority has time-stamped the checkpoint, if the verifier requires a time stamp. */
        STAMP("stamp"),
        /**
         * Checks that a state proof has a confirmed table root, and that this root yields exactly the given result for
         * the caller's query.
         */
        STATE("state"),
        /**
         * Checks the proof of a point in time: its blocks must match the requested time, and the cross-shard
         * transactions that it adds must have committed within the snapshot.
         */
        MOMENT("moment"),
        /** Checks that the proof of a write belongs to the caller's request, and contains the data that was sent. */
        WRITE("write");

        private final String label;

        Step(String label) {
            this.label = label;
        }

        /** Returns the step's name as it appears in output. These names are stable across releases. */
        @Override
        public String toString() {
            return label;
        }
    }

    /**
     * Creates an exception for a failed check.
     *
     * @param step the check that failed
     * @param reason the violated rule, and what was found instead
     */
    public ProofException(Step step, String reason) {
        super(step + ": " + reason);
        this.step = step;
        this.reason = reason;
    }

    /** Returns the check that failed. */
    public Step step() {
        return step;
    }

    /** Returns the violated rule and what was found instead: the message without the name of the step. */
    public String reason() {
        return reason;
    }
}
