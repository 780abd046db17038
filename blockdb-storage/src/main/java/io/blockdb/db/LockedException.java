package io.blockdb.db;

import io.blockdb.db.RefusedException.Reason;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * Thrown if a batch conflicts with a prepared cross-shard transaction, and can be retried once that is resolved.
 * Nothing was written. This occurs only in a sharded cluster. It is also thrown there if the keys of a cross-shard read
 * keep changing.
 *
 * <p>Inside any server, it also signals that a batch which may not wait has met a transaction's lock.
 */
public final class LockedException extends RefusedException {
    private static final long serialVersionUID = 1L;

    private final transient @Nullable OpenPart holder;

    /**
     * Creates the exception.
     *
     * @param holder the oldest conflicting prepared part; null if the batch can be retried immediately
     */
    public LockedException(@Nullable OpenPart holder, String message) {
        super(Reason.LOCKED, List.of(), message);
        this.holder = holder;
    }

    /**
     * Returns the oldest prepared transaction part that conflicts with the batch, or null if the batch can be retried
     * immediately.
     */
    public @Nullable OpenPart holder() {
        return holder;
    }
}
