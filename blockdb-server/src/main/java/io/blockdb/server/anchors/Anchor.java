package io.blockdb.server.anchors;

import io.blockdb.anchors.AnchorAcceptance;
import java.io.IOException;

/**
 * An external service, outside the operator's control, to which checkpoints are published.
 *
 * <p>Threading: one thread makes the calls of {@link #check} and {@link #send} for all ledgers. They block for a
 * bounded time, and end when interrupted. The other methods may be called from any thread.
 */
public interface Anchor {
    /** Returns the type of service, such as a locked bucket or a witness. */
    AnchorAcceptance.Kind kind();

    /** Returns the anchor's name in files, metrics and messages. It is unique, and contains no white space. */
    default String name() {
        return kind().toString();
    }

    /**
     * Returns the anchor's address. Only its hash is stored, and it is never shown, because it may contain a secret.
     */
    String address();

    /**
     * Verifies that the anchor is reliable and holds no conflicting history. The server calls this method whenever it
     * starts publishing a ledger, even without a new checkpoint, and repeats it until it succeeds.
     *
     * @throws InconsistentException if the anchor holds a conflicting history
     */
    default void check(AnchorSubmission submission) throws IOException {}

    /**
     * Returns a warning with advice if the anchor accepts checkpoints but may not protect them fully, otherwise an
     * empty string.
     */
    default String warning() {
        return "";
    }

    /**
     * Publishes a checkpoint. The same checkpoint may be sent again after a failure or a leader change.
     *
     * @return the anchor's evidence of acceptance, in the form that {@link AnchorAcceptance.Kind} describes
     * @throws InconsistentException if the anchor holds a conflicting history, which raises an alarm
     * @throws IOException if the anchor has not accepted the checkpoint for another reason. The message is shown in
     *     {@code /health}
     */
    byte[] send(AnchorSubmission submission) throws IOException;
}
