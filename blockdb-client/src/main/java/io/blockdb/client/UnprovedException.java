package io.blockdb.client;

import io.blockdb.base.Internal;
import io.blockdb.proof.ProvedRevision;
import org.jspecify.annotations.Nullable;

/**
 * Thrown if a server's proof is invalid, or proves something other than what was requested. Keep the proof, which
 * {@link #evidence} returns. An invalid receipt may be forged, corrupted in transit, or signed with a key that this
 * client does not have. The message says which check failed.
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
     * Creates the exception for a proof that has failed a check.
     *
     * @hidden
     */
    @Internal
    public static UnprovedException of(String message, String evidence, @Nullable Throwable cause) {
        return new UnprovedException(message, evidence, cause);
    }

    /**
     * Creates the exception for an entry that is proved, but whose value is erased or withheld.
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

    /**
     * Returns {@code ERASED} or {@code WITHHELD} if the entry is proved and only its value is missing. Returns null for
     * any other failure.
     */
    public ProvedRevision.@Nullable State state() {
        return state;
    }

    /**
     * Returns the proof as it was received, such as a receipt in JSON or a checkpoint's signed note. Empty if the
     * response had no proof.
     */
    public String evidence() {
        return evidence;
    }
}
