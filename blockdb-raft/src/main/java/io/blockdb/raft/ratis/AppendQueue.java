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
 * Passes a leader's entries to Ratis, so that a successful answer names only entries that are on this follower's disk.
 *
 * <p>Change "one append at a time": a request waits until the one before has its answer. During a truncation, Ratis
 * takes the cut entries for synced, and would confirm new entries at their indexes unwritten. A request that finds the
 * queue empty stays in the caller's thread.
 *
 * <p>Threading: any thread.
 */
final class AppendQueue {
    private static final long POLL_MILLIS = 5;

    private volatile CompletableFuture<?> last = CompletableFuture.completedFuture(null);

    /** The newest term of a leader that is known to survive a power failure. */
    private volatile long durableTerm;

    /** Completes when all requests so far have their answers. */
    CompletableFuture<?> last() {
        return last;
    }

    /** @param workers takes over if the request has to wait */
    CompletableFuture<AppendEntriesReplyProto> add(
            RaftServer.Division division, AppendEntriesRequestProto request, Executor workers) {
        CompletableFuture<?> answered = new CompletableFuture<>();
        CompletableFuture<?> before;
        synchronized (this) {
            before = last;
            last = answered;
        }
        Executor executor = before.isDone() && request.getLeaderTerm() <= durableTerm ? Runnable::run : workers;
        return before.thenComposeAsync(unused -> append(division, request), executor)
                .thenCompose(reply -> whenSynced(division, request, reply, workers))
                .whenComplete((reply, failure) -> answered.complete(null));
    }

    private CompletableFuture<AppendEntriesReplyProto> append(
            RaftServer.Division division, AppendEntriesRequestProto request) {
        try {
            if (request.getLeaderTerm() > durableTerm) {
                follow(division, request);
                VoteFile.store(division);
                durableTerm = request.getLeaderTerm();
            }
            return appendInTerm(division, request);
        } catch (IOException e) {
            return CompletableFuture.failedFuture(e);
        }
    }

    /**
     * Sends a request without its entries, so that Ratis stores the term and becomes a follower. False if it refuses
     * the leader.
     */
    private static boolean follow(RaftServer.Division division, AppendEntriesRequestProto request) throws IOException {
        AppendEntriesRequestProto heartbeat =
                request.toBuilder().clearEntries().clearPreviousLog().build();
        return division.getRaftServer().appendEntries(heartbeat).getResult() != AppendResult.NOT_LEADER;
    }

    /**
     * Change "no vote during an append": Ratis releases its lock between the check of the term and the append. A vote
     * in between would ignore entries that the leader then counts. This holds the lock throughout. That needs a
     * follower, because Ratis lets a leader or candidate wait for threads that take the lock.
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
        return division.getRaftServer().appendEntriesAsync(request); // Ratis refuses the leader again.
    }

    /**
     * Change "members from the log": Ratis forgets the lists of members that stand behind a repeated request, and those
     * in a request that truncates the log. The follower would go on with an older list, and count a wrong majority as a
     * candidate or leader.
     */
    private static CompletableFuture<AppendEntriesReplyProto> appendWithMembers(
            RaftServer.Division division, AppendEntriesRequestProto request) throws IOException {
        long newest = division.getRaftConf().getLogEntryIndex();
        for (LogEntryProto entry : request.getEntriesList()) {
            if (entry.hasConfigurationEntry()) {
                newest = Math.max(newest, entry.getIndex());
            }
        }
        CompletableFuture<AppendEntriesReplyProto> answer =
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
        return answer;
    }

    /**
     * Change "confirm after the sync": Ratis confirms entries at once if its log already has them, as that of a former
     * leader may. No truncation runs here, so its index of synced entries is right. A member that has meanwhile entered
     * a later term confirms nothing.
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
