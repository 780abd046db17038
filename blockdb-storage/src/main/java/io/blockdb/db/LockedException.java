package io.blockdb.db;

import io.blockdb.db.RefusedException.Reason;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * Thrown in a sharded cluster if a batch conflicts with a prepared cross-shard transaction. Nothing was written, and
 * the batch can be retried once that transaction is resolved. A sharded cluster also throws this exception if the keys
 * of a cross-shard read keep changing.
 *
 * <p>Servers of any kind also use it internally, for a batch that meets a transaction's lock and is not allowed to
 * wait.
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
