package io.blockdb.server.redis;

import io.blockdb.db.Commit;
import io.blockdb.db.RefusedException;
import io.blockdb.db.WriteBatch;
import java.io.IOException;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Collections;
import java.util.Deque;
import java.util.HashSet;
import java.util.List;
import java.util.Objects;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import org.jspecify.annotations.Nullable;

/**
 * Writes of one client that need not read before, such as a plain {@code SET}. Those that arrive together are committed
 * together, as few batches: a key is written only once in each, so that every value is in the history. The batches are
 * under way at the same time, and reach the ledger in order.
 *
 * <p>Threading: one thread at a time.
 */
final class PipelinedWrites {
    private static final int CALLS_MAX = 1_000;
    private static final int BYTES_MAX = 1 << 20;

    private final Gathering gathering;
    private final Runner runner;
    private final Turns turns;
    private final List<Group> groups = new ArrayList<>(1);

    /** Commands of one batch, and the place of their replies. */
    private static final class Group {
        final WriteBatch batch;
        final String author;
        final Keyspace.Terms terms;
        final List<Call> calls = new ArrayList<>(1);
        final Set<Work.Key> keys = new HashSet<>(4);
        final int from;
        int bytes;

        @Nullable
        CompletableFuture<Commit> commit;

        Group(String author, Keyspace.Terms terms, int from) {
            this.terms = terms;
            this.batch = new WriteBatch().author(author);
            this.author = author;
            this.from = from;
        }

        @Nullable
        Throwable failure() {
            CompletableFuture<Commit> ended = commit;
            return ended == null
                    ? null
                    : ended.handle((done, thrown) -> thrown == null ? null : Failures.cause(thrown))
                            .join();
        }
    }

    /** @param turns runs what uses the reply */
    PipelinedWrites(Gathering gathering, Runner runner, Turns turns) {
        this.gathering = gathering;
        this.runner = runner;
        this.turns = turns;
    }

    boolean isEmpty() {
        return groups.isEmpty();
    }

    /**
     * Adds a command, and writes its reply in advance. Nothing may be sent before {@link #settle}.
     *
     * @return false if the command cannot be added, and must be run alone after {@link #settle}
     */
    boolean add(Call call, String author, Reply reply) throws IOException {
        List<Work.Key> keys = new ArrayList<>(1);
        call.keys(key -> keys.add(Work.Key.of(call.table(), key)));
        if (keys.size() > 1 && new HashSet<>(keys).size() < keys.size()) {
            return false;
        }
        Group group = groups.isEmpty() ? null : groups.get(groups.size() - 1);
        if (group == null || group.commit != null || !Collections.disjoint(group.keys, keys)) {
            submit();
            group = new Group(author, runner.terms(), reply.size());
            groups.add(group);
        }
        call.run(new BatchKeys(call.table(), group.terms, group.batch), reply);
        group.calls.add(call);
        group.keys.addAll(keys);
        for (int i = 1; i < call.request().size(); i++) {
            group.bytes += call.request().at(i).length;
        }
        if (group.calls.size() >= CALLS_MAX || group.bytes >= BYTES_MAX) {
            submit();
        }
        return true;
    }

    private void submit() {
        Group last = groups.isEmpty() ? null : groups.get(groups.size() - 1);
        if (last == null || last.commit != null) {
            return;
        }
        if (last.calls.isEmpty()) {
            // Its only command was refused.
            groups.remove(last);
            return;
        }
        last.commit = gathering.add(last.batch, last.keys, last.author, last.bytes);
    }

    /** Commits everything. The future completes when the replies say what has become of it, and never fails. */
    CompletableFuture<@Nullable Void> settle(Reply reply) {
        submit();
        if (groups.isEmpty()) {
            return CompletableFuture.completedFuture(null);
        }
        CompletableFuture<?>[] commits = new CompletableFuture<?>[groups.size()];
        Arrays.setAll(commits, i -> Objects.requireNonNull(groups.get(i).commit));
        CompletableFuture<?> all = CompletableFuture.allOf(commits);
        return all.handle((done, failure) -> failure)
                .thenCompose(failure -> failure == null ? settled() : corrected(reply));
    }

    private CompletableFuture<@Nullable Void> settled() {
        groups.clear();
        return CompletableFuture.completedFuture(null);
    }

    /**
     * Replaces the replies to commands that failed. A value that had expired before its commit was refused, and its
     * command is run again, together with all later ones, so that the last one wins.
     */
    private CompletableFuture<@Nullable Void> corrected(Reply reply) {
        List<Group> all = new ArrayList<>(groups);
        groups.clear();
        Deque<byte[]> replies = new ArrayDeque<>();
        for (int i = all.size() - 1; i >= 0; i--) {
            replies.push(reply.cut(all.get(i).from));
        }
        CompletableFuture<@Nullable Void> corrected = CompletableFuture.completedFuture(null);
        boolean again = false;
        for (Group group : all) {
            Throwable failure = group.failure();
            byte[] said = replies.pop();
            again |= failure instanceof RefusedException;
            if (again) {
                for (Call call : group.calls) {
                    corrected = corrected.thenCompose(before -> runner.run(Work.of(call, group.author), reply, turns));
                }
            } else if (failure == null) {
                corrected = corrected.thenRun(() -> reply.raw(said));
            } else {
                String text = Failures.text(failure);
                corrected = corrected.thenRun(() -> group.calls.forEach(call -> reply.error(text)));
            }
        }
        return corrected;
    }
}
