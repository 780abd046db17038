package io.blockdb.proof;

import java.time.Instant;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * What others than the operator confirm of a checkpoint. It has only what {@link Demands} has demanded and checked.
 *
 * @param cosignatures those of the policy's witnesses
 * @param stampedAt a time at which the history existed; null if no stamp was demanded
 * @param authority the name of the authority that says so; null if no stamp was demanded
 */
public record Endorsement(
        List<Cosignature> cosignatures,
        @Nullable Instant stampedAt,
        @Nullable String authority) {
    /** Copies the list. */
    public Endorsement {
        cosignatures = List.copyOf(cosignatures);
    }
}
