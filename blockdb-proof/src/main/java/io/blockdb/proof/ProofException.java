package io.blockdb.proof;

/**
 * A receipt, a checkpoint or a consistency proof is not valid. The message says which check failed and what was found,
 * and is meant for the person who relies on the proof.
 */
public final class ProofException extends Exception {
    private static final long serialVersionUID = 1L;

    private final Step step;
    private final String reason;

    /** The checks, in the order of LEDGER.md, section Receipt. */
    public enum Step {
        /** First of all: the form of the data to check. */
        FORM("form"),
        /** 1: the checkpoint's origin and its signatures. */
        CHECKPOINT("checkpoint"),
        /** 2: the block's header. */
        HEADER("header"),
        /** 3: the entry's leaf data, its table and its key. */
        ENTRY("entry"),
        /** 4: the value and its salt. */
        VALUE("value"),
        /** 5: that the block contains the entry. */
        ENTRY_PATH("entry_path"),
        /** 6: that the tree of the checkpoint contains the block. */
        BLOCK_PATH("block_path"),
        /** Between two checkpoints: that the older tree is the beginning of the newer one. */
        CONSISTENCY("consistency"),
        /** In a bundle: that its parts and entries are those of one committed transaction, and all of them. */
        TRANSACTION("transaction"),
        /** If the verifier demands it: that enough witnesses have cosigned the checkpoint. */
        WITNESSES("witnesses"),
        /** If the verifier demands it: that a trusted authority has stamped the checkpoint. */
        STAMP("stamp"),
        /** In a proof of state: that a confirmed root gives this answer to the caller's question, and no other. */
        STATE("state"),
        /**
         * In the evidence of a moment: that its blocks are those of the caller's time, and its late transactions are in
         * it.
         */
        MOMENT("moment"),
        /** In the evidence of a write: that it belongs to the caller's request, and has what was sent. */
        WRITE("write");

        private final String label;

        Step(String label) {
            this.label = label;
        }

        /** The name of the step in output, which never changes. */
        @Override
        public String toString() {
            return label;
        }
    }

    /** @param reason the violated rule, and what was found instead */
    public ProofException(Step step, String reason) {
        super(step + ": " + reason);
        this.step = step;
        this.reason = reason;
    }

    /** The check that failed. */
    public Step step() {
        return step;
    }

    /** The violated rule, and what was found instead, without the step. */
    public String reason() {
        return reason;
    }
}
