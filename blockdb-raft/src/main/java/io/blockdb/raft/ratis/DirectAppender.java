package io.blockdb.raft.ratis;

import com.google.errorprone.annotations.concurrent.GuardedBy;
import io.blockdb.raft.calls.MemberChannels;
import java.util.ArrayList;
import java.util.List;
import java.util.function.UnaryOperator;
import org.apache.ratis.proto.RaftProtos.AppendEntriesReplyProto;
import org.apache.ratis.proto.RaftProtos.AppendEntriesReplyProto.AppendResult;
import org.apache.ratis.proto.RaftProtos.AppendEntriesRequestProto;
import org.apache.ratis.proto.RaftProtos.LogEntryProto;
import org.apache.ratis.proto.grpc.RaftServerProtocolServiceGrpc;
import org.apache.ratis.server.leader.FollowerInfo;
import org.apache.ratis.server.leader.LogAppender;
import org.apache.ratis.server.protocol.TermIndex;
import org.apache.ratis.server.raftlog.RaftLog;
import org.apache.ratis.server.raftlog.RaftLogIOException;
import org.apache.ratis.thirdparty.io.grpc.ClientCall;
import org.apache.ratis.thirdparty.io.grpc.Metadata;
import org.apache.ratis.thirdparty.io.grpc.Status;
import org.apache.ratis.util.Timestamp;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Ratis patch "direct appender": the leader's fast path for AppendEntries to a follower that has acknowledged
 * everything sent so far. It uses Ratis's messages, but avoids thread handoffs: the thread that has something to send
 * sends it, and network threads handle the request and the response.
 *
 * <p>The fast path handles only success, and changes no replication index in Ratis until the follower has acknowledged
 * a request. After any other outcome it closes its stream, and Ratis's own appender sends the same entries. That
 * appender also sends all heartbeats and large entries. Only one of the two has entries in flight at a time.
 *
 * <p>Threading: thread-safe. While holding this object's monitor, it takes no Ratis locks except those of the log and
 * the configuration.
 */
final class DirectAppender {
    private static final Logger LOG = LoggerFactory.getLogger(DirectAppender.class);

    /**
     * The maximum size of the entries in one request. Larger requests would keep the network threads from other
     * messages.
     */
    private static final int BYTES_MAX = 512 << 10;

    private static final int ENTRIES_MAX = 256;

    /** The timeout for a follower's response, which equals that of Ratis. */
    private static final long RESPONSE_TIMEOUT_MILLIS = 3_000;

    private static final long REOPEN_MILLIS = 1_000;

    private final LogAppender appender;
    private final FollowerInfo follower;
    private final RaftLog log;
    private final MemberChannels channels;
    private final UnaryOperator<List<LogEntryProto>> sendable;

    @GuardedBy("this")
    private @Nullable Stream stream;

    @GuardedBy("this")
    private @Nullable Timestamp openedAt;

    /**
     * The last log index that is left to Ratis's own appender. The fast path is unused until the follower has
     * acknowledged that index.
     */
    @GuardedBy("this")
    private long fallbackUpToIndex = RaftLog.INVALID_LOG_INDEX;

    /**
     * Creates the fast path for the follower of {@code appender}.
     *
     * @param sendable truncates a list of entries to those that the follower may receive now
     */
    DirectAppender(LogAppender appender, MemberChannels channels, UnaryOperator<List<LogEntryProto>> sendable) {
        this.appender = appender;
        this.follower = appender.getFollower();
        this.log = appender.getRaftLog();
        this.channels = channels;
        this.sendable = sendable;
    }

    /**
     * One streaming gRPC call to the follower. Its first request has no entries, so a dead connection delays no entry.
     */
    private final class Stream extends ClientCall.Listener<AppendEntriesReplyProto> {
        final ClientCall<AppendEntriesRequestProto, AppendEntriesReplyProto> call =
                channels.directCall(follower.getPeer(), RaftServerProtocolServiceGrpc.getAppendEntriesMethod());

        boolean answered;

        /** When the request in flight was sent; null if there is none. */
        @Nullable
        Timestamp sentAt;

        @Override
        public void onMessage(AppendEntriesReplyProto reply) {
            // Older releases respond even to a request that needs no response. Ignore such a success.
            if (reply.getResult() != AppendResult.SUCCESS) {
                failed(this, reply.getResult());
            } else if (reply.getServerReply().getCallId() != RaftCallFilter.NO_ANSWER) {
                confirmed(this, reply);
            }
        }

        @Override
        public void onClose(Status status, Metadata trailers) {
            failed(this, status);
        }
    }

    /** Returns whether the fast path has entries in flight, or will send the next ones. */
    synchronized boolean isActive() {
        return stream != null && stream.answered && (stream.sentAt != null || hasConfirmedAll());
    }

    @GuardedBy("this")
    private boolean isFree() {
        return stream != null && stream.sentAt == null && hasConfirmedAll();
    }

    @GuardedBy("this")
    private boolean hasConfirmedAll() {
        long match = follower.getMatchIndex();
        return match >= Math.max(0, fallbackUpToIndex) && follower.getNextIndex() == match + 1;
    }

