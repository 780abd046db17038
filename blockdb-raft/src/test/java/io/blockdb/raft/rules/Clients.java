package io.blockdb.raft.rules;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.blockdb.base.TableName;
import io.blockdb.db.BlockDb;
import io.blockdb.db.ReadOnlyException;
import io.blockdb.db.TablePolicy;
import io.blockdb.raft.RaftMember;
import java.io.IOException;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.atomic.AtomicInteger;

/**
 * Writes and reads through members, and judges what they answer. Each write has a key of its own.
 *
 * <p>Threading: any thread.
 */
final class Clients {
    /** It keeps versions. A table that takes each key once would swallow a repeated write. */
    static final TableName TABLE = TableName.of("writes");

    private final Cluster cluster;
    private final AtomicInteger keys = new AtomicInteger();
    private final List<Write> writes = new CopyOnWriteArrayList<>();

    private enum Outcome {
        UNKNOWN,
        ACKNOWLEDGED,
        REFUSED
    }

    private static final class Write {
        final int shard;
        final String key;
        volatile Outcome outcome = Outcome.UNKNOWN;

        Write(int shard, String key) {
            this.shard = shard;
            this.key = key;
        }

        int countIn(BlockDb database) throws IOException {
            return database.history(TABLE, key.getBytes(UTF_8)).size();
        }
    }

    /** Something that a client or an operator asks of a member. */
    @FunctionalInterface
    interface Request {
        void sendTo(RaftMember member) throws Exception;
    }

    Clients(Cluster cluster) {
        this.cluster = cluster;
    }

    /** Returns at once. The future tells whether the request has succeeded. */
    CompletableFuture<Boolean> send(String what, Node node, int shard, Request request) {
        Incarnation process = node.incarnation();
        RaftMember member = process == null ? null : process.replica(shard);
        if (member == null || !process.isAlive()) {
            return CompletableFuture.completedFuture(false);
        }
        cluster.trace.add(what + " at " + node + " begins");
        CompletableFuture<Boolean> result = new CompletableFuture<>();
        process.atDeath(() -> result.complete(false));
        Cluster.THREADS.execute(() -> {
            try {
                request.sendTo(member);
                cluster.trace.add(what + " at " + node + " succeeds");
                result.complete(process.isAlive());
            } catch (Exception e) {
                cluster.trace.add(what + " at " + node + " fails: " + e);
                result.complete(false);
            }
        });
        return result;
    }

    CompletableFuture<Boolean> createTable(Node node, int shard) {
        return send(
                "a table", node, shard, member -> member.database().createTable(TABLE, TablePolicy.VERSIONED, false));
    }

    CompletableFuture<Boolean> write(Node node, int shard, int bytes) {
        Incarnation process = node.incarnation();
        return send("a write", node, shard, member -> {
            BlockDb database = member.database();
            String key;
            do {
                key = "key " + keys.incrementAndGet();
            } while (process.shardOf(key.getBytes(UTF_8)) != shard);
            Write write = new Write(shard, key);
            writes.add(write);
            cluster.trace.add(node + " writes " + key);
            try {
                database.put(TABLE, key.getBytes(UTF_8), new byte[bytes]);
                write.outcome = process.isAlive() ? Outcome.ACKNOWLEDGED : Outcome.UNKNOWN;
            } catch (ReadOnlyException e) {
                write.outcome = process.isAlive() ? Outcome.REFUSED : Outcome.UNKNOWN;
                throw e;
            }
        });
    }

    /** Makes a linearizable read of all writes. */
    CompletableFuture<Boolean> read(Node node, int shard) {
        Incarnation process = node.incarnation();
        List<Write> acknowledged = writes.stream()
                .filter(write -> write.outcome == Outcome.ACKNOWLEDGED)
                .toList();
        return send("a read", node, shard, member -> {
            BlockDb database = member.database();
            member.awaitCurrent().get();
            for (Write write : writes) {
                int count = write.shard == shard ? write.countIn(database) : -1;
                if (count < 0 || !process.isAlive()) {
                    continue;
                }
                if (acknowledged.contains(write)) {
                    cluster.rules.check(
                            Rule.READ_IS_CURRENT, count > 0, () -> node + " lacks the acknowledged " + write.key);
                }
                cluster.rules.check(
                        Rule.WRITTEN_ONCE,
                        count <= (write.outcome == Outcome.REFUSED ? 0 : 1),
                        () -> node + " has " + write.key + " " + count + " times, whose outcome is " + write.outcome);
            }
        });
    }
}
