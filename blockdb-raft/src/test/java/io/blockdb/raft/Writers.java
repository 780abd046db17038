package io.blockdb.raft;

import static io.blockdb.testing.Await.await;
import static org.junit.jupiter.api.Assertions.assertArrayEquals;

import io.blockdb.db.BlockDb;
import io.blockdb.db.OutcomeUnknownException;
import io.blockdb.db.ReadOnlyException;
import java.io.IOException;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;

/** Threads that write to members until they are told to stop, and remember what was acknowledged. */
final class Writers implements AutoCloseable {
    private final List<Thread> threads = new ArrayList<>();
    private final List<String> acknowledged = Collections.synchronizedList(new ArrayList<>());
    private final List<Throwable> failures = Collections.synchronizedList(new ArrayList<>());
    private volatile boolean stopped;

    Writers(Members members, List<String> names) {
        for (String name : names) {
            BlockDb database = members.database(name);
            Thread thread = new Thread(() -> write(name, database), "writer-" + name);
            threads.add(thread);
            thread.start();
        }
    }

    private void write(String name, BlockDb database) {
        for (int i = 0; !stopped; i++) {
            String key = name + "-" + i;
            try {
                database.put(Members.bytes(key), Members.bytes("value of " + key));
                acknowledged.add(key);
            } catch (OutcomeUnknownException | ReadOnlyException e) {
                // The member was stopped, or the cluster had no leader for long. Neither is an acknowledgement.
            } catch (IllegalStateException closed) {
                return;
            } catch (IOException | RuntimeException e) {
                failures.add(e);
                return;
            }
        }
    }

    /** How many writes were acknowledged so far. */
    int count() {
        return acknowledged.size();
    }

    void awaitMore(int writes) {
        int before = count();
        await(writes + " more writes", () -> count() >= before + writes);
    }

    @Override
    public void close() {
        stopped = true;
        for (Thread thread : threads) {
            try {
                thread.join(30_000);
            } catch (InterruptedException e) {
                Thread.currentThread().interrupt();
            }
        }
        if (!failures.isEmpty()) {
            throw new AssertionError("a write failed", failures.get(0));
        }
    }

    /** Every acknowledged write is there. */
    void assertKept(BlockDb database) throws IOException {
        for (String key : List.copyOf(acknowledged)) {
            assertArrayEquals(Members.bytes("value of " + key), database.get(Members.bytes(key)), key);
        }
    }
}
