package io.blockdb.proof;

import io.blockdb.base.Internal;
import java.security.cert.X509Certificate;
import java.util.Collection;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * The requirements that a checkpoint must meet in addition to the ledger's own signatures: witness cosignatures, an RFC
 * 3161 time stamp, or both (LEDGER.md, section Witnesses and timestamps).
 *
 * <p>Immutable and thread-safe.
 */
public final class Demands {
    /** Requires neither cosignatures nor a time stamp. */
    public static final Demands NONE = new Demands(null, List.of());

    private static final String STAMP_NAME = "rfc3161";
    private static final String STAMP_KEY_ID = "00000000";

    private final @Nullable WitnessPolicy policy;
    private final List<X509Certificate> roots;

    private Demands(@Nullable WitnessPolicy policy, List<X509Certificate> roots) {
        this.policy = policy;
        this.roots = roots;
    }

    /** Returns a copy that requires cosignatures according to the given policy. */
    public Demands withWitnesses(WitnessPolicy witnesses) {
        return new Demands(witnesses, roots);
    }

    /**
     * Returns a copy that requires an RFC 3161 time stamp.
     *
     * @param trusted the root certificates of the trusted time-stamping authorities
     * @throws IllegalArgumentException if {@code trusted} is empty
     */
    public Demands withStamp(Collection<X509Certificate> trusted) {
        if (trusted.isEmpty()) {
            throw new IllegalArgumentException("a time stamp needs a trusted certificate, and there is none");
        }
        return new Demands(policy, List.copyOf(trusted));
    }

    /** Returns whether witness cosignatures are required. */
    public boolean witnessed() {
        return policy != null;
    }

    /** Returns whether a time stamp is required. */
    public boolean stamped() {
        return !roots.isEmpty();
    }

    /**
     * Wraps the response of a time-stamping authority as a signature line, so that a checkpoint can carry it.
     *
     * @hidden
     */
    @Internal
    public static SignedNote.Line stampLine(byte[] response) {
        return new SignedNote.Line(STAMP_NAME, STAMP_KEY_ID, response);
    }

    /**
     * Checks that a checkpoint has the required cosignatures and time stamp, and returns them. Does not check the
     * ledger's own signatures, so pass an already verified checkpoint, such as that of a {@link ProvedEntry}.
     *
     * @throws ProofException if a required cosignature or time stamp is missing or invalid
     */
    public Endorsement verify(Checkpoint checkpoint) throws ProofException {
        List<Cosignature> cosignatures = policy == null ? List.of() : policy.verify(checkpoint);
        if (!stamped()) {
            return new Endorsement(cosignatures, null, null);
        }
        SignedNote.Line line = checkpoint.signedNote().signatures().stream()
                .filter(each -> each.name().equals(STAMP_NAME) && each.keyId().equals(STAMP_KEY_ID))
                .findFirst()
                .orElseThrow(() -> new ProofException(ProofException.Step.STAMP, "the checkpoint has no time stamp"));
        try {
            TimeStamp stamp = TimeStamp.parse(line.signature());
            return new Endorsement(cosignatures, stamp.time(), stamp.verify(checkpoint, roots));
        } catch (MalformedException e) {
            throw new ProofException(ProofException.Step.STAMP, e.getMessage());
        } catch (ProofException e) {
            throw new ProofException(ProofException.Step.STAMP, e.reason());
        }
    }
}
