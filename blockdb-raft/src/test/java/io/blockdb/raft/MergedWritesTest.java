package io.blockdb.raft;

import static io.blockdb.raft.Members.bytes;
import static io.blockdb.testing.Await.await;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.blockdb.base.TableName;
import io.blockdb.db.BlockDb;
import io.blockdb.db.Commit;
import io.blockdb.db.OutcomeUnknownException;
import io.blockdb.db.ReadOnlyException;
import io.blockdb.db.Revision;
import io.blockdb.db.TablePolicy;
import io.blockdb.db.WriteBatch;
import java.io.IOException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import java.util.concurrent.FutureTask;
import java.util.concurrent.atomic.AtomicInteger;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** All members write at once, so the leader merges their proposals. */
@Tag("gate")
class MergedWritesTest {
    /** It is versioned, so a write that is applied twice shows. */
    private static final TableName TABLE = TableName.of("versioned");

    private static final List<String> NAMES = List.of("a", "b", "c");

    private record Write(String member, String key, CompletableFuture<Commit> answer) {}

    private final List<Write> writes = new ArrayList<>();

    /** How many writes have shared their block with one of another member. */
    private final AtomicInteger merged = new AtomicInteger();

    private volatile boolean stopped;

    @Test
    void eachWriteIsAppliedOnceAndInOrderWhileLeadersChange(@TempDir Path root) throws Exception {
        try (Members members = Members.formed(root)) {
            members.database("a").createTable(TABLE, TablePolicy.VERSIONED, true);
            // A member that does not know the table yet gives its puts no salt. It repeats them, and that changes their
            // order.
            NAMES.forEach(name -> members.member(name).awaitCurrent().join());
            List<BlockDb> databases = NAMES.stream().map(members::database).toList();
            FutureTask<Void> load = new FutureTask<>(() -> {
                while (!stopped) {
                    writeToAll(databases);
                }
                return null;
            });
            new Thread(load, "load").start();
            try {
                for (String next : List.of("b", "c", "a", "c", "b")) {
                    int before = merged.get();
                    await("more writes are merged", () -> merged.get() > before + 30 || load.isDone());
                    members.makeLeader(next);
                }
                // The leader drops out of Raft without a handover, and later reads its log again.
                members.member("b").group().restart(() -> MemberControls.campaign(members.member("a")));
            } finally {
                stopped = true;
                load.get();
            }

            members.assertIdentical();
            checkWrites(members.database("a"));
        }
    }

    private void writeToAll(List<BlockDb> databases) throws IOException {
        int first = writes.size();
        for (int i = 0; i < 18; i++) {
            String member = NAMES.get(i % 3);
            String key = "key " + writes.size();
            WriteBatch batch = new WriteBatch().author(member).put(TABLE, bytes(key), bytes("v"));
            writes.add(new Write(member, key, databases.get(i % 3).writeAsync(batch)));
        }
        Map<Long, String> proposers = new HashMap<>();
        for (Write write : writes.subList(first, writes.size())) {
            Commit commit = write.answer.exceptionally(checkedLater -> null).join();
            if (commit != null
                    && !proposers
                            .computeIfAbsent(commit.height(), height -> write.member)
                            .equals(write.member)) {
                merged.incrementAndGet();
            }
        }
    }

    private void checkWrites(BlockDb database) throws IOException {
        Map<String, Long> newest = new HashMap<>();
        for (Write write : writes) {
            List<Long> stored = database.history(TABLE, bytes(write.key)).stream()
                    .map(Revision::sequence)
                    .toList();
            try {
                long sequence = write.answer.join().sequence();
                assertEquals(List.of(sequence), stored, write.key);
                assertEquals(write.member, database.authorOf(sequence));
                assertTrue(sequence > newest.getOrDefault(write.member, -1L), write.key);
                newest.put(write.member, sequence);
            } catch (CompletionException e) {
                boolean unknown = e.getCause() instanceof OutcomeUnknownException;
                assertTrue(unknown || e.getCause() instanceof ReadOnlyException, e::toString);
                assertTrue(stored.size() <= (unknown ? 1 : 0), write.key);
            }
        }
    }
}