    /**
     * Returns whether Ratis's own appender may send entries now. If so, the fast path pauses until the follower has
     * acknowledged all entries that are currently in the log.
     */
    synchronized boolean fallBackToRatis() {
        long last = log.getNextIndex() - 1;
        if (isActive() || follower.getNextIndex() > last) {
            return false;
        }
        fallbackUpToIndex = last;
        return true;
    }

    /**
     * Sends one AppendEntries request, unless one is in flight. If {@code withEntries} is set, the request carries the
     * entries that the follower lacks. Otherwise it carries only the commit index, and needs no response. Returns the
     * commit index that was sent, or -1 if nothing was sent.
     */
    synchronized long send(boolean withEntries) {
        Stream open = stream;
        if (open == null || !isFree()) {
            return -1;
        }
        try {
            long next = follower.getNextIndex();
            List<LogEntryProto> entries = withEntries ? entriesFrom(next) : List.of();
            if (entries == null) {
                fallbackUpToIndex = next;
                return -1;
            }
            return withEntries && entries.isEmpty() ? -1 : send(open, next, entries, withEntries);
        } catch (RaftLogIOException | RuntimeException e) {
            close(e);
            return -1;
        }
    }

    /**
     * Returns the sendable entries from index {@code next} on, or null if they exceed the fast path's limits or might
     * have to be read from disk.
     */
    private @Nullable List<LogEntryProto> entriesFrom(long next) throws RaftLogIOException {
        List<LogEntryProto> entries = new ArrayList<>();
        long end = log.getNextIndex();
        if (end - next > ENTRIES_MAX || (next < end && !OpenLogFile.covers(log, next))) {
            return null;
        }
        int bytes = 0;
        for (long index = next; index < end; index++) {
            LogEntryProto entry = log.get(index);
            if (entry == null || (bytes += entry.getSerializedSize()) > BYTES_MAX) {
                return null;
            }
            entries.add(entry);
        }
        return sendable.apply(entries);
    }

    @GuardedBy("this")
    private long send(Stream open, long next, List<LogEntryProto> entries, boolean needsResponse) {
        assert open.sentAt == null : "at most one request awaits a response";
        TermIndex previous = appender.getPrevious(next);
        AppendEntriesRequestProto request = previous == null
                ? null
                : appender.getLeaderState()
                        .newAppendEntriesRequestProto(
                                follower, entries, previous, needsResponse ? next : RaftCallFilter.NO_ANSWER);
        // If leadership was lost, the log may have changed while it was being read.
        if (request == null || !appender.isRunning()) {
            close("the log is purged, or the term is over");
            return -1;
        }
        if (needsResponse) {
            open.sentAt = Timestamp.currentTime();
        }
        follower.updateLastRpcSendTime(false);
        open.call.sendMessage(request);
        return request.getLeaderCommit();
    }

    private void confirmed(Stream from, AppendEntriesReplyProto reply) {
        boolean advanced;
        synchronized (this) {
            Timestamp sentAt = from.sentAt;
            if (from != stream || sentAt == null) {
                return;
            }
            from.sentAt = null;
            from.answered = true;
            follower.updateLastRespondedAppendEntriesSendTime(sentAt);
            follower.updateLastRpcResponseTime();
            follower.updateCommitIndex(reply.getFollowerCommit());
            advanced = follower.updateMatchIndex(reply.getMatchIndex());
            if (advanced) {
                follower.updateNextIndex(reply.getMatchIndex() + 1);
            }
        }
        if (advanced) {
            appender.getLeaderState().onFollowerSuccessAppendEntries(follower);
        }
        appender.notifyLogAppender();
    }

    private void failed(Stream broken, Object reason) {
        synchronized (this) {
            if (broken == stream) {
                close(reason);
            }
        }
        appender.notifyLogAppender();
    }

    /**
     * Opens the stream once the follower is up to date, and closes it if a response is overdue. Called at least once
     * per heartbeat.
     */
    synchronized void tick() {
        Timestamp sentAt = stream == null ? null : stream.sentAt;
        if (sentAt != null && sentAt.elapsedTimeMs() > RESPONSE_TIMEOUT_MILLIS) {
            close("no answer");
        } else if (stream == null
                && (openedAt == null || openedAt.elapsedTimeMs() > REOPEN_MILLIS)
                && hasConfirmedAll()
                && follower.getLastRpcResponseTime().elapsedTimeMs() < REOPEN_MILLIS
                && !appender.getLeaderState().isFollowerBootstrapping(follower)) {
            openedAt = Timestamp.currentTime();
            Stream opened = new Stream();
            stream = opened;
            opened.call.start(opened, new Metadata());
            opened.call.request(Integer.MAX_VALUE);
            if (stream == opened) {
                send(opened, follower.getNextIndex(), List.of(), true);
            }
        }
    }

    /**
     * Closes the stream gracefully, because a follower treats a cancelled call as a sign that the leader's process has
     * died.
     */
    synchronized void close(Object reason) {
        Stream open = stream;
        stream = null;
        if (open != null) {
            LOG.debug("the direct stream to {} closes: {}", follower.getId(), reason);
            open.call.halfClose();
        }
    }
}
