package io.blockdb.shards;

import static io.blockdb.testing.Await.await;

import io.blockdb.db.BlockDb;
import io.blockdb.db.Commit;
import io.blockdb.db.WriteBatch;
import io.blockdb.db.duty.WriteThrottle;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicBoolean;

/** Background work that stands still, so that the throttle lets no write pass until {@link #catchUp}. */
public final class StalledWork {
    private final CompletableFuture<Boolean> caughtUp = new CompletableFuture<>();

    /** Repeats a write until it waits for the throttle of a ledger. Later writes queue behind it. */
    public void stall(BlockDb ledger, WriteBatch write) {
        AtomicBoolean held = new AtomicBoolean();
        WriteThrottle throttle = ledger.engine().throttle();
        throttle.setSource("stalled", () -> {
            if (Thread.currentThread().getName().startsWith("blockdb-throttle")) {
                held.set(true);
                caughtUp.join();
            }
            return caughtUp.isDone() ? 0 : 1;
        });
        await("a write is delayed", () -> {
            throttle.charge(1 << 20);
            CompletableFuture<Commit> unused = ledger.writeAsync(write);
            return held.get();
        });
    }

    public void catchUp() {
        caughtUp.complete(true);
    }
}
