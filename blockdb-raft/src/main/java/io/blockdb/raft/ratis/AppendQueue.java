package io.blockdb.raft.ratis;

import java.io.IOException;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;
import java.util.concurrent.TimeUnit;
import org.apache.ratis.proto.RaftProtos.AppendEntriesReplyProto;
import org.apache.ratis.proto.RaftProtos.AppendEntriesReplyProto.AppendResult;
import org.apache.ratis.proto.RaftProtos.AppendEntriesRequestProto;
import org.apache.ratis.proto.RaftProtos.LogEntryProto;
import org.apache.ratis.server.RaftServer;
import org.apache.ratis.server.protocol.RaftServerAsynchronousProtocol;
import org.apache.ratis.server.raftlog.RaftLog;

/**
 * Serialises a follower's AppendEntries requests, so that a successful response acknowledges only entries that are
 * synced to disk.
 *
 * <p>Ratis patch "one append at a time": each request waits for the response to the previous one. During a log
 * truncation, Ratis still counts the truncated indexes as synced, and would acknowledge new entries at those indexes
 * before writing them. If the queue is empty and the term is already durable, a request runs on the caller's thread.
 *
 * <p>Threading: thread-safe.
 */
final class AppendQueue {
    private static final long POLL_MILLIS = 5;

    private volatile CompletableFuture<?> last = CompletableFuture.completedFuture(null);

    /** The highest leader term that this follower is known to have persisted durably. */
    private volatile long durableTerm;

    /** Returns a future that completes when all requests queued so far have their responses. */
    CompletableFuture<?> last() {
        return last;
    }

    /**
     * Queues an AppendEntries request, and returns its future response.
     *
     * @param workers runs the request if it must wait for an earlier one, or persist a new term
     */
    CompletableFuture<AppendEntriesReplyProto> add(
            RaftServer.Division division, AppendEntriesRequestProto request, Executor workers) {
        CompletableFuture<?> responded = new CompletableFuture<>();
        CompletableFuture<?> previous;
        synchronized (this) {
            previous = last;
            last = responded;
        }
        Executor executor = previous.isDone() && request.getLeaderTerm() <= durableTerm ? Runnable::run : workers;
        return previous.thenComposeAsync(unused -> append(division, request), executor)
                .thenCompose(reply -> whenSynced(division, request, reply, workers))
                .whenComplete((reply, failure) -> responded.complete(null));
    }

    private CompletableFuture<AppendEntriesReplyProto> append(
            RaftServer.Division division, AppendEntriesRequestProto request) {
        try {
            if (request.getLeaderTerm() > durableTerm) {
                follow(division, request);
                VoteFile.store(division);
                durableTerm = request.getLeaderTerm();
            }
            assert request.getLeaderTerm() <= durableTerm : "the term is durable before its entries are appended";
            return appendInTerm(division, request);
        } catch (IOException e) {
            return CompletableFuture.failedFuture(e);
        }
    }

    /**
     * Passes a request to Ratis as a heartbeat, without its entries, so that Ratis stores the term and becomes a
     * follower. Returns false if Ratis rejects the sender as leader.
     */
    private static boolean follow(RaftServer.Division division, AppendEntriesRequestProto request) throws IOException {
        AppendEntriesRequestProto heartbeat =
                request.toBuilder().clearEntries().clearPreviousLog().build();
        return division.getRaftServer().appendEntries(heartbeat).getResult() != AppendResult.NOT_LEADER;
    }

    /**
     * Ratis patch "no vote during an append": appends while holding the division's lock. Ratis releases that lock
     * between checking the term and appending. A vote granted in between would ignore the new entries, although the
     * leader counts them as replicated. The division must first become a follower, because a leader or candidate that
     * steps down waits for threads that need the lock.
     */
    private static CompletableFuture<AppendEntriesReplyProto> appendInTerm(
            RaftServer.Division division, AppendEntriesRequestProto request) throws IOException {
        do {
            synchronized (division) {
                if (division.getInfo().isFollower()) {
                    return appendWithMembers(division, request);
                }
            }
        } while (follow(division, request));
        return division.getRaftServer().appendEntriesAsync(request); // Ratis rejects the sender again.
    }

    /**
     * Ratis patch "members from the log": appends, and then reapplies the configuration entries that Ratis has dropped.
     * Ratis forgets the configuration entries that follow a repeated request, and those in a request that truncates the
     * log. The follower would otherwise keep an older configuration, and count the wrong quorum as a candidate or
     * leader.
     */
    private static CompletableFuture<AppendEntriesReplyProto> appendWithMembers(
            RaftServer.Division division, AppendEntriesRequestProto request) throws IOException {
        assert Thread.holdsLock(division) : "no vote between the check of the term and the append";
        long newest = division.getRaftConf().getLogEntryIndex();
        for (LogEntryProto entry : request.getEntriesList()) {
            if (entry.hasConfigurationEntry()) {
                newest = Math.max(newest, entry.getIndex());
            }
        }
        CompletableFuture<AppendEntriesReplyProto> response =
                ((RaftServerAsynchronousProtocol) division).appendEntriesAsync(request);
        long known = division.getRaftConf().getLogEntryIndex();
        for (long index = Math.max(known + 1, request.getEntries(0).getIndex()); index <= newest; index++) {
            LogEntryProto entry = division.getRaftLog().get(index);
            if (entry == null) {
                break;
            }
            if (entry.hasConfigurationEntry()) {
                Divisions.adoptMembers(division, entry);
            }
        }
        return response;
    }

    /**
     * Ratis patch "confirm after the sync": delays a successful response until its entries are synced, by polling the
     * flush index. Ratis immediately acknowledges entries that the log already has. But if this member appended them as
     * the former leader, they may not be synced yet. No truncation runs at this point, so the flush index is reliable.
     * If the term has changed meanwhile, the response becomes a rejection.
     */
    private static CompletableFuture<AppendEntriesReplyProto> whenSynced(
            RaftServer.Division division,
            AppendEntriesRequestProto request,
            AppendEntriesReplyProto reply,
            Executor workers) {
        if (reply.getResult() != AppendResult.SUCCESS) {
            return CompletableFuture.completedFuture(reply);
        }
        boolean synced = division.getRaftLog().getFlushIndex() >= reply.getMatchIndex();
        long term = division.getInfo().getCurrentTerm();
        if (term != request.getLeaderTerm()) {
            return CompletableFuture.completedFuture(reply.toBuilder()
                    .setServerReply(reply.getServerReply().toBuilder().setSuccess(false))
                    .setResult(AppendResult.NOT_LEADER)
                    .setTerm(term)
                    .setMatchIndex(RaftLog.INVALID_LOG_INDEX)
                    .build());
        }
        if (synced) {
            return CompletableFuture.completedFuture(reply);
        }
        if (!division.getInfo().isAlive()) {
            return CompletableFuture.failedFuture(new IOException("the Raft log was closed before its sync"));
        }
        return CompletableFuture.completedFuture(reply)
                .thenComposeAsync(
                        unused -> whenSynced(division, request, reply, workers),
                        CompletableFuture.delayedExecutor(POLL_MILLIS, TimeUnit.MILLISECONDS, workers));
    }
}
