package io.blockdb.server.anchors;

import io.blockdb.anchors.AnchorAcceptance;
import java.io.IOException;

/**
 * A place outside the operator's control that takes checkpoints.
 *
 * <p>Threading: one thread makes all calls but {@link #warning}, for all ledgers. A call blocks for a bounded time, and
 * ends at an interrupt.
 */
public interface Anchor {
    /** What the anchor is. */
    AnchorAcceptance.Kind kind();

    /** Its name in files, metrics and messages. It has no white space, and no other anchor has it. */
    default String name() {
        return kind().toString();
    }

    /** Where it is. It is never shown, because it may contain a secret. */
    String address();

    /**
     * Checks that the anchor can be relied on, and that it knows no other history. A server calls this when it begins
     * to send for a ledger, until it succeeds, and also if there is nothing new.
     *
     * @throws InconsistentException if the anchor knows another history
     */
    default void check(AnchorSubmission submission) throws IOException {}

    /** Why it may protect less than it seems, although it takes checkpoints, and what to do; or empty. */
    default String warning() {
        return "";
    }

    /**
     * Hands a checkpoint over. After a failure or a change of the leader, the same one may come again.
     *
     * @return the evidence that {@link AnchorAcceptance.Kind} describes
     * @throws InconsistentException if the anchor knows another history. That is an alarm
     * @throws IOException if the anchor has not accepted it for another reason. The message is shown in {@code /health}
     */
    byte[] send(AnchorSubmission submission) throws IOException;
}
