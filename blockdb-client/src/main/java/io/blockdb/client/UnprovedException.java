package io.blockdb.client;

import io.blockdb.base.Internal;
import io.blockdb.proof.ProvedRevision;
import org.jspecify.annotations.Nullable;

/**
 * A server's proof is invalid, or proves something other than what was requested. {@link #evidence} returns the proof;
 * keep it. An invalid receipt may be forged, damaged in transit, or signed with a key that this client does not have;
 * the message says which check failed.
 */
public final class UnprovedException extends BlockDbClientException {
    private static final long serialVersionUID = 1L;

    private final String evidence;
    private final ProvedRevision.@Nullable State state;

    UnprovedException(String message, String evidence, @Nullable Throwable cause) {
        this(message, evidence, cause, null);
    }

    private UnprovedException(
            String message, String evidence, @Nullable Throwable cause, ProvedRevision.@Nullable State state) {
        super(message, cause);
        this.evidence = evidence;
        this.state = state;
    }

    /**
     * The failure of a check.
     *
     * @hidden
     */
    @Internal
    public static UnprovedException of(String message, String evidence, @Nullable Throwable cause) {
        return new UnprovedException(message, evidence, cause);
    }

    /**
     * The failure for an entry that is proved without its value.
     *
     * @hidden
     */
    @Internal
    public static UnprovedException withoutValue(ProvedRevision.State state, String evidence) {
        String message = state == ProvedRevision.State.ERASED
                ? "the entry is proved, but its value was erased"
                : "the entry is proved, but its value is withheld, and no receipt shows an erasure";
        return new UnprovedException(message, evidence, null, state);
    }

    /** {@code ERASED} or {@code WITHHELD} if only the value is missing; otherwise null. */
    public ProvedRevision.@Nullable State state() {
        return state;
    }

    /** The receipt (JSON) or the checkpoint (a signed note) as it was received; empty if the answer had neither. */
    public String evidence() {
        return evidence;
    }
}
