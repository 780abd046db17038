package io.blockdb.proof;

import java.time.Instant;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * The verified third-party attestations of a checkpoint: witness cosignatures and a time stamp. It contains only what
 * the {@link Demands} required and checked.
 *
 * @param cosignatures the cosignatures of the witnesses in the policy; empty if none were required
 * @param stampedAt a time at which the checkpoint's history already existed; null if no time stamp was required
 * @param authority the name of the time-stamping authority; null if no time stamp was required
 */
public record Endorsement(
        List<Cosignature> cosignatures,
        @Nullable Instant stampedAt,
        @Nullable String authority) {
    /** Creates an endorsement with an immutable copy of the list. */
    public Endorsement {
        cosignatures = List.copyOf(cosignatures);
    }
}
