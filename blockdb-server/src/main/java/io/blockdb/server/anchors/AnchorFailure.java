package io.blockdb.server.anchors;

import io.blockdb.server.config.FileErrorText;

/**
 * The reason why an anchor has not received a checkpoint.
 *
 * @param problem a short, single-line description, or empty if nothing has failed
 * @param alarm whether the anchor holds a conflicting history
 */
record AnchorFailure(String problem, boolean alarm) {
    static final AnchorFailure NONE = new AnchorFailure("", false);

    /**
     * The advice that accompanies the alarm about an anchor's conflicting history. A recorded restore does not clear
     * the alarm, because an attacker could record a restore too. Only the operator and the auditor may resolve the
     * alarm.
     */
    static final String ALARM_ADVICE = "Run 'audit', and give its output to your auditor. If a restore or an older copy"
            + " of the data directory is the cause, repeat the erasures, holds and revoked rights of the lost blocks."
            + " Then move anchors/ out of each data directory, choose a new prefix in anchors.bucket, and restart."
            + " A witness never signs a second history, so put another one into anchors.witnesses";

    private static final int LENGTH_MAX = 400;

    /**
     * Converts an exception. Its message is truncated and its control characters are replaced, because it may quote a
     * remote service.
     */
    static AnchorFailure of(Throwable failure) {
        String line = FileErrorText.text(failure).replaceAll("\\p{C}", " ");
        return new AnchorFailure(
                line.length() <= LENGTH_MAX ? line : line.substring(0, LENGTH_MAX) + "...",
                failure instanceof InconsistentException);
    }
}
